package corruption

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/smalldisk"
	"gojn/compat-tests/internal/wire"
)

// A damagedCluster has two NameNodes and no DataNode. The NameNode writer writes edits and is then killed. The NameNode
// next has never run, so it has no local edits and depends entirely on the JournalNodes.
type damagedCluster struct {
	nodeset.Set
	cluster      *hadoop.Cluster
	writer, next *hadoop.NameNode
	ackedDirs    []string          // the directories that were acknowledged
	nodeKeys     hadoop.Properties // the JournalNodes' configuration
	front        *hadoop.Front     // proxy for node B, or nil
	disk         *smalldisk.Disk   // disk of node C, or nil
}

// A nameNodeScenario is a test that runs on a damagedCluster, with real NameNodes.
type nameNodeScenario struct {
	kinds   []hadoop.Kind   // the JournalNodes; nil means three gojn nodes
	control *hadoop.Release // release on which a long run repeats the test with Java nodes
	keys    hadoop.Properties
	heap    string                  // heap size of each JVM, if the default is too small
	prepare func(c *damagedCluster) // optional; changes directories or adds a proxy before configuration
	run     func(t *testing.T, c *damagedCluster)
}

// runOn runs the scenario on each release in a parallel subtest. Long runs and control runs also cover Java
// JournalNodes of the release h.control.
func (h nameNodeScenario) runOn(t *testing.T, on harness.Releases) {
	t.Helper()
	t.Parallel()
	if h.kinds == nil {
		h.kinds = []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Ours}
	}
	for _, release := range on.For(t) {
		if !harness.IsControlRun() {
			harness.ParallelCase(t, release.Version, func(t *testing.T) { h.run(t, h.start(t, release, h.kinds)) })
		}
		if (harness.IsLongRun() || harness.IsControlRun()) && h.control != nil && h.control.Version == release.Version {
			java := slices.Repeat([]hadoop.Kind{hadoop.Java}, len(h.kinds))
			harness.ParallelCase(t, release.Version+" Java", func(t *testing.T) { h.run(t, h.start(t, release, java)) })
		}
	}
}

// start starts the JournalNodes, formats, and makes the writer active.
func (h nameNodeScenario) start(t *testing.T, release hadoop.Release, kinds []hadoop.Kind) *damagedCluster {
	t.Helper()
	c := h.configure(t, release, kinds)
	c.Start(c.All()...)
	check(t, c.writer.Format(c.Ctx))
	check(t, os.CopyFS(c.next.Directory(), os.DirFS(c.writer.Directory())))
	check(t, c.startActive(c.writer))
	return c
}

// configure writes all configurations and starts nothing.
func (h nameNodeScenario) configure(t *testing.T, release hadoop.Release, kinds []hadoop.Kind) *damagedCluster {
	t.Helper()
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, release)
	cluster := must(site.Cluster(hadoop.ClusterOptions{Journals: kinds, Binary: harness.Binary(t), NameNodes: h.keys.With(hadoop.Properties{
		"dfs.ha.log-roll.period":          "-1",    // only the test ends a segment
		"dfs.namenode.edits.asynclogging": "false", // the transactions of one call are one batch
	})}))(t)
	c := &damagedCluster{
		Set:     nodeset.Set{T: t, Ctx: ctx, Nodes: cluster.Journals},
		cluster: cluster, writer: cluster.NameNodes[0], next: cluster.NameNodes[1],
	}
	var jvm []string
	if h.heap != "" {
		jvm = site.Install.QuickJVM(h.heap)
	}
	c.writer.JVM, c.next.JVM = jvm, jvm
	c.nodeKeys = h.keys.With(nodeset.SharedEditsAt(c.Addresses()...), hadoop.Properties{"gojn.compat.release": release.Version})
	if h.prepare != nil {
		h.prepare(c)
	}
	for _, j := range c.Nodes {
		j.JVM = jvm
		check(t, j.Configure(c.nodeKeys))
	}
	return c
}

// isAllJava reports whether the cluster is the control, which runs Java JournalNodes. It checks only node A.
func (c *damagedCluster) isAllJava() bool { return c.Nodes[nodeset.NodeA].Kind == hadoop.Java }

// transition makes a NameNode "Active" or "Standby".
func (c *damagedCluster) transition(n *hadoop.NameNode, state string) error {
	if err := n.TransitionTo(c.Ctx, state); err != nil {
		return fmt.Errorf("%s does not become %s: %w; %s", n.ID, strings.ToLower(state), err, lastError(n.Process))
	}
	return nil
}

// lastError returns up to four lines of the log, starting at the last FATAL or ERROR and omitting stack traces.
func lastError(p *hadoop.Process) string {
	log := p.FullLog()
	var lines []string
	for line := range strings.Lines(log[max(0, strings.LastIndex(log, "FATAL"), strings.LastIndex(log, "ERROR")):]) {
		if !strings.HasPrefix(line, "\t") && len(lines) < 4 {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

func (c *damagedCluster) startActive(n *hadoop.NameNode) error {
	if err := n.Start(c.Ctx); err != nil {
		return err
	}
	if err := n.WaitState(c.Ctx, "standby"); err != nil {
		return err
	}
	return c.transition(n, "Active")
}

// mkdirs creates count directories, one batch each, and returns the last txid.
func (c *damagedCluster) mkdirs(count int) int64 {
	c.T.Helper()
	for range count {
		dir := fmt.Sprintf("/directory-%040d", len(c.ackedDirs))
		check(c.T, c.writer.Mkdirs(c.Ctx, dir))
		c.ackedDirs = append(c.ackedDirs, dir)
	}
	return must(c.writer.LastTxID())(c.T)
}

// writeLargeBatch creates ten nested directories with one call, which produces a batch larger than two disk pages. It
// returns the last txid.
func (c *damagedCluster) writeLargeBatch() int64 {
	c.T.Helper()
	dir := ""
	for range 10 {
		dir += "/" + strings.Repeat("d", 200)
		c.ackedDirs = append(c.ackedDirs, dir)
	}
	check(c.T, c.writer.Mkdirs(c.Ctx, dir))
	return must(c.writer.LastTxID())(c.T)
}

func (c *damagedCluster) roll() {
	c.T.Helper()
	check(c.T, c.writer.RollEdits(c.Ctx))
}

// awaitFinalized waits until all nodes have finalized the given segment.
func (c *damagedCluster) awaitFinalized(first, last int64) {
	c.T.Helper()
	for _, n := range c.All() {
		c.Await(func() error {
			_, err := os.Stat(c.FinalizedPath(n, first, last))
			return err
		})
	}
}

// awaitScrub waits until each node has completed a new scrub, which verifies all its finalized segments.
func (c *damagedCluster) awaitScrub() {
	c.T.Helper()
	var before []int
	scrubs := func(j *hadoop.JournalNode) int { return strings.Count(j.FullLog(), "the scrub has read all") }
	for _, j := range c.Nodes {
		before = append(before, scrubs(j))
	}
	for i, j := range c.Nodes {
		c.Await(func() error {
			if scrubs(j) < before[i]+2 { // The first scrub may have started before this call.
				return fmt.Errorf("%s does not scrub", j.Name)
			}
			return nil
		})
	}
}

// abandonedFailover simulates a NameNode that is killed after its recovery and before it starts a segment.
func (c *damagedCluster) abandonedFailover() {
	c.T.Helper()
	var n wire.Namespace
	fields := map[string]any{"layoutVersion": &n.LayoutVersion, "namespaceID": &n.NamespaceID, "clusterID": &n.ClusterID, "cTime": &n.CTime}
	for line := range strings.Lines(string(must(os.ReadFile(c.File(nodeset.NodeA, "VERSION")))(c.T))) {
		if key, value, _ := strings.Cut(line, "="); fields[key] != nil {
			must(fmt.Sscan(value, fields[key]))(c.T)
		}
	}
	w := wire.Writer{Journal: hadoop.JournalID, Namespace: n, Nodes: c.Addresses(), Reach: c.All()}
	must(w.Recover(c.Ctx))(c.T)
}

// killAll kills the writer and all JournalNodes.
func (c *damagedCluster) killAll() {
	c.writer.Kill()
	c.Kill(c.All()...)
}

// requireNextHasDirs checks that the next NameNode has exactly want of the acknowledged directories, and that it can
// write.
func (c *damagedCluster) requireNextHasDirs(want int) {
	c.T.Helper()
	if found := len(c.ackedDirs) - len(must(c.next.Missing(c.Ctx, c.ackedDirs...))(c.T)); found != want {
		c.T.Fatalf("%s has %d of %d directories, want %d", c.next.ID, found, len(c.ackedDirs), want)
	}
	check(c.T, c.next.Mkdirs(c.Ctx, "/afterwards"))
}

// dropMethod puts a proxy between one node and the NameNodes that start from now on. The proxy closes the connection on
// each call of method, so that only the other two nodes respond. The result counts the dropped calls.
func (c *damagedCluster) dropMethod(node int, method string) *atomic.Int64 {
	c.T.Helper()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(c.T)
	addresses, dropped := c.Addresses(), new(atomic.Int64)
	var relays sync.WaitGroup
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", c.Nodes[node].RPC)
		if err != nil {
			return
		}
		defer server.Close()
		relays.Go(func() {
			defer client.Close()
			_, _ = io.Copy(client, server) // the NameNode sees any error as the end of its connection
		})
		for buf := make([]byte, 64<<10); ; { // a short call is written, and read, in one piece
			n, err := client.Read(buf)
			if err != nil {
				return
			}
			if bytes.Contains(buf[:n], []byte(method)) {
				dropped.Add(1)
				return
			}
			if _, err := server.Write(buf[:n]); err != nil {
				return
			}
		}
	}
	relays.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			relays.Go(func() { relay(client) })
		}
	})
	c.T.Cleanup(func() {
		check(c.T, listener.Close())
		c.Kill(node) // closes the proxied connections
		relays.Wait()
	})
	addresses[node] = listener.Addr().String()
	check(c.T, c.cluster.Reconfigure(nodeset.SharedEditsAt(addresses...)))
	return dropped
}
