package tailing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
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
	harness.Run(t, harness.Releases{Long: "3.4.2"}, tailNodes)
}

func tailNodes(t *testing.T, ctx context.Context, site *hadoop.Site) {
	cache := hadoop.Properties{"dfs.journalnode.edit-cache-size.bytes": fmt.Sprint(smallCache)}
	c := newTailCluster(t, ctx, site, false, cache)
	slow := must(c.Journals[1].Front())(t)
	t.Cleanup(func() { check(t, slow.Close()) })
	check(t, c.Journals[1].Configure(cacheKeys(cache))) // Front has overwritten the configuration.
	c.Start()
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.AwaitFollowers(50)

	lagging, third := c.Journals[0], c.Journals[2]
	checkPausedNode(c, third)
	checkLaggingNode(c, lagging, slow)
	checkRejoinedNode(c, lagging, third)
	checkCacheOverflow(c)
	c.StopLoad()
	c.CheckNothingLost()
}

// checkPausedNode pauses one node with SIGSTOP and checks that the standby keeps tailing from the other two.
func checkPausedNode(c *hacluster.TailCluster, node *hadoop.JournalNode) {
	c.T.Helper()
	check(c.T, node.Pause(c.Ctx))
	c.AwaitFollowers(settleOps)
	p := c.BeginPhase(node.Name + " stands still")
	c.AwaitFollowers(60)
	node.Resume()
	c.AwaitFollowers(60)
	endPhase(p, otherNodes(c, node)...)
	awaitCatchUp(c, node)
}

// awaitCatchUp stops the clients until the nodes have received all batches that the active NameNode has queued. The
// NameNode sends them one at a time, which can exceed its timeout on a busy machine, so it cannot afford to lose
// another node until then.
func awaitCatchUp(c *hacluster.TailCluster, nodes ...*hadoop.JournalNode) {
	c.T.Helper()
	c.StopLoad()
	last := must(c.Active().LastTxID())(c.T)
	for _, node := range nodes {
		c.Await(node.Name+" catches up", func() bool { return c.Metrics(node).LastWrittenTxID >= last })
	}
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.AwaitFollowers(settleOps)
}

// otherNodes returns all JournalNodes except node.
func otherNodes(c *hacluster.TailCluster, node *hadoop.JournalNode) (others []*hadoop.JournalNode) {
	for _, j := range c.Journals {
		if j != node {
			others = append(others, j)
		}
	}
	return others
}

// checkLaggingNode restarts a node, which then lags until the next roll, and slows down another, so that the lagging
// node is among the first two to respond. The standby must keep tailing by RPC.
func checkLaggingNode(c *hacluster.TailCluster, node *hadoop.JournalNode, slow *hadoop.Front) {
	c.T.Helper()
	node.Kill()
	c.AwaitFollowers(30)
	check(c.T, node.Start(c.Ctx))
	slow.Delay(responseDelay)
	p := c.BeginPhase(node.Name + " is behind")
	asked := c.Metrics(node).EmptyResponses
	c.AwaitFollowers(30)
	last := must(c.Active().LastTxID())(c.T)
	requireException(c, node, last, newerTxnID)
	c.Await("the standby asks the node that is behind", func() bool {
		return c.Metrics(node).EmptyResponses >= asked+5 // One of these requests was the test's own.
	})
	c.AwaitFollowers(30)
	slow.Delay(0)
	endPhase(p, otherNodes(c, node)...)
}

// These exceptions come from a node that lags, and from a node whose cache starts after the requested txid.
const (
	newerTxnID = "org.apache.hadoop.hdfs.qjournal.server.NewerTxnIdException"
	cacheMiss  = "org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache$CacheMissException"
)

// requireException checks that getJournaledEdits fails with the given exception class instead of returning no
// transactions.
func requireException(c *hacluster.TailCluster, node *hadoop.JournalNode, since int64, class string) {
	c.T.Helper()
	count, err := journaledEdits(c, node, since, 10)
	var refused *wire.RemoteError
	if !errors.As(err, &refused) || refused.Class != class {
		c.T.Errorf("%s answers %d transactions from %d on, %v; want %s", node.Name, count, since, err, class)
	}
}

// journaledEdits calls getJournaledEdits on a node and returns the number of transactions in the response.
func journaledEdits(c *hacluster.TailCluster, node *hadoop.JournalNode, since, most int64) (int64, error) {
	c.T.Helper()
	conn := must(wire.Dial(c.Ctx, node.RPC, wire.QJournalProtocol, harness.Superuser(c.T)))(c.T)
	defer conn.Close()
	request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, since).Int(3, most)
	answer, err := conn.Call("getJournaledEdits", request)
	if err != nil {
		return 0, err
	}
	fields := must(wire.Parse(answer))(c.T)
	count, _ := fields.Int(1)
	return count, nil
}

// checkRejoinedNode rolls so that the lagging node rejoins, and kills the third node, so that the standby depends on
// the rejoined one. It then brings the third node back.
func checkRejoinedNode(c *hacluster.TailCluster, node, third *hadoop.JournalNode) {
	c.T.Helper()
	last := must(c.Active().LastTxID())(c.T)
	c.Roll()
	c.AwaitSegmentAfter(node, last)
	c.AwaitFollowers(30)
	third.Kill()
	c.AwaitFollowers(settleOps)
	p := c.BeginPhase(third.Name + " is dead")
	c.AwaitFollowers(60)
	endPhase(p, otherNodes(c, third)...)
	check(c.T, third.Start(c.Ctx))
	last = must(c.Active().LastTxID())(c.T)
	c.Roll()
	c.AwaitSegmentAfter(third, last)
	c.AwaitFollowers(30)
}

// checkCacheOverflow pauses the standby while the caches overflow, and checks that it catches up over HTTP and then returns
// to RPC.
func checkCacheOverflow(c *hacluster.TailCluster) {
	c.T.Helper()
	active, standby := c.Roles()
	misses := make(map[*hadoop.JournalNode]int64)
	for _, j := range c.Journals {
		misses[j] = c.Metrics(j).CacheMisses
	}
	from := len(standby.FullLog())
	check(c.T, standby.Pause(c.Ctx))
	client := must(workload.Connect(active.RPC))(c.T)
	for i := range bulk {
		check(c.T, client.Mkdir(fmt.Sprintf("/%0*d", bulkNameLen, i), 0o755))
	}
	check(c.T, client.Close())
	standby.Resume()
	c.AwaitFollowers(30)
	log := standby.LogSince(from)
	fallbacks, missed := strings.Count(log, fallbackMessage), strings.Count(log, "Oldest txn ID available in the cache is")
	c.T.Logf("behind the caches %s fell back to HTTP %d times", standby.ID, fallbacks)
	if fallbacks == 0 || missed == 0 {
		c.T.Errorf("%s has missed %d bytes and fell back to HTTP %d times; its log has %d cache misses", standby.ID,
			bulk*bulkNameLen, fallbacks, missed)
	}
	// The standby may be paused in the middle of a request. If a slightly lagging node has already rejected that
	// request, one cache miss is enough to cause the fallback.
	c.Await("a node counts a cache miss", func() bool {
		return slices.ContainsFunc(c.Journals, func(j *hadoop.JournalNode) bool { return c.Metrics(j).CacheMisses > misses[j] })
	})
	for _, j := range c.Journals {
		before := c.Metrics(j).CacheMisses
		requireException(c, j, 1, cacheMiss)
		c.Await(j.Name+" counts its cache misses", func() bool { return c.Metrics(j).CacheMisses > before })
	}
	awaitCatchUp(c, c.Journals...) // A node that is still writing the burst has no new edits for the standby.
	p := c.BeginPhase("back in the cache")
	c.AwaitFollowers(60)
	c.AwaitFollowers(60)
	endPhase(p, c.Journals...)
}
