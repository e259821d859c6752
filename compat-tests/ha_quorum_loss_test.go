package compat_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// TestHA_QuorumLost: a NameNode that loses its quorum aborts, and the next NameNode recovers every acknowledged edit.
// Two JournalNodes are killed under load, and then the third. One of the first two has never seen the last segment.
func TestHA_QuorumLost(t *testing.T) {
	onReleases(t, releases{Long: "all"}, quorumLost)
}

func quorumLost(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.startManualHA()
	var v findings
	p.loseQuorum(&v)
	v.report(t)
	p.restoreCluster()
	p.checkNothingLost()
}

// loseQuorum kills node A and rolls, so that B and C write a segment that A never sees. It then kills B, which must
// abort the active NameNode, and C. Finally, it restarts only A and B, activates the other NameNode, and records in v
// any acknowledged edits that this NameNode lacks.
func (p *pair) loseQuorum(v *findings) (lastAcknowledged int64) {
	p.t.Helper()
	a, b, c := p.Journals[0], p.Journals[1], p.Journals[2]
	active, standby := p.roles()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(100)
	a.Kill()
	p.awaitOps(100)
	p.roll()
	p.awaitSegmentAfter(b, p.newestSegment(a).First)
	p.awaitSegmentAfter(c, p.newestSegment(a).First)
	p.awaitOps(100)
	lastAcknowledged = p.acknowledgedTxID(active)
	b.Kill()
	p.awaitAbort(active)
	c.Kill()
	p.stopLoad()

	check(p.t, a.Start(p.ctx))
	check(p.t, b.Start(p.ctx))
	must(p.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", standby.ID))(p.t)
	check(p.t, standby.WaitState(p.ctx, "active"))
	recovered := must(standby.LastTxID())(p.t) - 1 // The last txid starts the new NameNode's own segment.
	p.t.Logf("txid %d was acknowledged, %s goes on behind %d", lastAcknowledged, standby.ID, recovered)
	if recovered < lastAcknowledged {
		v.add("new active "+standby.ID, int(lastAcknowledged-recovered),
			fmt.Sprintf("it goes on behind txid %d, acknowledged was %d", recovered, lastAcknowledged))
	}
	p.examineNamespace(v, standby)
	return lastAcknowledged
}

// acknowledgedTxID returns a txid up to which all edits have been acknowledged. It reads the active NameNode's last
// txid and waits for an operation that started later to complete.
func (p *pair) acknowledgedTxID(active *hadoop.NameNode) int64 {
	p.t.Helper()
	last := must(active.LastTxID())(p.t)
	p.awaitOps(clients + 1)
	return last
}

// awaitAbort waits for n to exit with code 1, and checks that it logged the loss of its quorum.
func (p *pair) awaitAbort(n *hadoop.NameNode) {
	p.t.Helper()
	p.awaitAbortFor(n, lostQuorum)
}

// A NameNode logs lostQuorum if a call to its journal fails. It logs overtaken if another NameNode has begun the next
// segment between this one's recovery and its first write (FSEditLog.openForWrite).
const (
	lostQuorum = "failed for required journal"
	overtaken  = "when there is a stream available for read"
)

// awaitAbortFor waits for n to exit with code 1, and checks that it logged one of the reasons.
func (p *pair) awaitAbortFor(n *hadoop.NameNode, reasons ...string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	if code := must(n.ExitCode(ctx))(p.t); code != 1 {
		p.t.Errorf("%s ended with %d, want 1, by itself", n.ID, code)
	}
	if text := n.FullLog(); !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(text, reason) }) {
		p.t.Errorf("%s ended for another reason than its journal: %s", n.ID, n.Tail(10))
	}
}

// restoreCluster restarts, under load, the JournalNode and the NameNode that loseQuorum left down, and fails back to
// that NameNode.
func (p *pair) restoreCluster() {
	p.t.Helper()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(50)
	stale := p.newestSegment(p.Journals[2]).First
	check(p.t, p.Journals[2].Start(p.ctx))
	for _, n := range p.NameNodes {
		if !n.Running() {
			check(p.t, n.Start(p.ctx))
			check(p.t, n.WaitState(p.ctx, "standby")) // The standby triggers the rolls that it needs.
		}
	}
	p.awaitSegmentAfter(p.Journals[2], stale)
	active, standby := p.roles()
	must(p.HAAdmin(p.ctx, "-failover", active.ID, standby.ID))(p.t)
	check(p.t, standby.WaitState(p.ctx, "active"))
	open := p.newestSegment(p.Journals[2]).First
	p.awaitOps(50)
	for _, j := range p.Journals {
		p.awaitSegmentAfter(j, open)
	}
	p.stopLoad()
}
