package edits

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/admin/editops"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A Filter selects operations by their content. The zero Filter selects all operations.
type Filter struct {
	Opcodes []byte            // if non-empty, an operation must have one of these opcodes
	Paths   []editops.Subtree // if non-empty, an operation must touch one of these subtrees
	// From and To are inclusive time limits; a zero time means no limit. An operation without a timestamp is assumed to
	// lie between the nearest timestamps before and after it. If a limit also lies between them, the operation is
	// selected, and a harmless Problem reports the uncertainty.
	From, To time.Time
}

func (f Filter) hasTimeRange() bool { return !f.From.IsZero() || !f.To.IsZero() }

// A timePosition indicates whether a time is before, within or after the time range of a Filter.
type timePosition int

const (
	beforeRange timePosition = iota - 1
	inRange
	afterRange
)

func (f Filter) position(t time.Time) timePosition {
	switch {
	case t.Before(f.From):
		return beforeRange
	case !f.To.IsZero() && t.After(f.To):
		return afterRange
	}
	return inRange
}

// maxHeldBytes limits the total size of the operations without a timestamp that scan.hold buffers. Beyond this limit
// they are all selected, with a note that they may lie outside the time range.
const maxHeldBytes = 8 << 20

// A rawOp is an encoded operation and its location. A consumer must copy the bytes if it retains them.
type rawOp struct {
	editlog.Frame
	bytes  []byte
	layout int32
	file   string
	offset int64
}

func (it *rawOp) decode(op *editops.Op) error { return op.Decode(it.layout, it.Op, it.Body(it.bytes)) }

// A consumer receives the operations that a scan selects, in log order.
type consumer interface {
	consume(*rawOp) error
	// flush is called after each segment, before waiting for new transactions, and at the end of the scan.
	flush() error
}

// A scan reads operations from a cursor, filters them, and passes them to a consumer.
type scan struct {
	*cursor
	selection           Selection
	consumer            consumer
	op                  editops.Op
	decodeErrorReported [256]bool // opcodes for which a decoding error has been reported
	// lastLayout is the layout version in the most recent valid segment header. It starts out as Selection.Layout.
	lastLayout int32

	lastPosition timePosition  // position of the last timestamp relative to the time range
	untimed      storage.Range // txids of the matching operations since the last timestamp
	held         []rawOp       // matching operations that are buffered until the next timestamp
	heldBytes    int
}

func newScan(ctx context.Context, s Selection) *scan {
	c := &scan{cursor: newCursor(ctx, s.Log, s.Within), selection: s, lastLayout: s.Layout}
	c.Unmatched = slices.Clone(s.Paths)
	c.onProblem = s.OnProblem
	c.onSegment = s.OnSegment
	if !s.From.IsZero() {
		c.lastPosition = beforeRange
	}
	return c
}

// run passes the selected operations to the consumer.
func (c *scan) run(to consumer) error {
	defer c.closeSegment()
	c.consumer = to
	var it rawOp
	for {
		for c.nextSegment() {
			if layout := c.reader.LayoutVersion(); layout != 0 {
				c.lastLayout = layout
			}
			for c.nextInSegment() {
				it = rawOp{Frame: c.Frame, bytes: c.bytes, file: c.segment.Name, offset: c.reader.Offset() - int64(c.Length)}
				it.layout, c.err = c.layout(c.selection.Layout)
				if c.err == nil {
					c.err = c.applyFilter(&it)
				}
			}
			c.fail(to.flush())
		}
		if !c.canContinue() || c.follower == nil {
			break
		}
		if c.lastPosition == beforeRange { // do not wait for the next timestamp, which may be hours away
			c.fail(c.resolveHeld(inRange))
		}
		c.fail(to.flush())
		c.done = c.lastPosition == afterRange
		if c.canContinue() {
			c.fail(c.follower.awaitSegments(c.cursor))
		}
	}
	if c.err == nil {
		end := afterRange
		if c.selection.To.IsZero() {
			end = inRange
		}
		c.fail(c.resolveHeld(end))
		c.fail(to.flush())
	}
	return c.err
}

// applyFilter applies the filter to an operation, and then drops it, buffers it, or passes it to the consumer.
func (c *scan) applyFilter(it *rawOp) error {
	chosen := len(c.selection.Opcodes) == 0 || slices.Contains(c.selection.Opcodes, it.Op)
	timed := c.selection.hasTimeRange()
	var err error
	checkPaths := chosen && len(c.selection.Paths) > 0
	if timed || checkPaths {
		err = it.decode(&c.op)
	}
	if checkPaths {
		chosen = slices.ContainsFunc(c.selection.Paths, c.op.Touches)
		if err != nil {
			c.reportDecodeError(it, err, "; --path skips all such operations", true)
		}
		if chosen {
			c.Unmatched = slices.DeleteFunc(c.Unmatched, c.op.MatchesLiterally)
		}
	}
	t, hasTime := c.op.Time()
	switch {
	case !timed:
	case hasTime:
		if err := c.resolveHeld(c.selection.position(t)); err != nil {
			return err
		}
		chosen = chosen && c.lastPosition == inRange
	case chosen:
		c.untimed.Last = it.TxID
		if c.untimed.First == 0 {
			c.untimed.First = it.TxID
		}
		if c.lastPosition != inRange {
			return c.hold(it)
		}
	}
	if !chosen {
		return nil
	}
	return c.consumer.consume(it)
}

// hold buffers an operation that has no timestamp until the next timestamp shows whether it may lie in the time range.
func (c *scan) hold(it *rawOp) error {
	c.heldBytes += it.Length
	if c.heldBytes > maxHeldBytes {
		if err := c.releaseHeld(); err != nil {
			return err
		}
		return c.consumer.consume(it)
	}
	kept := *it
	kept.bytes = slices.Clone(it.bytes)
	c.held = append(c.held, kept)
	return nil
}

func (c *scan) releaseHeld() error {
	for i := range c.held {
		if err := c.consumer.consume(&c.held[i]); err != nil {
			return err
		}
	}
	c.held = nil
	return nil
}

// resolveHeld releases or drops the buffered operations, given the position of the next timestamp. It drops them if the
// timestamps before and after them are on the same side of the time range, and otherwise passes them to the consumer.
// It adds a note if any operation selected since the last timestamp may lie outside the range.
func (c *scan) resolveHeld(next timePosition) (err error) {
	if c.untimed.First != 0 && (next != c.lastPosition || c.heldBytes > maxHeldBytes) {
		reason := fmt.Sprintf("the operations selected from txids %s have no timestamp and may lie outside --from "+
			"and --to", c.untimed)
		c.add(Problem{File: c.segment.Name, Harmless: true, Reason: reason})
		err = c.releaseHeld()
	}
	c.lastPosition = next
	c.untimed = storage.Range{}
	c.held = c.held[:0]
	c.heldBytes = 0
	return err
}

// reportDecodeError records a decoding error, at most once per opcode. If allowUnknown is set, an unknown opcode is
// considered harmless.
func (c *scan) reportDecodeError(it *rawOp, err error, consequence string, allowUnknown bool) {
	if c.decodeErrorReported[it.Op] {
		return
	}
	c.decodeErrorReported[it.Op] = true
	reason := fmt.Sprintf("txid %d is the first %s that cannot be decoded: %v%s",
		it.TxID, editops.Name(it.Op), err, consequence)
	harmless := allowUnknown && errors.Is(err, editops.ErrUnknown)
	c.add(Problem{File: it.file, Offset: new(it.offset), Harmless: harmless, Reason: reason})
}
