package compat_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

const (
	// smallCache is the value of dfs.journalnode.edit-cache-size.bytes. The clients need half a minute to fill the
	// cache, which allows for a busy machine that stalls the standby for seconds. A burst of bulk transactions
	// overflows it.
	smallCache = 1 << 20
	bulk       = 240
	// bulkNameLen is the length of the directory name in each transaction of that burst.
	bulkNameLen = 7000
	// settleOps is the number of operations between the loss of a node and the next phase. A standby's last read may
	// have come from the lost node and one other. The third node, slightly behind, then rejects the next request, and
	// the standby falls back to HTTP once, even with Java JournalNodes. All later reads come from the two remaining
	// nodes.
	settleOps = 10
	// responseDelay is the delay of a slow node, long enough that the other two respond well before it.
	responseDelay = 300 * time.Millisecond
)

// TestTail_Nodes: a standby tails the open segment without HTTP even if a node is paused, lagging, or slow. A lagging
// node must not respond that there are no new edits (HDFS-16659, HDFS-16771). Finally, the standby is paused until its
// unread edits have left the caches. It reads those over HTTP and then returns to RPC.
func TestTail_Nodes(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, tailNodes)
}

func tailNodes(t *testing.T, ctx context.Context, site *hadoop.Site) {
	cache := hadoop.Properties{"dfs.journalnode.edit-cache-size.bytes": fmt.Sprint(smallCache)}
	c := newTailCluster(t, ctx, site, false, cache)
	slow := must(c.Journals[1].Front())(t)
	t.Cleanup(func() { check(t, slow.Close()) })
	check(t, c.Journals[1].Configure(cacheKeys(cache))) // Front has overwritten the configuration.
	c.start()
	c.startLoad(gentlePause, c.Addresses()...)
	c.awaitFollowers(50)

	lagging, third := c.Journals[0], c.Journals[2]
	c.checkPausedNode(third)
	c.checkLaggingNode(lagging, slow)
	c.checkRejoinedNode(lagging, third)
	c.cacheTooSmall()
	c.stopLoad()
	c.checkNothingLost()
}

// checkPausedNode pauses one node with SIGSTOP and checks that the standby keeps tailing from the other two.
func (c *tailCluster) checkPausedNode(node *hadoop.JournalNode) {
	c.t.Helper()
	check(c.t, node.Pause(c.ctx))
	c.awaitFollowers(settleOps)
	p := c.beginPhase(node.Name + " stands still")
	c.awaitFollowers(60)
	node.Resume()
	c.awaitFollowers(60)
	p.end(c.others(node)...)
	c.awaitCatchUp(node)
}

// awaitCatchUp stops the clients until the nodes have received all batches that the active NameNode has queued. The
// NameNode sends them one at a time, which can exceed its timeout on a busy machine, so it cannot afford to lose
// another node until then.
func (c *tailCluster) awaitCatchUp(nodes ...*hadoop.JournalNode) {
	c.t.Helper()
	c.stopLoad()
	last := must(c.active().LastTxID())(c.t)
	for _, node := range nodes {
		c.await(node.Name+" catches up", func() bool { return c.metrics(node).LastWrittenTxID >= last })
	}
	c.startLoad(gentlePause, c.Addresses()...)
	c.awaitFollowers(settleOps)
}

// others returns all JournalNodes except node.
func (c *tailCluster) others(node *hadoop.JournalNode) (others []*hadoop.JournalNode) {
	for _, j := range c.Journals {
		if j != node {
			others = append(others, j)
		}
	}
	return others
}

// checkLaggingNode restarts a node, which then lags until the next roll, and slows down another, so that the lagging
// node is among the first two to respond. The standby must keep tailing by RPC.
func (c *tailCluster) checkLaggingNode(node *hadoop.JournalNode, slow *hadoop.Front) {
	c.t.Helper()
	node.Kill()
	c.awaitFollowers(30)
	check(c.t, node.Start(c.ctx))
	slow.Delay(responseDelay)
	p := c.beginPhase(node.Name + " is behind")
	asked := c.metrics(node).EmptyResponses
	c.awaitFollowers(30)
	last := must(c.active().LastTxID())(c.t)
	c.requireException(node, last, newerTxnID)
	c.await("the standby asks the node that is behind", func() bool {
		return c.metrics(node).EmptyResponses >= asked+5 // One of these requests was the test's own.
	})
	c.awaitFollowers(30)
	slow.Delay(0)
	p.end(c.others(node)...)
}

// These exceptions come from a node that lags, and from a node whose cache starts after the requested txid.
const (
	newerTxnID = "org.apache.hadoop.hdfs.qjournal.server.NewerTxnIdException"
	cacheMiss  = "org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache$CacheMissException"
)

// requireException checks that getJournaledEdits fails with the given exception class instead of returning no
// transactions.
func (c *tailCluster) requireException(node *hadoop.JournalNode, since int64, class string) {
	c.t.Helper()
	count, err := c.journaledEdits(node, since, 10)
	var refused *wire.RemoteError
	if !errors.As(err, &refused) || refused.Class != class {
		c.t.Errorf("%s answers %d transactions from %d on, %v; want %s", node.Name, count, since, err, class)
	}
}

// journaledEdits calls getJournaledEdits on a node and returns the number of transactions in the response.
func (c *tailCluster) journaledEdits(node *hadoop.JournalNode, since, most int64) (int64, error) {
	c.t.Helper()
	conn := must(wire.Dial(c.ctx, node.RPC, wire.QJournalProtocol, superuser(c.t)))(c.t)
	defer conn.Close()
	request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, since).Int(3, most)
	answer, err := conn.Call("getJournaledEdits", request)
	if err != nil {
		return 0, err
	}
	fields := must(wire.Parse(answer))(c.t)
	count, _ := fields.Int(1)
	return count, nil
}

// checkRejoinedNode rolls so that the lagging node rejoins, and kills the third node, so that the standby depends on
// the rejoined one. It then brings the third node back.
func (c *tailCluster) checkRejoinedNode(node, third *hadoop.JournalNode) {
	c.t.Helper()
	last := must(c.active().LastTxID())(c.t)
	c.roll()
	c.awaitSegmentAfter(node, last)
	c.awaitFollowers(30)
	third.Kill()
	c.awaitFollowers(settleOps)
	p := c.beginPhase(third.Name + " is dead")
	c.awaitFollowers(60)
	p.end(c.others(third)...)
	check(c.t, third.Start(c.ctx))
	last = must(c.active().LastTxID())(c.t)
	c.roll()
	c.awaitSegmentAfter(third, last)
	c.awaitFollowers(30)
}

// cacheTooSmall pauses the standby while the caches overflow, and checks that it catches up over HTTP and then returns
// to RPC.
func (c *tailCluster) cacheTooSmall() {
	c.t.Helper()
	active, standby := c.roles()
	misses := make(map[*hadoop.JournalNode]int64)
	for _, j := range c.Journals {
		misses[j] = c.metrics(j).CacheMisses
	}
	from := len(standby.FullLog())
	check(c.t, standby.Pause(c.ctx))
	client := must(workload.Connect(active.RPC))(c.t)
	for i := range bulk {
		check(c.t, client.Mkdir(fmt.Sprintf("/%0*d", bulkNameLen, i), 0o755))
	}
	check(c.t, client.Close())
	standby.Resume()
	c.awaitFollowers(30)
	log := standby.LogSince(from)
	fallbacks, missed := strings.Count(log, fallbackMessage), strings.Count(log, "Oldest txn ID available in the cache is")
	c.t.Logf("behind the caches %s fell back to HTTP %d times", standby.ID, fallbacks)
	if fallbacks == 0 || missed == 0 {
		c.t.Errorf("%s has missed %d bytes and fell back to HTTP %d times; its log has %d cache misses", standby.ID,
			bulk*bulkNameLen, fallbacks, missed)
	}
	// The standby may be paused in the middle of a request. If a slightly lagging node has already rejected that
	// request, one cache miss is enough to cause the fallback.
	c.await("a node counts a cache miss", func() bool {
		return slices.ContainsFunc(c.Journals, func(j *hadoop.JournalNode) bool { return c.metrics(j).CacheMisses > misses[j] })
	})
	for _, j := range c.Journals {
		before := c.metrics(j).CacheMisses
		c.requireException(j, 1, cacheMiss)
		c.await(j.Name+" counts its cache misses", func() bool { return c.metrics(j).CacheMisses > before })
	}
	c.awaitCatchUp(c.Journals...) // A node that is still writing the burst has no new edits for the standby.
	p := c.beginPhase("back in the cache")
	c.awaitFollowers(60)
	c.awaitFollowers(60)
	p.end(c.Journals...)
}
