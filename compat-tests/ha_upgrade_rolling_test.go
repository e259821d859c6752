package compat_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// TestHA_RollingUpgrade: finalizing a rolling upgrade of the NameNodes loses no acknowledged edit, and rolling it back
// loses none from before the upgrade. The JournalNodes run throughout. The DataNode stays on the old release, because
// it does not use them.
func TestHA_RollingUpgrade(t *testing.T) {
	oldAndNew := releases{Long: "2.10.2 3.4.2"}.For(t)
	t.Parallel()
	for name, end := range map[string]func(*rollingUpgrade){"rollback": (*rollingUpgrade).rollBack, "finalize": (*rollingUpgrade).finalize} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			site := newSite(t, ctx, oldAndNew[1])
			u := &rollingUpgrade{
				upgradePair: &upgradePair{pair: newPair(t, ctx, site, hadoop.ClusterOptions{}), want: make(map[string]bool)},
				before:      must(must(hadoop.Provision(ctx, oldAndNew[0]))(t).WithArchive(ctx))(t), after: site.Install,
			}
			u.UseRelease(u.before)
			u.startManualHA()
			u.startLoad(longPause, u.Addresses()...)
			u.awaitOps(100)
			end(u)
			u.awaitOps(100)
			u.stopLoad()
			u.checkNothingLost()
		})
	}
}

// A rollingUpgrade is a cluster that follows Hadoop's "HDFS Rolling Upgrade" guide.
type rollingUpgrade struct {
	*upgradePair
	before, after *hadoop.Installation
}

// prepareRollingUpgrade prepares a rolling upgrade and waits until the rollback fsimage exists.
func (p *pair) prepareRollingUpgrade() {
	p.t.Helper()
	said := must(p.DFSAdmin(p.ctx, "-rollingUpgrade", "prepare"))(p.t)
	for end := time.Now().Add(2 * time.Minute); !strings.Contains(said, "Proceed with rolling upgrade"); {
		if time.Now().After(end) {
			p.t.Fatalf("no image for a rollback: %s", said)
		}
		time.Sleep(time.Second)
		said = must(p.DFSAdmin(p.ctx, "-rollingUpgrade", "query"))(p.t)
	}
}

// replaceBoth restarts the standby with the new release, fails over to it, and restarts the other. Each release reads
// what the other has written in between.
func (u *rollingUpgrade) replaceBoth(write func(name string)) {
	u.t.Helper()
	first, second := u.NameNodes[1], u.NameNodes[0]
	u.UseRelease(u.after)
	u.restart(first, "-rollingUpgrade", "started")
	write("old-to-new")
	u.rollAndAwaitStandby()
	must(u.HAAdmin(u.ctx, "-failover", second.ID, first.ID))(u.t)
	write("new-to-old")
	u.rollAndAwaitStandby()
	u.restart(second, "-rollingUpgrade", "started")
	write("new-to-new")
}

func (u *rollingUpgrade) restart(standby *hadoop.NameNode, args ...string) {
	u.t.Helper()
	check(u.t, standby.Stop())
	check(u.t, standby.Start(u.ctx, args...))
	check(u.t, standby.WaitState(u.ctx, "standby"))
}

// finalize performs and finalizes the upgrade under load. Segments get the new layout version only after finalization.
func (u *rollingUpgrade) finalize() {
	u.t.Helper()
	u.prepareRollingUpgrade()
	u.replaceBoth(func(string) { u.awaitOps(50) })
	u.requireLayout(u.before.Release.Layout)
	must(u.DFSAdmin(u.ctx, "-rollingUpgrade", "finalize"))(u.t)
	u.rollAndAwaitStandby()
	u.rollAndAwaitStandby() // The first roll finalized a segment that predates the finalization.
	u.requireLayout(u.after.Release.Layout)
	u.killActive(func(dead, next *hadoop.NameNode) { must(u.HAAdmin(u.ctx, "-failover", dead.ID, next.ID))(u.t) })
}

// rollBack upgrades both NameNodes and then rolls back. Edits made since prepare must disappear, so it stops the load
// and creates directories that are not part of the clients' history.
func (u *rollingUpgrade) rollBack() {
	u.t.Helper()
	u.stopLoad()
	u.want[strings.TrimPrefix(u.roots[0], "/")] = true
	u.write("kept")
	kept := maps.Clone(u.want)
	u.prepareRollingUpgrade()
	u.replaceBoth(u.write)
	u.stop()

	nn1, nn2 := u.NameNodes[0], u.NameNodes[1]
	u.UseRelease(u.before)
	check(u.t, nn1.Start(u.ctx, "-rollingUpgrade", "rollback"))
	for _, j := range u.Journals {
		if len(must(filepath.Glob(filepath.Join(j.Current(hadoop.JournalID), "edits_*.trash")))(u.t)) == 0 {
			u.t.Errorf("%s has discarded no segment", j.Name)
		}
	}
	must(u.HAAdmin(u.ctx, "-transitionToActive", "--forceactive", nn1.ID))(u.t)
	check(u.t, nn1.WaitState(u.ctx, "active"))
	u.want = kept
	u.write("rolled-back")
	u.rebootstrap(nn2)
	must(u.HAAdmin(u.ctx, "-failover", nn1.ID, nn2.ID))(u.t)
	u.write("failed-over")
	u.startLoad(longPause, u.Addresses()...)
}

// requireLayout checks the layout version in the header of each node's newest finalized segment.
func (u *rollingUpgrade) requireLayout(want int32) {
	u.t.Helper()
	for _, c := range u.copies() {
		finalized := slices.DeleteFunc(c.Segments, func(s oracle.Segment) bool { return s.InProgress })
		if s := finalized[len(finalized)-1]; s.LayoutVersion != want {
			u.t.Errorf("%s: %s has layout %d, want %d", c.Node, s.Name, s.LayoutVersion, want)
		}
	}
}
