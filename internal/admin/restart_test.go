package admin

import "testing"

// TestSafeToRestart: a writer must keep a majority; without a name every node must be in the quorum.
func TestSafeToRestart(t *testing.T) {
	for _, c := range []struct {
		nodes string // w: writes, i: has no segment open, u: is not formatted, -: does not answer
		name  string
		safe  bool
	}{
		{"www", "", true}, {"www", "JN1", true}, {"ww-", "jn3:8485", true}, {"ww-", "jn1", false}, {"wwi", "jn1", false},
		{"wwww-", "jn1", true}, {"wwww-", "", false}, {"www--", "jn1", false},
		{"w", "", false}, {"ww", "jn1", false}, {"w--", "jn3", false},
		{"i", "", true}, {"iiw", "jn1", true}, {"ii-", "jn1", false}, {"i--", "jn1", false},
		{"uuu", "jn1", true}, {"iuu", "jn1", false}, {"u--", "jn1", false},
	} {
		q := working(len(c.nodes))
		for i, state := range c.nodes {
			switch n := &q.Nodes[i]; state {
			case 'i':
				n.Writing = WritingNo
			case 'u':
				n.Writing, n.Formatted = WritingNo, false
			case '-':
				*n = Node{Peer: n.Peer, Address: n.Address, Error: "down", Writing: WritingUnknown}
			}
		}
		fine := judge(working(5), working(5)) // another journal cannot make it safe
		if list, err := SafeToRestart([]Status{fine, judge(q, q)}, c.name); err != nil || list[0].Safe != c.safe {
			t.Errorf("%q of %s: %+v, %v", c.name, c.nodes, list, err)
		}
	}
}
