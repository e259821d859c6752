package fsck

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/storage"
)

// TestWhichNodeIsWrong: a node's epochs and segment ranges are checked against those of the majority.
func TestWhichNodeIsWrong(t *testing.T) {
	for want, change := range map[string]func(*admin.Node){
		"": func(n *admin.Node) { n.Promised, n.Writer = 1, 1 },
		"c state 0-0 last-writer-epoch 3 is above": func(n *admin.Node) { n.Writer = 3 },
		"c state 0-0 last-promised-epoch 3":        func(n *admin.Node) { n.Promised = 3 },
		"c missing 6-10 these edits are only on":   func(n *admin.Node) { n.Segments = n.Segments[:1] },
	} {
		var q admin.Quorum
		for _, name := range []string{"a", "b", "c"} {
			q.Nodes = append(q.Nodes, admin.Node{Address: name, Formatted: true, Votes: true, Listed: true, Promised: 2, Writer: 2,
				Segments: []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}})
		}
		change(&q.Nodes[2])
		var r Report
		for _, n := range checkStates(&r, q) {
			checkRanges(&r, q, n, 10)
		}
		checkHistories(&r, q.Nodes)
		got := ""
		for _, f := range r.Findings {
			got += fmt.Sprintln(f.Where, f.Problem, f.Range, f.Reason)
		}
		if len(r.Findings) != min(len(want), 1) || !strings.HasPrefix(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	}
}

// TestFindDivergence: two edit logs have diverged if their segments overlap, or if one node finalized a segment without
// a transaction that the other knows to be committed. A last batch that recovery truncated is not a divergence.
func TestFindDivergence(t *testing.T) {
	a := admin.Node{Segments: []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}, Segment: 11, Last: 12}
	for name, c := range map[string]struct {
		b    admin.Node
		want bool
	}{
		"behind":              {admin.Node{Segments: a.Segments[:1], Segment: 6, Last: 8, Committed: 12}, false},
		"another range":       {admin.Node{Segments: []storage.Range{{First: 6, Last: 12}}}, true},
		"begins inside":       {admin.Node{Segment: 8, Last: 8}, true},
		"cut off":             {admin.Node{Segment: 6, Last: 12, Committed: 10, Promised: 1, Writer: 1}, false},
		"committed, cut off":  {admin.Node{Segment: 6, Last: 12, Committed: 11, Promised: 1, Writer: 1}, true},
		"by the later writer": {admin.Node{Segment: 6, Last: 12, Committed: 11, Promised: 2, Writer: 1}, false},
	} {
		at, found := findDivergence(a, c.b)
		if _, back := findDivergence(c.b, a); found != c.want || back != c.want || found && at.First != 6 {
			t.Errorf("%s: %v %v %v", name, at, found, back)
		}
	}
}

// TestCheckLoss_IgnoresStaleMetrics: the stale metrics of a Java JournalNode that is queried only by HTTP are not
// evidence of lost edits.
func TestCheckLoss_IgnoresStaleMetrics(t *testing.T) {
	ours := admin.Node{Address: "a", Formatted: true, Votes: true, Listed: true, Promised: 1, Writer: 1, Last: 50, Committed: 100}
	java := func(name string) admin.Node {
		return admin.Node{Address: name, Formatted: true, Votes: true, Promised: 1, Writer: 1, Last: 58}
	}
	nodes := []admin.Node{ours, java("b"), java("c")}
	var r Report
	if checkLoss(&r, 3, nodes, nodes); !r.OK() {
		t.Error(r.Findings)
	}
}
