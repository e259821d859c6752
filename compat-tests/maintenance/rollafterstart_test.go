package maintenance

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/testing/nodetest"
)

// These tests run the unit's ExecStartPost in states in which a NameNode must be left running. scripts/restart-test.sh
// tests the unit under systemd.

const hasRolled = "has rolled the edits"

// restartAsUnit starts or restarts a node, and runs the unit's ExecStartPost. It checks that the command's output
// contains want, and that all NameNodes keep their state.
func restartAsUnit(o *operator.Operator, j *hadoop.JournalNode, want string, args ...string) {
	o.T.Helper()
	states := func() (all []string) {
		for _, n := range o.NameNodes {
			state, _ := n.State() // A NameNode that is down has no state.
			all = append(all, state)
		}
		return all
	}
	before := states()
	if j.Process != nil {
		j.Kill()
	}
	check(o.T, j.Start(o.Ctx))
	output := o.RunExecStartPost(j, args...)
	if after := states(); !slices.Equal(before, after) || !strings.Contains(output, want) {
		o.T.Fatalf("the NameNodes were %q and are %q; want %q in:\n%s", before, after, want, output)
	}
}

// TestRollAfterStart_SparesDeposedNameNode: the start of a node does not abort a deposed NameNode, whether its successor is
// active or has died. The other nodes are Java's, which do not report their writer.
func TestRollAfterStart_SparesDeposedNameNode(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}})
		o.Begin(nil)
		o.WriteAcrossRoll()
		o.Writer = o.Standby()
		check(t, o.Writer.TransitionTo(ctx, "Active"))
		o.WriteAcrossRoll()
		o.AwaitAll()
		restartAsUnit(o, o.Journals[nodeset.NodeA], "nn2 "+hasRolled)
		o.AwaitAll()
		o.Writer.Kill()
		restartAsUnit(o, o.Journals[nodeset.NodeA], "nn1 may have been replaced")
	})
}

// TestRollAfterStart_WithMissingSegments: while the journal lacks a segment, the start of a node leaves the active NameNode
// running, even if that has lost its majority.
func TestRollAfterStart_WithMissingSegments(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, operator.NoSync)
		o.WriteAcrossRoll()
		o.RollForStandby() // A standby that has not read the segment would abort.
		o.DeleteSegment(1)
		o.RequireOutput(1, "status", "Do not restart the active NameNode")
		restartAsUnit(o, o.Journals[nodeset.NodeA], hasRolled)
		o.Journals[nodeset.NodeB].Kill()
		restartAsUnit(o, o.Journals[nodeset.NodeA], "not rolled: a roll would abort the NameNode")
		restartAsUnit(o, o.Journals[nodeset.NodeB], "")
		o.RequireAllEdits()
	})
}

// TestRollAfterStart_WithOverlap: while two segments overlap, the active NameNode survives a restart of each node.
func TestRollAfterStart_WithOverlap(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m, _, _ := operator.OverlapOnJava(t, ctx, site)
		for _, j := range m.Journals {
			j.Kind = hadoop.Ours
			restartAsUnit(m.Operator, j, hasRolled)
			check(t, m.Write(1))
		}
	})
}

// TestRollAfterStart_WhileListChanges: while nodes are added, moved or removed, the start of a node does not abort a NameNode
// that still has the old list.
func TestRollAfterStart_WhileListChanges(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{hadoop.Ours}, 7)})
		all := o.Journals
		list := func(nodes ...*hadoop.JournalNode) {
			(&runbookCluster{Pair: o.Pair}).relist(nodes)
		}
		list(all[:5]...)
		o.Begin(nil)
		o.WriteAcrossRoll()

		list(all...) // Two nodes are added.
		check(t, all[6].Start(ctx))
		restartAsUnit(o, all[5], "is not formatted")
		if output, code := o.Run(all[5], "join", "--no-wait"); code != 0 {
			t.Fatal(output)
		}
		restartAsUnit(o, all[0], hasRolled)
		check(t, o.Write(1))

		all[4].Kill() // The fifth node is moved.
		list(all[0], all[1], all[2], all[3], all[5])
		restartAsUnit(o, all[5], "no: ")
		check(t, o.Write(1))

		all[3].Kill() // Two nodes are removed.
		list(all[:3]...)
		restartAsUnit(o, all[0], "a roll needs 3 of the JournalNodes in that list")
	})
}

// TestRollAfterStart_FindsWriter: the roll finds the writer if /jmx is closed, or if the journal is named unlike its nameservice.
// It still spares a deposed NameNode.
func TestRollAfterStart_FindsWriter(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, operator.NoSync)
		deposed := o.Writer
		o.Writer = o.Standby()
		check(t, o.Writer.TransitionTo(ctx, "Active"))
		o.WriteAcrossRoll()
		closed := nodetest.FreePort(t)
		noJMX := ""
		otherName := " -Ddfs.nameservices=remote,own -Ddfs.ha.namenodes.own=nn1,nn2 -Ddfs.ha.namenodes.remote=far" +
			" -Ddfs.namenode.rpc-address.remote.far=" + closed + " -Ddfs.namenode.http-address.remote.far=" + closed
		for _, n := range o.NameNodes {
			noJMX += " -Ddfs.namenode.http-address.ns1." + n.ID + "=" + closed
			otherName += " -Ddfs.namenode.rpc-address.own." + n.ID + "=" + n.RPC + " -Ddfs.namenode.http-address.own." + n.ID + "=" + n.HTTP
		}
		for _, args := range []string{noJMX, otherName} {
			o.AwaitAll()
			restartAsUnit(o, o.Journals[nodeset.NodeA], o.Writer.ID+" "+hasRolled, args)
		}
		o.Writer.Kill()
		restartAsUnit(o, o.Journals[nodeset.NodeA], deposed.ID+" may have been replaced", noJMX)
		check(t, deposed.WaitState(ctx, "active"))
	})
}

// relist configures the NameNodes and the given nodes to use those nodes as the quorum.
func (r *runbookCluster) relist(nodes []*hadoop.JournalNode) {
	r.T.Helper()
	r.Journals = nodes
	check(r.T, r.ListJournals(len(nodes)))
	for _, j := range nodes {
		check(r.T, j.Configure(r.Properties()))
	}
}
