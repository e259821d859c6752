package compat_test

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

const (
	// observedReads is how many reads the observer must answer in a phase.
	observedReads = 300
	// observerClients is the number of concurrent clients that write and then read through the observer.
	observerClients = 2
)

// TestTail_Observer: a read through an observer sees every write that was acknowledged before it. Clients write through
// the active under load, and nothing is read over HTTP. Then the active is killed: nothing acknowledged is lost, and
// observer, standby and the new active have the same namespace.
func TestTail_Observer(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, tailObserver)
}

func tailObserver(t *testing.T, ctx context.Context, site *hadoop.Site) {
	c := newTailCluster(t, ctx, site, true, nil)
	c.start()
	c.startLoad(gentlePause, c.Addresses()...)
	c.do("start /observed %d 10", observerClients)

	quiet := c.beginPhase("all are there")
	c.awaitFollowers(100)
	c.readThroughObserver()
	c.awaitFollowers(100)
	if n := c.counts(c.do("counts")); n.failed > 0 || n.unknown > 0 {
		t.Errorf("%d reads and %d writes failed although nothing was killed", n.failed, n.unknown)
	}
	quiet.end(c.awaitServingNodes(2)...)

	for round := range takeovers {
		if round%2 == 0 {
			c.killActive(func(dead, next *hadoop.NameNode) { must(c.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
		} else {
			active, standby := c.roles()
			must(c.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
			check(t, standby.WaitState(ctx, "active"))
		}
		c.awaitFollowers(50)
		after := c.beginPhase("after a takeover")
		c.readThroughObserver()
		c.awaitFollowers(50)
		after.end()
	}
	c.stopLoad()
	c.finish()
}

// takeovers is the number of failovers. They alternate between a kill -9 and a graceful failover.
const takeovers = 6

// awaitServingNodes waits until at least n nodes have served transactions by RPC, and returns those nodes.
func (c *tailCluster) awaitServingNodes(n int) (nodes []*hadoop.JournalNode) {
	c.t.Helper()
	c.await("JournalNodes answer transactions by RPC", func() bool {
		nodes = nil
		for _, j := range c.Journals {
			if c.metrics(j).TxnsServedViaRPC > 0 {
				nodes = append(nodes, j)
			}
		}
		return len(nodes) >= n
	})
	return nodes
}

// readThroughObserver waits until the observer has served observedReads more reads. It checks their results and
// confirms them in the observer's audit log.
func (c *tailCluster) readThroughObserver() {
	c.t.Helper()
	from := len(c.Observer.FullLog())
	before := c.counts(c.do("counts"))
	for observed := before.observed; observed < before.observed+observedReads; {
		c.await("the observer answers reads", func() bool { // The timeout restarts on progress, for busy machines.
			now := c.counts(c.do("counts")).observed
			more := now > observed
			observed = now
			return more
		})
	}
	c.checkReads()
	audited := strings.Count(c.Observer.LogSince(from), "cmd=getfileinfo\tsrc=/observed")
	if audited < observedReads-observerClients { // Each client may have had one read in flight at the start.
		c.t.Errorf("the observer's audit log has %d reads, its clients have seen %d answered by it", audited, observedReads)
	}
}

// checkReads fails the test if a read has not seen what was acknowledged before it.
func (c *tailCluster) checkReads() {
	c.t.Helper()
	n := c.counts(c.do("counts"))
	c.t.Logf("%d writes acknowledged, %d of unknown outcome; %d reads, %d of them by the observer, %d failed",
		n.writes, n.unknown, n.reads, n.observed, n.failed)
	if n.wrong > 0 {
		c.t.Errorf("%d reads have not seen what was acknowledged before them: %s", n.wrong, c.do("wrong"))
	}
}

// finish stops the observer's clients, and checks that the observer shows every acknowledged write, that all NameNodes
// agree, and that no edit is lost.
func (c *tailCluster) finish() {
	c.t.Helper()
	before := c.counts(c.do("stop"))
	c.requireSameNamespaces()
	after := c.counts(c.do("verify"))
	reads, observed, failed := after.reads-before.reads, after.observed-before.observed, after.failed-before.failed
	if reads == 0 || observed != reads || failed > 0 {
		c.t.Errorf("of %d reads at the end the observer has answered %d, %d failed", reads, observed, failed)
	}
	c.checkReads()
	check(c.t, c.clients.End())
	check(c.t, c.Observer.Stop())
	c.checkNothingLost()
}
