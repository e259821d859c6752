package edits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"gojn/storage"
	"gojn/storage/editlog"
)

// All is the range of all transactions.
var All = storage.Range{First: math.MinInt64, Last: math.MaxInt64}

// A cursor iterates over the readable transactions of a log within a txid range, and collects the problems that affect
// that range.
type cursor struct {
	Findings
	ctx        context.Context
	within     storage.Range
	err        error // error that stopped the iteration
	done       bool
	trustNames bool                    // take the txids of a finalized segment from its name instead of opening it
	onSegment  func(number, total int) // see Selection.OnSegment

	index          int          // index of the next segment to open
	coveredThrough storage.TxID // last txid of the earlier segments, or 0 if there are none

	segment         storage.Segment
	file            *segmentFile
	reader          *editlog.Reader // nil between segments
	expectedTxID    storage.TxID    // txid expected next in this segment, or 0 if unknown
	supersededAfter storage.TxID    // transactions after this txid are superseded by the next segment

	editlog.Frame        // the current transaction
	bytes         []byte // the current transaction's encoding, valid until the cursor advances
}

func newCursor(ctx context.Context, l Log, within storage.Range) *cursor {
	return &cursor{Log: l, OK: true, Problems: []Problem{}, ctx: ctx, within: within}
}

// fail stops the iteration if err is non-nil. Only the first error is kept.
func (c *cursor) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// next moves to the next transaction and reports whether there is one.
func (c *cursor) next() bool {
	for !c.nextInSegment() {
		if !c.nextSegment() {
			return false
		}
	}
	return true
}

// nextSegment advances to the next segment that may contain transactions in the range, and reports whether there is
// one.
func (c *cursor) nextSegment() bool {
	for _, p := range c.problems {
		c.add(p)
	}
	c.problems = nil
	c.closeSegment()
	for c.canContinue() && c.index < len(c.segments) {
		s := c.segments[c.index]
		c.index++
		c.segment = s
		c.expectedTxID = s.First
		c.supersededAfter = All.Last
		if s.InProgress && c.index < len(c.segments) {
			c.supersededAfter = c.segments[c.index].First - 1
		}
		isFirst := c.index == 1 && c.coveredThrough == 0
		if isFirst && c.within.First != All.First && s.First > c.within.First {
			c.report(Problem{Reason: fmt.Sprintf("the log has no edits before txid %d", s.First), Harmless: true})
		}
		if c.coveredThrough > 0 && s.First-1 > c.coveredThrough {
			gap := storage.Range{First: c.coveredThrough + 1, Last: s.First - 1}
			c.report(Problem{Reason: "a gap precedes this segment", Missing: &gap})
		}
		switch {
		case s.First > c.within.Last:
			c.done = true
		case c.supersededAfter < c.within.First, s.Last > 0 && s.Last < c.within.First:
			// Skip a segment that ends before the range.
		case c.trustNames && s.Last >= max(s.First, 1):
			return true
		default:
			if c.openSegment() {
				return true
			}
		}
		c.closeSegment()
	}
	return false
}

// canContinue reports whether the iteration should continue. If the context is done, it records the context's error.
func (c *cursor) canContinue() bool {
	if c.err == nil {
		c.err = c.ctx.Err()
	}
	return c.err == nil && !c.done
}

// openSegment opens the current segment and reports whether it succeeded. A corrupt download, a purged file or an
// errUnreadable is recorded as a problem; any other error stops the iteration.
func (c *cursor) openSegment() bool {
	s := c.segment
	// Overlap is normal with Follow, which may have read part of the segment while it was in progress.
	if c.coveredThrough > 0 && s.First <= c.coveredThrough && c.follower == nil {
		c.report(Problem{
			Reason:   fmt.Sprintf("this segment overlaps an earlier segment, which ends at txid %d", c.coveredThrough),
			Harmless: s.InProgress || c.joined,
		})
	}
	if c.onSegment != nil {
		c.onSegment(c.index, len(c.segments))
	}
	var err error
	c.file, err = c.open(c.ctx, s)
	if err == nil {
		for _, p := range c.file.problems {
			c.report(p)
		}
		c.reader, err = editlog.NewReader(cancelableReader{c.ctx, c.file}, c.file.size)
	}
	if _, bad := errors.AsType[*storage.BadCopyError](err); bad || errors.Is(err, errUnreadable) {
		c.report(Problem{Reason: err.Error(), Missing: &storage.Range{First: max(s.First, c.coveredThrough+1), Last: s.Last}})
	} else if errors.Is(err, fs.ErrNotExist) && c.purged() {
		c.report(Problem{Reason: "this segment was purged while the directory was being read", Harmless: true})
	} else {
		c.err = err
	}
	return err == nil
}

// errUnreadable is wrapped by errors that affect only one segment, so that reading can continue with the next.
var errUnreadable = errors.New("the segment cannot be read")

// A cancelableReader is an io.ReaderAt that returns io.EOF once ctx is done. This interrupts an editlog.Reader, which
// may search gigabytes of padding or corrupt data in a single call. The Reader would treat any other error as an
// unreadable disk page and continue.
type cancelableReader struct {
	ctx context.Context
	r   io.ReaderAt
}

func (c cancelableReader) ReadAt(b []byte, off int64) (int, error) {
	if c.ctx.Err() != nil {
		return 0, io.EOF
	}
	return c.r.ReadAt(b, off)
}

// purged reports whether the current segment has been purged, that is, whether the directory now contains only later
// segments.
func (c *cursor) purged() bool {
	now, err := readDir(c.Place)
	return err == nil && len(now.segments) > 0 && now.segments[0].First > c.segment.First
}

func (c *cursor) closeSegment() {
	if c.file != nil {
		_ = c.file.Close() // the file is read-only, so no data can be lost
	}
	c.file, c.reader = nil, nil
	if c.segment.Last <= 0 {
		c.coveredThrough = max(c.coveredThrough, c.expectedTxID-1)
	} else {
		c.coveredThrough = max(c.coveredThrough, c.segment.Last)
	}
}

// nextInSegment advances to the next transaction in the current segment, and reports whether there is one.
func (c *cursor) nextInSegment() bool {
	var damage *editlog.DamageError // reported at the next valid transaction or at the end of the file
	for c.reader != nil && c.canContinue() {
		f, b, err := c.reader.Next()
		switch {
		case err == nil:
		case errors.Is(err, io.EOF):
			if c.canContinue() {
				c.checkEnd(damage)
			}
			return false
		default:
			damage, _ = errors.AsType[*editlog.DamageError](err)
			if damage == nil {
				c.err = fmt.Errorf("%s: %w", c.segment.Name, err)
			}
			continue
		}
		outOfSequence := c.expectedTxID != 0 && f.TxID != c.expectedTxID
		if damage != nil || outOfSequence {
			c.reportDiscontinuity(damage, f)
			damage = nil
		}
		if f.TxID > c.supersededAfter {
			c.report(Problem{Reason: fmt.Sprintf("a later segment replaces this one from txid %d on", f.TxID), Harmless: true})
			return false
		}
		c.expectedTxID = f.TxID + 1
		c.done = f.TxID >= c.within.Last && c.within.Last != All.Last
		isNew := c.coveredThrough == 0 || f.TxID > c.coveredThrough
		if isNew && c.within.First <= f.TxID && f.TxID <= c.within.Last {
			c.Frame = f
			c.bytes = b
			return true
		}
	}
	return false
}

// reportDiscontinuity reports that f does not directly follow the previous transaction.
func (c *cursor) reportDiscontinuity(damage *editlog.DamageError, f editlog.Frame) {
	if max(f.TxID, c.expectedTxID) <= c.within.First {
		return
	}
	p := Problem{
		Offset: new(c.reader.Offset() - int64(f.Length)),
		Reason: fmt.Sprintf("found txid %d instead of %d", f.TxID, c.expectedTxID),
	}
	if damage != nil {
		p.Offset = &damage.Offset
		p.Reason = damage.Reason
	}
	if c.expectedTxID != 0 && f.TxID > c.expectedTxID {
		p.Missing = &storage.Range{First: c.expectedTxID, Last: f.TxID - 1}
	}
	c.report(p)
}

// checkEnd records a problem if the segment does not end at the txid in its name, or if it ends in corrupt data. The
// damage argument describes the corruption after the last transaction, if any.
func (c *cursor) checkEnd(damage *editlog.DamageError) {
	s := c.segment
	last := c.expectedTxID - 1
	p := Problem{Offset: new(c.reader.Offset())}
	if s.Last > 0 && last != s.Last {
		p.Reason = fmt.Sprintf("the segment ends at txid %d, but its file name says %d", last, s.Last)
		if last < s.Last {
			p.Missing = &storage.Range{First: last + 1, Last: s.Last}
		}
	}
	if damage != nil {
		p.Offset = &damage.Offset
		p.Reason = damage.Reason
		p.Harmless = s.InProgress && damage.Tail == editlog.TailTorn && !damage.Garbled
		if p.Harmless {
			p.Reason = "the last write is incomplete: " + p.Reason
		}
	}
	if p.Reason != "" {
		c.report(p)
	}
}

// report records a problem in the current segment, unless the transactions it reports missing are all outside the
// cursor's range.
func (c *cursor) report(p Problem) {
	if m := p.Missing; m != nil && (m.Last < c.within.First || m.First > c.within.Last) {
		return
	}
	p.File = c.segment.Name
	if p.Offset != nil && c.expectedTxID > c.supersededAfter {
		p.Harmless = true // a later segment supersedes this part of the file
	}
	c.add(p)
}

// layout returns the layout version of the current segment. If the header is corrupt, it returns fallback, or an error
// if fallback is 0.
func (c *cursor) layout(fallback int32) (int32, error) {
	if layout := c.reader.LayoutVersion(); layout != 0 {
		return layout, nil
	}
	if fallback == 0 {
		return 0, fmt.Errorf("the header of %s is corrupt; specify its layout version with --layout (\"edits ls\" shows the version of "+
			"the neighboring segments)", c.segment.Name)
	}
	return fallback, nil
}
