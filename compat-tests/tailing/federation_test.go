package tailing

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/workload"
)

// TestTail_WithBusyNameservice: the standby of an idle nameservice receives its last edit even after another
// nameservice has overflowed the cache, as with Java JournalNodes. No node knows that the edit is committed, and the
// cache has its default size.
func TestTail_WithBusyNameservice(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	t.Parallel()
	for _, release := range on.WithRepeats(t) {
		runWith := func(name string, kind hadoop.Kind) {
			harness.ParallelCase(t, release.Version+" "+name, func(t *testing.T) {
				ctx := harness.Context(t)
				tailWithBusyNameservice(t, ctx, harness.NewSite(t, ctx, release), kind)
			})
		}
		if !harness.IsControlRun() && !on.IsRepeat(t, release) {
			runWith("ours", hadoop.Ours)
		}
		if harness.IsSoakRun() || harness.IsControlRun() {
			runWith("Java", hadoop.Java)
		}
	}
}

func tailWithBusyNameservice(t *testing.T, ctx context.Context, site *hadoop.Site, kind hadoop.Kind) {
	const busyBytes, editBytes = 40 << 20, 32_000
	options := hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{kind}, 3), Binary: harness.Binary(t),
		NameNodes: hacluster.ThrottledTailing.With(hadoop.Properties{"dfs.namenode.fs-limits.max-xattr-size": "32768"})}
	clusters := must(site.Federation(options, cacheKeys(nil), "quiet", "busy"))(t)
	check(t, clusters[0].StartJournals(ctx))
	for _, c := range clusters {
		writer := c.NameNodes[0]
		check(t, writer.Format(ctx))
		check(t, os.CopyFS(c.NameNodes[1].Directory(), os.DirFS(writer.Directory())))
		check(t, writer.Start(ctx))
		check(t, writer.TransitionTo(ctx, "Active"))
	}
	quiet, standby, busy := clusters[0].NameNodes[0], clusters[0].NameNodes[1], clusters[1].NameNodes[0]
	check(t, quiet.Mkdirs(ctx, "/only"))
	last := must(quiet.LastTxID())(t)

	client := must(workload.Connect(busy.RPC))(t)
	defer client.Close()
	for i := range busyBytes / editBytes {
		check(t, client.SetXAttr("/", "user.noise", fmt.Sprint(i, strings.Repeat("x", editBytes))))
	}

	check(t, standby.Start(ctx))
	check(t, standby.WaitTxID(ctx, last, hacluster.TailTimeout))
	hacluster.RequirePaths(t, ctx, standby, []string{"/only"})
	if now := must(quiet.LastTxID())(t); now != last {
		t.Errorf("the quiet nameservice has gone on from txid %d to %d: this shows nothing", last, now)
	}
}
