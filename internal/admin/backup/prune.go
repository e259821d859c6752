package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// A startRecord records where a chain begins. Before Prune removes any entries, it stores the new start alongside them:
//
//	ns1/start-0000000120-0000000000000004711/hash
//
// The directory name contains the number of the first entry and the txid of the oldest restorable image. The file
// contains the hash of the first entry. Readers use the highest record, so neither a crash nor a second process can
// move the start backward. An entry that is missing after the start counts as corruption.
type startRecord struct {
	number    int
	imageTxID storage.TxID
}

const startFile = "hash"

func (s startRecord) name() string { return fmt.Sprintf("start-%010d-%019d", s.number, s.imageTxID) }

func parseStart(name string) (s startRecord, ok bool) {
	_, err := fmt.Sscanf(name, "start-%d-%d", &s.number, &s.imageTxID)
	return s, err == nil && s.number > 1 && name == s.name()
}

// latestStart returns the start of a chain, given the sorted names in its directory.
func latestStart(names []string) startRecord {
	for _, name := range slices.Backward(names) {
		if s, ok := parseStart(name); ok {
			return s
		}
	}
	return startRecord{number: 1}
}

// checkStart verifies that the hash in the start record matches the chain's first entry.
func (c *chain) checkStart() error {
	if c.start.number == 1 {
		return nil
	}
	var hash []byte
	name := path.Join(c.start.name(), startFile)
	err := c.store.Read(path.Join(c.dir, name), func(r io.Reader) (err error) {
		hash, err = io.ReadAll(io.LimitReader(r, 100))
		return err
	})
	if err != nil {
		return c.entryError(c.start.number, name, err)
	}
	e, err := c.readEntry(c.start.number)
	if err == nil && string(hash) != e.hash+"\n" {
		err = fmt.Errorf("the backup's first entry, %d, does not match the hash in %s", e.Number, name)
	}
	return err
}

var errPruned = errors.New("a concurrent backup --keep has just removed this entry")

// entryError annotates err, an error from reading a file of the given entry. Apparent corruption is turned into an
// filestore.AccessError if the chain can no longer be listed, or if the entry has just been pruned.
func (c *chain) entryError(number int, file string, err error) error {
	if filestore.IsDamage(err) && !errors.Is(err, context.Canceled) {
		if names, failed := c.store.List(c.dir); failed != nil { // for example, the target was unmounted
			err = filestore.AccessError{Err: failed}
		} else if latestStart(names).number > max(number, c.start.number) {
			err = filestore.AccessError{Err: errPruned}
		}
	}
	return fmt.Errorf("entry %d: %s: %w", number, file, err)
}

// retryIfPruned calls read, and calls it again if it fails because another process has pruned the backup. It makes at
// most five attempts.
func retryIfPruned[T any](read func() (T, error)) (T, error) {
	for tries := 1; ; tries++ {
		if result, err := read(); !errors.Is(err, errPruned) || tries == 5 {
			return result, err
		}
	}
}

// Pruned is the result of Prune.
type Pruned struct {
	Entries int          // number of entries removed
	Image   storage.TxID // oldest txid that can still be restored; set only if Entries > 0
	// Problems describes corruption among the old entries, which may have kept Prune from removing more of them.
	Problems []string
}

// Prune removes old entries from a journal's backup. It retains the newest intact image that was saved no later than
// now minus keep, and everything after that image.
func (t *Target) Prune(ctx context.Context, journal string, keep time.Duration, now time.Time) (Pruned, error) {
	return retryIfPruned(func() (Pruned, error) { return t.prune(ctx, journal, keep, now) })
}

func (t *Target) prune(ctx context.Context, journal string, keep time.Duration, now time.Time) (result Pruned, err error) {
	present, err := t.plausibleNow(ctx, journal, now)
	if err != nil {
		return result, err
	}
	// Stop at the first entry within the retention period: the entries after it cannot be older, whatever their
	// timestamps say. A timestamp far in the future is simply wrong, and does not make an entry recent.
	limit := present.Add(-keep)
	young := func(at time.Time) bool { return at.After(limit) && !at.After(now.Add(clockSlack)) }
	recent := func(e *Entry) bool { return young(e.Saved) || young(e.Latest) }
	c, err := t.loadCatalogUntil(ctx, journal, false, recent)
	if err != nil {
		return result, err
	}
	first, image, err := c.chooseNewStart(ctx, limit)
	result.Problems = c.Problems
	if err != nil {
		return result, err
	}
	if first != nil {
		s := startRecord{first.Number, image.Last}
		err := filestore.CreateDirAtomically(c.store, path.Join(c.dir, s.name()), func(tmp string) error {
			return filestore.WriteText(c.store, tmp, startFile, first.hash+"\n")
		})
		entries := slices.Index(c.numbers, s.number)
		// Ignore err if the start has advanced anyway, perhaps because another process recorded it.
		if scanErr := c.scanDir(); scanErr != nil || c.start.number < s.number {
			return result, errors.Join(err, scanErr)
		}
		result.Entries = entries
		result.Image = image.Last
	}
	return result, c.removePruned(ctx)
}

// clockSlack is the largest plausible difference between this machine's clock and the clocks that produced the
// timestamps in a backup.
const clockSlack = 24 * time.Hour

// plausibleNow returns now, but no more than clockSlack after the NameNode's last known time, which comes from the last
// saved finalized segment that contains a timestamp. This keeps a local clock that has jumped ahead from expiring the
// whole backup.
func (t *Target) plausibleNow(ctx context.Context, journal string, now time.Time) (time.Time, error) {
	c, err := t.openChain(journal)
	if err != nil {
		return now, err
	}
	for _, number := range slices.Backward(c.numbers) {
		e, err := c.readEntry(number)
		switch {
		case ctx.Err() != nil:
			return now, context.Cause(ctx)
		case filestore.IsDamage(err):
		case err != nil:
			return now, err
		case !e.Latest.IsZero():
			return slices.MinFunc([]time.Time{now, e.Latest.Add(clockSlack)}, time.Time.Compare), nil
		}
	}
	return now, nil
}

// chooseNewStart returns the first entry to retain, and the newest intact image saved no later than limit. Both are nil
// if nothing can be removed.
func (c *Catalog) chooseNewStart(ctx context.Context, limit time.Time) (first, image *Entry, err error) {
	for _, s := range slices.Backward(c.Spans()) {
		for _, image := range slices.Backward(s.images) {
			first := c.firstNeeded(image)
			if image.Saved.After(limit) || first == nil {
				continue
			}
			if first.Number <= c.start.number {
				return nil, nil, nil
			}
			intact, err := c.VerifyEntries(ctx, []*Entry{image}, func(int, int) {})
			if intact || err != nil {
				return first, image, err
			}
		}
	}
	return nil, nil, nil
}

// firstNeeded returns the first entry that must be retained with image: the earliest one that ends at or after the
// image's txid. A segment that ends exactly there is retained because the next backup continues from it.
//
// The edits that follow an image may have been saved before it. If the segments that precede image in its run do not
// reach back to the first of those edits, an unreadable entry may hold them, and firstNeeded returns nil.
func (c *Catalog) firstNeeded(image *Entry) *Entry {
	startsEarlyEnough := func(e *Entry) bool { return !e.IsImage() && e.First <= image.Last+1 }
	for _, run := range c.Runs {
		at := slices.Index(run, image)
		if at < 0 || !slices.ContainsFunc(run[:at], startsEarlyEnough) {
			continue
		}
		return run[slices.IndexFunc(run, func(e *Entry) bool { return e.Last >= image.Last })]
	}
	return nil
}

// removePruned deletes the directories that precede the start of the chain, including any left by a killed process.
func (c *chain) removePruned(ctx context.Context) error {
	if len(c.pruned) == 0 {
		return nil
	}
	if err := c.checkStart(); err != nil {
		return err
	}
	// Calling mkdir on the existing start record syncs it, in case the process that wrote it was killed before syncing.
	// Otherwise a power failure could lose the record but preserve the removals.
	if err := c.store.Mkdir(path.Join(c.dir, c.start.name())); err != nil {
		return err
	}
	for _, name := range c.pruned {
		if err := errors.Join(context.Cause(ctx), c.store.RemoveAll(path.Join(c.dir, name))); err != nil {
			return err
		}
	}
	return nil
}
