package continuity

import (
	"context"
	"fmt"
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
)

// TestContinuity_MissedUpgradeRollback: a standby that has missed -rollback does not become active, and the steps of
// status preserve the edits since the rollback.
func TestContinuity_MissedUpgradeRollback(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.RolledBackUpgrade(t, ctx, site)
		o.ResumeWriting()
		o.Writer.Kill()

		requireRefused(o, operator.LaterCTime)
		o.RequireOutput(1, "status", operator.LaterCTime, "decide:")
		o.FollowAdvice()
	})
}

// TestContinuity_MissedInitialization: after -initializeSharedEdits -force from an older name directory, status warns
// about the other NameNode, and that NameNode cannot become active.
func TestContinuity_MissedInitialization(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: operator.KeepEdits})
		o.Begin(nil)
		o.WriteAcrossRoll()
		dir := o.Writer.Directory()
		harness.Exec(t, "cp", "-a", dir, dir+"-older")
		o.CheckpointDoomedEdits()
		check(t, os.RemoveAll(dir))
		check(t, os.Rename(dir+"-older", dir))
		must(o.Writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		o.ResumeWriting()
		o.AwaitAll()
		o.RequireOutput(1, "status", "decide: A format has replaced this namespace's edits")
		o.Writer.Kill()

		requireRefused(o, operator.ReplacedEdits)
		o.FollowAdvice()
	})
}

// TestContinuity_AllowGapHostByHost: a NameNode's failed attempt to become active does not consume the permission that
// allow-gap has given a node.
func TestContinuity_AllowGapHostByHost(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := operator.NewFilteredPair(t, ctx, site, hadoop.Ours)
		first := m.AbortDuringRoll() + 1
		m.SaveNamespace(m.Standby())
		allowGap(m.Operator, m.Journals[nodeset.NodeA], first)
		requireRefused(m.Operator, operator.NotRecovered)
		allowGap(m.Operator, m.Journals[nodeset.NodeB], first)
		check(t, m.Standby().Start(ctx))
		m.Activate(m.Standby())
		m.RequireAllEdits()
	})
}

func allowGap(o *operator.Operator, j *hadoop.JournalNode, first int64) {
	o.T.Helper()
	if text, code := o.Run(j, "allow-gap", hadoop.JournalID, fmt.Sprint(first)); code != 0 {
		o.T.Fatal(text)
	}
}

// TestContinuity_OneLocalEditAhead: a NameNode without HA starts again after it has written its last edit only to its
// own directory.
func TestContinuity_OneLocalEditAhead(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
		quorum := o.Properties()["dfs.namenode.shared.edits.dir"]
		check(t, o.ConfigureSingle(hadoop.Properties{
			"dfs.namenode.edits.dir":          o.Writer.Directory() + "," + quorum,
			"dfs.namenode.edits.dir.required": quorum,
		}))
		check(t, o.StartJournals(ctx))
		check(t, o.Writer.Format(ctx))
		check(t, o.Writer.Start(ctx))
		check(t, o.Write(5))
		for _, j := range o.Journals {
			j.Kill()
		}
		if o.Writer.Mkdirs(ctx, "/local") == nil {
			t.Fatal("the NameNode has acknowledged an edit without its quorum")
		}
		o.Writer.Kill()

		check(t, o.StartJournals(ctx))
		check(t, o.Writer.Start(ctx))
		o.RequireAllEdits()
		check(t, o.Write(1))
		if missing := must(o.Writer.Missing(ctx, "/local"))(t); len(missing) > 0 {
			t.Error("the NameNode was not ahead of the journal")
		}
	})
}

// TestContinuity_InitializedOnTheWrongNameNode: after -initializeSharedEdits -force on the NameNode that is behind, the
// one that was active last can still take over with all edits.
func TestContinuity_InitializedOnTheWrongNameNode(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: operator.KeepEdits})
		o.Begin(nil)
		o.WriteAcrossRoll()
		o.FailOverAndWork()
		check(t, o.Write(10))
		o.StopNameNodes()
		must(o.Standby().Run(ctx, "-initializeSharedEdits", "-force"))(t)
		requireWarning(o, "decide: A format has replaced this namespace's edits")
		check(t, o.Writer.Start(ctx))
		o.Activate(o.Writer)
		o.RequireAllEdits()
		check(t, o.Write(1))
		requireWarning(o, "no node has txids")
	})
}

// requireWarning checks that status fails with an output that contains all parts. A control run has no such command.
func requireWarning(o *operator.Operator, parts ...string) {
	o.T.Helper()
	if !harness.IsControlRun() {
		o.RequireOutput(1, "status", parts...)
	}
}

// upgradeWithoutHA upgrades the stopped writer without its JournalNodes, which keep their cTime. It then writes edits
// only to the writer's own directory, and stops the writer.
func upgradeWithoutHA(o *operator.Operator) {
	o.T.Helper()
	check(o.T, o.ConfigureSingle())
	check(o.T, o.Writer.Start(o.Ctx, "-upgrade"))
	must(o.Writer.Call(o.Ctx, "finalizeUpgrade", nil))(o.T)
	check(o.T, o.Write(30))
	o.SaveNamespace(o.Writer)
	operator.StopIfRunning(o.Writer)
}

// TestContinuity_UpgradedWithoutHA: a NameNode that was upgraded and has run without HA takes over with all edits when
// HA is enabled again without an initialization.
func TestContinuity_UpgradedWithoutHA(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: operator.KeepEdits})
		o.Begin(nil)
		o.WriteAcrossRoll()
		o.StopNameNodes()
		upgradeWithoutHA(o)
		check(t, o.ConfigureHA())
		o.ResumeWriting()
		o.RequireAllEdits()
		requireWarning(o, "no node has txids")
	})
}

// TestContinuity_OptionalQuorum: a NameNode without HA that was once upgraded writes to its optional quorum again after
// that has missed some edits.
func TestContinuity_OptionalQuorum(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
		withQuorum := hadoop.Properties{
			"dfs.namenode.edits.dir": o.Writer.Directory() + "," + o.Properties()["dfs.namenode.shared.edits.dir"],
		}
		check(t, o.ConfigureSingle(withQuorum))
		check(t, o.StartJournals(ctx))
		check(t, o.Writer.Format(ctx))
		check(t, o.Writer.Start(ctx))
		check(t, o.Write(5))
		operator.StopIfRunning(o.Writer)
		upgradeWithoutHA(o)
		check(t, o.ConfigureSingle(withQuorum))
		check(t, o.Writer.Start(ctx))
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.RequireAllEdits()
	})
}

// TestContinuity_UnrefusedStandbyIsReported: status warns about a standby that has missed -rollback in the cases in
// which the nodes would accept it: before any NameNode has written, after they have restarted, and after a repeated
// initialization.
func TestContinuity_UnrefusedStandbyIsReported(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const ahead = "NameNode nn2 has applied txid"
		o := operator.RolledBackUpgrade(t, ctx, site)
		check(t, o.Standby().Start(ctx))
		requireWarning(o, ahead, "decide:")
		o.WhileStopped(o.Journals, func(string) {})
		o.ResumeWriting()
		requireWarning(o, ahead, "decide:")
		operator.StopIfRunning(o.Writer)
		for range 2 {
			must(o.Writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		}
		requireWarning(o, ahead, "decide:")
	})
}
