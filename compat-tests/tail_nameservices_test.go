package compat_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/workload"
)

// TestTail_WithBusyNameservice: the standby of an idle nameservice receives its last edit even after another
// nameservice has overflowed the cache, as with Java JournalNodes. No node knows that the edit is committed, and the
// cache has its default size.
func TestTail_WithBusyNameservice(t *testing.T) {
	on := releases{Long: "3.4.2"}
	t.Parallel()
	for _, release := range on.For(t) {
		on := func(name string, kind hadoop.Kind) {
			parallelCase(t, release.Version+" "+name, func(t *testing.T) {
				ctx := testContext(t)
				tailWithBusyNameservice(t, ctx, newSite(t, ctx, release), kind)
			})
		}
		if !isControlRun() {
			on("ours", hadoop.Ours)
		}
		on("Java", hadoop.Java)
	}
}

func tailWithBusyNameservice(t *testing.T, ctx context.Context, site *hadoop.Site, kind hadoop.Kind) {
	const busyBytes, editBytes = 40 << 20, 32_000
	options := hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{kind}, 3), Binary: journalnode(t),
		NameNodes: calmTailing.With(hadoop.Properties{"dfs.namenode.fs-limits.max-xattr-size": "32768"})}
	clusters := must(site.Federation(options, cacheKeys(nil), "quiet", "busy"))(t)
	check(t, clusters[0].StartJournals(ctx))
	activate := func(cluster *hadoop.Cluster) *damagedCluster {
		c := &damagedCluster{journalSet: journalSet{t: t, ctx: ctx, nodes: cluster.Journals},
			cluster: cluster, writer: cluster.NameNodes[0], next: cluster.NameNodes[1]}
		check(t, c.writer.Format(ctx))
		check(t, os.CopyFS(c.next.Directory(), os.DirFS(c.writer.Directory())))
		check(t, c.startActive(c.writer))
		return c
	}
	quiet, busy := activate(clusters[0]), activate(clusters[1])
	last := quiet.mkdir(quiet.writer, "/only")

	client := must(workload.Connect(busy.writer.RPC))(t)
	defer client.Close()
	for i := range busyBytes / editBytes {
		check(t, client.SetXAttr("/", "user.noise", fmt.Sprint(i, strings.Repeat("x", editBytes))))
	}

	check(t, quiet.next.Start(ctx))
	check(t, quiet.next.WaitTxID(ctx, last, tailTimeout))
	quiet.checkDirs(quiet.next, quiet.ackedDirs)
	if now := must(quiet.writer.LastTxID())(t); now != last {
		t.Errorf("the quiet nameservice has gone on from txid %d to %d: this shows nothing", last, now)
	}
}
