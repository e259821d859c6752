package hacluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/workload"
	"gojn/internal/security/kerberos"
	"gojn/internal/testing/nodetest"
)

// Clients is the number of concurrent HDFS clients in a load.
const Clients = 4

// GentlePause is the clients' pause between operations while processes are killed and restarted. It keeps the namespace
// small enough to be read in full afterwards. From a second after one AwaitOps until the next, the clients take LongPause instead.
// So a fault that follows AwaitOps meets the full load, and the JVMs that start afterwards get the CPUs.
const GentlePause = 20 * time.Millisecond

// LongPause is the clients' pause in tests that spend most of their time waiting.
const LongPause = 300 * time.Millisecond

// KeepDeletedBlocks delays the deletion of blocks, to simulate an operator who stops the DataNodes in time.
var KeepDeletedBlocks = hadoop.Properties{"dfs.namenode.startup.delay.block.deletion.sec": "3600"}

// A Pair is a cluster with an HA pair of NameNodes, together with the history of its clients' operations.
type Pair struct {
	*hadoop.Cluster
	T       *testing.T
	Ctx     context.Context
	History *oracle.History
	Roots   []string
	Load    *workload.Load
	Login   *kerberos.Login // the clients' credentials on a secure cluster

	ackedAtFailover int   // number of acknowledged operations when the last failover completed
	Recovered       int   // number of open segments that failovers have recovered
	Purged          int64 // txid below which the JournalNodes were asked to purge, or 0
}

// NewPair configures a cluster without starting it.
func NewPair(t *testing.T, ctx context.Context, site *hadoop.Site, options hadoop.ClusterOptions) *Pair {
	t.Helper()
	if options.Journals == nil {
		options.Journals = JournalKinds(site)
	}
	options.Binary = harness.Binary(t)
	return &Pair{
		Cluster: must(site.Cluster(options))(t), T: t, Ctx: ctx, History: new(oracle.History), Login: harness.ClientLogin(t, site),
	}
}

// JournalKinds returns the implementations of a site's JournalNodes. Unless the site specifies them, there are three
// nodes of the kind under test.
func JournalKinds(site *hadoop.Site) []hadoop.Kind {
	if site.Journals != nil {
		return site.Journals
	}
	return []hadoop.Kind{harness.KindUnderTest(), harness.KindUnderTest(), harness.KindUnderTest()}
}

// PeerKeys returns the property from which JournalNodes learn their peers.
func (p *Pair) PeerKeys() hadoop.Properties {
	const key = "dfs.namenode.shared.edits.dir"
	return hadoop.Properties{key: p.Properties()[key]}
}

// ConfigurePeers configures each JournalNode with the list of its peers and the extra properties.
func (p *Pair) ConfigurePeers(extra hadoop.Properties) {
	p.T.Helper()
	for _, j := range p.Journals {
		check(p.T, j.Configure(p.PeerKeys().With(extra)))
	}
}

// StartLoad starts the clients in a new root directory. Each client sleeps for pause after every operation.
func (p *Pair) StartLoad(pause time.Duration, addresses ...string) {
	p.T.Helper()
	root := fmt.Sprintf("/load%d", len(p.Roots))
	p.Roots = append(p.Roots, root)
	options := workload.Options{Root: root, Clients: Clients, Pause: pause, Addresses: addresses, Login: p.Login}
	if pause == GentlePause {
		options.RestPause = LongPause
	}
	load, err := workload.Start(p.Ctx, p.History, options)
	check(p.T, err)
	p.Load = load
	p.T.Cleanup(func() { _ = load.Stop() }) // StopLoad checks the error, unless the test fails earlier.
}

// AwaitOps waits until the running load has completed n more operations.
func (p *Pair) AwaitOps(n int64) {
	p.T.Helper()
	target := p.Load.Done() + n
	isReached := func() bool {
		p.Load.Hurry()
		return p.Load.Done() >= target
	}
	if !poll.Until(p.Ctx, 2*time.Minute, 20*time.Millisecond, isReached) {
		p.T.Fatalf("the clients have done %d operations, waiting for %d", p.Load.Done(), target)
	}
}

// StopLoad stops the clients that StartLoad has started.
func (p *Pair) StopLoad() {
	p.T.Helper()
	check(p.T, p.Load.Stop())
}

// StartStandby bootstraps nn2 from the running nn1 and starts it.
func (p *Pair) StartStandby() {
	p.T.Helper()
	must(p.NameNodes[1].Run(p.Ctx, "-bootstrapStandby", "-nonInteractive"))(p.T)
	check(p.T, p.NameNodes[1].Start(p.Ctx))
}

// StartManualHA formats and starts a cluster with manual failover: the JournalNodes, nn1 as active, nn2 as standby, and
// the DataNode.
func (p *Pair) StartManualHA() {
	p.T.Helper()
	check(p.T, p.StartJournals(p.Ctx))
	check(p.T, p.NameNodes[0].Format(p.Ctx))
	p.ActivateAndJoin()
}

// StartAutomaticHA formats and starts a cluster with ZooKeeper and failover controllers, but without a DataNode. nn1
// becomes active.
func (p *Pair) StartAutomaticHA() {
	p.T.Helper()
	check(p.T, p.StartJournals(p.Ctx))
	check(p.T, p.NameNodes[0].Format(p.Ctx))
	check(p.T, p.StartZooKeeper(p.Ctx))
	check(p.T, p.FormatZK(p.Ctx))
	check(p.T, p.NameNodes[0].Start(p.Ctx))
	check(p.T, p.StartController(0))
	check(p.T, p.NameNodes[0].WaitState(p.Ctx, "active"))
	p.StartStandby()
	check(p.T, p.StartController(1))
	nodetest.Poll(p.T, "the standby is in the election", func() bool {
		return strings.Contains(p.Controllers[1].FullLog(), "to standby state")
	})
}

// ActivateAndJoin starts the formatted nn1, makes it active, and adds nn2 and the DataNode.
func (p *Pair) ActivateAndJoin() {
	p.T.Helper()
	check(p.T, p.NameNodes[0].Start(p.Ctx))
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", "nn1"))(p.T)
	check(p.T, p.NameNodes[0].WaitState(p.Ctx, "active"))
	p.StartStandby()
	check(p.T, p.StartDataNode(p.Ctx, p.NameNodes[:]...))
}

// StartReportingDataNode starts the DataNode unless it runs, and waits for its block report to each NameNode.
func (p *Pair) StartReportingDataNode() error {
	if harness.IsRunning(p.DataNode) {
		return nil
	}
	if err := p.StartDataNode(p.Ctx, p.AllNameNodes()...); err != nil {
		return err
	}
	for strings.Count(p.DataNode.FullLog(), "Successfully sent block report") < len(p.AllNameNodes()) &&
		p.DataNode.Running() && p.Ctx.Err() == nil {
		time.Sleep(50 * time.Millisecond)
	}
	return p.Ctx.Err()
}

// Roles returns the active NameNode and the other one.
func (p *Pair) Roles() (active, standby *hadoop.NameNode) {
	p.T.Helper()
	for i, n := range p.NameNodes {
		if state, err := n.State(); err == nil && state == "active" {
			return n, p.NameNodes[1-i]
		}
	}
	p.T.Fatal("no NameNode is active")
	return nil, nil
}

// Active returns the active NameNode, and fails the test if there is none.
func (p *Pair) Active() *hadoop.NameNode {
	p.T.Helper()
	active, _ := p.Roles()
	return active
}

// OpenSegment returns the first txid of the in-progress segment that contains a transaction on at least two nodes. It
// returns 0 if there is none, as when a writer died between segments. Every recovery finds such a segment, whereas a
// recovery may set aside a segment that is still empty.
func (p *Pair) OpenSegment() int64 {
	p.T.Helper()
	count := make(map[int64]int)
	for _, j := range p.Journals {
		for _, s := range must(oracle.ReadOpen(j.Current(p.JournalID())))(p.T) {
			if len(s.Frames) == 0 {
				continue
			}
			if count[s.First]++; count[s.First] == 2 {
				return s.First
			}
		}
	}
	return 0
}

// requireRecovered checks that at least two nodes have finalized the segment that a dead writer had open, if any.
func (p *Pair) requireRecovered(first int64) {
	p.T.Helper()
	if first == 0 {
		p.T.Log("the dead writer had no segment open")
		return
	}
	p.Recovered++
	finalized := 0
	for _, j := range p.Journals {
		pattern := fmt.Sprintf("edits_%019d-*", first)
		finalized += len(must(filepath.Glob(filepath.Join(j.Current(p.JournalID()), pattern)))(p.T))
	}
	if finalized < 2 {
		p.T.Errorf("the open segment %d was finalized on %d nodes", first, finalized)
	}
}

// Copies reads the JournalNodes' directories, omitting stale segments that a recovery left behind.
func (p *Pair) Copies() []oracle.Copy {
	p.T.Helper()
	return oracle.Live(p.Directories())
}

// Directories reads the journal directory of every JournalNode.
func (p *Pair) Directories() []oracle.Copy {
	p.T.Helper()
	var all []oracle.Copy
	for _, j := range p.Journals {
		all = append(all, must(oracle.ReadCopy(j.Name, j.Current(p.JournalID())))(p.T))
	}
	return all
}

// viewEdits runs Hadoop's offline edits viewer on every non-empty segment in copies, and returns the records by node
// name.
func (p *Pair) viewEdits(copies []oracle.Copy) map[string][]oracle.Record {
	p.T.Helper()
	var files, nodes []string
	for _, c := range copies {
		for _, s := range c.Segments {
			if len(s.Frames) > 0 {
				files, nodes = append(files, s.Path), append(nodes, c.Node)
			}
		}
	}
	outputs := must(p.ViewEdits(p.Ctx, files))(p.T)
	views := make(map[string][]oracle.Record)
	for i, output := range outputs {
		text := must(os.ReadFile(output))(p.T)
		records := must(oracle.ReadViewer(bytes.NewReader(text)))(p.T)
		views[nodes[i]] = append(views[nodes[i]], records...)
	}
	return views
}

// RollAndAwaitStandby rolls the edit log and waits until the standby has applied all earlier edits. It returns the last
// txid before the roll.
func (p *Pair) RollAndAwaitStandby() int64 {
	p.T.Helper()
	active, standby := p.Roles()
	last := must(active.LastTxID())(p.T)
	must(p.DFSAdmin(p.Ctx, "-rollEdits"))(p.T)
	check(p.T, standby.WaitTxID(p.Ctx, last, time.Minute))
	return last
}

// RequirePaths calls t.Fatal if NameNode n lacks any of the acknowledged paths.
func RequirePaths(t *testing.T, ctx context.Context, n *hadoop.NameNode, acknowledged []string) {
	t.Helper()
	if lost := must(n.Missing(ctx, acknowledged...))(t); len(lost) > 0 {
		t.Fatalf("%s lacks %d of %d acknowledged paths, first %s", n.ID, len(lost), len(acknowledged), lost[0])
	}
}
