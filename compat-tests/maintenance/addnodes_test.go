package maintenance

import (
	"context"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
)

// TestAddNodes_OneToThree: the steps of change-nodes grow one JournalNode to three under load. The old node stalls during the
// failover, and the new active NameNode must wait for it, because no other node has the last edits. The former active NameNode then
// restarts with the new list and takes over without the old node.
func TestAddNodes_OneToThree(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes vote whatever they know")
	}
	harness.Run(t, harness.Releases{Long: "all"}, oneToThree)
}

func oneToThree(t *testing.T, ctx context.Context, site *hadoop.Site) {
	g := beginGrowth(t, ctx, site, 1, 3)
	takeOver := g.followUntil("-transitionToActive")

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
	g.do(takeOver)
	<-waited
	check(t, next.WaitState(ctx, "active"))
	g.AwaitOps(50)
	g.follow()

	old.Kill()
	must(g.HAAdmin(ctx, "-failover", next.ID, g.NameNodes[0].ID))(t)
	check(t, g.NameNodes[0].WaitState(ctx, "active"))
	g.AwaitOps(50)
	g.Rejoin(old)
	g.StopLoad()
	g.CheckNothingLost()
}

// beginGrowth starts a cluster under load on the first nodes, and returns the change that adds the others. No standby rolls the edit log,
// so the last edits are in an open segment, which only the old nodes have.
func beginGrowth(t *testing.T, ctx context.Context, site *hadoop.Site, before, after int) *guidedChange {
	t.Helper()
	r := newRunbookCluster(t, ctx, site, before, after)
	return r.beginChange(r.Journals[:before], r.Journals)
}

// awaitRefusedVote waits up to a minute for j to log that it rejected newEpoch as a wiped node, and reports whether it
// did.
func (g *guidedChange) awaitRefusedVote(j *hadoop.JournalNode) bool {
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

// TestAddNodes_TwoToThree: the steps of change-nodes grow two nodes to three without allow-vote, which is refused.
func TestAddNodes_TwoToThree(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, withoutAllowVote(2, 3))
}

// TestAddNodes_ThreeToFive: the steps of change-nodes grow three nodes to five without allow-vote, which is refused.
func TestAddNodes_ThreeToFive(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, withoutAllowVote(3, 5))
}

func withoutAllowVote(before, after int) harness.Scenario {
	return func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := beginGrowth(t, ctx, site, before, after)
		g.followUntil("restart hadoop-hdfs-namenode")
		g.mustRefuseVote(before, "Instead, roll the edits")
		g.follow()
		g.failOverWithoutOldNodes()
	}
}

// mustRefuseVote requires allow-vote to fail on the node with the given index.
func (g *guidedChange) mustRefuseVote(node int, reason string) {
	g.T.Helper()
	_, err := g.machines[node].shell(`journalnode allow-vote --reason test "$NS"`)
	if err == nil || !strings.Contains(err.Error(), reason) {
		g.T.Fatalf("allow-vote on %s: %v", g.Journals[node].Name, err)
	}
}

// TestAddNodes_BothVote: a NameNode loses acknowledged edits if allow-vote is forced on both new nodes. That is why
// change-nodes has it run on only one.
func TestAddNodes_BothVote(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes vote whatever they know")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := beginGrowth(t, ctx, site, 1, 3)
		g.RollAndAwaitStandby() // The clients' directories must survive, or the loss cannot be counted.
		stopActive := g.followUntil("stop hadoop-hdfs-namenode")
		third := g.Journals[2]
		g.mustRefuseVote(2, "without some acknowledged edits")
		check(t, third.Stop())
		g.AllowVote(third)
		check(t, third.Start(ctx))
		if advice := g.ask(); advice.Question == nil || !strings.Contains(advice.Reason, "lacks the last edits") {
			t.Errorf("change-nodes does not notice the second vote: %+v", advice)
		}
		g.AwaitOps(100)
		g.do(stopActive)
		g.StopLoad()
		check(t, g.Journals[0].Pause(ctx))
		must(g.HAAdmin(ctx, "-transitionToActive", "--forceactive", g.NameNodes[1].ID))(t)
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
		g := beginGrowth(t, ctx, site, 1, 3)
		g.followUntil("stop hadoop-hdfs-namenode")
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
func (g *guidedChange) mustHaveLost(n *hadoop.NameNode) {
	g.T.Helper()
	check(g.T, n.WaitState(g.Ctx, "active"))
	var v hacluster.Findings
	g.ExamineNamespace(&v, n)
	if v.Lost == 0 {
		g.T.Error("nothing was lost: this scenario shows nothing")
	}
	g.T.Logf("%d acknowledged operations are missing", v.Lost)
}
