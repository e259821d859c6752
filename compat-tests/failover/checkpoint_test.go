package failover

import (
	"context"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestCheckpointPurgesEdits: every JournalNode purges the edits that a checkpoint has made obsolete, along with files left by
// kills and interrupted recoveries. A restarted or newly bootstrapped NameNode loads an fsimage and reads the remaining
// edits from the nodes.
func TestCheckpointPurgesEdits(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, checkpoints)
}

func checkpoints(t *testing.T, ctx context.Context, site *hadoop.Site) {
	nameNodes := hadoop.Properties{
		"dfs.namenode.checkpoint.txns":          "300",
		"dfs.namenode.checkpoint.check.period":  "1",
		"dfs.namenode.num.checkpoints.retained": "2", // The edits between the two checkpoints must be retained.
		"dfs.namenode.num.extra.edits.retained": "0",
		"dfs.ha.log-roll.period":                "1",
		// The active NameNode rejects an fsimage that is less than 300 txids after its own. By default, the standby then
		// uploads no other for 90 minutes.
		"dfs.namenode.checkpoint.check.quiet-multiplier": "0",
	}
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: nameNodes})
	p.StartManualHA()
	u := newPurgeCluster(p)
	u.StartLoad(shortPause, u.Addresses()...)
	u.awaitPurges(2)

	killed := u.Journals[2]
	killed.Kill()
	u.AwaitOps(50)
	left := u.NewestSegment(killed).First // This segment stays in progress on that node until it is purged.
	check(t, killed.Start(ctx))
	u.AwaitSegmentAfter(killed, left)
	for _, j := range u.Journals {
		u.createLeftovers(j)
	}
	u.awaitPurgedTo(left)

	dead, _ := u.Roles()
	gone := u.oldest()
	u.KillActive(func(dead, next *hadoop.NameNode) { must(u.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	u.requireReplayed(dead, gone)
	u.awaitPurges(1) // triggered by a checkpoint of the restarted NameNode
	u.StopLoad()

	// No checkpoints happen from here on, so all further operations must still be in the edit log at the end.
	_, standby := u.Roles()
	check(t, standby.Stop())
	keep := u.awaitPurgeComplete()
	u.requireShrunk(keep)
	nameNodes["dfs.namenode.checkpoint.txns"] = "1000000"
	check(t, u.ConfigureHA())
	must(standby.Run(ctx, "-bootstrapStandby", "-force", "-nonInteractive"))(t)
	check(t, standby.Start(ctx))
	u.requireReplayed(standby, u.oldest())
	u.StartLoad(hacluster.GentlePause, u.Addresses()...)
	u.AwaitOps(100)
	u.StopLoad()
	check(t, standby.WaitState(ctx, "standby"))
	u.checkPurged(keep)
}

// shortPause is the clients' pause in tests that need many transactions but must still be able to list the namespace.
const shortPause = 5 * time.Millisecond

// checkPurged is like CheckNothingLost for nodes that have purged the edits below keep. It also checks their logs and
// leftover files.
func (u *purgeCluster) checkPurged(keep int64) {
	u.T.Helper()
	u.Purged = keep
	u.CheckNothingLost()
	for _, j := range u.Journals {
		u.requirePurgesLogged(j, 3, keep)
		u.requireClean(j)
	}
}
