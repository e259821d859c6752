package diagnose

import (
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/fault"
)

func TestJavaNodeWithTwoInProgressSegments(t *testing.T) {
	q := admintest.Working(3)
	q.Nodes[2] = admin.Node{Peer: q.Nodes[2].Peer, Address: q.Nodes[2].Address, Reachable: true, Error: "Invalid log manifest", TwoInProgress: true}
	if s := diagnose(q, q); s.Dependable() != 2 || !s.WaitsForRoll(s.Nodes[0]) || s.Nodes[0].WorstFault().Kind != fault.AwaitsRoll {
		t.Errorf("%+v", s)
	}
}

// TestBothSidesOfConflictAreFaulty: a node does not look healthy merely because only its peer has compared their edit logs.
func TestBothSidesOfConflictAreFaulty(t *testing.T) {
	d := Journal(admintest.Parse("jn3 diverged fault=diverged").Journals[0])
	got := Names(d.Select(func(n Node) bool { return n.HasFaultKind(fault.Diverged) }))
	if want := "jn1:8485 and jn3:8485"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
