package adopt

import (
	"fmt"
	"testing"

	"gojn/jnserver/journal"
	"gojn/storage"
)

// TestHasGap: hasGap is true for exactly those starting txids from which a reader would encounter a gap.
func TestHasGap(t *testing.T) {
	type segments = []storage.Segment
	prog := func(first storage.TxID) storage.Segment {
		return storage.Segment{First: first, Last: storage.InvalidTxID, InProgress: true}
	}
	for name, c := range map[string]struct {
		s    journal.Snapshot
		want string
	}{
		"a gap before the first": {journal.Snapshot{Highest: 9, Segments: segments{{First: 2, Last: 3}, {First: 4, Last: 6}, prog(7)}}, "[1]"},
		"a gap where an end was missed": {
			journal.Snapshot{Highest: 9, Segments: segments{{First: 1, Last: 3}, prog(4), {First: 7, Last: 9}}}, "[1 2 3 4 5 6]",
		},
		"a gap up to the committed txid": {
			journal.Snapshot{Highest: 3, Committed: 4, CommittedKnown: true, Segments: segments{{First: 1, Last: 3}}}, "[1 2 3 4]",
		},
		"no gap in an open segment": {journal.Snapshot{Highest: 5, Segments: segments{{First: 1, Last: 3}, prog(4)}}, "[]"},
	} {
		var got []storage.TxID
		for tx := storage.TxID(1); tx <= 12; tx++ {
			if hasGap(&c.s, tx) {
				got = append(got, tx)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}
