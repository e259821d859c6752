package editlog

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// ErrUnclear is wrapped by the error from [ReadCopy] if the file is too badly damaged to determine which transactions
// it still contains.
var ErrUnclear = errors.New("cannot determine which transactions are still readable")

// maxRuns limits the number of runs in a Copy, which bounds its memory use and the time to compare two copies.
const maxRuns = 4096

// A Copy is one JournalNode's possibly corrupt copy of a segment. It records which transactions are readable, and where
// the holes between them are. A region that the disk fails to read also counts as a hole. The file must not change
// while the Copy is in use.
type Copy struct {
	disk     *tolerantReader
	size     int64
	first    TxID
	layout   int32 // layout version, or 0 if the header is corrupt or unsupported
	runs     []run // ordered by offset
	dataEnd  int64 // offset at which the trailing padding starts
	endState endState
}

// A run is a sequence of adjacent valid frames with consecutive txids.
type run struct {
	first, last TxID
	start, end  int64
	// garbled is set if the run follows damage that a power failure cannot explain.
	garbled bool
}

// ReadCopy indexes the readable transactions in r, a file of the given size that holds the segment starting at txid
// first. Any error wraps ErrUnclear.
func ReadCopy(r io.ReaderAt, size int64, first TxID) (*Copy, error) {
	c := &Copy{disk: &tolerantReader{file: r, badPages: make(map[int64]bool)}, size: size, first: first}
	if err := c.findRuns(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnclear, err)
	}
	return c, nil
}

func (c *Copy) newWindow() *window { return newWindow(c.disk, c.size) }

func (c *Copy) findRuns() error {
	w := c.newWindow()
	next := c.first
	header, err := scanHeader(w)
	if err != nil && !errors.Is(err, ErrFeatureFlags) && !errors.Is(err, ErrOldLayout) {
		return err
	}
	c.layout = header.LayoutVersion
	off := int64(HeaderLen)
	for {
		f, bad, err := frameAt(w, off)
		if err != nil {
			return err
		}
		at := off
		if bad != nil {
			found, err := findFrame(w, off+1, Scan{})
			switch {
			case err != nil:
				return err
			case found.gaveUp:
				return fmt.Errorf("the search for intact transactions after offset %d took too long", off)
			case !found.ok:
				return c.readEnd(w, next, off)
			}
			at, f = found.offset, found.Frame
		}
		if at > off || f.TxID != next || len(c.runs) == 0 {
			if err := c.beginRun(w, next, off, run{first: f.TxID, start: at}); err != nil {
				return err
			}
		}
		next = f.TxID + 1
		off = at + int64(f.Length)
		r := &c.runs[len(c.runs)-1]
		r.last, r.end = f.TxID, off
	}
}

// beginRun appends r to c.runs and classifies any hole before it. The caller found r while expecting txid next at
// offset off.
func (c *Copy) beginRun(w *window, next TxID, off int64, r run) error {
	if len(c.runs) == maxRuns {
		return fmt.Errorf("it is damaged in more than %d places", maxRuns)
	}
	garbled, err := c.isGarbledHole(w, next, off, r)
	followsCorruptHeader := c.layout == 0 && len(c.runs) == 0
	r.garbled = garbled || followsCorruptHeader
	c.runs = append(c.runs, r)
	return err
}

// isGarbledHole reports whether the damage between offset off, where txid next was expected, and the start of r cannot
// be explained by a power failure. If no bytes lie in between, it reports whether r starts with an unexpected txid.
func (c *Copy) isGarbledHole(w *window, next TxID, off int64, r run) (bool, error) {
	if r.start <= off {
		return r.first != next, nil
	}
	at, err := findUnwrittenSector(w, next, off, r.start)
	looksUnwritten := at >= 0
	skipsAhead := r.first > next
	return !looksUnwritten || !skipsAhead || c.disk.hasBadPage(off, r.start), err
}

func (c *Copy) readEnd(w *window, next TxID, off int64) (err error) {
	if c.dataEnd, _, err = findDataEnd(w, off); err != nil {
		return err
	}
	c.endState, err = c.classifyEnd(w, next, off)
	return err
}

// classifyEnd classifies the rest of the file from offset off, where txid next was expected. Data that the disk fails
// to read counts as garbled.
func (c *Copy) classifyEnd(w *window, next TxID, off int64) (endState, error) {
	rest, err := classifyEnd(w, next, off, c.layout != 0 || off > HeaderLen)
	if c.disk.hasBadPage(off, max(off, c.dataEnd)+1) {
		rest = endGarbled
	}
	return rest, err
}

// Unreadable returns the read error from the first unreadable page found so far, or nil if there is none.
func (c *Copy) Unreadable() error { return c.disk.err }

// Has reports whether transaction id is readable in the copy.
func (c *Copy) Has(id TxID) bool {
	return slices.ContainsFunc(c.runs, func(r run) bool { return r.first <= id && id <= r.last })
}

// GoesOnAfter reports whether transaction id is immediately followed by transaction id+1. A frame with txid id+1
// elsewhere in the file does not count, since the disk may have written it to the wrong place.
func (c *Copy) GoesOnAfter(id TxID) bool {
	return slices.ContainsFunc(c.runs, func(r run) bool { return r.first <= id && id < r.last })
}

// TornAfter reports whether every hole after transaction id looks like unwritten sectors left by a power failure.
//
// The txid that follows a hole shows where the hole lies: if it is at most id+1, no transaction after id is affected,
// and the hole is ignored. A txid that repeats an earlier one or precedes the segment shows nothing, because it comes
// from a block that was written to the wrong place.
func (c *Copy) TornAfter(id TxID) bool {
	torn := true
	lastSeen := c.first - 1
	for _, r := range c.runs {
		if lastSeen < r.first && r.first <= id+1 {
			torn = true
			lastSeen = r.last
		} else if r.garbled {
			torn = false
		}
	}
	return torn && c.endState != endGarbled
}

// TornAt is like TornAfter, but for a transaction that is itself unreadable in this copy. The off argument is the
// offset at which the transaction ends according to another copy of the same edits. Damage before off is ignored.
func (c *Copy) TornAt(id TxID, off int64) bool {
	i := slices.IndexFunc(c.runs, func(r run) bool { return r.end > off })
	if i < 0 {
		rest, err := c.classifyEnd(c.newWindow(), id+1, off)
		return err == nil && rest != endGarbled
	}
	garbled, err := c.isGarbledHole(c.newWindow(), id+1, off, c.runs[i])
	holeIsTorn := err == nil && c.runs[i].start > off && !garbled
	garbledLater := slices.ContainsFunc(c.runs[i+1:], func(r run) bool { return r.garbled })
	return holeIsTorn && !garbledLater && c.endState != endGarbled
}
