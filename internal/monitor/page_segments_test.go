package monitor

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/jnserver/journal"
	"gojn/servlet"
	"gojn/storage"
)

// TestSegmentRanges: consecutive segments in the same state form one range, and committed transactions that the node
// lacks are reported as missing.
func TestSegmentRanges(t *testing.T) {
	done := func(first, last storage.TxID) storage.Segment { return storage.Segment{First: first, Last: last} }
	open := func(first storage.TxID) storage.Segment {
		return storage.Segment{First: first, Last: storage.InvalidTxID, InProgress: true}
	}
	bad := func(trust journal.Trust, first storage.TxID) []journal.BadSegment {
		return []journal.BadSegment{{First: first, Trust: trust}}
	}
	is := func(state servlet.SegmentState, first, last int64, segments int) servlet.SegmentRange {
		return servlet.SegmentRange{State: state, First: first, Last: last, Segments: segments}
	}
	type ranges = []servlet.SegmentRange
	for name, c := range map[string]struct {
		journal journal.Snapshot
		want    ranges
	}{
		"nothing": {journal.Snapshot{}, nil},
		"purged, finalized, in progress": {
			journal.Snapshot{Segments: []storage.Segment{done(5, 7), done(8, 9), open(10)}, Highest: 12, HighestIn: 10},
			ranges{is("finalized", 5, 9, 2), is("in progress", 10, 12, 1)}},
		"an open segment without transactions": {
			journal.Snapshot{Segments: []storage.Segment{done(5, 7), open(8)}, Highest: 7, HighestIn: 5},
			ranges{is("finalized", 5, 7, 1), is("in progress", 8, 8, 1)}},
		"a gap": {
			journal.Snapshot{Segments: []storage.Segment{done(1, 3), done(8, 9)}},
			ranges{is("finalized", 1, 3, 1), is("missing", 4, 7, 0), is("finalized", 8, 9, 1)}},
		"committed elsewhere": {
			journal.Snapshot{Segments: []storage.Segment{done(1, 3)}, Committed: 20, CommittedKnown: true},
			ranges{is("finalized", 1, 3, 1), is("missing", 4, 20, 0)}},
		"damaged": {
			journal.Snapshot{Segments: []storage.Segment{done(1, 3), done(4, 5), done(6, 7)}, Bad: bad(journal.Damaged, 4)},
			ranges{is("finalized", 1, 3, 1), is("damaged", 4, 5, 1), is("finalized", 6, 7, 1)}},
		"left in progress, and the same finalized": {
			journal.Snapshot{Segments: []storage.Segment{done(1, 3), open(1), open(4), done(6, 7)}},
			ranges{is("finalized", 1, 3, 1), is("in progress", 4, 5, 1), is("finalized", 6, 7, 1)}},
	} {
		if diff := cmp.Diff(c.want, segmentRanges(&c.journal)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	var many journal.Snapshot
	for i := range storage.TxID(1000) {
		many.Segments = append(many.Segments, done(3*i+1, 3*i+2))
	}
	if got := segmentRanges(&many); len(got) != maxRanges || got[maxRanges-1].Last != 2999 {
		t.Errorf("%d ranges", len(got))
	}
}
