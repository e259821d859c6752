package compat_test

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
)

//go:embed java/ObserverClient.java
var observerSources embed.FS

// tailKeys makes NameNodes request more edits of the open segment as soon as they have applied the previous ones.
// Automatic rolls are off, so no NameNode can keep up by reading finalized segments.
var tailKeys = hadoop.Properties{
	"dfs.ha.tail-edits.in-progress":        "true",
	"dfs.ha.tail-edits.period":             "0ms",
	"dfs.ha.tail-edits.period.backoff-max": "100ms",
	"dfs.ha.log-roll.period":               "-1",
}

// A NameNode logs the first message when it tails over HTTP because the RPC failed. It logs the second when it cannot
// parse a response; it then uses another node's response, so the message is the only symptom.
const (
	fallbackMessage  = "via RPC; falling back to streaming"
	readErrorMessage = "Got error reading edit log input stream"
)

// tailTimeout is how long a tailing NameNode may take to catch up. It allows for a busy machine and is not a
// performance target.
const tailTimeout = 40 * time.Second

// A tailCluster is a cluster whose standby and optional observer tail edits from the JournalNodes' caches.
type tailCluster struct {
	*pair
	clients *hadoop.Interactive // see ObserverClient.java; nil without an observer
}

// newTailCluster configures a cluster without starting it. The nodes argument holds additional properties for the
// JournalNodes.
func newTailCluster(t *testing.T, ctx context.Context, site *hadoop.Site, observer bool, nodes hadoop.Properties) *tailCluster {
	t.Helper()
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Observer: observer, NameNodes: tailKeys.With(hadoop.Properties{
		"dfs.namenode.fs-limits.max-component-length": "0", // allows the long names in cacheTooSmall
	})})
	for _, j := range p.Journals {
		check(t, j.Configure(cacheKeys(nodes)))
	}
	return &tailCluster{pair: p}
}

// cacheKeys returns the configuration of a JournalNode with an edits cache, plus the properties in more.
func cacheKeys(more hadoop.Properties) hadoop.Properties {
	return hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}.With(more)
}

// start formats and starts everything; nn1 is active.
func (c *tailCluster) start() {
	c.t.Helper()
	check(c.t, c.StartJournals(c.ctx))
	first := c.NameNodes[0]
	check(c.t, first.Format(c.ctx))
	check(c.t, c.StartNameNodes(c.ctx))
	must(c.HAAdmin(c.ctx, "-transitionToActive", "--forceactive", first.ID))(c.t)
	var observer error
	var aside sync.WaitGroup
	defer aside.Wait()
	if c.Observer != nil {
		aside.Go(func() { observer = c.BecomeObserver(c.ctx) })
	}
	check(c.t, first.WaitState(c.ctx, "active"))
	check(c.t, c.StartDataNode(c.ctx, c.AllNameNodes()...))
	aside.Wait()
	check(c.t, observer)
	if c.Observer != nil {
		c.startClients()
	}
}

// startClients starts the JVM of the observer's clients, which wait for a command.
func (c *tailCluster) startClients() {
	c.t.Helper()
	sources := must(fs.Sub(observerSources, "java"))(c.t)
	c.clients = must(c.Driver(c.ctx, "clients", "org.apache.hadoop.hdfs.server.namenode.ha.ObserverClient", sources,
		c.Install.QuickJVM("256m"), c.Properties(), hadoop.NameService, c.Observer.RPC))(c.t)
}

// do sends the observer's clients a command.
func (c *tailCluster) do(format string, args ...any) string {
	c.t.Helper()
	return must(c.clients.Do(c.ctx, fmt.Sprintf(format, args...)))(c.t)
}

// clientCounts counts the operations of the observer's clients by outcome.
type clientCounts struct{ writes, unknown, reads, observed, failed, wrong int }

func (c *tailCluster) counts(answer string) (n clientCounts) {
	c.t.Helper()
	_, err := fmt.Sscan(answer, &n.writes, &n.unknown, &n.reads, &n.observed, &n.failed, &n.wrong)
	check(c.t, err)
	return n
}

// await polls until the condition holds.
func (c *tailCluster) await(what string, holds func() bool) {
	c.t.Helper()
	if !poll.Until(c.ctx, time.Minute, 50*time.Millisecond, holds) {
		c.t.Fatalf("timed out waiting until %s", what)
	}
}

// followers returns the running NameNodes other than the active one.
func (c *tailCluster) followers() []*hadoop.NameNode {
	c.t.Helper()
	active := c.active()
	var all []*hadoop.NameNode
	for _, n := range c.AllNameNodes() {
		if n != active && n.Running() {
			all = append(all, n)
		}
	}
	return all
}

// awaitFollowers waits for n more client operations, and then until the tailing NameNodes reach the active NameNode's
// txid at that point. It does not roll the edit log.
func (c *tailCluster) awaitFollowers(n int64) {
	c.t.Helper()
	c.awaitOps(n)
	last := must(c.active().LastTxID())(c.t)
	for _, f := range c.followers() {
		check(c.t, f.WaitTxID(c.ctx, last, tailTimeout))
	}
}

// A phase is a part of a scenario during which no NameNode may fall back to HTTP.
type phase struct {
	c      *tailCluster
	what   string
	open   int64
	logs   map[*hadoop.NameNode]int
	served map[*hadoop.JournalNode]int64
}

// beginPhase starts a phase by recording the open segment, the log positions, and the nodes' metrics.
func (c *tailCluster) beginPhase(what string) *phase {
	c.t.Helper()
	p := &phase{
		c: c, what: what, open: c.openSegment(), logs: make(map[*hadoop.NameNode]int),
		served: make(map[*hadoop.JournalNode]int64),
	}
	for _, n := range c.followers() {
		p.logs[n] = len(n.FullLog())
	}
	for _, j := range c.Journals {
		if j.Running() {
			p.served[j] = c.metrics(j).TxnsServedViaRPC
		}
	}
	return p
}

// end checks that during the phase the edit log was not rolled, no NameNode fell back to HTTP or failed to parse a
// response, and the given nodes served transactions by RPC.
func (p *phase) end(nodes ...*hadoop.JournalNode) {
	c := p.c
	c.t.Helper()
	if now := c.openSegment(); p.open == 0 || now != p.open {
		c.t.Errorf("%s: the edits were rolled (open segment %d, then %d): this shows nothing", p.what, p.open, now)
	}
	for n, from := range p.logs {
		log := n.LogSince(from)
		if times := strings.Count(log, fallbackMessage); times > 0 {
			c.t.Errorf("%s: %s fell back to HTTP %d times: %s", p.what, n.ID, times, logExcerpt(log, fallbackMessage))
		}
		if times := strings.Count(log, readErrorMessage); times > 0 {
			c.t.Errorf("%s: %s could not read %d answers: %s", p.what, n.ID, times, logExcerpt(log, readErrorMessage))
		}
	}
	for _, j := range nodes {
		c.await(p.what+": "+j.Name+" answers transactions by RPC", func() bool { // Java's metrics lag
			return c.metrics(j).TxnsServedViaRPC > p.served[j]
		})
	}
}

// logExcerpt returns the part of log around the first occurrence of text.
func logExcerpt(log, text string) string {
	const before, after = 300, 4000
	at := strings.Index(log, text)
	return log[max(0, at-before):min(len(log), at+after)]
}

// metrics returns the journal's metrics on j, or zeros if they are unavailable, as when the node has not yet opened the
// journal.
func (c *tailCluster) metrics(j *hadoop.JournalNode) hadoop.Metrics {
	m, err := j.Metrics(hadoop.JournalID)
	if err != nil {
		return hadoop.Metrics{}
	}
	return m
}

// requireSameNamespaces compares the complete namespaces of all NameNodes, including inode IDs, times, and blocks. All
// clients must have stopped.
func (c *tailCluster) requireSameNamespaces() {
	c.t.Helper()
	active := c.active()
	last := must(active.LastTxID())(c.t)
	dumps := map[*hadoop.NameNode]string{active: c.dump(active)}
	for _, n := range c.followers() {
		check(c.t, n.WaitTxID(c.ctx, last, tailTimeout))
		dumps[n] = c.dump(n)
	}
	if now := must(active.LastTxID())(c.t); now != last {
		c.t.Errorf("%s has gone on from txid %d to %d: this shows nothing", active.ID, last, now)
	}
	for n, text := range dumps {
		if difference := firstDifference(dumps[active], text); difference != "" {
			c.t.Errorf("at txid %d %s (active) and %s (tailing) differ: %s", last, active.ID, n.ID, difference)
		}
	}
	c.t.Logf("%d NameNodes show the same %d paths at txid %d", len(dumps), strings.Count(dumps[active], "\n"), last)
}

// dumpTimeout limits the listing of a namespace, which takes one call per path. The slower a scenario runs, the more
// paths its clients create.
const dumpTimeout = 10 * time.Minute

// dump returns the namespace of n, one path per line.
func (c *tailCluster) dump(n *hadoop.NameNode) string {
	c.t.Helper()
	file := filepath.Join(c.Dir, "dump-"+n.ID)
	address := " " + n.RPC
	if n == c.Observer {
		address = ""
	}
	var paths, elsewhere int
	answer := must(c.clients.DoWithin(c.ctx, dumpTimeout, "dump "+file+address))(c.t)
	_, err := fmt.Sscan(answer, &paths, &elsewhere)
	check(c.t, err)
	if paths == 0 || n == c.Observer && elsewhere > 0 {
		c.t.Errorf("%s shows %d paths; %d lists are not the observer's: this shows nothing", n.ID, paths, elsewhere)
	}
	return string(must(os.ReadFile(file))(c.t))
}

// firstDifference returns the first pair of lines that differ between two texts, or "" if there is none.
func firstDifference(one, other string) string {
	ones, others := strings.Split(one, "\n"), strings.Split(other, "\n")
	for i := range max(len(ones), len(others)) {
		var a, b string
		if i < len(ones) {
			a = ones[i]
		}
		if i < len(others) {
			b = others[i]
		}
		if a != b {
			return fmt.Sprintf("%q, %q", a, b)
		}
	}
	return ""
}
