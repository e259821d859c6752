package compat_test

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
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
	"gojn/internal/security/kerberos"
	"gojn/internal/testing/nodetest"
)

// clients is the number of concurrent HDFS clients in a load.
const clients = 4

// gentlePause is the clients' pause between operations while processes are killed and restarted. It keeps the namespace
// small enough to be read in full afterwards.
const gentlePause = 20 * time.Millisecond

// A pair is a cluster with an HA pair of NameNodes, together with the history of its clients' operations.
type pair struct {
	*hadoop.Cluster
	t       *testing.T
	ctx     context.Context
	history *oracle.History
	roots   []string
	load    *workload.Load
	login   *kerberos.Login // the clients' credentials on a secure cluster

	ackedAtFailover int   // number of acknowledged operations when the last failover completed
	recovered       int   // number of open segments that failovers have recovered
	purged          int64 // txid below which the JournalNodes were asked to purge, or 0
}

// newPair configures a cluster without starting it.
func newPair(t *testing.T, ctx context.Context, site *hadoop.Site, options hadoop.ClusterOptions) *pair {
	t.Helper()
	if options.Journals == nil {
		options.Journals = journalKinds(site)
	}
	options.Binary = journalnode(t)
	return &pair{
		Cluster: must(site.Cluster(options))(t), t: t, ctx: ctx, history: new(oracle.History), login: clientLogin(t, site),
	}
}

// journalKinds returns the implementations of a site's JournalNodes. Unless the site specifies them, there are three
// nodes of the kind under test.
func journalKinds(site *hadoop.Site) []hadoop.Kind {
	if site.Journals != nil {
		return site.Journals
	}
	return []hadoop.Kind{kindUnderTest(), kindUnderTest(), kindUnderTest()}
}

// startLoad starts the clients in a new root directory. Each client sleeps for pause after every operation.
func (p *pair) startLoad(pause time.Duration, addresses ...string) {
	p.t.Helper()
	root := fmt.Sprintf("/load%d", len(p.roots))
	p.roots = append(p.roots, root)
	load, err := workload.Start(p.ctx, p.history, workload.Options{
		Root: root, Clients: clients, Pause: pause, Addresses: addresses, Login: p.login,
	})
	check(p.t, err)
	p.load = load
	p.t.Cleanup(func() { _ = load.Stop() }) // stopLoad checks the error, unless the test fails earlier.
}

// awaitOps waits until the running load has completed n more operations.
func (p *pair) awaitOps(n int64) {
	p.t.Helper()
	target := p.load.Done() + n
	if !poll.Until(p.ctx, 2*time.Minute, 20*time.Millisecond, func() bool { return p.load.Done() >= target }) {
		p.t.Fatalf("the clients have done %d operations, waiting for %d", p.load.Done(), target)
	}
}

func (p *pair) stopLoad() {
	p.t.Helper()
	check(p.t, p.load.Stop())
}

// startStandby bootstraps nn2 from the running nn1 and starts it.
func (p *pair) startStandby() {
	p.t.Helper()
	must(p.NameNodes[1].Run(p.ctx, "-bootstrapStandby", "-nonInteractive"))(p.t)
	check(p.t, p.NameNodes[1].Start(p.ctx))
}

// startManualHA formats and starts a cluster with manual failover: the JournalNodes, nn1 as active, nn2 as standby, and
// the DataNode.
func (p *pair) startManualHA() {
	p.t.Helper()
	check(p.t, p.StartJournals(p.ctx))
	check(p.t, p.NameNodes[0].Format(p.ctx))
	p.activateAndJoin()
}

// startAutomaticHA formats and starts a cluster with ZooKeeper and failover controllers, but without a DataNode. nn1
// becomes active.
func (p *pair) startAutomaticHA() {
	p.t.Helper()
	check(p.t, p.StartJournals(p.ctx))
	check(p.t, p.NameNodes[0].Format(p.ctx))
	check(p.t, p.StartZooKeeper(p.ctx))
	check(p.t, p.FormatZK(p.ctx))
	check(p.t, p.NameNodes[0].Start(p.ctx))
	check(p.t, p.StartController(0))
	check(p.t, p.NameNodes[0].WaitState(p.ctx, "active"))
	p.startStandby()
	check(p.t, p.StartController(1))
	nodetest.Poll(p.t, "the standby is in the election", func() bool { return strings.Contains(p.Controllers[1].FullLog(), "to standby state") })
}

// activateAndJoin starts the formatted nn1, makes it active, and adds nn2 and the DataNode.
func (p *pair) activateAndJoin() {
	p.t.Helper()
	check(p.t, p.NameNodes[0].Start(p.ctx))
	must(p.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", "nn1"))(p.t)
	check(p.t, p.NameNodes[0].WaitState(p.ctx, "active"))
	p.startStandby()
	check(p.t, p.StartDataNode(p.ctx, p.NameNodes[:]...))
}

// roles returns the active NameNode and the other one.
func (p *pair) roles() (active, standby *hadoop.NameNode) {
	p.t.Helper()
	for i, n := range p.NameNodes {
		if state, err := n.State(); err == nil && state == "active" {
			return n, p.NameNodes[1-i]
		}
	}
	p.t.Fatal("no NameNode is active")
	return nil, nil
}

// openSegment returns the first txid of the in-progress segment that contains a transaction on at least two nodes. It
// returns 0 if there is none, as when a writer died between segments. Every recovery finds such a segment, whereas a
// recovery may set aside a segment that is still empty.
func (p *pair) openSegment() int64 {
	p.t.Helper()
	count := make(map[int64]int)
	for _, j := range p.Journals {
		for _, s := range must(oracle.ReadOpen(j.Current(p.JournalID())))(p.t) {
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

// TestOpenSegment: the harness expects a segment to be recovered only if it contains transactions on two nodes.
func TestOpenSegment(t *testing.T) {
	const header = "\xff\xff\xff\xbd\x00\x00\x00\x00"
	one := header + string(wire.Mkdir(4, "/d"))
	for _, tt := range []struct {
		name  string
		files [3]string // each node's contents of the segment that starts at txid 4
		aside string
		want  int64
	}{
		{"on all", [3]string{one, one, one}, "", 4},
		{"one is behind", [3]string{one, header, one}, "", 4},
		{"begun on all", [3]string{header, header, header}, "", 0},
		{"written on one", [3]string{header, one, header}, "", 0},
		{"torn on one", [3]string{one, one[:len(one)-1], header}, "", 0},
		{"set aside", [3]string{one, one, one}, ".empty", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := &pair{t: t, Cluster: new(hadoop.Cluster)}
			for _, text := range tt.files {
				j := &hadoop.JournalNode{Edits: t.TempDir()}
				p.Journals = append(p.Journals, j)
				name := filepath.Join(j.Current(p.JournalID()), fmt.Sprintf("edits_inprogress_%019d%s", 4, tt.aside))
				check(t, os.MkdirAll(filepath.Dir(name), 0o755))
				check(t, os.WriteFile(name, []byte(text), 0o644))
			}
			if got := p.openSegment(); got != tt.want {
				t.Errorf("openSegment: %d, want %d", got, tt.want)
			}
		})
	}
}

// requireRecovered checks that at least two nodes have finalized the segment that a dead writer had open, if any.
func (p *pair) requireRecovered(first int64) {
	p.t.Helper()
	if first == 0 {
		p.t.Log("the dead writer had no segment open")
		return
	}
	p.recovered++
	finalized := 0
	for _, j := range p.Journals {
		pattern := fmt.Sprintf("edits_%019d-*", first)
		finalized += len(must(filepath.Glob(filepath.Join(j.Current(p.JournalID()), pattern)))(p.t))
	}
	if finalized < 2 {
		p.t.Errorf("the open segment %d was finalized on %d nodes", first, finalized)
	}
}

// copies reads the JournalNodes' directories, omitting stale segments that a recovery left behind.
func (p *pair) copies() []oracle.Copy {
	p.t.Helper()
	return oracle.Live(p.directories())
}

// directories reads the journal directory of every JournalNode.
func (p *pair) directories() []oracle.Copy {
	p.t.Helper()
	var all []oracle.Copy
	for _, j := range p.Journals {
		all = append(all, must(oracle.ReadCopy(j.Name, j.Current(p.JournalID())))(p.t))
	}
	return all
}

// viewEdits runs Hadoop's offline edits viewer on every non-empty segment in copies, and returns the records by node
// name.
func (p *pair) viewEdits(copies []oracle.Copy) map[string][]oracle.Record {
	p.t.Helper()
	var files, nodes []string
	for _, c := range copies {
		for _, s := range c.Segments {
			if len(s.Frames) > 0 {
				files, nodes = append(files, s.Path), append(nodes, c.Node)
			}
		}
	}
	outputs := must(p.ViewEdits(p.ctx, files))(p.t)
	views := make(map[string][]oracle.Record)
	for i, output := range outputs {
		text := must(os.ReadFile(output))(p.t)
		records := must(oracle.ReadViewer(bytes.NewReader(text)))(p.t)
		views[nodes[i]] = append(views[nodes[i]], records...)
	}
	return views
}

// rollAndAwaitStandby rolls the edit log and waits until the standby has applied all earlier edits. It returns the last
// txid before the roll.
func (p *pair) rollAndAwaitStandby() int64 {
	p.t.Helper()
	active, standby := p.roles()
	last := must(active.LastTxID())(p.t)
	must(p.DFSAdmin(p.ctx, "-rollEdits"))(p.t)
	check(p.t, standby.WaitTxID(p.ctx, last, time.Minute))
	return last
}

// requirePaths calls t.Fatal if NameNode n lacks any of the acknowledged paths.
func requirePaths(t *testing.T, ctx context.Context, n *hadoop.NameNode, acknowledged []string) {
	t.Helper()
	if lost := must(n.Missing(ctx, acknowledged...))(t); len(lost) > 0 {
		t.Fatalf("%s lacks %d of %d acknowledged paths, first %s", n.ID, len(lost), len(acknowledged), lost[0])
	}
}
