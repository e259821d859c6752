package compat_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/remedy"
)

// The tests in this file cover the answers to the questions of status that the other outages do not need.

// revertAllNodes kills the active NameNode, and reverts all nodes. The standby has more edits than they have, but lacks
// the last nine.
func (o *operator) revertAllNodes() {
	o.takeSnapshot(o.Journals)
	check(o.t, o.write(9))
	o.rollForStandby()
	check(o.t, o.write(9))
	o.writer.Kill()
	o.revertToSnapshot(o.Journals)
}

// writeDoomedEdit makes n active, and writes an edit that the procedure is to discard.
func (o *operator) writeDoomedEdit(n *hadoop.NameNode) {
	check(o.t, n.Start(o.ctx))
	o.activate(n)
	check(o.t, n.Mkdirs(o.ctx, "/discarded"))
	o.activeSince = true
}

// initializeOnStandby stops the NameNodes after a failover, and initializes the journal from the one that is behind.
func (o *operator) initializeOnStandby() {
	o.failOverAndWork()
	o.stopNameNodes()
	o.ranOn = o.standby()
	must(o.ranOn.Run(o.ctx, "-initializeSharedEdits", "-force"))(o.t)
}

// TestAdvice_AllNodesReverted: if all nodes are reverted to a snapshot, the NameNode that was active last takes over
// with the edits that the standby lacks.
func TestAdvice_AllNodesReverted(t *testing.T) {
	withOperator(t, releases{CI: "3.4.2", Long: "2.7.7 3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.revertAllNodes()
		o.followAdvice()
		o.requireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_AllNodesRevertedUnseen: if all nodes are reverted while no NameNode runs, the manual's steps preserve all
// edits.
func TestAdvice_AllNodesRevertedUnseen(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.revertAllNodes()
		o.stopNameNodes()
		o.beginRepair()
		o.cite("make the one that was active last active, and only then follow status")
		o.activateChosen(o.lastActive())
		o.followAdvice()
	})
}

// TestAdvice_OneNodeReverted: the manual's steps bring back a single node that was reverted to a snapshot.
func TestAdvice_OneNodeReverted(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.takeSnapshot(o.Journals[nodeC:])
		o.failOverAndWork()
		o.revertToSnapshot(o.Journals[nodeC:])
		o.beginRepair()
		o.cite("stop it, and run journalnode fsck --repair --went-back on its directory")
		o.withNodeStopped(o.Journals[nodeC].RPC, `with_node_stopped journalnode fsck --repair --went-back "$JN_DIR/$NS"`)
		o.requireShown("keep this node out of failovers")
		o.followAdviceKeepingWriter()
	})
}

// TestAdvice_Diverged: if a NameNode has written to two reverted nodes, the manual's steps bring back the edit log of
// the third.
func TestAdvice_Diverged(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		o.takeSnapshot(o.Journals[1:])
		o.writeAcrossRoll()
		o.awaitAll()
		o.killNameNodes()
		o.Journals[nodeA].Kill()
		o.revertToSnapshot(o.Journals[1:])
		o.writeDoomedEdit(o.standby())
		check(t, o.Journals[nodeA].Start(ctx))
		o.followAdvice()
		o.requireAsked(remedy.Diverged)
	})
}

// TestAdvice_StandbyHasDiscardedEdits: a standby that is ahead because it has missed -rollback is bootstrapped.
func TestAdvice_StandbyHasDiscardedEdits(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackUpgrade(t, ctx, site)
		check(t, o.standby().Start(ctx))
		o.followAdvice()
		o.requireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_IntendedFormat: after an intended format, the manual's steps start both NameNodes with the new namespace.
func TestAdvice_IntendedFormat(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.formatOnStandby()
		o.intended = true
		o.acknowledged = nil
		o.followAdvice()
	})
}

// TestAdvice_FormatWithLaterEdits: the manual's steps undo a format after which a NameNode has written.
func TestAdvice_FormatWithLaterEdits(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.stopNameNodes()
		o.ranOn = o.standby()
		must(o.ranOn.Run(o.ctx, "-format", "-force"))(o.t)
		o.writeDoomedEdit(o.ranOn)
		o.beginRepair()
		o.answerFormat(true) // The other NameNode's error leads to that section.
		o.followAdvice()
	})
}

// TestAdvice_InitializedFromBehind: after an initialization on the NameNode that is behind, status asks before it
// activates one of two standbys, and no edit is lost.
func TestAdvice_InitializedFromBehind(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		o.initializeOnStandby()
		for _, n := range o.NameNodes {
			check(t, n.Start(ctx))
		}
		o.followAdvice()
		o.requireAsked(remedy.AfterInitialize)
	})
}

// TestAdvice_InitializedFromLastActive: after a needless initialization on the NameNode that has all edits, both
// NameNodes are started.
func TestAdvice_InitializedFromLastActive(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		o.stopNameNodes()
		o.ranOn = o.writer
		must(o.ranOn.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		o.followAdvice()
	})
}

// TestAdvice_InitializationUndone: the manual's steps undo an initialization after which the NameNode that was behind
// has written.
func TestAdvice_InitializationUndone(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.initializeOnStandby()
		o.writeDoomedEdit(o.ranOn)
		o.followAdvice()
		o.requireAsked(remedy.AfterInitialize)
	})
}

// TestAdvice_ForeignNameNode: a NameNode whose directory belongs to another cluster is bootstrapped.
func TestAdvice_ForeignNameNode(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		o.ranOn = o.standby()
		o.ranOn.Kill()
		run(t, "sed", "-i", "s/^clusterID=.*/clusterID=other/", filepath.Join(o.ranOn.Directory(), "current", "VERSION"))
		_ = o.ranOn.Start(ctx) // It may abort when it reads the first segment.
		o.beginRepair()
		o.answer(remedy.OtherCluster, "", "")
		o.followAdviceKeepingWriter()
	})
}

// TestAdvice_LastActiveLostToo: if two nodes and the active NameNode lose their disks, the standby takes over with the
// edits that it has read.
func TestAdvice_LastActiveLostToo(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.Journals[nodeA].Kill()
		check(t, o.write(5))
		o.rollForStandby()
		o.writer.Kill()
		check(t, os.RemoveAll(o.writer.Directory()))
		o.loseDisks(o.Journals[1:]...)
		o.followAdvice()
	})
}

// TestAdvice_NoCopy: if no copy of a segment exists, the manual's steps lose only the edits in that segment.
func TestAdvice_NoCopy(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		check(t, o.writer.RollEdits(ctx))
		o.acknowledged = o.acknowledged[:10]
		o.writeAcrossRoll()
		o.awaitAll()
		o.killNameNodes()
		lost := o.ownEdits(o.writer)[1]
		check(t, os.Remove(lost))
		o.whileStopped(o.Journals, func(current string) { check(t, os.Remove(filepath.Join(current, filepath.Base(lost)))) })
		o.followAdvice()
	})
}

// TestAdvice_RepairNeedsDowntime: status asks for downtime before it repairs one of two nodes.
func TestAdvice_RepairNeedsDowntime(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours}})
		o.begin(nil)
		o.writeAcrossRoll()
		check(t, os.Truncate(filepath.Join(o.Journals[nodeB].Current(hadoop.JournalID), "last-promised-epoch"), 0))
		o.await("status reports the file", func() bool { _, ok := o.status(); return !ok })
		o.followAdvice()
		o.requireAsked(remedy.StopNode)
	})
}

// TestAdvice_ForgottenSafeMode: if a node waits for a roll while the operator has left the NameNode in safe mode,
// status asks why.
func TestAdvice_ForgottenSafeMode(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		check(t, o.writer.SetSafeMode(ctx, true))
		o.whileStopped(o.Journals[nodeC:], func(string) {})
		o.followAdviceKeepingWriter()
		o.requireAsked(remedy.SaveNamespace)
	})
}

// TestAdvice_ActiveHasOldList: an active NameNode with an old list of JournalNodes is restarted only after a failover.
func TestAdvice_ActiveHasOldList(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.writer.Kill()
		check(t, o.ListJournals(2))
		o.resumeWriting()
		check(t, o.ListJournals(3))
		o.followAdvice()
		o.requireAsked(remedy.OldList)
	})
}

// TestAdvice_HighPromiseAmongJava: the manual's steps bring back a node whose high epoch the Java JournalNodes do not pass
// on.
func TestAdvice_HighPromiseAmongJava(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Journals = []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}
		o := workingOperator(t, ctx, site, nil)
		o.whileStopped(o.Journals[:1], func(current string) {
			check(t, os.WriteFile(filepath.Join(current, "last-promised-epoch"), []byte("9\n"), 0o644))
		})
		o.writeAcrossRoll()
		o.followAdvice()
		o.requireAsked(remedy.HighPromise)
	})
}
