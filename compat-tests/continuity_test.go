package compat_test

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
)

// continuitySections names the sample outputs of status in docs/troubleshooting.md that the tests in this file verify.
var continuitySections = []string{"rolled-back", "ahead", "overlap", "gap", "old-list"}

// These are fragments of the messages with which a node rejects a NameNode.
const (
	lacksEdits     = "The NameNode lacks edits, and would overwrite them"
	notRecovered   = "which its recovery has not found"
	discardedEdits = "which a rollback has discarded"
	replacedEdits  = "which a format has replaced"
	laterCTime     = "with a later cTime"
)

// onGojnOnly runs a scenario that needs gojn's commands, and skips it in a control run. The tests that start on Java
// JournalNodes serve as the controls.
func onGojnOnly(t *testing.T, on releases, s scenario) {
	t.Helper()
	if isControlRun() {
		t.Skip("Java's node has no such commands")
	}
	onReleases(t, on, s)
}

// TestContinuity_LastBatchUnread: a standby whose reads time out in a failover does not become active without the last
// batch, and has every edit after a restart.
func TestContinuity_LastBatchUnread(t *testing.T) {
	onRecoverySites(t, releases{CI: "3.4.2", Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := newFilteredPair(t, ctx, site, hadoop.Ours)
		m.hideLastBatch()
		m.requireRefused(lacksEdits)
		m.dropCallsOnAll()
		m.followAdvice()
	})
}

// TestContinuity_FirstTransactionDropped: a standby that has applied a segment's first transaction, which its recovery
// then drops, cannot leave a gap in the journal. Both NameNodes can start afterwards.
func TestContinuity_FirstTransactionDropped(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := newFilteredPair(t, ctx, site, hadoop.Ours)
		m.abortDuringRoll()
		m.requireRefused(notRecovered)
		m.followAdvice()
	})
}

// TestContinuity_ImageAfterTheEnd: a NameNode whose fsimage includes a transaction that the recovery dropped becomes
// active after allow-gap, and the advice of status restores the other NameNode.
func TestContinuity_ImageAfterTheEnd(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := newFilteredPair(t, ctx, site, hadoop.Ours)
		m.abortDuringRoll()
		m.saveNamespace(m.standby())
		m.requireRefused(notRecovered)
		m.requireRefused(notRecovered) // a restart does not help
		m.followAdvice()
		m.requireShown("the next NameNode may start a segment")
	})
}

// rolledBackPair returns a cluster that has rolled back a rolling upgrade and then written more edits. Its standby runs
// from a checkpoint that includes discarded edits.
func rolledBackPair(t *testing.T, ctx context.Context, site *hadoop.Site) *operator {
	o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits.With(hadoop.Properties{
		"dfs.namenode.checkpoint.check.period": "1",
	})})
	o.begin(nil)
	o.writeAcrossRoll()
	o.prepareRollingUpgrade()
	o.checkpointDoomedEdits()
	o.resumeWriting("-rollingUpgrade", "rollback")
	check(t, o.standby().Start(ctx))
	return o
}

// TestContinuity_MissedRollback: a standby with discarded edits does not become active, and the steps of status keep
// the edits since the rollback.
func TestContinuity_MissedRollback(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackPair(t, ctx, site)
		o.writer.Kill()
		o.requireRefused(discardedEdits)
		o.followAdvice()
	})
}

// TestContinuity_StandbyAhead: status identifies a standby that has missed a rollback, and its advice leaves the active
// NameNode running. When the nodes are then reverted to a snapshot, status names both possible causes, and allow-gap
// preserves the standby's edits.
func TestContinuity_StandbyAhead(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackPair(t, ctx, site)
		o.requireStatusAsDocumented("rolled-back")
		o.followAdviceKeepingWriter()
		if copies := must(filepath.Glob(o.standby().Directory() + ".*/current/fsimage_*"))(t); len(copies) == 0 {
			t.Error("the standby's directory was not copied")
		}

		o.awaitAll()
		o.takeSnapshot(o.Journals)
		check(t, o.write(5))
		o.rollForStandby()
		o.writer.Kill()
		o.revertToSnapshot(o.Journals)
		o.requireStatusAsDocumented("ahead")
		o.followAdvice()
		o.requireShown("the next NameNode may start a segment")
	})
}

// overlapOnJava makes Java JournalNodes lose an edit by accepting overlapping segments. It returns the path that the
// lost edit created and the file name of the older segment.
func overlapOnJava(t *testing.T, ctx context.Context, site *hadoop.Site) (m *filteredPair, lost, older string) {
	m = newFilteredPair(t, ctx, site, hadoop.Java)
	m.hideLastBatch()
	m.activate(m.standby())
	m.dropCallsOnAll()
	last := len(m.acknowledged) - 1
	lost, m.acknowledged = m.acknowledged[last], m.acknowledged[:last]
	if len(must(m.writer.Missing(m.ctx, lost))(t)) == 0 {
		t.Fatal("Java's nodes have kept the edit")
	}
	finalized := must(filepath.Glob(filepath.Join(m.Journals[0].Current(hadoop.JournalID), "edits_0*")))(t)
	older = filepath.Base(finalized[len(finalized)-1])
	check(t, m.write(3))
	m.requireOutput(1, "status", older+" and edits_inprogress_")
	m.writeAcrossRoll()
	return m, lost, older
}

// TestContinuity_Overlap: health, status, and fsck report overlapping segments left by Java JournalNodes, and the
// manual's steps remove the overlap while the active NameNode runs. The probes and safe-to-restart are unaffected.
func TestContinuity_Overlap(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const warning = "Do not restart the active NameNode"
		m, lost, older := overlapOnJava(t, ctx, site)
		m.requireOutput(1, "status", older, warning)
		m.switchToGojn()
		check(t, m.standby().Start(ctx))
		for _, command := range []string{"health", "status", "fsck", "fsck " + m.Journals[0].Edits} {
			m.requireOutput(1, command, older, warning)
		}
		for _, command := range []string{"health --journals", "health --in-quorum", "safe-to-restart"} {
			m.requireOutput(0, command)
		}
		m.requireStatusAsDocumented("overlap")
		m.followAdviceKeepingWriter()
		m.requireShown(lost)
		m.requireOutput(0, "health")
	})
}

// TestContinuity_OverlapWithoutActive: if no NameNode is active, the manual's steps truncate the older of two
// overlapping segments and lose no further edits.
func TestContinuity_OverlapWithoutActive(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m, lost, _ := overlapOnJava(t, ctx, site)
		m.switchToGojn()
		m.writer.Kill()
		m.followAdvice()
		m.requireShown(lost)
	})
}

// TestContinuity_Gap: if Java JournalNodes have allowed a gap in the txids, status and fsck warn against a restart, and
// both NameNodes can start after the recommended steps.
func TestContinuity_Gap(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := newFilteredPair(t, ctx, site, hadoop.Java)
		skipped := m.abortDuringRoll()
		m.activate(m.standby())
		m.switchToGojn()
		for _, command := range []string{"status", "fsck"} {
			m.requireOutput(1, command, fmt.Sprintf("has txids %d-%d", skipped, skipped), "not restart")
		}
		m.requireStatusAsDocumented("gap")
		m.followAdviceKeepingWriter()
	})
}

// TestStatus_OldList: status reports a standby that runs with an old list of JournalNodes, and safe-to-restart refuses
// only the nodes that this standby needs.
func TestStatus_OldList(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{})
		o.begin(nil)
		a, b, c := o.Journals[nodeA].RPC, o.Journals[nodeB].RPC, o.Journals[nodeC].RPC
		retired := must(site.JournalNode("retired", hadoop.Ours, journalnode(t), nil))(t)
		o.standby().Kill()
		check(t, o.Reconfigure(sharedEditsProperty(a, b, retired.RPC)))
		check(t, o.standby().Start(ctx))
		check(t, o.Reconfigure(sharedEditsProperty(a, b, c)))
		o.writeAcrossRoll()
		o.awaitAll()
		o.requireOutput(1, "safe-to-restart "+a, "NameNode nn2", "only 1 of those, and needs 2")
		o.requireOutput(0, "safe-to-restart "+c)
		o.requireStatusAsDocumented("old-list")
		o.followAdviceKeepingWriter()
		o.requireOutput(0, "safe-to-restart "+a)
		o.Journals[nodeA].Kill()
		o.writer.Kill()
		o.activate(o.standby())
		o.requireAllEdits()
	})
}
