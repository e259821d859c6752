package fsck

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/admin"
)

// TestWhichNodeIsWrong: epochs and ranges are judged by what most nodes have.
func TestWhichNodeIsWrong(t *testing.T) {
	for want, change := range map[string]func(*admin.Node){
		"": func(n *admin.Node) { n.Promised, n.Writer = 1, 1 },
		"c state 0-0 last-writer-epoch 3 is above":     func(n *admin.Node) { n.Writer = 3 },
		"c state 0-0 last-writer-epoch 3 was never":    func(n *admin.Node) { n.Promised, n.Writer = 3, 3 },
		"c state 0-0 last-promised-epoch 3":            func(n *admin.Node) { n.Promised = 3 },
		"c missing 6-10 only other nodes":              func(n *admin.Node) { n.Segments = n.Segments[:1] },
		"c differs 6-10 its segment has another range": func(n *admin.Node) { n.Segments[1].Last = 12 },
	} {
		var q admin.Quorum
		for _, name := range []string{"a", "b", "c"} {
			q.Nodes = append(q.Nodes, admin.Node{Address: name, Formatted: true, Votes: true, Listed: true, Promised: 2, Writer: 2,
				Segments: []admin.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}})
		}
		change(&q.Nodes[2])
		var r Report
		for _, n := range checkStates(&r, q) {
			checkRanges(&r, q, n, 10)
		}
		checkOverlaps(&r, q, q.Segments())
		got := ""
		for _, f := range r.Findings {
			got += fmt.Sprintln(f.Where, f.Problem, f.Range, f.Reason)
		}
		if len(r.Findings) != min(len(want), 1) || !strings.HasPrefix(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	}
}
