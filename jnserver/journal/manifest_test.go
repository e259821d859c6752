package journal

import (
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// TestManifest: getEditLogManifest lists the finalized segments and the acknowledged part of the last in-progress segment, and fails if two
// finalized segments overlap (Java Journal.getEditLogManifest, FileJournalManager.getRemoteEditLogs).
func TestManifest(t *testing.T) {
	fin := func(a, b storage.TxID) storage.Segment { return storage.Segment{First: a, Last: b} }
	open := func(a storage.TxID) storage.Segment {
		return storage.Segment{First: a, Last: storage.InvalidTxID, InProgress: true}
	}
	three := []storage.Segment{fin(1, 3), fin(4, 8), fin(9, 15)}
	for _, c := range []struct {
		name  string
		s     Snapshot
		since storage.TxID
		inOK  bool
		want  string
		class javaerr.Class
		text  string
	}{
		{"all, committed unknown", Snapshot{Segments: three, Highest: 15}, 0, true, "[[1,3], [4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"from mid-segment", Snapshot{Segments: three, Highest: 15}, 5, true, "[[4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"from beyond the end", Snapshot{Segments: three, Highest: 15}, 16, true, "[] CommittedTxId: -12345", "", ""},
		{"from a segment's end", Snapshot{Segments: three, Highest: 15}, 8, true, "[[4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"from the highest txid", Snapshot{Segments: []storage.Segment{open(16)}, Highest: 19, HighestIn: 16}, 19, true,
			"[[16,19]] CommittedTxId: -12345", "", ""},
		{"a name that ends before it begins", Snapshot{Segments: []storage.Segment{fin(5, 4)}}, 5, true, "[[5,4]] CommittedTxId: -12345", "", ""},
		{"in progress overlaps a finalized segment",
			Snapshot{Segments: []storage.Segment{fin(1, 3), open(3)}, Highest: 5, HighestIn: 3}, 1, true,
			"[[1,3]] CommittedTxId: -12345", "", ""},
		{"one txid in common", Snapshot{Segments: []storage.Segment{fin(1, 3), fin(3, 8)}}, 1, true, "", ise, "log [3,8] overlaps [1,3]"},
		{"in progress", Snapshot{Segments: append(three[:3:3], open(16)), Highest: 19, HighestIn: 16, Committed: 18, CommittedKnown: true,
			Writing: 16, IsWriting: true}, 1, true,
			"[[1,3], [4,8], [9,15], [16,19]] CommittedTxId: 18", "", ""},
		{"in progress not wanted", Snapshot{Segments: append(three[:3:3], open(16)), Highest: 19, HighestIn: 16}, 1, false,
			"[[1,3], [4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"in progress but empty is left out", Snapshot{Segments: append(three[:3:3], open(16)), Highest: 15, HighestIn: 9}, 1, true,
			"[[1,3], [4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"highest txid is in another segment", Snapshot{Segments: append(three[:3:3], open(16)), Highest: 25, HighestIn: 20}, 1, true,
			"[[1,3], [4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"two in progress: the newest", Snapshot{Segments: []storage.Segment{fin(1, 3), open(4), open(9)}, Highest: 12, HighestIn: 9}, 1, true,
			"[[1,3], [9,12]] CommittedTxId: -12345", "", ""},
		{"stale in progress below a finalized one", Snapshot{Segments: []storage.Segment{open(1), fin(1, 3), fin(4, 8)}, Highest: 8, HighestIn: 1}, 1, true,
			"[[1,3], [4,8]] CommittedTxId: -12345", "", ""},
		{"bad in progress", Snapshot{Segments: append(three[:3:3], open(16)), Highest: 19, HighestIn: 16, Bad: []BadSegment{{First: 16}}}, 1, true,
			"[[1,3], [4,8], [9,15]] CommittedTxId: -12345", "", ""},
		{"bad finalized", Snapshot{Segments: three, Highest: 15, Bad: []BadSegment{{First: 4}}}, 1, true,
			"[[1,3], [9,15]] CommittedTxId: -12345", "", ""},
		{"overlap", Snapshot{Segments: []storage.Segment{fin(1, 3), fin(1, 9), fin(4, 8)}, Highest: 9, Committed: 18, CommittedKnown: true}, 1, true,
			"", ise, "Invalid log manifest (log [1,9] overlaps [1,3])\n[[1,3], [1,9], [4,8]] CommittedTxId: 18"},
		{"unreadable committed-txid", Snapshot{Segments: three, CommittedErr: javaerr.New(ioe, "had invalid length: 3")}, 1, true,
			"", ioe, "invalid length"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, err := manifest(&c.s, c.since, c.inOK)
			wantErr(t, err, c.class, c.text)
			if err == nil && m.String() != c.want {
				t.Errorf("manifest %s, want %s", m, c.want)
			}
		})
	}
}

// TestManifest_Stale: an in-progress segment that ends below the committed txid is stale, unless it is still open for writing.
func TestManifest_Stale(t *testing.T) {
	for writing, want := range map[storage.TxID]bool{4: false, 12: true} {
		s := Snapshot{Segments: []storage.Segment{inProgress(4)}, Highest: 8, HighestIn: 4, Committed: 11, CommittedKnown: true,
			IsWriting: true, Writing: writing}
		if m, err := manifest(&s, 1, true); err != nil || len(m.Logs) != 1 || m.Logs[0].Stale != want {
			t.Errorf("segment %d is open: %+v, %v", writing, m.Logs, err)
		}
	}
}
