package compat_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// These tests run the unit's ExecStartPost in states in which a NameNode must be left running. scripts/restart-test.sh
// tests the unit under systemd.

const hasRolled = "has rolled the edits"

// restartAsUnit starts or restarts a node, and runs the unit's ExecStartPost. It checks that the command's output
// contains want, and that all NameNodes keep their state.
func (o *operator) restartAsUnit(j *hadoop.JournalNode, want string) {
	o.t.Helper()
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
	check(o.t, j.Start(o.ctx))
	output := o.runExecStartPost(j)
	if after := states(); !slices.Equal(before, after) || !strings.Contains(output, want) {
		o.t.Fatalf("the NameNodes were %q and are %q; want %q in:\n%s", before, after, want, output)
	}
}

// TestHA_StartSparesDeposedNameNode: the start of a node does not abort a deposed NameNode, whether its successor is
// active or has died. The other nodes are Java's, which do not report their writer.
func TestHA_StartSparesDeposedNameNode(t *testing.T) {
	onGojnOnly(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}})
		o.begin(nil)
		o.writeAcrossRoll()
		o.writer = o.standby()
		check(t, o.writer.TransitionTo(ctx, "Active"))
		o.writeAcrossRoll()
		o.awaitAll()
		o.restartAsUnit(o.Journals[nodeA], "nn2 "+hasRolled)
		o.awaitAll()
		o.writer.Kill()
		o.restartAsUnit(o.Journals[nodeA], "nn1 may have been deposed")
	})
}

// TestHA_StartWithMissingSegments: while the journal lacks a segment, the start of a node leaves the active NameNode
// running, even if that has lost its majority.
func TestHA_StartWithMissingSegments(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := workingOperator(t, ctx, site, noSync)
		o.writeAcrossRoll()
		o.rollForStandby() // A standby that has not read the segment would abort.
		o.deleteSegment(1)
		o.requireOutput(1, "status", "Do not restart the active NameNode")
		o.restartAsUnit(o.Journals[nodeA], hasRolled)
		o.Journals[nodeB].Kill()
		o.restartAsUnit(o.Journals[nodeA], "not rolled: a roll would abort the NameNode")
		o.restartAsUnit(o.Journals[nodeB], "")
		o.requireAllEdits()
	})
}

// TestHA_StartWithOverlap: while two segments overlap, the active NameNode survives a restart of each node.
func TestHA_StartWithOverlap(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m, _, _ := overlapOnJava(t, ctx, site)
		for _, j := range m.Journals {
			j.Kind = hadoop.Ours
			m.restartAsUnit(j, hasRolled)
			check(t, m.write(1))
		}
	})
}

// TestHA_StartWhileListChanges: while nodes are added, moved or removed, the start of a node does not abort a NameNode
// that still has the old list.
func TestHA_StartWhileListChanges(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{hadoop.Ours}, 7)})
		all := o.Journals
		list := func(nodes ...*hadoop.JournalNode) {
			(&runbookCluster{pair: o.pair}).relist(nodes)
		}
		list(all[:5]...)
		o.begin(nil)
		o.writeAcrossRoll()

		list(all...) // Two nodes are added.
		check(t, all[6].Start(ctx))
		o.restartAsUnit(all[5], "is not formatted")
		if output, code := o.run(all[5], "join", "--no-wait"); code != 0 {
			t.Fatal(output)
		}
		o.restartAsUnit(all[0], hasRolled)
		check(t, o.write(1))

		all[4].Kill() // The fifth node is moved.
		list(all[0], all[1], all[2], all[3], all[5])
		o.restartAsUnit(all[5], "no: ")
		check(t, o.write(1))

		all[3].Kill() // Two nodes are removed.
		list(all[:3]...)
		o.restartAsUnit(all[0], "it needs 3 of those for a roll")
	})
}
