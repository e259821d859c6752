package diagnose

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/storage"
)

func diagnose(first, now admin.Quorum, nameNodes ...admin.NameNode) Diagnosis {
	return Journal(admintest.Snapshot(first, now, nameNodes...))
}

// TestJudge: a node is in the quorum if it has all of the newest writer's edits and has that writer's segment in progress.
func TestJudge(t *testing.T) {
	for _, c := range []struct {
		change   func(*admin.Node)
		inQuorum int
		problem  string
	}{
		{func(n *admin.Node) { n.Last = 14 }, 2, "is behind, at txid 14 of 15"},
		{func(n *admin.Node) { n.Writing = admin.WritingUnknown }, 2, "has written no edits"},
		{func(n *admin.Node) { n.Writer, n.Last = 1, 99 }, 2, "an earlier NameNode"},
		{func(n *admin.Node) { n.Promised = 3 }, 2, "refuses the NameNode of epoch 2"},
		{func(n *admin.Node) { n.Error = "/jmx hangs" }, 2, "/jmx hangs"},
		{func(n *admin.Node) { n.Writing, n.Health = admin.WritingNo, admintest.HealthWith(fault.Wiped, "wiped") }, 2, "wiped"},
		{func(n *admin.Node) { n.Health = admintest.HealthWith(fault.NoReserve, "no space is kept") }, 3, "no space is kept"},
		{func(n *admin.Node) { n.Health = admintest.HealthWith(fault.DiskFull, "the disk is full") }, 2, "the disk is full"},
		{func(n *admin.Node) { n.Segments = nil }, 3, "lacks txids 1-10"},
	} {
		q := admintest.Working(3)
		c.change(&q.Nodes[2])
		s := diagnose(q, q)
		if n := s.Nodes[0]; s.InQuorum() != c.inQuorum || !n.Is("jn3") || len(n.Problems) != 1 || !strings.Contains(n.Problems[0], c.problem) {
			t.Errorf("%d in the quorum, first %s with %q; want %d, %q", s.InQuorum(), n.Address, n.Problems, c.inQuorum, c.problem)
		}
	}
}

// TestDiagnosisUsesBothPolls: edits that arrive between the two polls do not make a node appear to lag, and a poll during a roll does not
// make the journal appear idle.
func TestDiagnosisUsesBothPolls(t *testing.T) {
	later, rolling := admintest.Working(3), admintest.Working(3)
	later.Nodes[0].Last = 500
	if s := diagnose(admintest.Working(3), later); !s.OK() {
		t.Errorf("under load: %+v", s)
	}
	late := admintest.Working(3)
	late.Nodes[0].Writer, late.Nodes[0].Last = 1, 500
	if s := diagnose(late, later); s.InQuorum() != 1 {
		t.Errorf("behind a node whose metrics were old: %+v", s)
	}
	rolling.Nodes[0].Writing, rolling.Nodes[1].Writing = admin.WritingNo, admin.WritingNo
	if diagnose(later, rolling).Idle || diagnose(rolling, later).Idle || !diagnose(rolling, rolling).Idle {
		t.Error("no NameNode is writing only if both looks find none")
	}
}

func TestRecentDiscardIsMentioned(t *testing.T) {
	for _, c := range []struct {
		last      storage.TxID
		days      int
		mentioned bool
	}{{14, 6, true}, {14, 7, false}, {15, 8, true}} {
		v := admintest.Snapshot(admintest.Working(3), admintest.Working(3))
		v.Now.Nodes[0].Health = &health.Journal{
			Discarded: []storage.Discarded{{First: 11, Last: c.last, Written: v.At.AddDate(0, 0, -c.days)}},
		}
		if notes := fmt.Sprint(Journal(v).Notes); strings.Contains(notes, "a rollback has discarded txids 11-") != c.mentioned {
			t.Errorf("%+v: %s", c, notes)
		}
	}
}

// TestNamespaceMismatchWithoutMajority: different namespaces on the nodes are reported as a cause if no namespace has a majority.
func TestNamespaceMismatchWithoutMajority(t *testing.T) {
	q := admin.Quorum{Nodes: []admin.Node{{Address: "a", Namespace: admin.Namespace{ID: 1, ClusterID: "A"}}, {Address: "b", Namespace: admin.Namespace{ID: 2, ClusterID: "A"}}, {Address: "c"}}}
	if got := fmt.Sprint(diagnose(q, q).Causes); !strings.Contains(got, "disagree: a has namespace 1") {
		t.Errorf("divided: %s", got)
	}
	q.Nodes[2].Namespace = q.Nodes[0].Namespace
	if got := diagnose(q, q).Causes; len(got) > 0 {
		t.Errorf("with a majority: %q", got)
	}
}

func TestNodeAppearsBetweenPolls(t *testing.T) {
	if d := diagnose(admintest.Working(2), admintest.Working(3)); !d.OK() {
		t.Errorf("%+v", d)
	}
}

func TestSeesActive(t *testing.T) {
	for scenario, want := range map[string]bool{
		"jn123 quiet": true,
		"nn1 unreachable; jn123 quiet Health.LastCall.At=1s": false,
		"namenodes; jn123 quiet Health.LastCall.At=1s":       true,
		"namenodes; jn123 quiet Health.LastCall.At=20s":      false,
		"namenodes": false,
	} {
		if got := Journal(admintest.Parse(scenario).Journals[0]).SeesActive(); got != want {
			t.Errorf("%s: %t", scenario, got)
		}
	}
}
