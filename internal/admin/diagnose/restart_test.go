package diagnose

import (
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/fault"
)

// TestSafeToRestart: a node is safe to restart if the writer keeps a majority without it. If no node is named, every node must be in the
// quorum.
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
		q := admintest.Working(len(c.nodes))
		for i, state := range c.nodes {
			switch n := &q.Nodes[i]; state {
			case 'i':
				n.Writing = admin.WritingNo
			case 'u':
				n.Writing, n.Formatted = admin.WritingNo, false
			case '-':
				*n = admin.Node{Peer: n.Peer, Address: n.Address, Error: "down", Writing: admin.WritingUnknown}
			}
		}
		fine := diagnose(admintest.Working(5), admintest.Working(5)) // another journal cannot make it safe
		if list, err := SafeToRestart([]Diagnosis{fine, diagnose(q, q)}, c.name); err != nil || list[0].Safe != c.safe {
			t.Errorf("%q of %s: %+v, %v", c.name, c.nodes, list, err)
		}
	}
}

// TestSafeToRestartChecksOtherNodes: an up-to-date node does not count toward the majority if it will fail at the next edit or roll. A
// refusal explains what the restart would cause.
func TestSafeToRestartChecksOtherNodes(t *testing.T) {
	for _, c := range []struct {
		kind      fault.Kind
		out, safe bool
	}{
		{kind: fault.DiskFull, out: true}, {kind: fault.DiskFails, out: true},
		{kind: fault.RefusedWriter}, {kind: fault.OpenDamaged}, {kind: fault.Damaged, safe: true},
	} {
		q := admintest.Working(3)
		q.Nodes[2].Health = admintest.HealthWith(c.kind, "why")
		s := diagnose(q, q)
		list, _ := SafeToRestart([]Diagnosis{s}, "jn1")
		const would = "the active NameNode would abort at its next edit or roll: it could use only 1 of 3 nodes, and needs 2; jn3:8485: "
		if list[0].Safe != c.safe || (s.InQuorum() == 2) != c.out || !c.safe && !strings.HasPrefix(list[0].Reason, would) {
			t.Errorf("%s: %+v", c.kind, list)
		}
		if q.Nodes[1].Writing = admin.WritingNo; (diagnose(q, q).CheckRoll() == nil) != c.safe {
			t.Errorf("%s: a roll: %v", c.kind, diagnose(q, q).CheckRoll())
		}
	}
	q := admintest.Working(3)
	q.Nodes[1].Segments, q.Nodes[2].Segments = nil, q.Nodes[2].Segments[:1]
	if list, _ := SafeToRestart([]Diagnosis{diagnose(q, q)}, "jn1"); list[0].Safe ||
		!strings.Contains(list[0].Reason, "txids 6-10: no other node") {
		t.Errorf("the only node with a segment: %+v", list)
	}
}

func TestJavaNodeWithTwoInProgressSegments(t *testing.T) {
	q := admintest.Working(3)
	q.Nodes[2] = admin.Node{Peer: q.Nodes[2].Peer, Address: q.Nodes[2].Address, Reachable: true, Error: "Invalid log manifest", TwoInProgress: true}
	if s := diagnose(q, q); s.Dependable() != 2 || !s.WaitsForRoll(s.Nodes[0]) || s.Nodes[0].WorstFault().Kind != fault.AwaitsRoll {
		t.Errorf("%+v", s)
	}
}
