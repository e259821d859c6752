package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/admin/change"
)

// TestChangeNodes_EarlyFilesAndLostHost: in a move from ABC to ABD, the files already have ABD, and D votes. Only A and C have the last
// edits when C and the NameNodes die. The guide starts no NameNode with that list, and its way back keeps the edits although A is slow.
func TestChangeNodes_EarlyFilesAndLostHost(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		r := newRunbookCluster(t, ctx, site, 3, 4)
		a, b, c, d := r.Journals[0], r.Journals[1], r.Journals[2], r.Journals[3]
		g := r.beginChange(r.Journals[:3], []*hadoop.JournalNode{a, b, d})
		g.followUntil("getconf") // D has joined, and votes.
		r.StopLoad()

		b.Kill()
		var paths []string
		for i := range 9 {
			paths = append(paths, fmt.Sprint("/last", i))
			check(t, r.NameNodes[0].Mkdirs(ctx, paths[i]))
		}
		for _, p := range []*hadoop.Process{r.NameNodes[0].Process, r.NameNodes[1].Process, c.Process} {
			p.Kill()
		}
		g.setAllFiles(g.to)
		check(t, b.Start(ctx))

		if advice := g.ask(); advice.Question == nil {
			t.Errorf("the guide does not ask: %s", advice.Reason)
		} else if wayBack := uriOf(g.from); strings.Contains(advice.Question.Text, wayBack) {
			g.setAllFiles(g.from)
		} else {
			t.Fatalf("the question does not name %s", wayBack)
		}
		g.followUntil("-transitionToActive")
		check(t, a.Pause(ctx))
		defer time.AfterFunc(5*time.Second, a.Resume).Stop()
		next := r.NameNodes[1] // Its own directory lacks the edits.
		check(t, next.TransitionTo(ctx, "Active"))
		hacluster.RequirePaths(t, ctx, next, paths)
	})
}

func uriOf(nodes []*hadoop.JournalNode) string {
	return "qjournal://" + strings.ReplaceAll(addresses(nodes), " ", ";") + "/" + hadoop.JournalID
}

// setAllFiles writes a list into the site files of all NameNodes and nodes.
func (g *guidedChange) setAllFiles(nodes []*hadoop.JournalNode) {
	g.T.Helper()
	keys := hadoop.Properties{"dfs.namenode.shared.edits.dir": uriOf(nodes)}
	check(g.T, g.Reconfigure(keys))
	for _, m := range g.machines {
		check(g.T, m.node.Configure(g.nodeProperties().With(keys)))
	}
}

// TestChangeNodes_StandbyNotReady: the standby lacks blocks after its restart, and its ZKFC is dead. The guide quotes the NameNode's
// text on safe mode and stops rolling. It then has the ZKFC started, and fails over without restarting the active NameNode.
func TestChangeNodes_StandbyNotReady(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true,
			NameNodes: noRolls.With(hadoop.Properties{"dfs.namenode.safemode.threshold-pct": "1"})})
		r, book := &runbookCluster{Pair: p}, readRunbook(t)
		for _, j := range p.Journals {
			r.machines = append(r.machines, newMachine(p, book, j))
		}
		p.StartAutomaticHA()
		check(t, p.StartDataNode(ctx, p.AllNameNodes()...))
		p.RunScript(p.NameNodes[0], "seq 100 >file; hdfs dfs -put file /")
		p.Roll()
		p.DataNode.Kill()
		p.Controllers[1].Kill()
		active, standby := p.NameNodes[0], p.NameNodes[1]
		g := r.beginChange(p.Journals, p.Journals[:2])
		g.do(g.followUntil("restart hadoop-hdfs-namenode"))

		for began := time.Now(); ; time.Sleep(4 * time.Second) {
			check(t, active.Mkdirs(ctx, fmt.Sprint("/", time.Now().UnixNano())))
			advice := g.ask()
			if strings.Contains(advice.Reason, "needs additional") && strings.Contains(advice.Reason, "blocks are missing") {
				break
			}
			if g.do(advice); time.Since(began) > 2*time.Minute {
				t.Fatal("the guide does not name the cause")
			}
		}
		check(t, standby.SetSafeMode(ctx, false))

		advice := g.followUntil("systemctl")
		if !slices.ContainsFunc(advice.Next, func(s change.Step) bool { return s.Command == "systemctl start hadoop-hdfs-zkfc" }) {
			t.Fatalf("the guide does not start the ZKFC: %s", advice.Reason)
		}
		g.do(advice)
		g.do(g.followUntil("-failover"))
		check(t, standby.WaitState(ctx, "active"))
	})
}

// TestChangeNodes_JavaNodeWithOtherList: the guide restarts a Java JournalNode for its list only if that release reads the list.
func TestChangeNodes_JavaNodeWithOtherList(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours}, NameNodes: noRolls})
		r, book := &runbookCluster{Pair: p}, readRunbook(t)
		for _, j := range p.Journals {
			r.machines = append(r.machines, newMachine(p, book, j))
		}
		check(t, p.Journals[1].Configure(p.Properties().With(hadoop.Properties{"dfs.namenode.shared.edits.dir": uriOf(p.Journals[:2])})))
		p.StartManualHA()
		advice := r.beginChange(p.Journals, p.Journals[:2]).followUntil(" ")
		if restarts := strings.Contains(advice.Reason, "reads the list only when it starts"); restarts == strings.HasPrefix(site.Install.Release.Version, "2.") {
			t.Errorf("the first step: %s", advice.Reason)
		}
	})
}
