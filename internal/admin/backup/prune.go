package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"gojn/internal/core/storage"
)

// start is where a chain begins. Prune records it in a directory beside the entries before it removes any:
//
//	ns1/start-0000000120-0000000000000004711/hash
//
// has the first entry's number, the txid of the oldest image that counts, and that entry's hash. The highest record holds, so neither
// a crash nor a second process can move the start back, and entries that are missing after it are damage.
type start struct {
	number int
	image  storage.TxID
}

const startFile = "hash"

func (s start) name() string { return fmt.Sprintf("start-%010d-%019d", s.number, s.image) }

func parseStart(name string) (s start, ok bool) {
	_, err := fmt.Sscanf(name, "start-%d-%d", &s.number, &s.image)
	return s, err == nil && s.number > 1 && name == s.name()
}

// latestStart returns the start of a chain whose directory has these sorted names.
func latestStart(names []string) start {
	for _, name := range slices.Backward(names) {
		if s, ok := parseStart(name); ok {
			return s
		}
	}
	return start{number: 1}
}

// checkStart fails unless the record is of this chain.
func (c *chain) checkStart() error {
	if c.start.number == 1 {
		return nil
	}
	var hash []byte
	name := path.Join(c.start.name(), startFile)
	if err := c.read(path.Join(c.dir, name), func(r io.Reader) (err error) {
		hash, err = io.ReadAll(io.LimitReader(r, 100))
		return err
	}); err != nil {
		return c.failure(c.start.number, name, err)
	}
	e, err := c.entry(c.start.number)
	if err == nil && string(hash) != e.hash+"\n" {
		err = fmt.Errorf("entry %d is not the one that %s names as the first", e.Number, name)
	}
	return err
}

var errPruned = errors.New("backup --keep has just removed it")

// failure is the error for a file of an entry that cannot be read.
func (c *chain) failure(number int, file string, err error) error {
	if isDamage(err) && !errors.Is(err, context.Canceled) {
		if names, failed := c.list(c.dir); failed != nil { // as after an unmount
			err = unreadable{failed}
		} else if latestStart(names).number > max(number, c.start.number) {
			err = unreadable{errPruned}
		}
	}
	return fmt.Errorf("entry %d: %s: %w", number, file, err)
}

// despitePruning reads again if another process has moved the start meanwhile.
func despitePruning[T any](read func() (T, error)) (T, error) {
	for tries := 1; ; tries++ {
		if result, err := read(); !errors.Is(err, errPruned) || tries == 5 {
			return result, err
		}
	}
}

// Pruned is what Prune has done.
type Pruned struct {
	Entries int          // that it has cut off
	Image   storage.TxID // the oldest that can be restored now, if Entries is not 0
	// Problems are the damage that it has seen among the old entries, and that may have kept it from cutting off more.
	Problems []string
}

// Prune keeps the newest whole image that was saved at least keep before now, with all that follows it, and removes the rest.
func (t *Target) Prune(ctx context.Context, journal string, keep time.Duration, now time.Time) (Pruned, error) {
	return despitePruning(func() (Pruned, error) { return t.prune(ctx, journal, keep, now) })
}

func (t *Target) prune(ctx context.Context, journal string, keep time.Duration, now time.Time) (result Pruned, err error) {
	present, err := t.present(ctx, journal, now)
	if err != nil {
		return result, err
	}
	// Nothing is older than what precedes it, whatever a clock said then. A time in the future is only wrong.
	limit := present.Add(-keep)
	young := func(at time.Time) bool { return at.After(limit) && !at.After(now.Add(clockSlack)) }
	recent := func(e *entry) bool { return young(e.Saved) || young(e.Latest) }
	c, err := t.catalogUntil(ctx, journal, false, recent)
	if err != nil {
		return result, err
	}
	first, image, err := c.newStart(ctx, limit)
	result.Problems = c.problems
	if err != nil {
		return result, err
	}
	if first != nil {
		s := start{first.Number, image.Last}
		err := addDir(c.store, path.Join(c.dir, s.name()), func(tmp string) error { return writeText(c.store, tmp, startFile, first.hash+"\n") })
		entries := slices.Index(c.numbers, s.number)
		if failed := c.find(); failed != nil || c.start.number < s.number { // else it is recorded, if only by another process
			return result, errors.Join(err, failed)
		}
		result.Entries, result.Image = entries, image.Last
	}
	return result, c.removePruned(ctx)
}

// clockSlack is how far this machine's clock is believed to be ahead of the NameNode's.
const clockSlack = 24 * time.Hour

// present is now, unless the newest operation is much older: a clock that has jumped ahead must not make everything old.
func (t *Target) present(ctx context.Context, journal string, now time.Time) (time.Time, error) {
	c, err := t.chain(journal)
	if err != nil {
		return now, err
	}
	for _, number := range slices.Backward(c.numbers) {
		switch e, err := c.entry(number); {
		case ctx.Err() != nil:
			return now, context.Cause(ctx)
		case isDamage(err):
		case err != nil:
			return now, err
		case !e.Latest.IsZero():
			return slices.MinFunc([]time.Time{now, e.Latest.Add(clockSlack)}, time.Time.Compare), nil
		}
	}
	return now, nil
}

// newStart returns the newest whole image that was saved by limit, and the first entry to keep with it. Both are nil if nothing can go.
func (c *catalog) newStart(ctx context.Context, limit time.Time) (first, image *entry, err error) {
	for _, s := range slices.Backward(c.spans()) {
		for _, image := range slices.Backward(s.images) {
			first := c.firstNeeded(image)
			if image.Saved.After(limit) || first == nil {
				continue
			} else if first.Number <= c.start.number {
				return nil, nil, nil
			}
			if good, err := c.check(ctx, []*entry{image}, func(int, int) {}); good || err != nil {
				return first, image, err
			}
		}
	}
	return nil, nil, nil
}

// firstNeeded returns the earliest entry that reaches the image's txid. The segment that ends there is among those: the next backup
// continues from it. Without a segment before the image in an unbroken chain it is nil, as unreadable ones may be needed.
func (c *catalog) firstNeeded(image *entry) *entry {
	for _, run := range c.runs {
		at := slices.Index(run, image)
		if at < 0 || !slices.ContainsFunc(run[:at], func(e *entry) bool { return !e.isImage() && e.First <= image.Last+1 }) {
			continue
		}
		return run[slices.IndexFunc(run, func(e *entry) bool { return e.Last >= image.Last })]
	}
	return nil
}

// removePruned also completes the work of a process that was killed.
func (c *chain) removePruned(ctx context.Context) error {
	if len(c.pruned) == 0 {
		return nil
	}
	if err := c.checkStart(); err != nil {
		return err
	}
	// If that process has not synced its record, this does: a power cut must not leave the removals without it.
	if err := c.mkdir(path.Join(c.dir, c.start.name())); err != nil {
		return err
	}
	for _, name := range c.pruned {
		if err := errors.Join(context.Cause(ctx), c.removeAll(path.Join(c.dir, name))); err != nil {
			return err
		}
	}
	return nil
}
