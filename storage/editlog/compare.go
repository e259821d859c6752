package editlog

import (
	"bytes"
	"errors"
	"fmt"
)

// ErrDiffers is wrapped by the error from [Copy.Compare] if two copies of a segment contradict each other.
var ErrDiffers = errors.New("the copy lacks transactions that are readable in the local file")

// A Likeness describes what two consistent copies of a segment have in common.
type Likeness struct {
	// Frames is the number of transactions that are readable in both copies.
	Frames int64
	// Telling is set if a shared transaction is evidence that the same NameNode wrote both copies. Such a transaction
	// must have a body and must not be the segment's first, because every NameNode starts and ends a segment with the
	// same bytes.
	Telling bool
}

// Compare compares two copies of the segment that starts at txid first. It checks their headers and every transaction
// that is readable in both, regardless of its offset in the files. Any error is a read error or wraps ErrDiffers.
func (c *Copy) Compare(o *Copy, first TxID) (Likeness, error) {
	var like Likeness
	if c.layout != 0 && o.layout != 0 && c.layout != o.layout {
		return like, fmt.Errorf("%w: the header has layout version %d here and %d there", ErrDiffers, c.layout, o.layout)
	}
	here, there := &cursor{window: c.newWindow()}, &cursor{window: o.newWindow()}
	for _, mine := range c.runs {
		for _, theirs := range o.runs {
			from, to := max(mine.first, theirs.first), min(mine.last, theirs.last)
			for id := from; id <= to && id >= mine.first; id++ { // the second test guards against overflow
				if err := errors.Join(here.seek(mine, id), there.seek(theirs, id)); err != nil {
					return like, err
				}
				equal, err := sameBytes(here.window, here.offset, there.window, there.offset, here.Length)
				if err != nil {
					return like, err
				}
				if !equal {
					return like, fmt.Errorf("%w: txid %d at offset %d is a different operation in the copy",
						ErrDiffers, id, here.offset)
				}
				like.Frames++
				like.Telling = like.Telling || isTelling(here.Frame, first)
			}
		}
	}
	return like, nil
}

// isTelling implements the rule of Likeness.Telling for a transaction of the segment that starts at txid first.
func isTelling(f Frame, first TxID) bool { return f.TxID > first && f.Length > MinFrameLen }

// A cursor points to a frame within a run. Seeking forward is cheap; seeking backward restarts from the beginning of
// the run.
type cursor struct {
	window *window
	run    run
	offset int64
	Frame
}

// seek moves the cursor to transaction id, which must be in r.
func (c *cursor) seek(r run, id TxID) error {
	if c.run != r || c.TxID > id {
		c.run = r
		c.offset = r.start
		c.Frame = Frame{}
	}
	for c.Length == 0 || c.TxID != id {
		c.offset += int64(c.Length)
		head, err := c.window.bytesAt(c.offset, frameHeadLen)
		if err == nil {
			c.Frame, err = parseHead(head)
		}
		if err != nil {
			return fmt.Errorf("reading the frame at offset %d again: %w", c.offset, err)
		}
	}
	return nil
}

// sameBytes reports whether the n bytes at aOff in a equal the n bytes at bOff in b.
func sameBytes(a *window, aOff int64, b *window, bOff int64, n int) (bool, error) {
	for done := 0; done < n; {
		part := min(n-done, windowSize)
		mine, err := a.bytesAt(aOff+int64(done), part)
		if err != nil {
			return false, err
		}
		theirs, err := b.bytesAt(bOff+int64(done), part)
		if err != nil || len(mine) != part || !bytes.Equal(mine, theirs) {
			return false, err
		}
		done += part
	}
	return true, nil
}
