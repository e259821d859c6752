package edits

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/admin/editops"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// A Filter chooses operations by their content. Its zero value chooses all.
type Filter struct {
	Opcodes []byte            // one of these
	Paths   []editops.Subtree // that touches one of these
	// From and To are inclusive. An operation without a time is between the nearest ones that have one. If the limit is
	// between those too, it is chosen, and a note says so.
	From, To time.Time
}

func (f Filter) timed() bool { return !f.From.IsZero() || !f.To.IsZero() }

// A side is where an operation is as seen from the times of a Filter.
type side int

const (
	before side = iota - 1
	between
	after
)

func (f Filter) side(t time.Time) side {
	switch {
	case t.Before(f.From):
		return before
	case !f.To.IsZero() && t.After(f.To):
		return after
	}
	return between
}

// maxHeld bounds the bytes of operations that wait for the next one with a time. Beyond it they count as doubtful.
const maxHeld = 8 << 20

// An item is an operation and where it is from. Its bytes are valid during a call.
type item struct {
	editlog.Frame
	bytes  []byte
	layout int32
	file   string
	offset int64
}

func (it *item) decode(op *editops.Op) error { return op.Decode(it.layout, it.Op, it.Body(it.bytes)) }

// A consumer gets the operations of a scan, in order.
type consumer interface {
	take(*item) error
	// pause is called after each segment, and before a wait for more.
	pause() error
}

// A scan is a cursor behind a filter.
type scan struct {
	*cursor
	s         Selection
	to        consumer
	op        editops.Op
	undecoded [256]bool // the opcodes that are reported
	// lastLayout is the layout version of the last segment with a header.
	lastLayout int32

	side      side          // of the last operation with a time
	untimed   storage.Range // the first and last one that was chosen since
	held      []item        // those of them that are not handed on yet
	heldBytes int
}

func newScan(ctx context.Context, s Selection) *scan {
	c := &scan{cursor: newCursor(ctx, s.Log, s.Within), s: s, lastLayout: s.Layout}
	c.Unmatched = slices.Clone(s.Paths)
	if c.tell = s.Tell; !s.From.IsZero() {
		c.side = before
	}
	return c
}

// run hands the chosen operations to a consumer.
func (c *scan) run(to consumer) error {
	defer c.closeSegment()
	c.to = to
	var it item
	for {
		for c.nextSegment() {
			if layout := c.reader.LayoutVersion(); layout != 0 {
				c.lastLayout = layout
			}
			for c.nextInSegment() {
				it = item{Frame: c.Frame, bytes: c.bytes, file: c.segment.Name, offset: c.reader.Offset() - int64(c.Length)}
				if it.layout, c.err = c.layout(c.s.Layout); c.err == nil {
					c.err = c.choose(&it)
				}
			}
			c.fail(to.pause())
		}
		if !c.more() || c.follower == nil {
			break
		}
		if c.side == before { // the next operation with a time may be hours away
			c.fail(c.settle(between))
		}
		c.fail(to.pause())
		if c.done = c.side == after; c.more() {
			c.fail(c.follower.await(c.cursor))
		}
	}
	if c.err == nil {
		end := after
		if c.s.To.IsZero() {
			end = between
		}
		c.fail(c.settle(end))
		c.fail(to.pause())
	}
	return c.err
}

func (c *scan) choose(it *item) error {
	chosen, timed := len(c.s.Opcodes) == 0 || slices.Contains(c.s.Opcodes, it.Op), c.s.timed()
	var err error
	if timed || chosen && len(c.s.Paths) > 0 {
		err = it.decode(&c.op)
	}
	if chosen && len(c.s.Paths) > 0 {
		if chosen = slices.ContainsFunc(c.s.Paths, c.op.Touches); err != nil {
			c.reportUndecoded(it, err, "; --path skips all such operations", true)
		}
		if chosen {
			c.Unmatched = slices.DeleteFunc(c.Unmatched, c.op.Confirms)
		}
	}
	t, hasTime := c.op.Time()
	switch {
	case !timed:
	case hasTime:
		if err := c.settle(c.s.side(t)); err != nil {
			return err
		}
		chosen = chosen && c.side == between
	case chosen:
		if c.untimed.Last = it.TxID; c.untimed.First == 0 {
			c.untimed.First = it.TxID
		}
		if c.side != between {
			return c.hold(it)
		}
	}
	if !chosen {
		return nil
	}
	return c.to.take(it)
}

// hold keeps an operation without a time until it is known whether the next time is on the same side as the last.
func (c *scan) hold(it *item) error {
	if c.heldBytes += it.Length; c.heldBytes > maxHeld {
		if err := c.release(); err != nil {
			return err
		}
		return c.to.take(it)
	}
	kept := *it
	kept.bytes = slices.Clone(it.bytes)
	c.held = append(c.held, kept)
	return nil
}

func (c *scan) release() error {
	for i := range c.held {
		if err := c.to.take(&c.held[i]); err != nil {
			return err
		}
	}
	c.held = nil
	return nil
}

// settle decides on the operations without a time, now that the side of what follows them is known.
func (c *scan) settle(next side) (err error) {
	if c.untimed.First != 0 && (next != c.side || c.heldBytes > maxHeld) {
		c.add(Problem{File: c.segment.Name, Harmless: true,
			Reason: fmt.Sprintf("the operations selected from txids %s have no timestamp and may lie outside --from and --to", c.untimed)})
		err = c.release()
	}
	c.side, c.untimed, c.held, c.heldBytes = next, storage.Range{}, c.held[:0], 0
	return err
}

// reportUndecoded reports the first operation of each opcode. An unknown one is harmless if mayBeUnknown.
func (c *scan) reportUndecoded(it *item, err error, consequence string, mayBeUnknown bool) {
	if c.undecoded[it.Op] {
		return
	}
	c.undecoded[it.Op] = true
	c.add(Problem{File: it.file, Offset: new(it.offset), Harmless: mayBeUnknown && errors.Is(err, editops.ErrUnknown),
		Reason: fmt.Sprintf("txid %d is the first %s that cannot be decoded: %v%s", it.TxID, editops.Name(it.Op), err, consequence)})
}
