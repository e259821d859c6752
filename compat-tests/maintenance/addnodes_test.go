package maintenance

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
)

// TestAddNodes_OneToThree: the commands under "More nodes" in docs/operations.md grow one JournalNode to three under load. The
// old node stalls during the failover, and the new active NameNode must wait for it, because no other node has the last
// edits. The former active NameNode then restarts with the new list and takes over without the old node.
func TestAddNodes_OneToThree(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes vote whatever they know")
	}
	harness.Run(t, harness.Releases{Long: "all"}, oneToThree)
}

func oneToThree(t *testing.T, ctx context.Context, site *hadoop.Site) {
	book := readRunbook(t)
	g := newGrownCluster(t, ctx, site, book, 1, 3)
	g.added[0].run("one-vote")
	g.standby.run("new-list")
	g.active.run("old-list-ends")

	old, next := g.Journals[0], g.NameNodes[1]
	check(t, old.Pause(ctx))
	waited := make(chan struct{})
	go func() {
		defer close(waited)
		defer old.Resume()
		if !g.awaitRefusedVote(g.Journals[2]) {
			t.Errorf("%s, which may not vote, was not asked to, or did: %s", g.Journals[2].Name, g.Journals[2].Tail(10))
		}
		if state, err := next.State(); err == nil && state == "active" { // The NameNode does not respond while it waits for a quorum.
			t.Errorf("%s is active without the old node", next.ID)
		}
	}()
	g.active.run("take-over")
	<-waited
	check(t, next.WaitState(ctx, "active"))
	g.AwaitOps(50)
	g.active.run("grown")
	check(t, g.NameNodes[0].WaitState(ctx, "standby"))

	old.Kill()
	must(g.HAAdmin(ctx, "-failover", next.ID, g.NameNodes[0].ID))(t)
	check(t, g.NameNodes[0].WaitState(ctx, "active"))
	g.AwaitOps(50)
	g.Rejoin(old)
	g.StopLoad()
	g.CheckNothingLost()
	for _, name := range addNodeBlocks {
		if book.unused[name] {
			t.Errorf("block %q was not run", name)
		}
	}
}

// A grownCluster is a cluster to which JournalNodes have been added.
type grownCluster struct {
	*hacluster.Pair
	added           []*machine // hosts of the new JournalNodes
	active, standby *machine   // hosts of the NameNodes, by their initial roles
}

// newGrownCluster starts a cluster under load and adds JournalNodes to it. It returns when the new nodes are running
// and have fetched the old edits.
func newGrownCluster(t *testing.T, ctx context.Context, site *hadoop.Site, book *runbook, before, after int) *grownCluster {
	t.Helper()
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		Journals: slices.Repeat([]hadoop.Kind{hadoop.Ours}, after),
		NameNodes: hadoop.Properties{
			"dfs.journalnode.sync.interval": "1000",
			"dfs.ha.log-roll.period":        "-1", // Keep the last edits in an open segment, which only the old nodes have.
		},
	})
	check(t, p.ListJournals(before))
	for _, j := range p.Journals[:before] {
		check(t, j.Start(ctx))
	}
	check(t, p.NameNodes[0].Format(ctx))
	p.ActivateAndJoin()
	p.StartLoad(hacluster.LongPause, p.Addresses()...)
	p.AwaitOps(100)
	return addNodes(p, book, before)
}

// addNodes adds p.Journals[before:] to the configuration, starts those nodes, and makes them join.
func addNodes(p *hacluster.Pair, book *runbook, before int) *grownCluster {
	p.T.Helper()
	check(p.T, p.ListJournals(len(p.Journals)))
	g := &grownCluster{Pair: p}
	for _, j := range p.Journals[before:] {
		m := newMachine(p, book, j)
		check(p.T, m.systemctl("start", operator.JournalNodeService))
		g.added = append(g.added, m)
	}
	for _, m := range g.added {
		m.run("new-node")
	}
	g.active, g.standby = newNameNodeMachine(p, book, p.NameNodes[0]), newNameNodeMachine(p, book, p.NameNodes[1])
	return g
}

// awaitRefusedVote waits up to a minute for j to log that it rejected newEpoch as a wiped node, and reports whether it
// did.
func (g *grownCluster) awaitRefusedVote(j *hadoop.JournalNode) bool {
	for end := time.Now().Add(time.Minute); time.Now().Before(end) && g.Ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		for line := range strings.Lines(j.FullLog()) {
			if strings.Contains(line, "request refused") && strings.Contains(line, "op=newEpoch") &&
				strings.Contains(line, nodeset.WipedMessage) {
				return true
			}
		}
	}
	return false
}

// TestAddNodes_TwoToThree: two nodes become three without allow-vote, which is refused.
func TestAddNodes_TwoToThree(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, withoutAllowVote(2, 3))
}

// TestAddNodes_ThreeToFive: three nodes become five without allow-vote, which is refused.
func TestAddNodes_ThreeToFive(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, withoutAllowVote(3, 5))
}

func withoutAllowVote(before, after int) harness.Scenario {
	return func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		if harness.IsControlRun() {
			t.Skip("Java's nodes vote whatever they know")
		}
		g := newGrownCluster(t, ctx, site, readRunbook(t), before, after)
		if _, err := g.added[0].try("one-vote"); err == nil || !strings.Contains(err.Error(), "Instead, roll the edits") {
			t.Fatalf("allow-vote on a new node: %v", err)
		}
		check(t, g.added[0].node.Start(ctx))
		g.standby.run("new-list")
		g.active.run("old-list-ends", "take-over")
		check(t, g.NameNodes[1].WaitState(ctx, "active"))
		g.AwaitOps(50)
		g.active.run("grown")
		check(t, g.NameNodes[0].WaitState(ctx, "standby"))
		for _, j := range g.Journals[:(after-1)/2] { // The remaining majority includes all new nodes.
			j.Kill()
		}
		must(g.HAAdmin(ctx, "-failover", g.NameNodes[1].ID, g.NameNodes[0].ID))(t)
		check(t, g.NameNodes[0].WaitState(ctx, "active"))
		g.AwaitOps(50)
		g.StopLoad()
		g.RollAndAwaitStandby()
		g.CheckNamespaces()
	}
}

// TestAddNodes_BothVote: a NameNode loses acknowledged edits if allow-vote is forced on both new nodes. That is why
// the procedure runs it on only one.
func TestAddNodes_BothVote(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes vote whatever they know")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGrownCluster(t, ctx, site, readRunbook(t), 1, 3)
		g.added[0].run("one-vote")
		third := g.Journals[2]
		if _, err := g.added[1].try("one-vote"); err == nil || !strings.Contains(err.Error(), "without some acknowledged edits") {
			t.Fatalf("the second new node may vote, too: %v", err)
		}
		g.AllowVote(third)
		check(t, third.Start(ctx))
		g.standby.run("new-list")
		g.AwaitOps(100)
		g.active.run("old-list-ends")
		g.StopLoad()
		check(t, g.Journals[0].Pause(ctx))
		g.active.run("take-over")
		g.mustHaveLost(g.NameNodes[1])
	})
}

// TestAddNodes_OldList: acknowledged edits are lost if a NameNode keeps running with the old list of nodes. The
// first NameNode becomes standby instead of being stopped. The second writes while the old node stalls, and then dies.
// The first then becomes active again using only the old node.
func TestAddNodes_OldList(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("it is about the NameNodes")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGrownCluster(t, ctx, site, readRunbook(t), 1, 3)
		g.added[0].run("one-vote")
		g.standby.run("new-list")
		first, next, old := g.NameNodes[0], g.NameNodes[1], g.Journals[0]
		must(g.HAAdmin(ctx, "-failover", first.ID, next.ID))(t)
		check(t, next.WaitState(ctx, "active"))
		g.AwaitOps(50)
		check(t, old.Pause(ctx))
		g.AwaitOps(100)
		next.Kill()
		g.StopLoad()
		old.Resume()
		must(g.HAAdmin(ctx, "-transitionToActive", "--forceactive", first.ID))(t)
		g.mustHaveLost(first)
	})
}

// mustHaveLost waits until n is active and checks that it lacks some acknowledged operations.
func (g *grownCluster) mustHaveLost(n *hadoop.NameNode) {
	g.T.Helper()
	check(g.T, n.WaitState(g.Ctx, "active"))
	var v hacluster.Findings
	g.ExamineNamespace(&v, n)
	if v.Lost == 0 {
		g.T.Error("nothing was lost: this scenario shows nothing")
	}
	g.T.Logf("%d acknowledged operations are missing", v.Lost)
}
