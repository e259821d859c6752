package fetch

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"gojn/jnserver/journal"
	"gojn/storage"
)

func ranges(list ...storage.TxID) (out []storage.Range) {
	for pair := range slices.Chunk(list, 2) {
		out = append(out, storage.Range{First: pair[0], Last: pair[1]})
	}
	return out
}

func offer(committed storage.TxID, list ...storage.TxID) SyncOffer {
	return SyncOffer{Segments: ranges(list...), Committed: committed}
}

// TestPlanSync: a segment is fetched if it is missing or damaged here, known to be committed, and the other nodes agree
// on its range (Java JournalNodeSyncer, Journal.moveTmpSegmentToCurrent).
func TestPlanSync(t *testing.T) {
	const none = storage.InvalidTxID
	fin := func(first, last storage.TxID) storage.Segment {
		return storage.Segment{First: first, Last: last, Name: storage.FinalizedName(first, last)}
	}
	prog := func(first storage.TxID) storage.Segment {
		return storage.Segment{First: first, Last: none, InProgress: true}
	}
	known := func(c storage.TxID, s ...storage.Segment) journal.Snapshot {
		return journal.Snapshot{Segments: s, Committed: c, CommittedKnown: true}
	}
	wiped := journal.Snapshot{Vote: storage.Vote{Withheld: true}}
	writing := func(s journal.Snapshot, first storage.TxID) journal.Snapshot {
		s.Writing, s.IsWriting = first, true
		return s
	}
	unreadable := known(100)
	unreadable.CommittedErr = errors.New("cannot be read")
	purged := known(100, fin(21, 30))
	purged.KeepFrom = 15
	hurt := func(s journal.Snapshot, firsts ...storage.TxID) journal.Snapshot {
		for _, first := range firsts {
			s.Bad = append(s.Bad, journal.BadSegment{First: first, Trust: journal.Damaged})
		}
		return s
	}
	unverified := known(30, fin(1, 3))
	unverified.Bad = []journal.BadSegment{{First: 1, Trust: journal.Unverified}}
	recovering := hurt(known(30, fin(1, 3)), 1)
	recovering.Promised, recovering.Writer = 2, 1
	oddName := hurt(known(30, fin(1, 3)), 1)
	oddName.Segments = []storage.Segment{{First: 1, Last: 3, Name: "edits_1-3"}}
	for _, c := range []struct {
		name   string
		s      journal.Snapshot
		offers []SyncOffer
		want   string
	}{
		{"no node has anything", known(9, fin(1, 3)), []SyncOffer{offer(none)}, "[] [] [] 9"},
		{"nothing is missing", known(9, fin(1, 3), fin(4, 9)), []SyncOffer{offer(9, 1, 3, 4, 9)}, "[] [] [] 9"},
		{"all gaps, from all who have them", known(30, fin(4, 6)),
			[]SyncOffer{offer(none, 1, 3, 4, 6), offer(30, 1, 3, 7, 9), offer(20, 10, 12)},
			"[1-3[0 1] 7-9[1] 10-12[2]] [] [] 30"},
		{"what this node knows counts, not what others know", known(8, fin(1, 3)), []SyncOffer{offer(90, 4, 8, 9, 12)},
			"[4-8[0]] [9-12[0]] [] 8"},
		{"a wiped node relies on a peer", wiped, []SyncOffer{offer(none, 1, 3, 4, 6), offer(4, 1, 3)},
			"[1-3[0 1]] [4-6[0]] [] 4"},
		{"one that was formatted does not rely on peers", journal.Snapshot{}, []SyncOffer{offer(4, 1, 3)}, "[] [1-3[0]] [] -12345"},
		{"a wiped node between 2.7 peers waits for a writer", wiped, []SyncOffer{offer(none, 1, 3)},
			"[] [1-3[0]] [] -12345"},
		{"an unreadable committed-txid", unreadable, []SyncOffer{offer(90, 1, 3)}, "[] [1-3[0]] [] -12345"},
		{"by ranges, not by beginnings", known(30, fin(1, 9)), []SyncOffer{offer(30, 1, 3, 4, 9, 5, 12, 10, 12)},
			"[10-12[0]] [] [] 30"},
		{"what was purged does not come back", purged, []SyncOffer{offer(90, 1, 9, 10, 14, 11, 15, 16, 20)},
			"[11-15[0] 16-20[0]] [] [] 100"},
		{"the open one is the writer's, and what follows it", writing(known(30, fin(1, 3), prog(4), prog(10)), 10),
			[]SyncOffer{offer(30, 4, 9, 10, 12, 13, 14)}, "[4-9[0]] [] [] 30"},
		{"in progress since an earlier process", known(30, prog(4)), []SyncOffer{offer(30, 4, 9)}, "[4-9[0]] [] [] 30"},
		{"what is in progress begins within", known(30, prog(5)), []SyncOffer{offer(30, 4, 9, 10, 12)},
			"[10-12[0]] [] [4-9[0]] 30"},
		{"two that contradict each other", known(30), []SyncOffer{offer(30, 1, 9, 10, 12), offer(30, 1, 8, 13, 14)},
			"[10-12[0] 13-14[1]] [] [1-8[1] 1-9[0]] 30"},
		{"one that contradicts two", known(30), []SyncOffer{offer(30, 1, 20), offer(30, 2, 3, 5, 6, 21, 22)},
			"[21-22[1]] [] [1-20[0] 2-3[1] 5-6[1]] 30"},
		{"no segments at all", known(30), []SyncOffer{offer(30, 5, 4, -3, 2, 1, 1, 1, 1)}, "[1-1[0]] [] [] 30"},
		{"damaged ones, from all who have them", hurt(known(30, fin(1, 3), fin(4, 6), fin(7, 9)), 1, 7),
			[]SyncOffer{offer(30, 1, 3, 4, 6), offer(30, 1, 3, 7, 9, 10, 12)},
			"[10-12[1]] [] [] 30 replace [1-3[0 1] 7-9[1]]"},
		{"a damaged one that is not known to be committed", hurt(known(8, fin(1, 3), fin(4, 9)), 4), []SyncOffer{offer(90, 4, 9)},
			"[] [4-9[0]] [] 8"},
		{"an unverified one", unverified, []SyncOffer{offer(30, 1, 3)}, "[] [] [] 30"},
		{"a damaged one in a recovery", recovering, []SyncOffer{offer(30, 1, 3)}, "[] [] [] 30 replace [1-3[0]]"},
		{"a damaged one in progress", hurt(known(30, prog(4)), 4), []SyncOffer{offer(30, 1, 3)}, "[1-3[0]] [] [] 30"},
		{"a damaged one that no other node has", hurt(known(30, fin(1, 3)), 1), []SyncOffer{offer(30, 4, 6)}, "[4-6[0]] [] [] 30"},
		{"a damaged one below what was purged", hurt(purged, 21), []SyncOffer{offer(30, 10, 14, 21, 30)},
			"[] [] [] 100 replace [21-30[0]]"},
		{"a damaged one that others have with another end", hurt(known(30, fin(1, 3), fin(4, 6)), 4),
			[]SyncOffer{offer(30, 1, 3, 4, 9), offer(30, 4, 9)}, "[] [] [4-9[0 1]] 30"},
		{"a damaged one that one of the others has with another end", hurt(known(30, fin(1, 3), fin(4, 6)), 4),
			[]SyncOffer{offer(30, 4, 9), offer(30, 4, 6)}, "[] [] [] 30 replace [4-6[1]]"},
		{"a damaged one whose name Java has written otherwise", oddName, []SyncOffer{offer(30, 1, 3)}, "[] [] [] 30"},
		{"one txid in common with a segment here", known(30, fin(5, 9)), []SyncOffer{offer(30, 1, 5, 9, 12)}, "[] [] [] 30"},
		{"one txid in common with the open one", writing(known(30, prog(10)), 10), []SyncOffer{offer(30, 4, 10)}, "[] [] [] 30"},
		{"what is in progress begins at its end", known(30, prog(9)), []SyncOffer{offer(30, 4, 9)}, "[] [] [4-9[0]] 30"},
		{"another end that is just committed", hurt(known(9, fin(4, 6)), 4), []SyncOffer{offer(30, 4, 9)}, "[] [] [4-9[0]] 9"},
		{"the lowest and the highest txid", known(30), []SyncOffer{offer(30, 0, 2, 40, maxSyncTxID, 40, maxSyncTxID+1)},
			fmt.Sprintf("[0-2[0]] [40-%d[0]] [] 30", maxSyncTxID)},
	} {
		p := planSync(journal.State{Snapshot: &c.s}, c.offers)
		got := fmt.Sprintf("%v %v %v %d", withSources(p.Fetch), withSources(p.Waiting), withSources(p.Disputed), p.Committed)
		if len(p.Replace) > 0 {
			got += fmt.Sprint(" replace ", withSources(p.Replace))
		}
		if got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// TestPlanSync_OddRanges: an impossible range offered by one node does not cause other nodes' segments to be disputed.
func TestPlanSync_OddRanges(t *testing.T) {
	s := journal.Snapshot{Committed: 100, CommittedKnown: true}
	good := offer(100, 1, 30, 31, 60, 61, 100)
	for _, odd := range []SyncOffer{offer(100, 1, 1<<40), offer(100, 1, 1<<62), offer(100, 1<<63-1, 1<<63-1), offer(100, -5, 7), offer(100, 9, 8)} {
		if plan := planSync(journal.State{Snapshot: &s}, []SyncOffer{good, good, odd}); len(plan.Fetch) != 3 || len(plan.Disputed) != 0 {
			t.Errorf("%v: fetch %v, disputed %v", odd.Segments, plan.Fetch, plan.Disputed)
		}
	}
}

// TestInsideInProgress: insideInProgress considers only the newest segment, and only while it is in progress.
func TestInsideInProgress(t *testing.T) {
	for want, segments := range map[string][]storage.Segment{
		"[8 9]": {{First: 2, Last: 3}, {First: 4, Last: 6}, {First: 7, Last: storage.InvalidTxID, InProgress: true}},
		"[]":    {{First: 1, Last: 3}, {First: 4, Last: storage.InvalidTxID, InProgress: true}, {First: 7, Last: 9}},
	} {
		s := journal.State{Snapshot: &journal.Snapshot{Segments: segments, Highest: 9, HighestIn: 7}}
		var got []storage.TxID
		for tx := storage.TxID(1); tx <= 12; tx++ {
			if insideInProgress(s, tx) {
				got = append(got, tx)
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%v: %v, want %s", segments, got, want)
		}
	}
}

func withSources(list []MissingSegment) (shown []string) {
	for _, m := range list {
		shown = append(shown, fmt.Sprintf("%v%v", m.SegmentRange, m.From))
	}
	return shown
}
