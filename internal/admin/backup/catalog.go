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

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// A Catalog holds the metadata of all readable entries in a journal's backup.
type Catalog struct {
	*chain
	// Runs lists the entries in chain order, split into unbroken runs. A new run starts wherever ContiguousFrom changes
	// or the hash chain is broken.
	Runs     [][]*Entry
	intact   map[*Entry]bool // whether the entry's file is intact; absent if not yet checked
	Problems []string        // describes the entries that are known to be missing or corrupt
	// unreadable lists, in ascending order, the numbers of the entries whose entry.json is corrupt or could not be
	// read.
	unreadable []int
	// tailErr is the error, if any, that prevented adding the saved in-progress segment to Runs.
	tailErr error
	// skipInaccessible is set during a restore, which skips inaccessible files because it may not need them. Their
	// errors are collected in Skipped.
	skipInaccessible bool
	Skipped          []error
	targetErrors     int // number of files skipped for errors that may affect the whole target
}

// Catalog loads the metadata of a journal's backup for a restore. It skips the files that cannot be accessed, because the
// restore may not need them. The Target must stay open while the catalog is in use.
func (t *Target) Catalog(ctx context.Context, journal string) (*Catalog, error) {
	return t.loadCatalogUntil(ctx, journal, true, nil)
}

func (t *Target) loadCatalog(ctx context.Context, journal string) (*Catalog, error) {
	return t.loadCatalogUntil(ctx, journal, false, nil)
}

// loadCatalogUntil loads a journal's entries up to and including the first for which isLast returns true, or all
// entries if isLast is nil. If skipInaccessible is set, files that cannot be accessed are skipped.
func (t *Target) loadCatalogUntil(
	ctx context.Context, journal string, skipInaccessible bool, isLast func(*Entry) bool,
) (*Catalog, error) {
	return retryIfPruned(func() (*Catalog, error) {
		chain, err := t.openChain(journal)
		if err != nil {
			return nil, err
		}
		c := &Catalog{chain: chain, intact: make(map[*Entry]bool), skipInaccessible: skipInaccessible}
		return c, c.load(ctx, isLast)
	})
}

// maxTargetErrors limits how many files a restore skips because of errors that may affect the whole target, such as a
// lost connection. Each attempt can take a full timeout.
const maxTargetErrors = 20

// tolerateReadError reports whether the command can continue without the file whose read failed with err. If so, it
// records the error.
func (c *Catalog) tolerateReadError(err error) bool {
	if filestore.IsDamage(err) {
		c.Problems = append(c.Problems, err.Error())
		return true
	}
	if !c.skipInaccessible || errors.Is(err, errPruned) {
		return false
	}
	if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EIO) {
		c.targetErrors++
		if c.targetErrors > maxTargetErrors {
			return false
		}
	}
	if len(c.Skipped) == 0 || c.Skipped[0].Error() != err.Error() { // avoid a duplicate: checkStart also reads the first entry
		c.Skipped = append(c.Skipped, err)
	}
	return true
}

func (c *Catalog) load(ctx context.Context, isLast func(*Entry) bool) error {
	if err := c.checkStart(); err != nil && !c.tolerateReadError(err) {
		return err
	}
	if c.rebuilt != "" {
		c.Problems = append(c.Problems, "a repair of the backup is not finished: run a backup")
	}
	prev := new(Entry)
	next := c.start.number
	for _, number := range c.numbers {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if number != next {
			c.Problems = append(c.Problems, fmt.Sprintf("the backup's entries %d-%d are missing", next, number-1))
		}
		next = number + 1
		e, err := c.readEntry(number)
		if err != nil {
			if !c.tolerateReadError(err) {
				return err
			}
			c.unreadable = append(c.unreadable, number)
			continue
		}
		if e.PreviousHash != prev.hash && prev.Number == number-1 {
			c.Problems = append(c.Problems, brokenLinkError(e).Error())
		}
		if e.PreviousHash != prev.hash || e.ContiguousFrom != prev.ContiguousFrom || len(c.Runs) == 0 {
			c.Runs = append(c.Runs, nil)
		}
		c.Runs[len(c.Runs)-1] = append(c.Runs[len(c.Runs)-1], e)
		prev = e
		if isLast != nil && isLast(e) {
			return nil
		}
	}
	return c.addTail()
}

// addTail appends the saved in-progress segment, if there is one, to the last run.
func (c *Catalog) addTail() error {
	for _, e := range slices.Backward(slices.Concat(c.Runs...)) {
		if !e.canPrecedeTail() {
			continue
		}
		tail, err := c.tailAfter(e)
		if tail != nil {
			c.Runs[len(c.Runs)-1] = append(c.Runs[len(c.Runs)-1], tail)
		}
		if err == nil {
			return nil
		}
		mayFollowSkippedEntry := errors.Is(err, errOrphanedTail) && len(c.Skipped) > 0
		if !mayFollowSkippedEntry && !c.tolerateReadError(err) {
			return err
		}
		c.tailErr = err
		return nil
	}
	return nil
}

// VerifyEntries verifies the content of the given entries and reports whether all are intact. Results are cached, so no
// entry is read twice.
func (c *Catalog) VerifyEntries(ctx context.Context, entries []*Entry, progress func(done, total int)) (bool, error) {
	defer progress(len(entries), len(entries))
	all := true
	for i, e := range entries {
		progress(i, len(entries))
		if _, checked := c.intact[e]; !checked {
			err := c.unpack(ctx, e, io.Discard)
			if ctx.Err() != nil {
				return false, context.Cause(ctx)
			}
			if err != nil && !c.tolerateReadError(err) {
				return false, err
			}
			c.intact[e] = err == nil
		}
		all = all && c.intact[e]
	}
	return all, nil
}

// A Span is a range of txids, any of which the namespace can be restored to.
type Span struct {
	storage.Range
	// Began is the time at which the span's first image was saved. Latest is the newest timestamp among the span's
	// operations.
	Began  time.Time `json:"firstImageSaved"`
	Latest time.Time `json:"latestOperation,omitzero"`

	images, segments []*Entry
}

// Spans returns the restorable ranges of txids. It ignores entries that are known to be corrupt or inaccessible, and
// entries that end before the image to which the backup was last pruned.
func (c *Catalog) Spans() []Span {
	spans := []Span{}
	for _, run := range c.Runs {
		var images, segments []*Entry
		for _, e := range run {
			intact, checked := c.intact[e]
			if (checked && !intact) || e.Last < c.start.imageTxID {
				continue
			}
			if e.IsImage() {
				images = append(images, e)
			} else {
				segments = append(segments, e)
			}
		}
		// An older image may have been saved after a newer one.
		slices.SortStableFunc(images, func(a, b *Entry) int { return cmp.Compare(a.Last, b.Last) })
		for len(images) > 0 {
			s := Span{First: images[0].Last, Last: images[0].Last, Began: images[0].Saved}
			for ; len(segments) > 0 && segments[0].First <= s.Last+1; segments = segments[1:] {
				if e := segments[0]; e.Last > s.Last {
					s.segments = append(s.segments, e)
					s.Last = e.Last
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

// LastTxID returns the highest txid in the catalog.
func (c *Catalog) LastTxID() (txid storage.TxID) {
	for _, run := range c.Runs {
		for _, e := range run {
			txid = max(txid, e.Last)
		}
	}
	return txid
}

// MayHaveLaterEdits reports whether transactions after LastTxID may have been saved, that is, whether an entry after the
// last segment is missing or unreadable, the tail is unreadable or does not follow that segment, or entries are being
// replaced.
func (c *Catalog) MayHaveLaterEdits() bool {
	next := c.start.number
	missingAfterLastSegment := false
	for _, e := range slices.Concat(c.Runs...) {
		if e.IsTail() {
			continue
		}
		if !e.IsImage() {
			missingAfterLastSegment = false
		} else if e.Number > next {
			missingAfterLastSegment = true
		}
		next = e.Number + 1
	}
	unreadableAtEnd := len(c.unreadable) > 0 && c.unreadable[len(c.unreadable)-1] >= next
	return missingAfterLastSegment || c.tailErr != nil || unreadableAtEnd || c.rebuilt != ""
}

// EntriesToRestore returns the newest image from which txid can be restored, followed by the segments up to txid. It
// returns nil if there is no such image.
func (c *Catalog) EntriesToRestore(txid storage.TxID) []*Entry {
	for _, s := range c.Spans() {
		for _, image := range slices.Backward(s.images) {
			if image.Last <= txid && txid <= s.Last {
				unneeded := func(e *Entry) bool { return max(e.First, image.Last+1) > min(e.Last, txid) }
				return append([]*Entry{image}, slices.DeleteFunc(s.segments, unneeded)...)
			}
		}
	}
	return nil
}

// Unpack writes the uncompressed content of e to w. The hash is checked at the end, so the output is valid only if
// Unpack returns nil.
func (c *Catalog) Unpack(ctx context.Context, e *Entry, w io.Writer) error {
	return c.unpack(ctx, e, w)
}

// Contents describes what can be restored from a journal's backup.
type Contents struct {
	Journal  string   `json:"journal"`
	Entries  int      `json:"entries"`
	Hash     string   `json:"hash"` // hash of the last entry
	Spans    []Span   `json:"restorable"`
	Problems []string `json:"problems,omitempty"`
}

// Verify reads a journal's entire backup, checks every hash, and reports what can be restored.
func (t *Target) Verify(ctx context.Context, journal string, progress func(done, total int)) (Contents, error) {
	return retryIfPruned(func() (Contents, error) {
		c, err := t.loadCatalog(ctx, journal)
		if err != nil {
			return Contents{}, err
		}
		for _, run := range c.Runs {
			if _, err := c.VerifyEntries(ctx, run, progress); err != nil {
				return Contents{}, err
			}
		}
		return c.contents(journal), nil
	})
}

func (c *Catalog) contents(journal string) Contents {
	result := Contents{Journal: journal, Entries: len(c.numbers), Spans: c.Spans(), Problems: c.Problems}
	for _, e := range slices.Concat(c.Runs...) {
		if !e.IsTail() {
			result.Hash = e.hash
		}
	}
	if len(result.Spans) == 0 {
		result.Problems = append(result.Problems, "the backup has no fsimage: nothing can be restored")
		return result
	}
	var ranges []storage.Range
	for _, s := range result.Spans {
		ranges = append(ranges, s.Range)
	}
	for _, gap := range (storage.Range{First: ranges[0].First, Last: c.LastTxID()}).Without(ranges) {
		result.Problems = append(result.Problems, fmt.Sprintf("gap: txids %v cannot be restored", gap))
	}
	return result
}
