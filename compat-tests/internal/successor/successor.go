// Package successor runs scenarios in which a NameNode that has never run takes over, and so shows what the JournalNodes alone have.
package successor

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
	"gojn/compat-tests/internal/workload"
	"gojn/internal/testing/errtest"
)

// A Cluster has two NameNodes and no DataNode. The NameNode Writer writes edits and is then killed. The NameNode
// Next has never run, so it has no local edits and depends entirely on the JournalNodes.
type Cluster struct {
	nodeset.Set
	HDFS         *hadoop.Cluster
	Writer, Next *hadoop.NameNode
	AckedDirs    []string          // the directories that were acknowledged
	NodeKeys     hadoop.Properties // the JournalNodes' configuration
	Front        *hadoop.Front     // proxy for node B, or nil
	Disk         *smalldisk.Disk   // disk of node C, or nil
}

// A Scenario is a test that runs on a Cluster, with real NameNodes.
type Scenario struct {
	Kinds   []hadoop.Kind   // the JournalNodes; nil means three gojn nodes
	Control *hadoop.Release // release on which a long run repeats the test with Java nodes
	Keys    hadoop.Properties
	Heap    string           // heap size of each JVM, if the default is too small
	Prepare func(c *Cluster) // optional; changes directories or adds a proxy before configuration
	Run     func(t *testing.T, c *Cluster)
}

// RunOn runs the scenario on each release in a parallel subtest. Soak runs and control runs also cover Java
// JournalNodes of the release h.Control.
func (h Scenario) RunOn(t *testing.T, on harness.Releases) {
	t.Helper()
	t.Parallel()
	if h.Kinds == nil {
		h.Kinds = []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Ours}
	}
	releases := on.For
	if h.Control != nil {
		releases = on.WithRepeats
	}
	for _, release := range releases(t) {
		if !harness.IsControlRun() && !on.IsRepeat(t, release) {
			harness.ParallelCase(t, release.Version, func(t *testing.T) { h.Run(t, h.Launch(t, release, h.Kinds)) })
		}
		if (harness.IsSoakRun() || harness.IsControlRun()) && h.Control != nil && h.Control.Version == release.Version {
			java := slices.Repeat([]hadoop.Kind{hadoop.Java}, len(h.Kinds))
			harness.ParallelCase(t, release.Version+" Java", func(t *testing.T) { h.Run(t, h.Launch(t, release, java)) })
		}
	}
}

// Launch starts the JournalNodes, formats, and makes the writer active.
func (h Scenario) Launch(t *testing.T, release hadoop.Release, kinds []hadoop.Kind) *Cluster {
	t.Helper()
	c := h.Configure(t, release, kinds)
	c.Start(c.All()...)
	check(t, c.Writer.Format(c.Ctx))
	check(t, os.CopyFS(c.Next.Directory(), os.DirFS(c.Writer.Directory())))
	check(t, c.StartActive(c.Writer))
	return c
}

// Configure writes all configurations and starts nothing.
func (h Scenario) Configure(t *testing.T, release hadoop.Release, kinds []hadoop.Kind) *Cluster {
	t.Helper()
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, release)
	cluster := must(site.Cluster(hadoop.ClusterOptions{Journals: kinds, Binary: harness.Binary(t), NameNodes: h.Keys.With(hadoop.Properties{
		"dfs.ha.log-roll.period":          "-1",    // only the test ends a segment
		"dfs.namenode.edits.asynclogging": "false", // the transactions of one call are one batch
	})}))(t)
	c := &Cluster{
		T: t, Ctx: ctx, Nodes: cluster.Journals,
		HDFS: cluster, Writer: cluster.NameNodes[0], Next: cluster.NameNodes[1],
	}
	var jvm []string
	if h.Heap != "" {
		jvm = site.Install.QuickJVM(h.Heap)
	}
	c.Writer.JVM, c.Next.JVM = jvm, jvm
	c.NodeKeys = h.Keys.With(nodeset.SharedEditsAt(c.Addresses()...), hadoop.Properties{"gojn.compat.release": release.Version})
	if h.Prepare != nil {
		h.Prepare(c)
	}
	for _, j := range c.Nodes {
		j.JVM = jvm
		check(t, j.Configure(c.NodeKeys))
	}
	return c
}

// IsAllJava reports whether the cluster is the control, which runs Java JournalNodes. It checks only node A.
func (c *Cluster) IsAllJava() bool { return c.Nodes[nodeset.NodeA].Kind == hadoop.Java }

// Transition makes a NameNode "Active" or "Standby".
func (c *Cluster) Transition(n *hadoop.NameNode, state string) error {
	if err := n.TransitionTo(c.Ctx, state); err != nil {
		return fmt.Errorf("%s does not become %s: %w; %s", n.ID, strings.ToLower(state), err, LastError(n.Process))
	}
	return nil
}

// LastError returns up to four lines of the log, starting at the last FATAL or ERROR and omitting stack traces.
func LastError(p *hadoop.Process) string {
	log := p.FullLog()
	var lines []string
	for line := range strings.Lines(log[max(0, strings.LastIndex(log, "FATAL"), strings.LastIndex(log, "ERROR")):]) {
		if !strings.HasPrefix(line, "\t") && len(lines) < 4 {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

// StartActive starts a NameNode, and makes it active.
func (c *Cluster) StartActive(n *hadoop.NameNode) error {
	if err := n.Start(c.Ctx); err != nil {
		return err
	}
	if err := n.WaitState(c.Ctx, "standby"); err != nil {
		return err
	}
	return c.Transition(n, "Active")
}

// Mkdirs creates count directories, one batch each, and returns the last txid.
func (c *Cluster) Mkdirs(count int) int64 {
	c.T.Helper()
	for range count {
		dir := fmt.Sprintf("/directory-%040d", len(c.AckedDirs))
		check(c.T, c.Writer.Mkdirs(c.Ctx, dir))
		c.AckedDirs = append(c.AckedDirs, dir)
	}
	return must(c.Writer.LastTxID())(c.T)
}

// WriteLargeBatch creates ten nested directories with one call, which produces a batch larger than two disk pages. It
// returns the last txid.
func (c *Cluster) WriteLargeBatch() int64 {
	c.T.Helper()
	dir := ""
	for range 10 {
		dir += "/" + strings.Repeat("d", 200)
		c.AckedDirs = append(c.AckedDirs, dir)
	}
	check(c.T, c.Writer.Mkdirs(c.Ctx, dir))
	return must(c.Writer.LastTxID())(c.T)
}

// Roll makes the writer roll its edit log.
func (c *Cluster) Roll() {
	c.T.Helper()
	check(c.T, c.Writer.RollEdits(c.Ctx))
}

// AwaitFinalized waits until all nodes have finalized the given segment.
func (c *Cluster) AwaitFinalized(first, last int64) {
	c.T.Helper()
	for _, n := range c.All() {
		c.Await(func() error {
			_, err := os.Stat(c.FinalizedPath(n, first, last))
			return err
		})
	}
}

// AwaitScrub waits until each node has completed a new scrub, which verifies all its finalized segments.
func (c *Cluster) AwaitScrub() {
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

// AbandonedFailover simulates a NameNode that is killed after its recovery and before it starts a segment.
func (c *Cluster) AbandonedFailover() {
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

// KillAll kills the writer and all JournalNodes.
func (c *Cluster) KillAll() {
	c.Writer.Kill()
	c.Kill(c.All()...)
}

// RequireNextHasDirs checks that the next NameNode has exactly want of the acknowledged directories, and that it can
// write.
func (c *Cluster) RequireNextHasDirs(want int) {
	c.T.Helper()
	if found := len(c.AckedDirs) - len(must(c.Next.Missing(c.Ctx, c.AckedDirs...))(c.T)); found != want {
		c.T.Fatalf("%s has %d of %d directories, want %d", c.Next.ID, found, len(c.AckedDirs), want)
	}
	check(c.T, c.Next.Mkdirs(c.Ctx, "/afterwards"))
}

// DropMethod puts a proxy between one node and the NameNodes that start from now on. The proxy closes the connection on
// each call of method, so that only the other two nodes respond. The result counts the dropped calls.
func (c *Cluster) DropMethod(node int, method string) *atomic.Int64 {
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
	check(c.T, c.HDFS.Reconfigure(nodeset.SharedEditsAt(addresses...)))
	return dropped
}

// RunOnBothKinds runs the scenario in parallel subtests for each of the test's releases: on three gojn nodes, on each
// of the mixed quorums, and, in a soak run, on three Java JournalNodes. A control run uses only the Java nodes.
func (h Scenario) RunOnBothKinds(t *testing.T, on harness.Releases, mixes ...[]hadoop.Kind) {
	t.Helper()
	t.Parallel()
	for _, release := range on.WithRepeats(t) {
		runWith := func(name string, kinds []hadoop.Kind) {
			harness.ParallelCase(t, release.Version+" "+name, func(t *testing.T) { h.Run(t, h.Launch(t, release, kinds)) })
		}
		if !harness.IsControlRun() && !on.IsRepeat(t, release) {
			runWith("ours", slices.Repeat([]hadoop.Kind{hadoop.Ours}, 3))
			for _, kinds := range mixes {
				runWith("mixed", kinds)
			}
		}
		if harness.IsSoakRun() || harness.IsControlRun() {
			runWith("Java", slices.Repeat([]hadoop.Kind{hadoop.Java}, 3))
		}
	}
}

// CheckDirs checks that NameNode n, which may be a standby, has every directory in all and no directory in none.
func (c *Cluster) CheckDirs(n *hadoop.NameNode, all []string, none ...string) {
	c.T.Helper()
	view := workload.View(n.RPC, nil) // An ordinary client gives up on a standby after a second.
	defer view.Close()
	has := func(dir string) bool { return must(view.Has(dir))(c.T) }
	if lost := slices.DeleteFunc(slices.Clone(all), has); len(lost) > 0 {
		c.T.Errorf("%s lacks %d of %d acknowledged directories: %v", n.ID, len(lost), len(all), lost)
	}
	for _, dir := range none {
		if has(dir) {
			c.T.Errorf("%s has %s, which its cluster has never acknowledged", n.ID, dir)
		}
	}
}

// Mkdir creates directories through n, one batch each, and returns the last txid.
func (c *Cluster) Mkdir(n *hadoop.NameNode, dirs ...string) int64 {
	c.T.Helper()
	client := must(workload.Connect(n.RPC))(c.T)
	defer client.Close()
	for _, dir := range dirs {
		check(c.T, client.Mkdir(dir, 0o755))
		c.AckedDirs = append(c.AckedDirs, dir)
	}
	return must(n.LastTxID())(c.T)
}

// CallNode sends one RPC to a node on a new connection.
func CallNode(s nodeset.Set, node int, method string, request wire.Message) ([]byte, error) {
	conn, err := wire.Dial(s.Ctx, s.Nodes[node].RPC, wire.QJournalProtocol, harness.Superuser(s.T))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Call(method, request)
}

// OneGojnTwoJava is a quorum in which A, the node that the tests damage, runs gojn, and B and C run Java.
var OneGojnTwoJava = []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
