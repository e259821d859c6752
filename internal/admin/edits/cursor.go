package edits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// All is the range of all transactions.
var All = storage.Range{First: math.MinInt64, Last: math.MaxInt64}

// A cursor walks the readable transactions of a log within a range, and collects the problems that concern this range.
type cursor struct {
	Findings
	ctx    context.Context
	within storage.Range
	err    error // why the walk has ended early
	done   bool
	byName bool // finalized segments are not opened

	index   int          // of the next segment
	covered storage.TxID // the end of the earlier segments, 0 if there are none

	segment storage.Segment
	file    *file
	reader  *editlog.Reader // nil between segments
	expect  storage.TxID    // the next transaction of the segment, 0 if that is not known
	limit   storage.TxID    // a later segment replaces what follows it

	editlog.Frame        // the current transaction
	bytes         []byte // valid until the cursor moves
}

func newCursor(ctx context.Context, l Log, within storage.Range) *cursor {
	return &cursor{Findings: Findings{Log: l, OK: true, Problems: []Problem{}}, ctx: ctx, within: within}
}

// fail ends the walk if err is not nil.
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

// nextSegment opens the next segment that may have transactions within the range.
func (c *cursor) nextSegment() bool {
	for ; len(c.problems) > 0; c.problems = c.problems[1:] {
		c.add(c.problems[0])
	}
	for c.closeSegment(); c.more() && c.index < len(c.segments); c.closeSegment() {
		s := c.segments[c.index]
		c.index++
		c.segment, c.expect, c.limit = s, s.First, All.Last
		if s.InProgress && c.index < len(c.segments) {
			c.limit = c.segments[c.index].First - 1
		}
		if c.index == 1 && c.covered == 0 && c.within.First != All.First && s.First > c.within.First {
			c.report(Problem{Reason: fmt.Sprintf("the log only begins with txid %d", s.First), Harmless: true})
		}
		if c.covered > 0 && s.First-1 > c.covered {
			c.report(Problem{Reason: "a gap precedes this segment", Missing: &storage.Range{First: c.covered + 1, Last: s.First - 1}})
		}
		switch {
		case s.First > c.within.Last:
			c.done = true
		case c.limit < c.within.First, s.Last > 0 && s.Last < c.within.First:
		case c.byName && s.Last >= max(s.First, 1), c.openSegment():
			return true
		}
	}
	return false
}

// more reports whether the walk goes on.
func (c *cursor) more() bool {
	if c.err == nil {
		c.err = c.ctx.Err()
	}
	return c.err == nil && !c.done
}

func (c *cursor) openSegment() bool {
	s := c.segment
	if c.covered > 0 && s.First <= c.covered && c.follower == nil { // that has read a part while it was in progress
		c.report(Problem{Reason: fmt.Sprintf("it overlaps an earlier segment, which ends at txid %d", c.covered), Harmless: s.InProgress || c.joined})
	}
	var err error
	if c.file, err = c.open(c.ctx, s); err == nil {
		for _, p := range c.file.problems {
			c.report(p)
		}
		c.reader, err = editlog.NewReader(untilDone{c.ctx, c.file}, c.file.size)
	}
	if _, bad := errors.AsType[*storage.BadCopyError](err); bad || errors.Is(err, errUnreadable) {
		c.report(Problem{Reason: err.Error(), Missing: &storage.Range{First: max(s.First, c.covered+1), Last: s.Last}})
	} else if errors.Is(err, fs.ErrNotExist) && c.purged() {
		c.report(Problem{Reason: "it was purged while the directory was read", Harmless: true})
	} else {
		c.err = err
	}
	return err == nil
}

// errUnreadable is wrapped by the error for a segment that cannot be had, while those after it may.
var errUnreadable = errors.New("it cannot be read")

// untilDone ends a file when ctx ends. A search through gigabytes of padding or damage is one call of the reader, which would take
// an error for a bad page and go on.
type untilDone struct {
	ctx context.Context
	r   io.ReaderAt
}

func (u untilDone) ReadAt(b []byte, off int64) (int, error) {
	if u.ctx.Err() != nil {
		return 0, io.EOF
	}
	return u.r.ReadAt(b, off)
}

// purged reports whether the directory now begins after the current segment.
func (c *cursor) purged() bool {
	now, err := readDir(c.Place)
	return err == nil && len(now.segments) > 0 && now.segments[0].First > c.segment.First
}

func (c *cursor) closeSegment() {
	if c.file != nil {
		_ = c.file.Close() // it was only read
	}
	c.file, c.reader = nil, nil
	if c.segment.Last <= 0 {
		c.covered = max(c.covered, c.expect-1)
	} else {
		c.covered = max(c.covered, c.segment.Last)
	}
}

// nextInSegment is next within the open segment.
func (c *cursor) nextInSegment() bool {
	var damage *editlog.DamageError // reported once it is known what follows it
	for c.reader != nil && c.more() {
		f, b, err := c.reader.Next()
		switch {
		case err == nil:
		case errors.Is(err, io.EOF):
			if c.more() {
				c.checkEnd(damage)
			}
			return false
		default:
			if damage, _ = errors.AsType[*editlog.DamageError](err); damage == nil {
				c.err = fmt.Errorf("%s: %w", c.segment.Name, err)
			}
			continue
		}
		if damage != nil || c.expect != 0 && f.TxID != c.expect {
			c.reportBreak(damage, f)
			damage = nil
		}
		if f.TxID > c.limit {
			c.report(Problem{Reason: fmt.Sprintf("from txid %d on a later segment replaces it", f.TxID), Harmless: true})
			return false
		}
		c.expect, c.done = f.TxID+1, f.TxID >= c.within.Last && c.within.Last != All.Last
		if c.within.First <= f.TxID && f.TxID <= c.within.Last && (c.covered == 0 || f.TxID > c.covered) {
			c.Frame, c.bytes = f, b
			return true
		}
	}
	return false
}

// reportBreak reports that f does not directly follow the previous transaction.
func (c *cursor) reportBreak(damage *editlog.DamageError, f editlog.Frame) {
	if max(f.TxID, c.expect) <= c.within.First {
		return
	}
	p := Problem{Offset: new(c.reader.Offset() - int64(f.Length)), Reason: fmt.Sprintf("txid %d instead of %d", f.TxID, c.expect)}
	if damage != nil {
		p.Offset, p.Reason = &damage.Offset, damage.Reason
	}
	if c.expect != 0 && f.TxID > c.expect {
		p.Missing = &storage.Range{First: c.expect, Last: f.TxID - 1}
	}
	c.report(p)
}

// checkEnd compares the end of a segment with its name. damage, if not nil, follows its last transaction.
func (c *cursor) checkEnd(damage *editlog.DamageError) {
	s, last := c.segment, c.expect-1
	p := Problem{Offset: new(c.reader.Offset())}
	if s.Last > 0 && last != s.Last {
		p.Reason = fmt.Sprintf("it ends after txid %d, but its name says %d", last, s.Last)
		if last < s.Last {
			p.Missing = &storage.Range{First: last + 1, Last: s.Last}
		}
	}
	if damage != nil {
		p.Offset, p.Reason = &damage.Offset, damage.Reason
		if p.Harmless = s.InProgress && damage.Tail == editlog.TailTorn && !damage.Garbled; p.Harmless {
			p.Reason = "the last write is incomplete: " + p.Reason
		}
	}
	if p.Reason != "" {
		c.report(p)
	}
}

func (c *cursor) report(p Problem) {
	if m := p.Missing; m == nil || m.Last >= c.within.First && m.First <= c.within.Last {
		p.File = c.segment.Name
		p.Harmless = p.Harmless || p.Offset != nil && c.expect > c.limit // in a part that is replaced
		c.add(p)
	}
}

// layout returns the layout version of the open segment, or fallback if its header is damaged.
func (c *cursor) layout(fallback int32) (int32, error) {
	if layout := c.reader.LayoutVersion(); layout != 0 {
		return layout, nil
	}
	if fallback == 0 {
		return 0, fmt.Errorf("the header of %s is corrupt; specify its layout version with --layout, as \"edits ls\" shows it for the "+
			"segments next to it", c.segment.Name)
	}
	return fallback, nil
}
