package failover

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
)

// TestRequestForPurgedEdits: the nodes report a NameNode that requests purged edits only if its fsimage is too old, and only
// until it is bootstrapped. When checkpoints purge by segment count, healthy NameNodes routinely request purged edits,
// and that must not degrade a node.
func TestRequestForPurgedEdits(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, gapInEditLog)
}

func gapInEditLog(t *testing.T, ctx context.Context, site *hadoop.Site) {
	u := newPurgeCluster(hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.namenode.checkpoint.txns":                   "100",
		"dfs.namenode.checkpoint.check.period":           "1",
		"dfs.namenode.num.extra.edits.retained":          "200",
		"dfs.namenode.max.extra.edits.segments.retained": "0",
		"dfs.ha.log-roll.period":                         "1",
	}}))
	const line = "a NameNode asks for edits that are purged"
	naming := func() (nodes int) {
		for _, j := range u.Journals {
			var h health.Node
			_, body := nodetest.Get(t, "http://"+j.HTTP+"/health")
			check(t, json.Unmarshal([]byte(body), &h))
			if !h.JournalsOK() || h.Journals[0].LastPurge.IsZero() {
				t.Errorf("%s: %s", j.Name, body)
			}
			nodes += len(h.Journals[0].AskedForPurged)
		}
		return nodes
	}
	u.StartManualHA()
	u.StartLoad(shortPause, u.Addresses()...)
	u.awaitPurges(5)
	u.StopLoad()
	active, standby := u.Roles()
	check(t, standby.Stop())
	for _, j := range u.Journals {
		if log := j.FullLog(); strings.Contains(log, line) || strings.Contains(log, "level=ERROR") || naming() > 0 {
			t.Fatalf("%s, of a healthy pair:\n%s", j.Name, log)
		}
	}

	for _, args := range []string{"-safemode enter", "-saveNamespace", "-saveNamespace", "-saveNamespace", "-safemode leave"} {
		must(u.DFSAdmin(ctx, append([]string{"-fs", "hdfs://" + active.RPC}, strings.Fields(args)...)...))(t)
	}
	if err := standby.Start(ctx); err == nil || !strings.Contains(standby.FullLog(), "gap in the edit log") {
		t.Fatalf("the standby has found no gap: %v", err)
	}
	if nodes := naming(); nodes < 2 {
		t.Errorf("%d nodes name the standby", nodes)
	}
	must(standby.Run(ctx, "-bootstrapStandby", "-force", "-nonInteractive"))(t)
	check(t, standby.Start(ctx))
	nodetest.Poll(t, "no node names the standby", func() bool { return naming() == 0 })
}
