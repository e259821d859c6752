package hacluster

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
)

//go:embed java/ObserverClient.java
var observerSources embed.FS

// TailKeys makes NameNodes request more edits of the open segment as soon as they have applied the previous ones.
// Automatic rolls are off, so no NameNode can keep up by reading finalized segments.
var TailKeys = hadoop.Properties{
	"dfs.ha.tail-edits.in-progress":        "true",
	"dfs.ha.tail-edits.period":             "0ms",
	"dfs.ha.tail-edits.period.backoff-max": "100ms",
	"dfs.ha.log-roll.period":               "-1",
}

// ThrottledTailing makes a standby tail the open segment, with a pause between requests to limit the load on the machine.
var ThrottledTailing = TailKeys.With(hadoop.Properties{"dfs.ha.tail-edits.period": "100ms"})

const (
	// ObservedReads is how many reads the observer must answer in a phase.
	ObservedReads = 300
	// ObserverClients is the number of concurrent clients that write and then read through the observer.
	ObserverClients = 2
)

// TailTimeout is how long a tailing NameNode may take to catch up. It allows for a busy machine and is not a
// performance target.
const TailTimeout = 40 * time.Second

// A TailCluster is a cluster whose standby and optional observer tail edits from the JournalNodes' caches.
type TailCluster struct {
	*Pair
	Clients *hadoop.Interactive // see ObserverClient.java; nil without an observer
}

// Start formats and starts everything; nn1 is active.
func (c *TailCluster) Start() {
	c.T.Helper()
	check(c.T, c.StartJournals(c.Ctx))
	first := c.NameNodes[0]
	check(c.T, first.Format(c.Ctx))
	check(c.T, c.StartNameNodes(c.Ctx))
	must(c.HAAdmin(c.Ctx, "-transitionToActive", "--forceactive", first.ID))(c.T)
	var observer error
	var aside sync.WaitGroup
	defer aside.Wait()
	if c.Observer != nil {
		aside.Go(func() { observer = c.BecomeObserver(c.Ctx) })
	}
	check(c.T, first.WaitState(c.Ctx, "active"))
	check(c.T, c.StartDataNode(c.Ctx, c.AllNameNodes()...))
	aside.Wait()
	check(c.T, observer)
	if c.Observer != nil {
		c.StartClients()
	}
}

// StartClients starts the JVM of the observer's clients, which wait for a command.
func (c *TailCluster) StartClients() {
	c.T.Helper()
	sources := must(fs.Sub(observerSources, "java"))(c.T)
	c.Clients = must(c.Driver(c.Ctx, "clients", "org.apache.hadoop.hdfs.server.namenode.ha.ObserverClient", sources,
		c.Install.QuickJVM("256m"), c.Properties(), hadoop.NameService, c.Observer.RPC))(c.T)
}

// Do sends the observer's clients a command.
func (c *TailCluster) Do(format string, args ...any) string {
	c.T.Helper()
	return must(c.Clients.Do(c.Ctx, fmt.Sprintf(format, args...)))(c.T)
}

// ClientCounts counts the operations of the observer's clients by outcome.
type ClientCounts struct{ writes, Unknown, Reads, Observed, Failed, wrong int }

// Counts parses the counters that the Java clients have printed.
func (c *TailCluster) Counts(answer string) (n ClientCounts) {
	c.T.Helper()
	_, err := fmt.Sscan(answer, &n.writes, &n.Unknown, &n.Reads, &n.Observed, &n.Failed, &n.wrong)
	check(c.T, err)
	return n
}

// Await polls until the condition holds.
func (c *TailCluster) Await(what string, holds func() bool) {
	c.T.Helper()
	if !poll.Until(c.Ctx, time.Minute, 50*time.Millisecond, holds) {
		c.T.Fatalf("timed out waiting until %s", what)
	}
}

// Followers returns the running NameNodes other than the active one.
func (c *TailCluster) Followers() []*hadoop.NameNode {
	c.T.Helper()
	active := c.Active()
	var all []*hadoop.NameNode
	for _, n := range c.AllNameNodes() {
		if n != active && n.Running() {
			all = append(all, n)
		}
	}
	return all
}

// AwaitFollowers waits for n more client operations, and then until the tailing NameNodes reach the active NameNode's
// txid at that point. It does not roll the edit log.
func (c *TailCluster) AwaitFollowers(n int64) {
	c.T.Helper()
	c.AwaitOps(n)
	last := must(c.Active().LastTxID())(c.T)
	for _, f := range c.Followers() {
		check(c.T, f.WaitTxID(c.Ctx, last, TailTimeout))
	}
}

// A Phase is a part of a scenario during which no NameNode may fall back to HTTP.
type Phase struct {
	C      *TailCluster
	What   string
	Open   int64
	Logs   map[*hadoop.NameNode]int
	Served map[*hadoop.JournalNode]int64
}

// BeginPhase starts a phase by recording the open segment, the log positions, and the nodes' metrics.
func (c *TailCluster) BeginPhase(what string) *Phase {
	c.T.Helper()
	p := &Phase{
		C: c, What: what, Open: c.OpenSegment(), Logs: make(map[*hadoop.NameNode]int),
		Served: make(map[*hadoop.JournalNode]int64),
	}
	for _, n := range c.Followers() {
		p.Logs[n] = len(n.FullLog())
	}
	for _, j := range c.Journals {
		if j.Running() {
			p.Served[j] = c.Metrics(j).TxnsServedViaRPC
		}
	}
	return p
}

// Metrics returns the journal's metrics on j, or zeros if they are unavailable, as when the node has not yet opened the
// journal.
func (c *TailCluster) Metrics(j *hadoop.JournalNode) hadoop.Metrics {
	m, err := j.Metrics(hadoop.JournalID)
	if err != nil {
		return hadoop.Metrics{}
	}
	return m
}

// RequireSameNamespaces compares the complete namespaces of all NameNodes, including inode IDs, times, and blocks. All
// clients must have stopped.
func (c *TailCluster) RequireSameNamespaces() {
	c.T.Helper()
	active := c.Active()
	last := must(active.LastTxID())(c.T)
	dumps := map[*hadoop.NameNode]string{active: c.Dump(active)}
	for _, n := range c.Followers() {
		check(c.T, n.WaitTxID(c.Ctx, last, TailTimeout))
		dumps[n] = c.Dump(n)
	}
	if now := must(active.LastTxID())(c.T); now != last {
		c.T.Errorf("%s has gone on from txid %d to %d: this shows nothing", active.ID, last, now)
	}
	for n, text := range dumps {
		if difference := FirstDifference(dumps[active], text); difference != "" {
			c.T.Errorf("at txid %d %s (active) and %s (tailing) differ: %s", last, active.ID, n.ID, difference)
		}
	}
	c.T.Logf("%d NameNodes show the same %d paths at txid %d", len(dumps), strings.Count(dumps[active], "\n"), last)
}

// dumpTimeout limits the listing of a namespace, which takes one call per path. The slower a scenario runs, the more
// paths its clients create.
const dumpTimeout = 10 * time.Minute

// Dump returns the namespace of n, one path per line.
func (c *TailCluster) Dump(n *hadoop.NameNode) string {
	c.T.Helper()
	file := filepath.Join(c.Dir, "dump-"+n.ID)
	address := " " + n.RPC
	if n == c.Observer {
		address = ""
	}
	var paths, elsewhere int
	answer := must(c.Clients.DoWithin(c.Ctx, dumpTimeout, "dump "+file+address))(c.T)
	_, err := fmt.Sscan(answer, &paths, &elsewhere)
	check(c.T, err)
	if paths == 0 || n == c.Observer && elsewhere > 0 {
		c.T.Errorf("%s shows %d paths; %d lists are not the observer's: this shows nothing", n.ID, paths, elsewhere)
	}
	return string(must(os.ReadFile(file))(c.T))
}

// FirstDifference returns the first pair of lines that differ between two texts, or "" if there is none.
func FirstDifference(one, other string) string {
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

// CheckReads fails the test if a read has not seen what was acknowledged before it.
func (c *TailCluster) CheckReads() {
	c.T.Helper()
	n := c.Counts(c.Do("counts"))
	c.T.Logf("%d writes acknowledged, %d of unknown outcome; %d reads, %d of them by the observer, %d failed",
		n.writes, n.Unknown, n.Reads, n.Observed, n.Failed)
	if n.wrong > 0 {
		c.T.Errorf("%d reads have not seen what was acknowledged before them: %s", n.wrong, c.Do("wrong"))
	}
}
