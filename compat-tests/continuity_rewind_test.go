package compat_test

import (
	"context"
	"fmt"
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
)

// checkpointDoomedEdits writes edits that the test will drop, saves them in the standby's fsimage, and stops both
// NameNodes.
func (o *operator) checkpointDoomedEdits() {
	o.t.Helper()
	retained := len(o.acknowledged)
	check(o.t, o.write(100))
	o.rollForStandby()
	o.saveNamespace(o.standby())
	o.stopNameNodes()
	o.acknowledged = o.acknowledged[:retained]
	o.incident = incident{ranOn: o.writer, intended: true}
}

// resumeWriting starts the writer with the given arguments, makes it active, and writes a few edits.
func (o *operator) resumeWriting(args ...string) {
	o.t.Helper()
	check(o.t, o.writer.Start(o.ctx, args...))
	o.activate(o.writer)
	check(o.t, o.write(5))
}

// rolledBackUpgrade returns a cluster whose NameNodes are stopped just after -rollback. The standby's fsimage has
// discarded edits.
func rolledBackUpgrade(t *testing.T, ctx context.Context, site *hadoop.Site) *operator {
	o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits})
	o.begin(nil)
	o.writeAcrossRoll()
	o.stopNameNodes()
	check(t, o.writer.Start(ctx, "-upgrade"))
	check(t, o.writer.WaitState(ctx, "active"))
	o.rebootstrap(o.standby())
	o.checkpointDoomedEdits()
	must(o.writer.Rollback(ctx))(t)
	return o
}

// TestContinuity_MissedUpgradeRollback: a standby that has missed -rollback does not become active, and the steps of
// status preserve the edits since the rollback.
func TestContinuity_MissedUpgradeRollback(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := rolledBackUpgrade(t, ctx, site)
		o.resumeWriting()
		o.writer.Kill()

		o.requireRefused(laterCTime)
		o.requireOutput(1, "status", laterCTime, "decide:")
		o.followAdvice()
	})
}

// TestContinuity_MissedInitialization: after -initializeSharedEdits -force from an older name directory, status warns
// about the other NameNode, and that NameNode cannot become active.
func TestContinuity_MissedInitialization(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits})
		o.begin(nil)
		o.writeAcrossRoll()
		dir := o.writer.Directory()
		run(t, "cp", "-a", dir, dir+"-older")
		o.checkpointDoomedEdits()
		check(t, os.RemoveAll(dir))
		check(t, os.Rename(dir+"-older", dir))
		must(o.writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		o.resumeWriting()
		o.awaitAll()
		o.requireOutput(1, "status", "decide: A format has replaced this namespace's edits")
		o.writer.Kill()

		o.requireRefused(replacedEdits)
		o.followAdvice()
	})
}

// TestContinuity_AllowGapHostByHost: a NameNode's failed attempt to become active does not consume the permission that
// allow-gap has given a node.
func TestContinuity_AllowGapHostByHost(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		m := newFilteredPair(t, ctx, site, hadoop.Ours)
		first := m.abortDuringRoll() + 1
		m.saveNamespace(m.standby())
		m.allowGap(m.Journals[nodeA], first)
		m.requireRefused(notRecovered)
		m.allowGap(m.Journals[nodeB], first)
		check(t, m.standby().Start(ctx))
		m.activate(m.standby())
		m.requireAllEdits()
	})
}

func (o *operator) allowGap(j *hadoop.JournalNode, first int64) {
	o.t.Helper()
	if text, code := o.run(j, "allow-gap", hadoop.JournalID, fmt.Sprint(first)); code != 0 {
		o.t.Fatal(text)
	}
}

// TestContinuity_OneLocalEditAhead: a NameNode without HA starts again after it has written its last edit only to its
// own directory.
func TestContinuity_OneLocalEditAhead(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{})
		quorum := o.Properties()["dfs.namenode.shared.edits.dir"]
		check(t, o.ConfigureSingle(hadoop.Properties{
			"dfs.namenode.edits.dir":          o.writer.Directory() + "," + quorum,
			"dfs.namenode.edits.dir.required": quorum,
			"ipc.client.connect.max.retries":  "1",
		}))
		check(t, o.StartJournals(ctx))
		check(t, o.writer.Format(ctx))
		check(t, o.writer.Start(ctx))
		check(t, o.write(5))
		for _, j := range o.Journals {
			j.Kill()
		}
		if o.writer.Mkdirs(ctx, "/local") == nil {
			t.Fatal("the NameNode has acknowledged an edit without its quorum")
		}
		o.writer.Kill()

		check(t, o.StartJournals(ctx))
		check(t, o.writer.Start(ctx))
		o.requireAllEdits()
		check(t, o.write(1))
		if missing := must(o.writer.Missing(ctx, "/local"))(t); len(missing) > 0 {
			t.Error("the NameNode was not ahead of the journal")
		}
	})
}

// TestContinuity_InitializedOnTheWrongNameNode: after -initializeSharedEdits -force on the NameNode that is behind, the
// one that was active last can still take over with all edits.
func TestContinuity_InitializedOnTheWrongNameNode(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits})
		o.begin(nil)
		o.writeAcrossRoll()
		o.failOverAndWork()
		check(t, o.write(10))
		o.stopNameNodes()
		must(o.standby().Run(ctx, "-initializeSharedEdits", "-force"))(t)
		o.requireWarning("decide: A format has replaced this namespace's edits")
		check(t, o.writer.Start(ctx))
		o.activate(o.writer)
		o.requireAllEdits()
		check(t, o.write(1))
		o.requireWarning("no node has txids")
	})
}

// requireWarning checks that status fails with an output that contains all parts. A control run has no such command.
func (o *operator) requireWarning(parts ...string) {
	o.t.Helper()
	if !isControlRun() {
		o.requireOutput(1, "status", parts...)
	}
}

// upgradeWithoutHA upgrades the stopped writer without its JournalNodes, which keep their cTime. It then writes edits
// only to the writer's own directory, and stops the writer.
func (o *operator) upgradeWithoutHA() {
	o.t.Helper()
	check(o.t, o.ConfigureSingle())
	check(o.t, o.writer.Start(o.ctx, "-upgrade"))
	must(o.writer.Call(o.ctx, "finalizeUpgrade", nil))(o.t)
	check(o.t, o.write(30))
	o.saveNamespace(o.writer)
	stopIfRunning(o.writer)
}

// TestContinuity_UpgradedWithoutHA: a NameNode that was upgraded and has run without HA takes over with all edits when
// HA is enabled again without an initialization.
func TestContinuity_UpgradedWithoutHA(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits})
		o.begin(nil)
		o.writeAcrossRoll()
		o.stopNameNodes()
		o.upgradeWithoutHA()
		check(t, o.ConfigureHA())
		o.resumeWriting()
		o.requireAllEdits()
		o.requireWarning("no node has txids")
	})
}

// TestContinuity_OptionalQuorum: a NameNode without HA that was once upgraded writes to its optional quorum again after
// that has missed some edits.
func TestContinuity_OptionalQuorum(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{})
		withQuorum := hadoop.Properties{"dfs.namenode.edits.dir": o.writer.Directory() + "," + o.Properties()["dfs.namenode.shared.edits.dir"]}
		check(t, o.ConfigureSingle(withQuorum))
		check(t, o.StartJournals(ctx))
		check(t, o.writer.Format(ctx))
		check(t, o.writer.Start(ctx))
		check(t, o.write(5))
		stopIfRunning(o.writer)
		o.upgradeWithoutHA()
		check(t, o.ConfigureSingle(withQuorum))
		check(t, o.writer.Start(ctx))
		o.writeAcrossRoll()
		o.awaitAll()
		o.requireAllEdits()
	})
}

// TestContinuity_UnrefusedStandbyIsReported: status warns about a standby that has missed -rollback in the cases in
// which the nodes would accept it: before any NameNode has written, after they have restarted, and after a repeated
// initialization.
func TestContinuity_UnrefusedStandbyIsReported(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const ahead = "NameNode nn2 has applied txid"
		o := rolledBackUpgrade(t, ctx, site)
		check(t, o.standby().Start(ctx))
		o.requireWarning(ahead, "decide:")
		o.whileStopped(o.Journals, func(string) {})
		o.resumeWriting()
		o.requireWarning(ahead, "decide:")
		stopIfRunning(o.writer)
		for range 2 {
			must(o.writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
		}
		o.requireWarning(ahead, "decide:")
	})
}
