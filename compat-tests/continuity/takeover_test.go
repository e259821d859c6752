package continuity

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// TestContinuity_LastBatchUnread: a standby whose reads time out in a failover does not become active without the last
// batch, and has every edit after a restart.
func TestContinuity_LastBatchUnread(t *testing.T) {
	operator.OnSites(t, harness.Releases{CI: "3.4.2", Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := operator.NewFilteredPair(t, ctx, site, hadoop.Ours)
		m.HideLastBatch()
		requireRefused(m.Operator, operator.LacksEdits)
		m.DropCallsOnAll()
		m.FollowAdvice()
	})
}

// TestContinuity_FirstTransactionDropped: a standby that has applied a segment's first transaction, which its recovery
// then drops, cannot leave a gap in the journal. Both NameNodes can start afterwards.
func TestContinuity_FirstTransactionDropped(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := operator.NewFilteredPair(t, ctx, site, hadoop.Ours)
		m.AbortDuringRoll()
		requireRefused(m.Operator, operator.NotRecovered)
		m.FollowAdvice()
	})
}

// TestContinuity_ImageAfterTheEnd: a NameNode whose fsimage includes a transaction that the recovery dropped becomes
// active after allow-gap, and the advice of status restores the other NameNode.
func TestContinuity_ImageAfterTheEnd(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := operator.NewFilteredPair(t, ctx, site, hadoop.Ours)
		m.AbortDuringRoll()
		m.SaveNamespace(m.Standby())
		requireRefused(m.Operator, operator.NotRecovered)
		requireRefused(m.Operator, operator.NotRecovered) // a restart does not help
		m.FollowAdvice()
		m.RequireShown("the next NameNode may start a segment")
	})
}

// rolledBackPair returns a cluster that has rolled back a rolling upgrade and then written more edits. Its standby runs
// from a checkpoint that includes discarded edits.
func rolledBackPair(t *testing.T, ctx context.Context, site *hadoop.Site) *operator.Operator {
	o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: operator.KeepEdits.With(hadoop.Properties{
		"dfs.namenode.checkpoint.check.period": "1",
	})})
	o.Begin(nil)
	o.WriteAcrossRoll()
	o.PrepareRollingUpgrade()
	o.CheckpointDoomedEdits()
	o.ResumeWriting("-rollingUpgrade", "rollback")
	check(t, o.Standby().Start(ctx))
	return o
}

// TestContinuity_MissedRollback: a standby with discarded edits does not become active, and the steps of status keep
// the edits since the rollback.
func TestContinuity_MissedRollback(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackPair(t, ctx, site)
		o.Writer.Kill()
		requireRefused(o, operator.DiscardedEdits)
		o.FollowAdvice()
	})
}

// TestContinuity_StandbyAhead: status identifies a standby that has missed a rollback, and its advice leaves the active
// NameNode running. When the nodes are then reverted to a snapshot, status names both possible causes, and allow-gap
// preserves the standby's edits.
func TestContinuity_StandbyAhead(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackPair(t, ctx, site)
		o.RequireStatusAsDocumented("rolled-back")
		o.FollowAdviceKeepingWriter()
		if copies := must(filepath.Glob(o.Standby().Directory() + ".*/current/fsimage_*"))(t); len(copies) == 0 {
			t.Error("the standby's directory was not copied")
		}

		o.AwaitAll()
		o.TakeSnapshot(o.Journals)
		check(t, o.Write(5))
		o.RollForStandby()
		o.Writer.Kill()
		o.RevertToSnapshot(o.Journals)
		o.RequireStatusAsDocumented("ahead")
		o.FollowAdvice()
		o.RequireShown("the next NameNode may start a segment")
	})
}

// TestContinuity_Overlap: health, status, and fsck report overlapping segments left by Java JournalNodes, and the
// manual's steps remove the overlap while the active NameNode runs. The probes and safe-to-restart are unaffected.
func TestContinuity_Overlap(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const warning = "Do not restart the active NameNode"
		m, lost, older := operator.OverlapOnJava(t, ctx, site)
		m.RequireOutput(1, "status", older, warning)
		switchToGojn(m.Operator)
		check(t, m.Standby().Start(ctx))
		for _, command := range []string{"health", "status", "fsck", "fsck " + m.Journals[0].Edits} {
			m.RequireOutput(1, command, older, warning)
		}
		for _, command := range []string{"health --journals", "health --in-quorum", "safe-to-restart"} {
			m.RequireOutput(0, command)
		}
		m.RequireStatusAsDocumented("overlap")
		m.FollowAdviceKeepingWriter()
		m.RequireShown(lost)
		m.RequireOutput(0, "health")
	})
}

// TestContinuity_Gap: if Java JournalNodes have allowed a gap in the txids, status and fsck warn against a restart, and
// both NameNodes can start after the recommended steps.
func TestContinuity_Gap(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := operator.NewFilteredPair(t, ctx, site, hadoop.Java)
		skipped := m.AbortDuringRoll()
		m.Activate(m.Standby())
		switchToGojn(m.Operator)
		for _, command := range []string{"status", "fsck"} {
			m.RequireOutput(1, command, fmt.Sprintf("has txids %d-%d", skipped, skipped), "not restart")
		}
		m.RequireStatusAsDocumented("gap")
		m.FollowAdviceKeepingWriter()
	})
}

// requireRefused checks that the standby fails to become active, and that reason appears both in its log and in
// docs/troubleshooting.md.
func requireRefused(o *operator.Operator, reason string) {
	o.T.Helper()
	if n := o.RequireFailoverFails(); !strings.Contains(n.FullLog(), reason) || !strings.Contains(o.Page, reason) {
		o.T.Fatalf("the page and the log of %s must have %q:\n%s", n.ID, reason, operator.LastErrors(n))
	}
}

// switchToGojn replaces the nodes with gojn one at a time while the active NameNode keeps running.
func switchToGojn(o *operator.Operator) {
	o.T.Helper()
	for _, j := range slices.Backward(o.Journals) {
		j.Kill()
		j.Kind = hadoop.Ours
		check(o.T, j.Start(o.Ctx))
		o.WriteAcrossRoll()
	}
	o.AwaitAll()
}
