package tailing

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/workload"
)

// TestTail_DroppedTransaction: a standby or observer never applies a transaction that a recovery drops. Only one node
// receives and caches the transaction, while both NameNodes keep requesting it.
func TestTail_DroppedTransaction(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2 3.5.0"}, tailCutOff)
}

func tailCutOff(t *testing.T, ctx context.Context, site *hadoop.Site) {
	c := newTailCluster(t, ctx, site, true, nil)
	c.Start()
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.Do("start /observed 2 10")
	c.AwaitFollowers(100)
	c.StopLoad()
	c.Do("stop")
	active, next := c.Roles()
	last := must(active.LastTxID())(t)
	for _, n := range c.Followers() {
		check(t, n.WaitTxID(ctx, last, hacluster.TailTimeout))
	}

	alone := c.Journals[0]
	for _, j := range otherNodes(c, alone) {
		j.Kill()
	}
	client := must(workload.Connect(active.RPC))(t)
	if err := client.Mkdir("/cut-off", 0o755); err == nil {
		t.Error("a transaction of one node was acknowledged: this shows nothing")
	}
	_ = client.Close() // The client's NameNode is aborting.
	if _, err := active.ExitCode(c.Ctx); err != nil {
		t.Fatal(err)
	}
	if count, err := journaledEdits(c, alone, last+1, 10); err != nil || count == 0 {
		t.Fatalf("%s answers %d transactions from %d on (%v): this shows nothing", alone.Name, count, last+1, err)
	}
	asked := make(map[*hadoop.JournalNode]int64)
	for _, j := range otherNodes(c, alone) {
		check(t, j.Start(ctx))
		asked[j] = c.Metrics(j).EmptyResponses
	}
	for j, before := range asked {
		c.Await("the followers ask "+j.Name, func() bool { return c.Metrics(j).EmptyResponses >= before+20 })
	}
	for _, n := range []*hadoop.NameNode{next, c.Observer} {
		if now := must(n.LastTxID())(t); now != last {
			t.Errorf("%s has applied txid %d, two nodes end at %d", n.ID, now, last)
		}
	}

	check(t, alone.Pause(ctx))
	must(c.HAAdmin(ctx, "-failover", active.ID, next.ID))(t)
	check(t, next.WaitState(ctx, "active"))
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.Do("start /observed2 2 10")
	c.AwaitFollowers(60)
	alone.Resume()
	check(t, active.Start(ctx))
	check(t, active.WaitState(ctx, "standby"))
	c.AwaitFollowers(60)
	last = must(c.Active().LastTxID())(t)
	c.Roll()
	c.AwaitSegmentAfter(alone, last)
	c.AwaitFollowers(60)
	readThroughObserver(c)
	c.StopLoad()
	c.Do("stop")
	for _, n := range c.AllNameNodes() {
		mustNotShow(c, n, "/cut-off")
	}
	stopClientsAndVerify(c)
}

// mustNotShow fails the test if the NameNode has the path.
func mustNotShow(c *hacluster.TailCluster, n *hadoop.NameNode, path string) {
	c.T.Helper()
	if strings.Contains("\n"+c.Dump(n), "\n"+path+" ") {
		c.T.Errorf("%s has applied %s, which was cut off", n.ID, path)
	}
}
