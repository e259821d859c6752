package upgrade

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
)

// TestUpgrade_Rolling: finalizing a rolling upgrade of the NameNodes loses no acknowledged edit, and rolling it back
// loses none from before the upgrade. The JournalNodes run throughout. The DataNode stays on the old release, because
// it does not use them.
func TestUpgrade_Rolling(t *testing.T) {
	oldAndNew := harness.Releases{Long: "2.10.2 3.4.2", Each: true}.For(t)
	t.Parallel()
	endings := map[string]func(*rollingUpgrade){"rollback": (*rollingUpgrade).rollBack, "finalize": (*rollingUpgrade).finalize}
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := harness.Context(t)
			site := harness.NewSite(t, ctx, oldAndNew[1])
			u := &rollingUpgrade{
				upgradePair: &upgradePair{Pair: hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{}), want: make(map[string]bool)},
				before:      must(must(hadoop.Provision(ctx, oldAndNew[0]))(t).WithArchive(ctx))(t), after: site.Install,
			}
			u.UseRelease(u.before)
			u.StartManualHA()
			u.StartLoad(hacluster.LongPause, u.Addresses()...)
			u.AwaitOps(100)
			end(u)
			u.AwaitOps(100)
			u.StopLoad()
			u.CheckNothingLost()
		})
	}
}

// A rollingUpgrade is a cluster that follows Hadoop's "HDFS Rolling Upgrade" guide.
type rollingUpgrade struct {
	*upgradePair
	before, after *hadoop.Installation
}

// replaceBoth restarts the standby with the new release, fails over to it, and restarts the other. Each release reads
// what the other has written in between.
func (u *rollingUpgrade) replaceBoth(write func(name string)) {
	u.T.Helper()
	first, second := u.NameNodes[1], u.NameNodes[0]
	u.UseRelease(u.after)
	u.restart(first, "-rollingUpgrade", "started")
	write("old-to-new")
	u.RollAndAwaitStandby()
	must(u.HAAdmin(u.Ctx, "-failover", second.ID, first.ID))(u.T)
	write("new-to-old")
	u.RollAndAwaitStandby()
	u.restart(second, "-rollingUpgrade", "started")
	write("new-to-new")
}

func (u *rollingUpgrade) restart(standby *hadoop.NameNode, args ...string) {
	u.T.Helper()
	check(u.T, standby.Stop())
	check(u.T, standby.Start(u.Ctx, args...))
	check(u.T, standby.WaitState(u.Ctx, "standby"))
}

// finalize performs and finalizes the upgrade under load. Segments get the new layout version only after finalization.
func (u *rollingUpgrade) finalize() {
	u.T.Helper()
	u.PrepareRollingUpgrade()
	u.replaceBoth(func(string) { u.AwaitOps(50) })
	u.requireLayout(u.before.Release.Layout)
	must(u.DFSAdmin(u.Ctx, "-rollingUpgrade", "finalize"))(u.T)
	u.RollAndAwaitStandby()
	u.RollAndAwaitStandby() // The first roll finalized a segment that predates the finalization.
	u.requireLayout(u.after.Release.Layout)
	u.KillActive(func(dead, next *hadoop.NameNode) { must(u.HAAdmin(u.Ctx, "-failover", dead.ID, next.ID))(u.T) })
}

// rollBack upgrades both NameNodes and then rolls back. Edits made since prepare must disappear, so it stops the load
// and creates directories that are not part of the clients' history.
func (u *rollingUpgrade) rollBack() {
	u.T.Helper()
	u.StopLoad()
	u.want[strings.TrimPrefix(u.Roots[0], "/")] = true
	u.write("kept")
	kept := maps.Clone(u.want)
	u.PrepareRollingUpgrade()
	u.replaceBoth(u.write)
	u.stop()

	nn1, nn2 := u.NameNodes[0], u.NameNodes[1]
	u.UseRelease(u.before)
	check(u.T, nn1.Start(u.Ctx, "-rollingUpgrade", "rollback"))
	for _, j := range u.Journals {
		if len(must(filepath.Glob(filepath.Join(j.Current(hadoop.JournalID), "edits_*.trash")))(u.T)) == 0 {
			u.T.Errorf("%s has discarded no segment", j.Name)
		}
	}
	must(u.HAAdmin(u.Ctx, "-transitionToActive", "--forceactive", nn1.ID))(u.T)
	check(u.T, nn1.WaitState(u.Ctx, "active"))
	u.want = kept
	u.write("rolled-back")
	u.Rebootstrap(nn2)
	must(u.HAAdmin(u.Ctx, "-failover", nn1.ID, nn2.ID))(u.T)
	u.write("failed-over")
	u.StartLoad(hacluster.LongPause, u.Addresses()...)
}

// requireLayout checks the layout version in the header of each node's newest finalized segment.
func (u *rollingUpgrade) requireLayout(want int32) {
	u.T.Helper()
	for _, c := range u.Copies() {
		finalized := slices.DeleteFunc(c.Segments, func(s oracle.Segment) bool { return s.InProgress })
		if s := finalized[len(finalized)-1]; s.LayoutVersion != want {
			u.T.Errorf("%s: %s has layout %d, want %d", c.Node, s.Name, s.LayoutVersion, want)
		}
	}
}
