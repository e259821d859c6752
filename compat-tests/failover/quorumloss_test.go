package failover

import (
	"context"
	"fmt"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestQuorumLost: a NameNode that loses its quorum aborts, and the next NameNode recovers every acknowledged edit.
// Two JournalNodes are killed under load, and then the third. One of the first two has never seen the last segment.
func TestQuorumLost(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, quorumLost)
}

func quorumLost(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	p.StartManualHA()
	var v hacluster.Findings
	loseQuorum(p, &v)
	v.Report(t)
	restoreCluster(p)
	p.CheckNothingLost()
}

// loseQuorum kills node A and rolls, so that B and C write a segment that A never sees. It then kills B, which must
// abort the active NameNode, and C. Finally, it restarts only A and B, activates the other NameNode, and records in v
// any acknowledged edits that this NameNode lacks.
func loseQuorum(p *hacluster.Pair, v *hacluster.Findings) (lastAcknowledged int64) {
	p.T.Helper()
	a, b, c := p.Journals[0], p.Journals[1], p.Journals[2]
	active, standby := p.Roles()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(100)
	a.Kill()
	p.AwaitOps(100)
	p.Roll()
	p.AwaitSegmentAfter(b, p.NewestSegment(a).First)
	p.AwaitSegmentAfter(c, p.NewestSegment(a).First)
	p.AwaitOps(100)
	lastAcknowledged = p.AcknowledgedTxID(active)
	b.Kill()
	p.AwaitAbort(active)
	c.Kill()
	p.StopLoad()

	check(p.T, a.Start(p.Ctx))
	check(p.T, b.Start(p.Ctx))
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", standby.ID))(p.T)
	check(p.T, standby.WaitState(p.Ctx, "active"))
	recovered := must(standby.LastTxID())(p.T) - 1 // The last txid starts the new NameNode's own segment.
	p.T.Logf("txid %d was acknowledged, %s goes on behind %d", lastAcknowledged, standby.ID, recovered)
	if recovered < lastAcknowledged {
		v.Add("new active "+standby.ID, int(lastAcknowledged-recovered),
			fmt.Sprintf("it goes on behind txid %d, acknowledged was %d", recovered, lastAcknowledged))
	}
	p.ExamineNamespace(v, standby)
	return lastAcknowledged
}

// restoreCluster restarts, under load, the JournalNode and the NameNode that loseQuorum left down, and fails back to
// that NameNode.
func restoreCluster(p *hacluster.Pair) {
	p.T.Helper()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(50)
	stale := p.NewestSegment(p.Journals[2]).First
	check(p.T, p.Journals[2].Start(p.Ctx))
	for _, n := range p.NameNodes {
		if !n.Running() {
			check(p.T, n.Start(p.Ctx))
			check(p.T, n.WaitState(p.Ctx, "standby")) // The standby triggers the rolls that it needs.
		}
	}
	p.AwaitSegmentAfter(p.Journals[2], stale)
	active, standby := p.Roles()
	must(p.HAAdmin(p.Ctx, "-failover", active.ID, standby.ID))(p.T)
	check(p.T, standby.WaitState(p.Ctx, "active"))
	open := p.NewestSegment(p.Journals[2]).First
	p.AwaitOps(50)
	for _, j := range p.Journals {
		p.AwaitSegmentAfter(j, open)
	}
	p.StopLoad()
}
