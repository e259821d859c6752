package compat_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// wipedMessage is part of the message that gojn logs for a journal that has lost its promised epoch.
const wipedMessage = "does not know what it has promised"

// TestWiped_NodeDoesNotVote: a node that has lost its disk takes no part in failovers until a writer has started a
// segment on it. Nodes 1 and 3 acknowledge edits while node 2 is down. Node 1 is emptied and given the VERSION file of
// node 3, as operators commonly do, and node 3 goes down. No NameNode may become active with nodes 1 and 2. Once node 3
// is back, a NameNode recovers every acknowledged edit.
func TestWiped_NodeDoesNotVote(t *testing.T) {
	onReleases(t, releases{Long: "all"}, wipedNode)
}

func wipedNode(t *testing.T, ctx context.Context, site *hadoop.Site) {
	w := newWipedCluster(t, ctx, site, hadoop.Properties{})
	w.loseNode(func() { w.copyVersion(w.wiped, w.third) })
	check(t, w.wiped.Start(ctx))
	check(t, w.behind.Start(ctx))
	w.mustNotTakeOver()
	w.restartAndVerify()
}

// TestWiped_JavaLosesEdits: Java JournalNodes lose acknowledged edits in the scenario of TestWiped_NodeDoesNotVote.
func TestWiped_JavaLosesEdits(t *testing.T) {
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Journals = []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}
		w := newWipedCluster(t, ctx, site, nil)
		w.loseNode(func() { w.copyVersion(w.wiped, w.third) })
		check(t, w.wiped.Start(ctx))
		check(t, w.behind.Start(ctx))
		must(w.HAAdmin(ctx, "-transitionToActive", "--forceactive", w.next.ID))(t)
		check(t, w.next.WaitState(ctx, "active"))
		var v findings
		w.examineNamespace(&v, w.next)
		if v.lost == 0 {
			t.Error("nothing was lost: this scenario shows nothing")
		}
		t.Logf("%d acknowledged operations are missing", v.lost)
	})
}

// A wipedCluster is a cluster in which two JournalNodes acknowledge edits that the remaining node misses, and one of
// the two is then emptied.
type wipedCluster struct {
	*pair
	wiped, behind, third *hadoop.JournalNode
	dead, next           *hadoop.NameNode
}

// newWipedCluster starts a cluster whose JournalNodes are configured as peers. The extra properties apply to the node
// that will be emptied.
func newWipedCluster(t *testing.T, ctx context.Context, site *hadoop.Site, extra hadoop.Properties) *wipedCluster {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.log-roll.period": "-1", // the segment must not end while a node is down
	}})
	p.configurePeers(nil)
	w := &wipedCluster{pair: p, wiped: p.Journals[0], behind: p.Journals[1], third: p.Journals[2]}
	check(t, w.wiped.Configure(p.peerKeys().With(extra)))
	p.startManualHA()
	return w
}

// peerKeys returns the property from which JournalNodes learn their peers.
func (p *pair) peerKeys() hadoop.Properties {
	const key = "dfs.namenode.shared.edits.dir"
	return hadoop.Properties{key: p.Properties()[key]}
}

// configurePeers configures each JournalNode with the list of its peers and the extra properties.
func (p *pair) configurePeers(extra hadoop.Properties) {
	p.t.Helper()
	for _, j := range p.Journals {
		check(p.t, j.Configure(p.peerKeys().With(extra)))
	}
}

// loseNode has the clients write while one node is down, kills the writer and the other two nodes, and calls wipe.
func (w *wipedCluster) loseNode(wipe func()) {
	w.t.Helper()
	w.dead, w.next = w.roles()
	w.startLoad(gentlePause, w.Addresses()...)
	w.awaitOps(100)
	w.behind.Kill()
	w.awaitOps(100)
	acknowledged := w.acknowledgedTxID(w.dead)
	w.dead.Kill()
	w.stopLoad()
	w.wiped.Kill()
	w.third.Kill()
	if behind, third := w.newestSegment(w.behind), w.newestSegment(w.third); third.First != behind.First || third.Last < acknowledged ||
		behind.Last >= acknowledged {
		w.t.Fatalf("txid %d was acknowledged; %s has %d-%d and %s %d-%d: there is nothing to lose", acknowledged,
			w.behind.Name, behind.First, behind.Last, w.third.Name, third.First, third.Last)
	}
	wipe()
}

// copyVersion empties a node's journal and gives it the VERSION of another one.
func (p *pair) copyVersion(to, from *hadoop.JournalNode) {
	p.t.Helper()
	current := to.Current(hadoop.JournalID)
	check(p.t, os.RemoveAll(filepath.Dir(current)))
	check(p.t, os.MkdirAll(filepath.Join(current, "paxos"), 0o755))
	version := must(os.ReadFile(filepath.Join(from.Current(hadoop.JournalID), "VERSION")))(p.t)
	check(p.t, os.WriteFile(filepath.Join(current, "VERSION"), version, 0o644))
}

// mustNotTakeOver checks that the other NameNode aborts when it tries to become active, because the wiped node rejects
// newEpoch.
func (w *wipedCluster) mustNotTakeOver() {
	w.t.Helper()
	if _, err := w.HAAdmin(w.ctx, "-transitionToActive", "--forceactive", w.next.ID); err == nil {
		var v findings
		w.examineNamespace(&v, w.next)
		w.t.Fatalf("%s became active over a wiped node and one that is behind; %d acknowledged operations are missing", w.next.ID, v.lost)
	}
	w.awaitAbort(w.next)
	refused := false
	for line := range strings.Lines(w.wiped.FullLog()) {
		refused = refused || strings.Contains(line, "request refused") && strings.Contains(line, "op=newEpoch") && strings.Contains(line, wipedMessage)
	}
	if !refused {
		w.t.Errorf("%s has not refused a newEpoch for that reason: %s", w.wiped.Name, w.wiped.Tail(10))
	}
}

// restartAndVerify restarts the third node and the NameNodes. It checks that no edit is lost, and that the wiped node
// takes part in the next segment and then in a failover.
func (w *wipedCluster) restartAndVerify() {
	t := w.t
	t.Helper()
	check(t, w.third.Start(w.ctx))
	check(t, w.next.Start(w.ctx))
	must(w.HAAdmin(w.ctx, "-transitionToActive", "--forceactive", w.next.ID))(t)
	check(t, w.next.WaitState(w.ctx, "active"))
	var v findings
	w.examineNamespace(&v, w.next)
	v.report(t)

	w.startLoad(gentlePause, w.Addresses()...)
	w.awaitSegmentAfter(w.wiped, w.newestSegment(w.third).First-1) // This is the new writer's segment; earlier ones are fetched.
	w.awaitOps(50)
	w.stopLoad()
	check(t, w.dead.Start(w.ctx))
	w.roll() // a restarted standby is in safe mode until it has read which blocks were deleted
	check(t, w.dead.WaitState(w.ctx, "standby"))
	w.startLoad(gentlePause, w.Addresses()...)
	w.behind.Kill() // The next failover needs the wiped node.
	must(w.HAAdmin(w.ctx, "-failover", w.next.ID, w.dead.ID))(t)
	check(t, w.dead.WaitState(w.ctx, "active"))
	w.awaitOps(50)
	w.rejoin(w.behind)
	w.stopLoad()
	w.checkNothingLost()
}

// TestWiped_SyncFormat: a node that formats itself from a peer (dfs.journalnode.enable.sync.format) takes no part in
// failovers at first. The peer is the lagging node, a 3.5.0 Java JournalNode that has only an open segment.
func TestWiped_SyncFormat(t *testing.T) {
	onReleases(t, releases{Long: "3.5.0"}, selfFormatted)
}

func selfFormatted(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if site.Journals == nil {
		site.Journals = []hadoop.Kind{kindUnderTest(), hadoop.Java, hadoop.Java}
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
	onReleases(t, releases{Long: "all"}, freshCluster)
}

func freshCluster(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.configurePeers(nil)
	p.formatWithoutPromises()
	check(t, p.StartJournals(ctx))
	p.activateAndJoin()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(50)
	p.stopLoad()
	for _, j := range p.Journals {
		if kindUnderTest() == hadoop.Ours && !strings.Contains(j.FullLog(), wipedMessage) {
			t.Errorf("%s knew what it had promised: this shows nothing", j.Name)
		}
	}
	p.checkNothingLost()
}

// formatWithoutPromises formats nn1 and leaves the nodes stopped, with a VERSION file but no promised epoch, as Java's
// format does.
func (p *pair) formatWithoutPromises() {
	p.t.Helper()
	check(p.t, p.StartJournals(p.ctx))
	check(p.t, p.NameNodes[0].Format(p.ctx))
	for _, j := range p.Journals {
		check(p.t, j.Stop())
		p.copyVersion(j, p.snapshotNode(j))
	}
}

// snapshotNode returns a copy of j, not meant to be started, whose edits directory is a snapshot of the original's.
func (p *pair) snapshotNode(j *hadoop.JournalNode) *hadoop.JournalNode {
	p.t.Helper()
	kept := *j
	kept.Edits = filepath.Join(p.Dir, j.Name, "kept")
	check(p.t, os.CopyFS(kept.Edits, os.DirFS(j.Edits)))
	return &kept
}

// TestWiped_TwoNewNodesNeedThird: two of three new nodes cannot make a NameNode active, because the third may have made
// a promise. They need the third node, or an operator who runs allow-vote.
func TestWiped_TwoNewNodesNeedThird(t *testing.T) {
	onReleases(t, releases{Long: "all"}, aloneAfterWipe)
}

func aloneAfterWipe(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if isControlRun() {
		t.Skip("Java's nodes vote whatever they have forgotten: TestWiped_JavaLosesEdits")
	}
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.configurePeers(nil)
	p.formatWithoutPromises()
	for _, j := range p.Journals[:2] {
		check(t, j.Start(ctx))
	}
	n := p.NameNodes[0]
	check(t, n.Start(ctx))
	if _, err := p.HAAdmin(ctx, "-transitionToActive", "--forceactive", n.ID); err == nil {
		t.Fatal("a NameNode became active over two nodes that do not know what they have promised")
	}
	p.awaitAbort(n)

	for _, j := range p.Journals[:2] {
		check(t, j.Stop())
		p.allowVote(j)
		check(t, j.Start(ctx))
	}
	check(t, n.Start(ctx))
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", n.ID))(t)
	check(t, n.WaitState(ctx, "active"))
	for end := time.Now().Add(time.Minute); p.openSegment() == 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("no two nodes have a segment open")
		}
	}
}

// allowVote runs allow-vote --accept-loss for the stopped node j, so that it takes part in failovers regardless of its
// peers' state.
func (p *pair) allowVote(j *hadoop.JournalNode) {
	p.t.Helper()
	cmd := exec.CommandContext(p.ctx, journalnode(p.t), "allow-vote", "--config", j.ConfDir(), "--accept-loss",
		"--reason", "the third node is new as well", hadoop.JournalID)
	if output, err := cmd.CombinedOutput(); err != nil {
		p.t.Fatalf("%v: %s", err, output)
	}
}
