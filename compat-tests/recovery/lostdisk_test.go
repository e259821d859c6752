package recovery

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
)

// TestWiped_NodeDoesNotVote: a node that has lost its disk takes no part in failovers until a writer has started a
// segment on it. Nodes 1 and 3 acknowledge edits while node 2 is down. Node 1 is emptied and given the VERSION file of
// node 3, as operators commonly do, and node 3 goes down. No NameNode may become active with nodes 1 and 2. Once node 3
// is back, a NameNode recovers every acknowledged edit.
func TestWiped_NodeDoesNotVote(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, wipedNode)
}

func wipedNode(t *testing.T, ctx context.Context, site *hadoop.Site) {
	w := newWipedCluster(t, ctx, site, hadoop.Properties{})
	w.loseNode(func() { copyVersion(w.Pair, w.wiped, w.third) })
	check(t, w.wiped.Start(ctx))
	check(t, w.behind.Start(ctx))
	w.mustNotTakeOver()
	w.restartAndVerify()
}

// TestWiped_JavaLosesEdits: Java JournalNodes lose acknowledged edits in the scenario of TestWiped_NodeDoesNotVote.
func TestWiped_JavaLosesEdits(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Journals = []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}
		w := newWipedCluster(t, ctx, site, nil)
		w.loseNode(func() { copyVersion(w.Pair, w.wiped, w.third) })
		check(t, w.wiped.Start(ctx))
		check(t, w.behind.Start(ctx))
		must(w.HAAdmin(ctx, "-transitionToActive", "--forceactive", w.next.ID))(t)
		check(t, w.next.WaitState(ctx, "active"))
		var v hacluster.Findings
		w.ExamineNamespace(&v, w.next)
		if v.Lost == 0 {
			t.Error("nothing was lost: this scenario shows nothing")
		}
		t.Logf("%d acknowledged operations are missing", v.Lost)
	})
}

// A wipedCluster is a cluster in which two JournalNodes acknowledge edits that the remaining node misses, and one of
// the two is then emptied.
type wipedCluster struct {
	*hacluster.Pair
	wiped, behind, third *hadoop.JournalNode
	dead, next           *hadoop.NameNode
}

// newWipedCluster starts a cluster whose JournalNodes are configured as peers. The extra properties apply to the node
// that will be emptied.
func newWipedCluster(t *testing.T, ctx context.Context, site *hadoop.Site, extra hadoop.Properties) *wipedCluster {
	keys := hadoop.Properties{"dfs.ha.log-roll.period": "-1"} // The segment must not end while a node is down.
	if site.Install.Release.Version == hadoop.Hadoop277.Version {
		// Before it takes over, this standby waits for its calls to a dead node (HADOOP-10219). They must end within the short tail period.
		keys["ipc.client.connect.retry.interval"] = "50"
	}
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: keys})
	p.ConfigurePeers(nil)
	w := &wipedCluster{Pair: p, wiped: p.Journals[0], behind: p.Journals[1], third: p.Journals[2]}
	check(t, w.wiped.Configure(p.PeerKeys().With(extra)))
	p.StartManualHA()
	return w
}

// loseNode has the clients write while one node is down, kills the writer and the other two nodes, and calls wipe.
func (w *wipedCluster) loseNode(wipe func()) {
	w.T.Helper()
	w.dead, w.next = w.Roles()
	w.StartLoad(hacluster.GentlePause, w.Addresses()...)
	w.AwaitOps(100)
	w.behind.Kill()
	w.AwaitOps(100)
	acknowledged := w.AcknowledgedTxID(w.dead)
	w.dead.Kill()
	w.StopLoad()
	w.wiped.Kill()
	w.third.Kill()
	if behind, third := w.NewestSegment(w.behind), w.NewestSegment(w.third); third.First != behind.First || third.Last < acknowledged ||
		behind.Last >= acknowledged {
		w.T.Fatalf("txid %d was acknowledged; %s has %d-%d and %s %d-%d: there is nothing to lose", acknowledged,
			w.behind.Name, behind.First, behind.Last, w.third.Name, third.First, third.Last)
	}
	wipe()
}

// copyVersion empties a node's journal and gives it the VERSION of another one.
func copyVersion(p *hacluster.Pair, to, from *hadoop.JournalNode) {
	p.T.Helper()
	current := to.Current(hadoop.JournalID)
	check(p.T, os.RemoveAll(filepath.Dir(current)))
	check(p.T, os.MkdirAll(filepath.Join(current, "paxos"), 0o755))
	version := must(os.ReadFile(filepath.Join(from.Current(hadoop.JournalID), "VERSION")))(p.T)
	check(p.T, os.WriteFile(filepath.Join(current, "VERSION"), version, 0o644))
}

// mustNotTakeOver checks that the other NameNode aborts when it tries to become active, because the wiped node rejects
// newEpoch.
func (w *wipedCluster) mustNotTakeOver() {
	w.T.Helper()
	if _, err := w.HAAdmin(w.Ctx, "-transitionToActive", "--forceactive", w.next.ID); err == nil {
		var v hacluster.Findings
		w.ExamineNamespace(&v, w.next)
		w.T.Fatalf("%s became active over a wiped node and one that is behind; %d acknowledged operations are missing", w.next.ID, v.Lost)
	}
	w.AwaitAbort(w.next)
	refused := false
	for line := range strings.Lines(w.wiped.FullLog()) {
		refused = refused ||
			strings.Contains(line, "request refused") && strings.Contains(line, "op=newEpoch") &&
				strings.Contains(line, nodeset.WipedMessage)
	}
	if !refused {
		w.T.Errorf("%s has not refused a newEpoch for that reason: %s", w.wiped.Name, w.wiped.Tail(10))
	}
}

// restartAndVerify restarts the third node and the NameNodes. It checks that no edit is lost, and that the wiped node
// takes part in the next segment and then in a failover.
func (w *wipedCluster) restartAndVerify() {
	t := w.T
	t.Helper()
	check(t, w.third.Start(w.Ctx))
	check(t, w.next.Start(w.Ctx))
	must(w.HAAdmin(w.Ctx, "-transitionToActive", "--forceactive", w.next.ID))(t)
	check(t, w.next.WaitState(w.Ctx, "active"))
	var v hacluster.Findings
	w.ExamineNamespace(&v, w.next)
	v.Report(t)

	w.StartLoad(hacluster.GentlePause, w.Addresses()...)
	w.AwaitSegmentAfter(w.wiped, w.NewestSegment(w.third).First-1) // This is the new writer's segment; earlier ones are fetched.
	w.AwaitOps(50)
	w.StopLoad()
	check(t, w.dead.Start(w.Ctx))
	w.Roll() // a restarted standby is in safe mode until it has read which blocks were deleted
	check(t, w.dead.WaitState(w.Ctx, "standby"))
	w.StartLoad(hacluster.GentlePause, w.Addresses()...)
	w.behind.Kill() // The next failover needs the wiped node.
	must(w.HAAdmin(w.Ctx, "-failover", w.next.ID, w.dead.ID))(t)
	check(t, w.dead.WaitState(w.Ctx, "active"))
	w.AwaitOps(50)
	w.Rejoin(w.behind)
	w.StopLoad()
	w.CheckNothingLost()
}

// TestWiped_SyncFormat: a node that formats itself from a peer (dfs.journalnode.enable.sync.format) takes no part in
// failovers at first. The peer is the lagging node, a 3.5.0 Java JournalNode that has only an open segment.
func TestWiped_SyncFormat(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.5.0"}, selfFormatted)
}

func selfFormatted(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if site.Journals == nil {
		site.Journals = []hadoop.Kind{harness.KindUnderTest(), hadoop.Java, hadoop.Java}
	}
	w := newWipedCluster(t, ctx, site, hadoop.Properties{
		"dfs.journalnode.enable.sync.format": "true",
		"dfs.journalnode.sync.interval":      "1000",
	})
	w.loseNode(func() { check(t, os.RemoveAll(filepath.Dir(w.wiped.Current(hadoop.JournalID)))) })
	check(t, w.wiped.Start(ctx))
	check(t, w.behind.Start(ctx))
	version := filepath.Join(w.wiped.Current(hadoop.JournalID), "VERSION")
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if _, err := os.Stat(version); err == nil {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("%s does not format itself after %s: %s", w.wiped.Name, w.behind.Name, w.wiped.Tail(10))
		}
	}
	w.mustNotTakeOver()
	w.restartAndVerify()
}

// TestWiped_FreshCluster: the first NameNode becomes active with three new nodes that have no promised epoch. That is
// the state after formatting by hand or with Java JournalNodes.
func TestWiped_FreshCluster(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, freshCluster)
}

func freshCluster(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	p.ConfigurePeers(nil)
	formatWithoutPromises(p)
	check(t, p.StartJournals(ctx))
	p.ActivateAndJoin()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(50)
	p.StopLoad()
	for _, j := range p.Journals {
		if harness.KindUnderTest() == hadoop.Ours && !strings.Contains(j.FullLog(), nodeset.WipedMessage) {
			t.Errorf("%s knew what it had promised: this shows nothing", j.Name)
		}
	}
	p.CheckNothingLost()
}

// formatWithoutPromises formats nn1 and leaves the nodes stopped, with a VERSION file but no promised epoch, as Java's
// format does.
func formatWithoutPromises(p *hacluster.Pair) {
	p.T.Helper()
	check(p.T, p.StartJournals(p.Ctx))
	check(p.T, p.NameNodes[0].Format(p.Ctx))
	for _, j := range p.Journals {
		check(p.T, j.Stop())
		copyVersion(p, j, snapshotNode(p, j))
	}
}

// snapshotNode returns a copy of j, not meant to be started, whose edits directory is a snapshot of the original's.
func snapshotNode(p *hacluster.Pair, j *hadoop.JournalNode) *hadoop.JournalNode {
	p.T.Helper()
	kept := *j
	kept.Edits = filepath.Join(p.Dir, j.Name, "kept")
	check(p.T, os.CopyFS(kept.Edits, os.DirFS(j.Edits)))
	return &kept
}

// TestWiped_TwoNewNodesNeedThird: two of three new nodes cannot make a NameNode active, because the third may have made
// a promise. They need the third node, or an operator who runs allow-vote.
func TestWiped_TwoNewNodesNeedThird(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, aloneAfterWipe)
}

func aloneAfterWipe(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes vote whatever they have forgotten: TestWiped_JavaLosesEdits")
	}
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	p.ConfigurePeers(nil)
	formatWithoutPromises(p)
	for _, j := range p.Journals[:2] {
		check(t, j.Start(ctx))
	}
	n := p.NameNodes[0]
	check(t, n.Start(ctx))
	if _, err := p.HAAdmin(ctx, "-transitionToActive", "--forceactive", n.ID); err == nil {
		t.Fatal("a NameNode became active over two nodes that do not know what they have promised")
	}
	p.AwaitAbort(n)

	for _, j := range p.Journals[:2] {
		check(t, j.Stop())
		p.AllowVote(j)
		check(t, j.Start(ctx))
	}
	check(t, n.Start(ctx))
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", n.ID))(t)
	check(t, n.WaitState(ctx, "active"))
	for end := time.Now().Add(time.Minute); p.OpenSegment() == 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("no two nodes have a segment open")
		}
	}
}
