package journal

import (
	"errors"
	"fmt"
	"testing"

	"gojn/internal/fault"
	"gojn/storage"
)

func finalized(first, last storage.TxID) storage.Segment {
	return storage.Segment{First: first, Last: last}
}

func inProgress(first storage.TxID) storage.Segment {
	return storage.Segment{First: first, Last: storage.InvalidTxID, InProgress: true}
}

// upTo returns a snapshot of the given segments, the last of which contains txid highest.
func upTo(highest storage.TxID, segments ...storage.Segment) *Snapshot {
	return &Snapshot{Segments: segments, Highest: highest, HighestIn: segments[len(segments)-1].First}
}

// TestSnapshot_Bounds: finalized matches exactly the txids within finalized segments, and segmentAt only their first txids.
func TestSnapshot_Bounds(t *testing.T) {
	whole := upTo(9, finalized(2, 3), finalized(4, 6), inProgress(7))
	finalizedAt := func(tx storage.TxID) bool { _, ok := whole.segmentAt(tx, false); return ok }
	for name, c := range map[string]struct {
		is   func(storage.TxID) bool
		want string
	}{
		"finalized":                  {whole.finalized, "[2 3 4 5 6]"},
		"a finalized segment begins": {finalizedAt, "[2 4]"},
	} {
		var got []storage.TxID
		for tx := storage.TxID(1); tx <= 12; tx++ {
			if c.is(tx) {
				got = append(got, tx)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

// TestSnapshot_CheckEnd: the highest txid is the end of the log, unless there is a later in-progress segment that this process is not
// writing.
func TestSnapshot_CheckEnd(t *testing.T) {
	for _, c := range []struct {
		highest, writing storage.TxID
		isEnd            bool
	}{{9, 0, true}, {8, 9, true}, {8, 0, false}, {8, 4, false}} {
		s := upTo(c.highest, inProgress(9))
		s.Writing, s.IsWriting = c.writing, c.writing > 0
		if err := s.checkEnd(); (err == nil) != c.isEnd {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestHighestFollowsItsSegment: the highest txid and its segment are updated when that segment is truncated or removed, or when a repaired
// segment reaches that txid. Changes to earlier segments do not affect them.
func TestHighestFollowsItsSegment(t *testing.T) {
	const none = storage.InvalidTxID
	for name, c := range map[string]struct {
		change      func(*Journal)
		in, highest storage.TxID
	}{
		"cut":                                {func(j *Journal) { Access{j}.Repaired(4, 6) }, 4, 6},
		"truncated to its first txid":        {func(j *Journal) { Access{j}.Repaired(4, 4) }, 4, 4},
		"truncated to empty":                 {func(j *Journal) { Access{j}.Repaired(4, 3) }, none, 3},
		"earlier segment truncated to empty": {func(j *Journal) { Access{j}.Repaired(1, 0) }, 4, 8},
		"later segment repaired":             {func(j *Journal) { Access{j}.Repaired(8, 8) }, 8, 8},
		"removed":                            {func(j *Journal) { j.dropped([]storage.Segment{finalized(4, 8)}) }, none, 8},
		"earlier segment removed":            {func(j *Journal) { j.dropped([]storage.Segment{finalized(1, 3)}) }, 4, 8},
		"earlier segment verified":           {func(j *Journal) { j.verified(1, 8) }, 4, 8},
	} {
		j := &Journal{highestIn: 4, highest: 8}
		j.trust = segmentTrust{written: map[storage.TxID]written{}, bad: []BadSegment{{First: 1, Trust: Unverified}}}
		if c.change(j); j.highestIn != c.in || j.highest != c.highest {
			t.Errorf("%s: the highest txid is %d in segment %d", name, j.highest, j.highestIn)
		}
	}
}

// TestSegmentStaysStaleUntilWrittenAgain: a segment that a writer has left behind stays stale until the log is written again from its first
// txid or earlier.
func TestSegmentStaysStaleUntilWrittenAgain(t *testing.T) {
	for first, want := range map[storage.TxID]storage.TxID{1: storage.InvalidTxID, 4: storage.InvalidTxID, 5: 4} {
		j := &Journal{passed: 4}
		if j.writtenAgainFrom(first); j.passed != want {
			t.Errorf("after writtenAgainFrom(%d), passed = %d", first, j.passed)
		}
	}
}

// TestFinalizeClearsBadSegments: finalizing a segment removes it from the list of bad segments, along with earlier finalized segments that
// are merely unverified.
func TestFinalizeClearsBadSegments(t *testing.T) {
	for _, c := range []struct {
		BadSegment
		stays bool
	}{
		{BadSegment{First: 4, Trust: Damaged}, false},
		{BadSegment{First: 1, Trust: Unverified, offered: true}, false},
		{BadSegment{First: 1, Trust: Unverified}, true},
		{BadSegment{First: 1, Trust: Damaged, offered: true}, true},
		{BadSegment{First: 9, Trust: Unverified, offered: true}, true},
	} {
		trust := segmentTrust{bad: []BadSegment{c.BadSegment}}
		if trust.finalized(4, 8); (len(trust.bad) == 1) != c.stays {
			t.Errorf("%+v: %v", c, trust.bad)
		}
	}
}

// TestFinalizedKeepsLaterEnds: when an earlier segment is finalized, the node still knows what it has acknowledged in a later segment.
func TestFinalizedKeepsLaterEnds(t *testing.T) {
	trust := segmentTrust{written: map[storage.TxID]written{4: {last: 9}, 9: {last: 12}}}
	if trust.finalized(4, 8); trust.lost(4, 8) || !trust.lost(9, 11) {
		t.Errorf("%+v", trust.written)
	}
}

// TestSnapshot_Lag: the lag counts the transactions that are known to be committed and are not here.
func TestSnapshot_Lag(t *testing.T) {
	for _, c := range []struct {
		committed storage.TxID
		known     bool
		want      int64
	}{{11, true, 3}, {6, true, 0}, {11, false, 0}} {
		if got := (&Snapshot{Highest: 8, Committed: c.committed, CommittedKnown: c.known}).Lag(); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

// TestSpace_Full: only a lack of space counts as a full disk.
func TestSpace_Full(t *testing.T) {
	for i, problem := range []error{fault.DiskFull.Errorf("no space"), errors.New("no reserve"), nil} {
		if full := (Space{Problem: problem}).Full(); full != (i == 0) {
			t.Errorf("%v: %t", problem, full)
		}
	}
}
