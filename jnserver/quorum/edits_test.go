package quorum

import (
	"testing"

	"gojn/storage"
)

// TestCommitted: a transaction is committed if a node reports it as such, if a segment follows it, or if it is
// finalized on a majority of the nodes that a writer has used.
func TestCommitted(t *testing.T) {
	finalize := func(n *Node) { n.FinalizedEnds, n.Segment = append(n.FinalizedEnds, 15), 0 }
	for _, c := range []struct {
		name   string
		change func(n []Node)
		want   storage.TxID
	}{
		{"a segment follows", func(n []Node) { n[0].FinalizedEnds, n[1].FinalizedEnds = nil, nil }, 10},
		{"a node says so", func(n []Node) { n[2].Committed = 14 }, 14},
		{"finalized on one", func(n []Node) { finalize(&n[0]) }, 10},
		{"finalized on two", func(n []Node) { finalize(&n[0]); finalize(&n[1]) }, 15},
		{"finalized on the only old node", func(n []Node) {
			finalize(&n[0])
			n[1], n[2] = Node{VotingState: Abstains}, Node{VotingState: VotesWithoutEdits}
		}, 15},
		{"nothing", func(n []Node) { clear(n) }, 0},
	} {
		nodes := nodesWithEdits("www")
		c.change(nodes)
		if got := Committed(nodes); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

// TestHaveAllEdits: a node may join if all other nodes respond, or if the responding nodes that a writer has used form
// a majority.
func TestHaveAllEdits(t *testing.T) {
	for letters, want := range map[string]Verdict{
		"ii": Yes, "in": Yes, "i-": Unknown, "n-": Unknown, "nb": No, "": No, "iii-": Yes, "ii-n": Unknown, "iib-": Unknown,
	} {
		if got := HaveAllEdits(parseOthers(letters)); got != want {
			t.Errorf("beside %q: %v, want %v", letters, got, want)
		}
	}
}
