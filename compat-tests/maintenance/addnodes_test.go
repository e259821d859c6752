package maintenance

import (
	"context"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestAddNodes_OneToThree: the steps of change-nodes grow one JournalNode to three under load. A NameNode with the list of three writes
// while the first node stalls, and dies. The NameNode that still has the list of two then finds those edits.
func TestAddNodes_OneToThree(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		r := newRunbookCluster(t, ctx, site, 1, 3)
		g := r.beginChange(r.Journals[:1], r.Journals)
		g.do(g.followUntil("-transitionToActive"))
		g.do(g.followUntil("-transitionToActive"))
		withThree, withTwo := g.Roles()
		g.AwaitOps(50)

		check(t, g.Journals[0].Pause(ctx))
		g.AwaitOps(100)
		withThree.Kill()
		g.Journals[0].Resume()
		must(g.HAAdmin(ctx, "-transitionToActive", "--forceactive", withTwo.ID))(t)
		g.AwaitOps(50)

		g.follow()
		g.failOverWithoutOldNodes()
	})
}
