package maintenance

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestRemoveNodes: the steps of change-nodes shrink five JournalNodes to three, and three to one, under load. Some of the remaining
// nodes have missed a segment and are not writing the open one. If the removed nodes are added again, it notices their old directories.
func TestRemoveNodes(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	on.For(t) // Skip the whole test, and not each subtest.
	t.Parallel()
	for _, nodes := range harness.Variants(0, [2]int{5, 3}, [2]int{3, 1}) {
		before, after := nodes[0], nodes[1]
		t.Run(fmt.Sprint(before, "to", after), func(t *testing.T) {
			harness.Run(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
				r := newRunbookCluster(t, ctx, site, before, before)
				r.leaveOut(r.Journals[:before/2])
				g := r.beginChange(r.Journals, r.Journals[:after])
				r.RequireUndisturbed("the nodes catch up", func() { g.followUntil("restart hadoop-hdfs-namenode") })
				g.follow()
				r.beginChange(g.to, g.from).mustAskAboutDirectory()
				g.failOverWithoutOldNodes()
			})
		})
	}
}

// mustAskAboutDirectory starts the first new node, requires change-nodes to ask about its directory, and stops it again.
func (g *guidedChange) mustAskAboutDirectory() {
	g.T.Helper()
	g.do(g.ask())
	if advice := g.ask(); advice.Question == nil || !strings.Contains(advice.Reason, "from an earlier time") {
		g.T.Errorf("change-nodes does not notice the old directory: %+v", advice)
	}
	check(g.T, g.to[len(g.from)].Stop())
}

// TestMoveNode: the steps of change-nodes replace the third node with a fourth under load. The functions in namenode-functions.sh tell the
// two lists apart too.
func TestMoveNode(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		r := newRunbookCluster(t, ctx, site, 3, 4)
		r.leaveOut(r.Journals[:1])
		g := r.beginChange(r.Journals[:3], []*hadoop.JournalNode{r.Journals[0], r.Journals[1], r.Journals[3]})
		functions := fmt.Sprintf(". '%s/packaging/namenode-functions.sh'; NODES='%s'; has_list %s",
			must(hadoop.RepositoryRoot())(t), addresses(g.to), r.NameNodes[1].HTTP)
		r.RequireUndisturbed("the new node joins", func() { g.followUntil("restart hadoop-hdfs-namenode") })
		if _, err := r.machines[0].shell(functions); err == nil || !strings.Contains(err.Error(), "has another list: qjournal") {
			t.Errorf("a NameNode with the old list: %v", err)
		}
		g.follow()
		if harness.IsLongRun() {
			must(r.machines[0].shell(functions + "; safe_mode_ends"))(t)
		}
		g.failOverWithoutOldNodes()
	})
}

// leaveOut keeps the nodes down across a roll, so that they lack a finalized segment and are excluded from the open
// one.
func (r *runbookCluster) leaveOut(nodes []*hadoop.JournalNode) {
	r.T.Helper()
	for _, j := range nodes {
		j.Kill()
	}
	r.AwaitOps(30)
	r.RollAndAwaitStandby()
	for _, j := range nodes {
		check(r.T, j.Start(r.Ctx))
	}
	r.AwaitOps(30)
}
