package troubleshooting

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// The tests in this file cover the answers to the questions of status that the other outages do not need.

// revertAllNodes kills the active NameNode, and reverts all nodes. The standby has more edits than they have, but lacks
// the last nine.
func revertAllNodes(o *operator.Operator) {
	o.TakeSnapshot(o.Journals)
	check(o.T, o.Write(9))
	o.RollForStandby()
	check(o.T, o.Write(9))
	o.Writer.Kill()
	o.RevertToSnapshot(o.Journals)
}

// writeDoomedEdit makes n active, and writes an edit that the procedure is to discard.
func writeDoomedEdit(o *operator.Operator, n *hadoop.NameNode) {
	check(o.T, n.Start(o.Ctx))
	o.Activate(n)
	check(o.T, n.Mkdirs(o.Ctx, "/discarded"))
	o.ActiveSince = true
}

// initializeOnStandby stops the NameNodes after a failover, and initializes the journal from the one that is behind.
func initializeOnStandby(o *operator.Operator) {
	o.FailOverAndWork()
	o.StopNameNodes()
	o.RanOn = o.Standby()
	must(o.RanOn.Run(o.Ctx, "-initializeSharedEdits", "-force"))(o.T)
}

// TestAdvice_AllNodesReverted: if all nodes are reverted to a snapshot, the NameNode that was active last takes over
// with the edits that the standby lacks.
func TestAdvice_AllNodesReverted(t *testing.T) {
	operator.Run(t, harness.Releases{CI: "3.4.2", Long: "2.7.7 3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		revertAllNodes(o)
		o.FollowAdvice()
		o.RequireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_AllNodesRevertedUnseen: if all nodes are reverted while no NameNode runs, the manual's steps preserve all
// edits.
func TestAdvice_AllNodesRevertedUnseen(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		revertAllNodes(o)
		o.StopNameNodes()
		o.BeginRepair()
		o.Cite("make the one that was active last active, and only then follow status")
		o.ActivateChosen(o.LastActive())
		o.FollowAdvice()
	})
}

// TestAdvice_OneNodeReverted: the manual's steps bring back a single node that was reverted to a snapshot.
func TestAdvice_OneNodeReverted(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[nodeset.NodeC:])
		o.FailOverAndWork()
		o.RevertToSnapshot(o.Journals[nodeset.NodeC:])
		o.BeginRepair()
		o.Cite("stop it, and run journalnode fsck --repair --went-back on its directory")
		o.WithNodeStopped(o.Journals[nodeset.NodeC].RPC, `with_node_stopped journalnode fsck --repair --went-back "$JN_DIR/$NS"`)
		o.RequireShown("keep this node out of failovers")
		o.FollowAdviceKeepingWriter()
	})
}

// TestAdvice_Diverged: if a NameNode has written to two reverted nodes, the manual's steps bring back the edit log of
// the third.
func TestAdvice_Diverged(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[1:])
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.KillNameNodes()
		o.Journals[nodeset.NodeA].Kill()
		o.RevertToSnapshot(o.Journals[1:])
		writeDoomedEdit(o, o.Standby())
		check(t, o.Journals[nodeset.NodeA].Start(ctx))
		o.FollowAdvice()
		o.RequireAsked(remedy.Diverged)
	})
}

// TestAdvice_StandbyHasDiscardedEdits: a standby that is ahead because it has missed -rollback is bootstrapped.
func TestAdvice_StandbyHasDiscardedEdits(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.RolledBackUpgrade(t, ctx, site)
		check(t, o.Standby().Start(ctx))
		o.FollowAdvice()
		o.RequireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_IntendedFormat: after an intended format, the manual's steps start both NameNodes with the new namespace.
func TestAdvice_IntendedFormat(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.FormatOnStandby()
		o.Intended = true
		o.Acknowledged = nil
		o.FollowAdvice()
	})
}

// TestAdvice_FormatWithLaterEdits: the manual's steps undo a format after which a NameNode has written.
func TestAdvice_FormatWithLaterEdits(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.StopNameNodes()
		o.RanOn = o.Standby()
		must(o.RanOn.Run(o.Ctx, "-format", "-force"))(o.T)
		writeDoomedEdit(o, o.RanOn)
		o.BeginRepair()
		o.AnswerFormat(true) // The other NameNode's error leads to that section.
		o.FollowAdvice()
	})
}

// TestAdvice_InitializedFromBehind: after an initialization on the NameNode that is behind, status asks before it
// activates one of two standbys, and no edit is lost.
func TestAdvice_InitializedFromBehind(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		initializeOnStandby(o)
		for _, n := range o.NameNodes {
			check(t, n.Start(ctx))
		}
		o.FollowAdvice()
		o.RequireAsked(remedy.AfterInitialize)
	})
}

// TestAdvice_InitializedFromLastActive: after a needless initialization on the NameNode that has all edits, both
// NameNodes are started.
func TestAdvice_InitializedFromLastActive(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.StopNameNodes()
		o.RanOn = o.Writer
		must(o.RanOn.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		o.FollowAdvice()
	})
}

// TestAdvice_InitializationUndone: the manual's steps undo an initialization after which the NameNode that was behind
// has written.
func TestAdvice_InitializationUndone(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		initializeOnStandby(o)
		writeDoomedEdit(o, o.RanOn)
		o.FollowAdvice()
		o.RequireAsked(remedy.AfterInitialize)
	})
}

// TestAdvice_ForeignNameNode: a NameNode whose directory belongs to another cluster is bootstrapped.
func TestAdvice_ForeignNameNode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.RanOn = o.Standby()
		o.RanOn.Kill()
		harness.Exec(t, "sed", "-i", "s/^clusterID=.*/clusterID=other/", filepath.Join(o.RanOn.Directory(), "current", "VERSION"))
		_ = o.RanOn.Start(ctx) // It may abort when it reads the first segment.
		o.BeginRepair()
		o.Answer(remedy.OtherCluster, "", "")
		o.FollowAdviceKeepingWriter()
	})
}

// TestAdvice_LastActiveLostToo: if two nodes and the active NameNode lose their disks, the standby takes over with the
// edits that it has read.
func TestAdvice_LastActiveLostToo(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.Journals[nodeset.NodeA].Kill()
		check(t, o.Write(5))
		o.RollForStandby()
		o.Writer.Kill()
		check(t, os.RemoveAll(o.Writer.Directory()))
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
	})
}

// TestAdvice_NoCopy: if no copy of a segment exists, the manual's steps lose only the edits in that segment.
func TestAdvice_NoCopy(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		check(t, o.Writer.RollEdits(ctx))
		o.Acknowledged = o.Acknowledged[:10]
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.KillNameNodes()
		lost := o.OwnEdits(o.Writer)[1]
		check(t, os.Remove(lost))
		o.WhileStopped(o.Journals, func(current string) { check(t, os.Remove(filepath.Join(current, filepath.Base(lost)))) })
		o.FollowAdvice()
	})
}

// TestAdvice_RepairNeedsDowntime: status asks for downtime before it repairs one of two nodes.
func TestAdvice_RepairNeedsDowntime(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours}})
		o.Begin(nil)
		o.WriteAcrossRoll()
		check(t, os.Truncate(filepath.Join(o.Journals[nodeset.NodeB].Current(hadoop.JournalID), "last-promised-epoch"), 0))
		o.Await("status reports the file", func() bool { _, ok := o.Status(); return !ok })
		o.FollowAdvice()
		o.RequireAsked(remedy.StopNode)
	})
}

// TestAdvice_ForgottenSafeMode: if a node waits for a roll while the operator has left the NameNode in safe mode,
// status asks why.
func TestAdvice_ForgottenSafeMode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		check(t, o.Writer.SetSafeMode(ctx, true))
		o.WhileStopped(o.Journals[nodeset.NodeC:], func(string) {})
		o.FollowAdviceKeepingWriter()
		o.RequireAsked(remedy.SaveNamespace)
	})
}

// TestAdvice_ActiveHasOldList: an active NameNode with an old list of JournalNodes is restarted only after a failover.
func TestAdvice_ActiveHasOldList(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.Writer.Kill()
		check(t, o.ListJournals(2))
		o.ResumeWriting()
		check(t, o.ListJournals(3))
		o.FollowAdvice()
		o.RequireAsked(remedy.OldList)
	})
}

// TestAdvice_HighPromiseAmongJava: the manual's steps bring back a node whose high epoch the Java JournalNodes do not pass
// on.
func TestAdvice_HighPromiseAmongJava(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Journals = []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}
		o := operator.Working(t, ctx, site, nil)
		o.WhileStopped(o.Journals[:1], func(current string) {
			check(t, os.WriteFile(filepath.Join(current, "last-promised-epoch"), []byte("9\n"), 0o644))
		})
		o.WriteAcrossRoll()
		o.FollowAdvice()
		o.RequireAsked(remedy.HighPromise)
	})
}
