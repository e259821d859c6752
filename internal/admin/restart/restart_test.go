package restart

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
	"gojn/jnserver/health"
)

func examine(first, now admin.Quorum, nameNodes ...admin.NameNode) diagnose.Diagnosis {
	return diagnose.Journal(admintest.Snapshot(first, now, nameNodes...))
}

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
		fine := examine(admintest.Working(5), admintest.Working(5)) // another journal cannot make it safe
		if list, err := CheckNamed([]diagnose.Diagnosis{fine, examine(q, q)}, c.name); err != nil || list[0].Safe != c.safe {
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
		s := examine(q, q)
		list, _ := CheckNamed([]diagnose.Diagnosis{s}, "jn1")
		const would = "the active NameNode would abort at its next edit or roll: it could use only 1 of 3 nodes, and needs 2; jn3:8485: "
		if list[0].Safe != c.safe || (s.InQuorum() == 2) != c.out || !c.safe && !strings.HasPrefix(list[0].Reason, would) {
			t.Errorf("%s: %+v", c.kind, list)
		}
		if q.Nodes[1].Writing = admin.WritingNo; (examine(q, q).CheckRoll() == nil) != c.safe {
			t.Errorf("%s: a roll: %v", c.kind, examine(q, q).CheckRoll())
		}
	}
	q := admintest.Working(3)
	q.Nodes[1].Segments, q.Nodes[2].Segments = nil, q.Nodes[2].Segments[:1]
	if list, _ := CheckNamed([]diagnose.Diagnosis{examine(q, q)}, "jn1"); list[0].Safe ||
		!strings.Contains(list[0].Reason, "txids 6-10: no other node") {
		t.Errorf("the only node with a segment: %+v", list)
	}
}

// The options of each scenario list the nodes to restart. The option "any" calls CheckNamed without a node name.
func TestRestartVerdicts(t *testing.T) {
	admintest.Compare(t, "testdata/restarts.txtar", func(s admintest.Scenario) []string {
		var journals []diagnose.Diagnosis
		for _, snapshot := range s.Journals {
			journals = append(journals, diagnose.Journal(snapshot))
		}
		var lines []string
		for _, name := range s.Options {
			verdicts, err := CheckNamed(journals, strings.TrimPrefix(name, "any"))
			if err != nil {
				lines = append(lines, err.Error())
			}
			for _, r := range verdicts {
				lines = append(lines, fmt.Sprintf("%s %v safe=%t needed=%t: %s", r.Journal, r.Nodes, r.Safe, r.Needed, r.Reason))
			}
		}
		d := journals[0]
		return append(lines, fmt.Sprint("waiting for a roll: ", diagnose.Addresses(d.Select(d.WaitsForRoll))))
	})
}

// TestWriterIsGone: a journal is idle despite its in-progress segments if every NameNode is known to be down or standby and no node is
// still receiving edits.
func TestWriterIsGone(t *testing.T) {
	restarted, busy := admintest.Working(3), admintest.Working(3)
	restarted.Nodes[0].Writing = admin.WritingNo
	busy.Nodes[0].Writing, busy.Nodes[1].Last = admin.WritingNo, 16
	for name, c := range map[string]struct {
		status diagnose.Diagnosis
		gone   bool
	}{
		"down":          {examine(restarted, restarted, admintest.NameNodes("ns1", admin.NameNodeDown, admin.NameNodeStandby)...), true},
		"idle":          {examine(restarted, restarted, admintest.NameNodes("ns1", admin.NameNodeActive, admin.NameNodeDown)...), false},
		"not known":     {examine(restarted, restarted, admintest.NameNodes("ns1", admin.NameNodeUnknown, admin.NameNodeDown)...), false},
		"not named":     {examine(restarted, restarted), false},
		"one writes on": {examine(restarted, busy, admintest.NameNodes("ns1", admin.NameNodeDown, admin.NameNodeDown)...), false},
	} {
		list, err := CheckNamed([]diagnose.Diagnosis{c.status}, "jn2")
		if err != nil || c.status.Idle != c.gone || list[0].Safe != c.gone {
			t.Errorf("%s: idle %t, %+v, %v", name, c.status.Idle, list, err)
		}
	}
}

// TestHiddenWriter: for the stop of a node, a NameNode that refuses connections counts as active while its segment is open and its
// last call is recent. The diagnosis, and the wait after a node's start, are not affected.
func TestHiddenWriter(t *testing.T) {
	const down, standby = admin.NameNodeDown, admin.NameNodeStandby
	for name, c := range map[string]struct {
		caller           admin.NameNodeState
		silence, longest time.Duration // A silence of 0 means that no node reports a call.
		closed, safe     bool
		says             string
	}{
		"a recent call":    {caller: down, silence: 5 * time.Second, says: "active behind a firewall for another 3m55s"},
		"an idle writer":   {caller: down, silence: 3 * time.Minute},
		"an old call":      {caller: down, silence: 4 * time.Minute, safe: true},
		"rare rolls":       {caller: down, silence: 5 * time.Minute, longest: 20 * time.Minute},
		"it is a standby":  {caller: standby, silence: time.Second, safe: true},
		"no open segment":  {caller: down, silence: time.Second, closed: true, safe: true},
		"no node can tell": {caller: down, safe: true, says: "not checked: whether a NameNode"},
	} {
		nameNodes := admintest.NameNodes("ns1", c.caller, down)
		for i := range nameNodes {
			nameNodes[i].IP, nameNodes[i].LongestSilence = netip.AddrFrom4([4]byte{10, 0, 0, byte(1 + i)}), c.longest
		}
		q := admintest.Working(3)
		q.Nodes[0].Writing = admin.WritingNo // It has just been restarted.
		for i := range q.Nodes[1:] {
			n := &q.Nodes[1+i]
			n.Clock, n.Health = time.Unix(1e9, 0), &health.Journal{}
			if c.silence > 0 {
				n.Health.LastCall = &health.WriterCall{Client: "10.0.0.1", At: n.Clock.Add(-c.silence)}
			}
			if c.closed {
				n.Writing = admin.WritingNo
			}
		}
		journals := []diagnose.Diagnosis{examine(q, q, nameNodes...)}
		list, _ := CheckNamed(journals, "jn2")
		if r := list[0]; r.Safe != c.safe || r.Needed == c.safe || !strings.Contains(r.Reason, c.says) {
			t.Errorf("%s: %+v", name, r)
		}
		if afterStart, _ := CheckAfterStart(journals); !journals[0].Idle || !afterStart[0].Safe {
			t.Errorf("%s: idle %t, after a start %+v", name, journals[0].Idle, afterStart)
		}
	}
}

// TestIsAbandoned: the last nodes may stop once they have had no call for four minutes, unless the NameNodes could be asked.
func TestIsAbandoned(t *testing.T) {
	for scenario, want := range map[string]bool{
		"namenodes; jn1 quiet Health.LastCall.At=4m; jn23 down":              true,
		"namenodes; jn1 quiet Health.LastCall.At=239s; jn23 down":            false,
		"namenodes; jn12 quiet Health.LastCall=; jn3 silent NoSuchHost=true": true,
		"namenodes; jn12 quiet; jn3 down":                                    true,
		"namenodes; jn12 quiet; jn2 Health.LastCall.At=1s; jn3 down":         false,
		"namenodes; jn12 quiet; jn3 silent":                                  false,
		"namenodes; jn1 Kind=java; jn23 down":                                false,
		"nodes 5; namenodes; jn123 quiet; jn4 silent; jn5 down":              false,
		"namenodes; jn1 quiet; jn23 silent":                                  true,
		"namenodes; jn1 quiet Health.LastCall.At=239s; jn23 silent":          false,
		"namenodes; jn123 quiet":                                             false,
		"namenodes; jn123 down":                                              false,
		"jn1 quiet; jn23 down":                                               false,
	} {
		if IsAbandoned(diagnose.Journal(admintest.Parse(scenario).Journals[0])) != want {
			t.Errorf("%s: want %t", scenario, want)
		}
	}
}
