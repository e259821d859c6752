package editlog

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// ErrUnclear is wrapped by the error of ReadCopy if it cannot find out what the file still has.
var ErrUnclear = errors.New("it is not clear what can still be read")

// mostRuns bounds the memory of a Copy, and the time to compare two.
const mostRuns = 4096

// A Copy is one node's file of a segment, which may be damaged: the transactions that can be read in it, and the holes between
// them. What the disk cannot read is a hole. The file must not change while the Copy is used.
type Copy struct {
	disk   *patchy
	size   int64
	first  TxID
	layout int32 // 0: the header is damaged
	runs   []run // in the order of the file
	end    int64 // after the last byte that is no padding
	ending ending
}

// run is good frames of consecutive txids.
type run struct {
	first, last TxID
	start, end  int64
	// garbled: the hole before it is none that a power cut leaves.
	garbled bool
}

// ReadCopy reads a file of size bytes of the segment that begins at first. The error wraps ErrUnclear.
func ReadCopy(r io.ReaderAt, size int64, first TxID) (*Copy, error) {
	c := &Copy{disk: &patchy{r: r, bad: make(map[int64]bool)}, size: size, first: first}
	if err := c.read(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnclear, err)
	}
	return c, nil
}

func (c *Copy) window() *window { return newWindow(c.disk, c.size) }

func (c *Copy) read() error {
	w, next := c.window(), c.first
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
				return fmt.Errorf("the search for good frames from offset %d on was given up", off)
			case !found.ok:
				return c.readEnd(w, next, off)
			}
			at, f = found.at, found.Frame
		}
		if at > off || f.TxID != next || len(c.runs) == 0 {
			if err := c.beginRun(w, next, off, run{first: f.TxID, start: at}); err != nil {
				return err
			}
		}
		next, off = f.TxID+1, at+int64(f.Length)
		r := &c.runs[len(c.runs)-1]
		r.last, r.end = f.TxID, off
	}
}

// beginRun adds a run, before which the frame of txid next should have been at off.
func (c *Copy) beginRun(w *window, next TxID, off int64, r run) error {
	if len(c.runs) == mostRuns {
		return fmt.Errorf("it is damaged in more than %d places", mostRuns)
	}
	garbles, err := c.garbles(w, next, off, r)
	r.garbled = garbles || c.layout == 0 && len(c.runs) == 0
	c.runs = append(c.runs, r)
	return err
}

// garbles reports whether no power cut leaves the bytes from off, where the frame of txid next should be, up to a run.
func (c *Copy) garbles(w *window, next TxID, off int64, r run) (bool, error) {
	if r.start <= off {
		return r.first != next, nil
	}
	at, err := unwrittenSector(w, next, off, r.start)
	return at < 0 || r.first <= next || c.disk.failed(off, r.start), err
}

func (c *Copy) readEnd(w *window, next TxID, off int64) (err error) {
	if c.end, _, err = dataEnd(w, off); err != nil {
		return err
	}
	c.ending, err = c.endingAt(w, next, off)
	return err
}

// endingAt looks at the file from off on, where the frame of txid next would be.
func (c *Copy) endingAt(w *window, next TxID, off int64) (ending, error) {
	rest, err := endingAt(w, next, off, c.layout != 0 || off > HeaderLen)
	if c.disk.failed(off, max(off, c.end)+1) {
		rest = garbled
	}
	return rest, err
}

// Unreadable returns the first error of the disk so far, nil if there was none.
func (c *Copy) Unreadable() error { return c.disk.err }

// Has reports whether a transaction can be read.
func (c *Copy) Has(id TxID) bool {
	return slices.ContainsFunc(c.runs, func(r run) bool { return r.first <= id && id <= r.last })
}

// GoesOnAfter reports whether the next transaction follows that one at once. Elsewhere in the file it may be a write that was meant
// for another.
func (c *Copy) GoesOnAfter(id TxID) bool {
	return slices.ContainsFunc(c.runs, func(r run) bool { return r.first <= id && id < r.last })
}

// TornAfter reports whether each hole after a transaction looks as a power cut leaves it: unwritten. A hole is before it only if
// the file then goes on with transactions that it has not had yet: those that come again, or lie below the segment, are a write to
// the wrong place.
func (c *Copy) TornAfter(id TxID) bool {
	torn, had := true, c.first-1
	for _, r := range c.runs {
		if had < r.first && r.first <= id+1 {
			torn, had = true, r.last
		} else if r.garbled {
			torn = false
		}
	}
	return torn && c.ending != garbled
}

// TornAt is TornAfter for a transaction that is lost in a hole here, and that by another copy of the same history ends at an offset.
// The damage before that does not count.
func (c *Copy) TornAt(id TxID, off int64) bool {
	i := slices.IndexFunc(c.runs, func(r run) bool { return r.end > off })
	if i < 0 {
		rest, err := c.endingAt(c.window(), id+1, off)
		return err == nil && rest != garbled
	}
	garbles, err := c.garbles(c.window(), id+1, off, c.runs[i])
	return err == nil && c.runs[i].start > off && !garbles && c.ending != garbled &&
		!slices.ContainsFunc(c.runs[i+1:], func(r run) bool { return r.garbled })
}
