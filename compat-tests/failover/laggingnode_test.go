package failover

import (
	"context"
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
)

// TestFailoverWithLaggingNode: a JournalNode that lacks edits of the open segment downloads them before the NameNode becomes
// active. In the first case the node was down while clients wrote; in the second it has also lost the segment file.
func TestFailoverWithLaggingNode(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, recoveredSegments)
}

func recoveredSegments(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.log-roll.period": "-1", // the segment must not end while a node is down
	}})
	p.StartManualHA()
	recoverWithLaggingNode(p, p.Journals[2], func(oracle.Segment) {})
	recoverWithLaggingNode(p, p.Journals[0], func(s oracle.Segment) { check(t, os.Remove(s.Path)) })
	p.CheckNothingLost()
}

// recoverWithLaggingNode forces the node behind to download a segment during a recovery. It kills that node under load and calls
// harm on its last segment. It then kills the active NameNode and another JournalNode, restarts behind, and fails over.
// Finally, it restarts the killed processes.
func recoverWithLaggingNode(p *hacluster.Pair, behind *hadoop.JournalNode, harm func(last oracle.Segment)) {
	p.T.Helper()
	source, third := p.Journals[1], p.Journals[2]
	if behind == third {
		third = p.Journals[0]
	}
	active, next := p.Roles()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(100)
	behind.Kill()
	before := p.NewestSegment(behind)
	p.AwaitOps(100)
	harm(before)
	active.Kill()
	third.Kill()
	full := p.NewestSegment(source)
	if full.First != before.First || full.Last <= before.Last {
		p.T.Fatalf("%s has %s up to %d, %s has %s up to %d: there is nothing to recover", source.Name, full.Name, full.Last,
			behind.Name, before.Name, before.Last)
	}
	check(p.T, behind.Start(p.Ctx))
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", next.ID))(p.T)
	check(p.T, next.WaitState(p.Ctx, "active"))
	p.AwaitOps(50)
	p.StopLoad()
	p.RequireDownloaded(behind, source, full)

	check(p.T, third.Start(p.Ctx))
	check(p.T, active.Start(p.Ctx))
	p.Roll() // a restarted standby is in safe mode until it has read which blocks were deleted
	check(p.T, active.WaitState(p.Ctx, "standby"))
}
