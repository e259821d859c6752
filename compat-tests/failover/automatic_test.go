package failover

import (
	"context"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestAutomaticFailover: the ZooKeeper failover controllers replace a killed active NameNode without losing an edit.
// The cluster is first converted to HA with -initializeSharedEdits. At the end, one JournalNode is killed under load
// and rejoins.
func TestAutomaticFailover(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, automaticFailover)
}

func automaticFailover(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true})
	writeWithoutHA(p, 300)

	check(t, p.ConfigureHA())
	check(t, p.StartJournals(ctx))
	must(p.NameNodes[0].Run(ctx, "-initializeSharedEdits", "-nonInteractive"))(t)
	check(t, p.StartZooKeeper(ctx))
	check(t, p.FormatZK(ctx))
	check(t, p.NameNodes[0].Start(ctx))
	check(t, p.StartController(0))
	check(t, p.StartDataNode(ctx, p.NameNodes[0]))
	check(t, p.NameNodes[0].WaitState(ctx, "active"))
	p.StartStandby()
	check(t, p.StartController(1))
	check(t, p.NameNodes[1].WaitDataNodes(ctx, 1))
	check(t, p.NameNodes[1].WaitState(ctx, "standby"))

	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	for range 2 {
		p.KillActive(func(*hadoop.NameNode, *hadoop.NameNode) {})
	}
	if p.Recovered == 0 {
		t.Error("no failover had an open segment to recover")
	}
	killJournal(p, p.Journals[2])
	p.StopLoad()
	p.CheckNothingLost()
}

// writeWithoutHA runs nn1 without HA, with edits in its local directory, until the clients have completed n operations.
func writeWithoutHA(p *hacluster.Pair, n int64) {
	p.T.Helper()
	single := p.NameNodes[0]
	check(p.T, p.ConfigureSingle())
	check(p.T, single.Format(p.Ctx))
	check(p.T, single.Start(p.Ctx))
	check(p.T, p.StartDataNode(p.Ctx, single))
	p.StartLoad(time.Millisecond, single.RPC)
	p.AwaitOps(n)
	p.StopLoad()
	check(p.T, p.DataNode.Stop())
	check(p.T, single.Stop())
}
