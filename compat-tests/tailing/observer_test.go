package tailing

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestTail_Observer: a read through an observer sees every write that was acknowledged before it. Clients write through
// the active under load, and nothing is read over HTTP. Then the active is killed: nothing acknowledged is lost, and
// observer, standby and the new active have the same namespace.
func TestTail_Observer(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2 3.5.0"}, tailObserver)
}

func tailObserver(t *testing.T, ctx context.Context, site *hadoop.Site) {
	c := newTailCluster(t, ctx, site, true, nil)
	c.Start()
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.Do("start /observed %d 10", hacluster.ObserverClients)

	quiet := c.BeginPhase("all are there")
	c.AwaitFollowers(100)
	readThroughObserver(c)
	c.AwaitFollowers(100)
	if n := c.Counts(c.Do("counts")); n.Failed > 0 || n.Unknown > 0 {
		t.Errorf("%d reads and %d writes failed although nothing was killed", n.Failed, n.Unknown)
	}
	endPhase(quiet, awaitServingNodes(c, 2)...)

	for round := range takeovers {
		if round%2 == 0 {
			c.KillActive(func(dead, next *hadoop.NameNode) { must(c.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
		} else {
			active, standby := c.Roles()
			must(c.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
			check(t, standby.WaitState(ctx, "active"))
		}
		c.AwaitFollowers(50)
		after := c.BeginPhase("after a takeover")
		readThroughObserver(c)
		c.AwaitFollowers(50)
		endPhase(after)
	}
	c.StopLoad()
	stopClientsAndVerify(c)
}

// takeovers is the number of failovers. They alternate between a kill -9 and a graceful failover.
const takeovers = 6

// awaitServingNodes waits until at least n nodes have served transactions by RPC, and returns those nodes.
func awaitServingNodes(c *hacluster.TailCluster, n int) (nodes []*hadoop.JournalNode) {
	c.T.Helper()
	c.Await("JournalNodes answer transactions by RPC", func() bool {
		nodes = nil
		for _, j := range c.Journals {
			if c.Metrics(j).TxnsServedViaRPC > 0 {
				nodes = append(nodes, j)
			}
		}
		return len(nodes) >= n
	})
	return nodes
}

// readThroughObserver waits until the observer has served hacluster.ObservedReads more reads. It checks their results and
// confirms them in the observer's audit log.
func readThroughObserver(c *hacluster.TailCluster) {
	c.T.Helper()
	from := len(c.Observer.FullLog())
	before := c.Counts(c.Do("counts"))
	for observed := before.Observed; observed < before.Observed+hacluster.ObservedReads; {
		c.Await("the observer answers reads", func() bool { // The timeout restarts on progress, for busy machines.
			now := c.Counts(c.Do("counts")).Observed
			more := now > observed
			observed = now
			return more
		})
	}
	c.CheckReads()
	audited := strings.Count(c.Observer.LogSince(from), "cmd=getfileinfo\tsrc=/observed")
	if audited < hacluster.ObservedReads-hacluster.ObserverClients { // Each client may have had one read in flight at the start.
		c.T.Errorf("the observer's audit log has %d reads, its clients have seen %d answered by it", audited, hacluster.ObservedReads)
	}
}

// stopClientsAndVerify stops the observer's clients, and checks that the observer shows every acknowledged write, that all NameNodes
// agree, and that no edit is lost.
func stopClientsAndVerify(c *hacluster.TailCluster) {
	c.T.Helper()
	before := c.Counts(c.Do("stop"))
	c.RequireSameNamespaces()
	after := c.Counts(c.Do("verify"))
	reads, observed, failed := after.Reads-before.Reads, after.Observed-before.Observed, after.Failed-before.Failed
	if reads == 0 || observed != reads || failed > 0 {
		c.T.Errorf("of %d reads at the end the observer has answered %d, %d failed", reads, observed, failed)
	}
	c.CheckReads()
	check(c.T, c.Clients.End())
	check(c.T, c.Observer.Stop())
	c.CheckNothingLost()
}
