package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"gojn/internal/core/storage"
)

// catalog is the entries of a chain that can be read, without their content.
type catalog struct {
	*chain
	// runs are the stretches, divided wherever the hash chain is broken.
	runs     [][]*entry
	good     map[*entry]bool // for those whose content has been checked
	problems []string
	// unread are the numbers of the entries whose entry.json is damaged or skipped, ascending.
	unread []int
	// tailErr is why a tail that reaches beyond the runs is not among them.
	tailErr error
	// skips is set for a restore, which may not need the files that cannot be read. skipped has their errors.
	skips     bool
	skipped   []error
	unreached int // see maxUnreached
}

func (t *Target) catalog(ctx context.Context, journal string) (*catalog, error) {
	return t.catalogUntil(ctx, journal, false, nil)
}

// catalogUntil ends with the first entry for which last is true, unless last is nil.
func (t *Target) catalogUntil(ctx context.Context, journal string, skips bool, last func(*entry) bool) (*catalog, error) {
	return despitePruning(func() (*catalog, error) {
		chain, err := t.chain(journal)
		if err != nil {
			return nil, err
		}
		c := &catalog{chain: chain, good: make(map[*entry]bool), skips: skips}
		return c, c.load(ctx, last)
	})
}

// maxUnreached is how many files a restore skips for errors that may be those of the whole target. Each can cost a timeout.
const maxUnreached = 20

// goesOnAfter records the failure to read a file, and reports whether the command can go on without that file.
func (c *catalog) goesOnAfter(err error) bool {
	if isDamage(err) {
		c.problems = append(c.problems, err.Error())
		return true
	}
	if !c.skips || errors.Is(err, errPruned) {
		return false
	}
	if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EIO) {
		if c.unreached++; c.unreached > maxUnreached {
			return false
		}
	}
	if len(c.skipped) == 0 || c.skipped[0].Error() != err.Error() { // checkStart reads the first entry too
		c.skipped = append(c.skipped, err)
	}
	return true
}

func (c *catalog) load(ctx context.Context, last func(*entry) bool) error {
	if err := c.checkStart(); err != nil && !c.goesOnAfter(err) {
		return err
	}
	before, next := new(entry), c.start.number
	for _, number := range c.numbers {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if number != next {
			c.problems = append(c.problems, fmt.Sprintf("entries %d-%d are missing", next, number-1))
		}
		next = number + 1
		e, err := c.entry(number)
		if err != nil {
			if !c.goesOnAfter(err) {
				return err
			}
			c.unread = append(c.unread, number)
			continue
		}
		if e.Previous != before.hash && before.Number == number-1 {
			c.problems = append(c.problems, brokenLink(e).Error())
		}
		if e.Previous != before.hash || e.Stretch != before.Stretch || len(c.runs) == 0 {
			c.runs = append(c.runs, nil)
		}
		c.runs[len(c.runs)-1], before = append(c.runs[len(c.runs)-1], e), e
		if last != nil && last(e) {
			return nil
		}
	}
	return c.addTail()
}

// addTail makes the tail the last segment of the last run.
func (c *catalog) addTail() error {
	for _, e := range slices.Backward(slices.Concat(c.runs...)) {
		if !e.leads() {
			continue
		}
		tail, err := c.tailAfter(e)
		switch {
		case tail != nil:
			c.runs[len(c.runs)-1] = append(c.runs[len(c.runs)-1], tail)
		case err == nil:
		case errors.Is(err, errTailAlone) && len(c.skipped) > 0, c.goesOnAfter(err): // it may follow an entry that was skipped
			c.tailErr, err = err, nil
		}
		return err
	}
	return nil
}

// check reads the entries that it has not read before, and reports whether all are good.
func (c *catalog) check(ctx context.Context, entries []*entry, progress func(done, total int)) (bool, error) {
	defer progress(len(entries), len(entries))
	all := true
	for i, e := range entries {
		progress(i, len(entries))
		if _, checked := c.good[e]; !checked {
			err := c.unpack(ctx, e, io.Discard)
			if ctx.Err() != nil {
				return false, context.Cause(ctx)
			} else if err != nil && !c.goesOnAfter(err) {
				return false, err
			}
			c.good[e] = err == nil
		}
		all = all && c.good[e]
	}
	return all, nil
}

// Span is transactions of which each can be restored.
type Span struct {
	storage.Range
	// Began is when its first image was saved, Latest the time of its newest operation that has one.
	Began  time.Time `json:"firstImageSaved"`
	Latest time.Time `json:"latestOperation,omitzero"`

	images, segments []*entry
}

// spans leaves out the entries that are damaged or skipped, and images whose next segments were pruned.
func (c *catalog) spans() []Span {
	spans := []Span{}
	for _, run := range c.runs {
		var images, segments []*entry
		for _, e := range run {
			switch good, checked := c.good[e]; {
			case checked && !good, e.Last < c.start.image:
			case e.isImage():
				images = append(images, e)
			default:
				segments = append(segments, e)
			}
		}
		slices.SortStableFunc(images, func(a, b *entry) int { return cmp.Compare(a.Last, b.Last) }) // older ones may be saved later
		for len(images) > 0 {
			s := Span{Range: storage.Range{First: images[0].Last, Last: images[0].Last}, Began: images[0].Saved}
			for ; len(segments) > 0 && segments[0].First <= s.Last+1; segments = segments[1:] {
				if e := segments[0]; e.Last > s.Last {
					s.segments, s.Last = append(s.segments, e), e.Last
					if e.Latest.After(s.Latest) {
						s.Latest = e.Latest
					}
				}
			}
			for ; len(images) > 0 && images[0].Last <= s.Last; images = images[1:] {
				s.images = append(s.images, images[0])
			}
			spans = append(spans, s)
		}
	}
	return spans
}

// last is the highest transaction of all entries.
func (c *catalog) last() (txid storage.TxID) {
	for _, run := range c.runs {
		for _, e := range run {
			txid = max(txid, e.Last)
		}
	}
	return txid
}

// Contents is what a journal's backup can restore.
type Contents struct {
	Journal  string   `json:"journal"`
	Entries  int      `json:"entries"`
	Hash     string   `json:"hash"` // of the last entry
	Spans    []Span   `json:"restorable"`
	Problems []string `json:"problems,omitempty"`
}

// Verify reads all of a journal's backup and checks each hash.
func (t *Target) Verify(ctx context.Context, journal string, progress func(done, total int)) (Contents, error) {
	return despitePruning(func() (Contents, error) {
		c, err := t.catalog(ctx, journal)
		if err != nil {
			return Contents{}, err
		}
		for _, run := range c.runs {
			if _, err := c.check(ctx, run, progress); err != nil {
				return Contents{}, err
			}
		}
		return c.contents(journal), nil
	})
}

func (c *catalog) contents(journal string) Contents {
	result := Contents{Journal: journal, Entries: len(c.numbers), Spans: c.spans(), Problems: c.problems}
	for _, e := range slices.Concat(c.runs...) {
		if !e.isTail() {
			result.Hash = e.hash
		}
	}
	if len(result.Spans) == 0 {
		result.Problems = append(result.Problems, "there is no fsimage: nothing can be restored")
		return result
	}
	var ranges []storage.Range
	for _, s := range result.Spans {
		ranges = append(ranges, s.Range)
	}
	for _, gap := range (storage.Range{First: ranges[0].First, Last: c.last()}).Without(ranges) {
		result.Problems = append(result.Problems, fmt.Sprintf("gap: txids %v cannot be restored", gap))
	}
	return result
}
