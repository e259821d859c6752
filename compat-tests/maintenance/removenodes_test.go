package maintenance

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestRemoveNodes: the commands under "Remove nodes" in docs/operations.md shrink five JournalNodes to three, and
// three to one, under load. Some of the remaining nodes have missed a segment and are not writing the open one.
func TestRemoveNodes(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	on.For(t) // Skip the whole test, and not each subtest.
	for _, nodes := range [][2]int{{5, 3}, {3, 1}} {
		before, after := nodes[0], nodes[1]
		t.Run(fmt.Sprint(before, "to", after), func(t *testing.T) {
			harness.Run(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
				r := newRunbookCluster(t, ctx, site, before, before)
				spare := before / 2
				r.leaveOut(r.Journals[:spare])
				r.retire(r.machines[before-spare:])
				leaving := r.Journals[after:]
				r.relist(r.Journals[:after])
				r.machines[0].run("all-segments")
				r.handOver()
				for _, j := range leaving {
					j.Kill()
				}
				r.finish()
			})
		})
	}
}

// TestMoveNode: the commands under "Move a node to another host name" in docs/operations.md replace the third node
// with a fourth under load.
func TestMoveNode(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		r := newRunbookCluster(t, ctx, site, 3, 4)
		r.leaveOut(r.Journals[:1])
		r.retire(r.machines[2:3])
		r.relist([]*hadoop.JournalNode{r.Journals[0], r.Journals[1], r.Journals[3]})
		r.machines[3].setUp("new-name")
		// The number of nodes is the same with either list.
		_, err := r.machines[0].shell(`has_list "$STANDBY_WEB"`)
		if err == nil || !strings.Contains(err.Error(), "has another list: qjournal") {
			t.Errorf("a NameNode with the old list: %v", err)
		}
		r.handOver()
		r.machines[0].run("all-segments")
		r.finish()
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

// retire follows the runbook to stop the given nodes permanently. The old quorum must be able to do without them.
func (r *runbookCluster) retire(machines []*machine) {
	r.T.Helper()
	r.RequireUndisturbed("nodes are stopped for good", func() {
		machines[0].run("all-segments")
		for _, m := range machines {
			m.run("retire")
		}
		machines[0].run("last-edits")
	})
}

// relist configures the NameNodes and the given nodes to use those nodes as the quorum.
func (r *runbookCluster) relist(nodes []*hadoop.JournalNode) {
	r.T.Helper()
	r.Journals = nodes
	check(r.T, r.ListJournals(len(nodes)))
	for _, j := range nodes {
		check(r.T, j.Configure(r.Properties()))
	}
}

// handOver gives both NameNodes the new list, and leaves the second one active.
func (r *runbookCluster) handOver() {
	r.T.Helper()
	book := r.machines[0].book
	newNameNodeMachine(r.Pair, book, r.NameNodes[1]).run("new-list")
	newNameNodeMachine(r.Pair, book, r.NameNodes[0]).run("hand-over")
	check(r.T, r.NameNodes[1].WaitState(r.Ctx, "active"))
	r.MarkFailoverDone()
}

// finish fails over and checks that no acknowledged operation is missing. If there are several JournalNodes, it first
// restarts them and kills the first one.
func (r *runbookCluster) finish() {
	r.T.Helper()
	if len(r.Journals) > 1 {
		r.RequireUndisturbed("the nodes get the new list", func() { r.machines[0].run("restart") })
		r.Journals[0].Kill()
	}
	must(r.HAAdmin(r.Ctx, "-failover", r.NameNodes[1].ID, r.NameNodes[0].ID))(r.T)
	check(r.T, r.NameNodes[0].WaitState(r.Ctx, "active"))
	r.AwaitOps(50)
	r.StopLoad()
	r.RollAndAwaitStandby()
	r.CheckNamespaces()
}
