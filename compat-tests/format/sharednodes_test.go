package format

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// sharedNodes starts three JournalNodes that are configured for two nameservices, and formats both nameservices.
func sharedNodes(t *testing.T, ctx context.Context, site *hadoop.Site) (ns1, ns2 *operator.Operator) {
	options := hadoop.ClusterOptions{
		Journals: hacluster.JournalKinds(site), Binary: harness.Binary(t), NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"},
	}
	var all []*operator.Operator
	for _, c := range must(site.Federation(operator.PrepareSite(t, site, options), nil, "ns1", "ns2"))(t) {
		all = append(all, operator.Of(&hacluster.Pair{Cluster: c, T: t, Ctx: ctx}))
	}
	ns1, ns2 = all[0], all[1]
	ns2.Neighbor = ns1
	for _, j := range ns1.Journals {
		check(t, j.Configure(ns2.Properties().With(ns1.Properties(), hadoop.Properties{"dfs.nameservices": "ns1,ns2"})))
	}
	check(t, ns1.StartJournals(ctx))
	for _, o := range all {
		check(t, o.Writer.Format(ctx))
	}
	return ns1, ns2
}

// TestAdvice_SharedNodes: undoing the format of one nameservice does not disturb the NameNode of another one on the
// same nodes.
func TestAdvice_SharedNodes(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ns1, ns2 := sharedNodes(t, ctx, site)
		for _, o := range []*operator.Operator{ns1, ns2} {
			check(t, o.StartNameNodes(ctx))
			o.Activate(o.Writer)
			o.WriteAcrossRoll()
		}
		ns2.FormatOnStandby()
		var writing sync.WaitGroup
		var done atomic.Bool
		writing.Go(func() {
			for ; !done.Load(); time.Sleep(100 * time.Millisecond) {
				if err := ns1.Write(1); err != nil {
					t.Errorf("the NameNode of ns1 has failed: %v", err)
					return
				}
			}
		})
		defer writing.Wait()
		defer done.Store(true)
		ns2.FollowAdvice()
	})
}

// TestAdvice_SharedNodesNoActive: with two nameservices, the steps that status recommends activate a NameNode of the
// correct nameservice.
func TestAdvice_SharedNodesNoActive(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{CI: "3.4.2", Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		_, ns2 := sharedNodes(t, ctx, site)
		check(t, ns2.Writer.Start(ctx))
		ns2.RunAdviceOnce("no NameNode is active")
		check(t, ns2.Write(1))
	})
}
