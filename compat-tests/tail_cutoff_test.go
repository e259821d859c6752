package compat_test

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/workload"
)

// TestTail_DroppedTransaction: a standby or observer never applies a transaction that a recovery drops. Only one node
// receives and caches the transaction, while both NameNodes keep requesting it.
func TestTail_DroppedTransaction(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, tailCutOff)
}

func tailCutOff(t *testing.T, ctx context.Context, site *hadoop.Site) {
	c := newTailCluster(t, ctx, site, true, nil)
	c.start()
	c.startLoad(gentlePause, c.Addresses()...)
	c.do("start /observed 2 10")
	c.awaitFollowers(100)
	c.stopLoad()
	c.do("stop")
	active, next := c.roles()
	last := must(active.LastTxID())(t)
	for _, n := range c.followers() {
		check(t, n.WaitTxID(ctx, last, tailTimeout))
	}

	alone := c.Journals[0]
	for _, j := range c.others(alone) {
		j.Kill()
	}
	client := must(workload.Connect(active.RPC))(t)
	if err := client.Mkdir("/cut-off", 0o755); err == nil {
		t.Error("a transaction of one node was acknowledged: this shows nothing")
	}
	_ = client.Close() // The client's NameNode is aborting.
	if _, err := active.ExitCode(c.ctx); err != nil {
		t.Fatal(err)
	}
	if count, err := c.journaledEdits(alone, last+1, 10); err != nil || count == 0 {
		t.Fatalf("%s answers %d transactions from %d on (%v): this shows nothing", alone.Name, count, last+1, err)
	}
	asked := make(map[*hadoop.JournalNode]int64)
	for _, j := range c.others(alone) {
		check(t, j.Start(ctx))
		asked[j] = c.metrics(j).EmptyResponses
	}
	for j, before := range asked {
		c.await("the followers ask "+j.Name, func() bool { return c.metrics(j).EmptyResponses >= before+20 })
	}
	for _, n := range []*hadoop.NameNode{next, c.Observer} {
		if now := must(n.LastTxID())(t); now != last {
			t.Errorf("%s has applied txid %d, two nodes end at %d", n.ID, now, last)
		}
	}

	check(t, alone.Pause(ctx))
	must(c.HAAdmin(ctx, "-failover", active.ID, next.ID))(t)
	check(t, next.WaitState(ctx, "active"))
	c.startLoad(gentlePause, c.Addresses()...)
	c.do("start /observed2 2 10")
	c.awaitFollowers(60)
	alone.Resume()
	check(t, active.Start(ctx))
	check(t, active.WaitState(ctx, "standby"))
	c.awaitFollowers(60)
	last = must(c.active().LastTxID())(t)
	c.roll()
	c.awaitSegmentAfter(alone, last)
	c.awaitFollowers(60)
	c.readThroughObserver()
	c.stopLoad()
	c.do("stop")
	for _, n := range c.AllNameNodes() {
		c.mustNotShow(n, "/cut-off")
	}
	c.finish()
}

// mustNotShow fails the test if the NameNode has the path.
func (c *tailCluster) mustNotShow(n *hadoop.NameNode, path string) {
	c.t.Helper()
	if strings.Contains("\n"+c.dump(n), "\n"+path+" ") {
		c.t.Errorf("%s has applied %s, which was cut off", n.ID, path)
	}
}
