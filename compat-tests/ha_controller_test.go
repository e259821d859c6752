package compat_test

import (
	"context"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// TestHA_AutomaticFailover: the ZooKeeper failover controllers replace a killed active NameNode without losing an edit.
// The cluster is first converted to HA with -initializeSharedEdits. At the end, one JournalNode is killed under load
// and rejoins.
func TestHA_AutomaticFailover(t *testing.T) {
	onReleases(t, releases{CI: "3.4.2", Long: "all"}, automaticFailover)
}

func automaticFailover(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true})
	p.writeWithoutHA(300)

	check(t, p.ConfigureHA())
	check(t, p.StartJournals(ctx))
	must(p.NameNodes[0].Run(ctx, "-initializeSharedEdits", "-nonInteractive"))(t)
	check(t, p.StartZooKeeper(ctx))
	check(t, p.FormatZK(ctx))
	check(t, p.NameNodes[0].Start(ctx))
	check(t, p.StartController(0))
	check(t, p.StartDataNode(ctx, p.NameNodes[0]))
	check(t, p.NameNodes[0].WaitState(ctx, "active"))
	p.startStandby()
	check(t, p.StartController(1))
	check(t, p.NameNodes[1].WaitDataNodes(ctx, 1))
	check(t, p.NameNodes[1].WaitState(ctx, "standby"))

	p.startLoad(gentlePause, p.Addresses()...)
	for range 2 {
		p.killActive(func(*hadoop.NameNode, *hadoop.NameNode) {})
	}
	if p.recovered == 0 {
		t.Error("no failover had an open segment to recover")
	}
	p.killJournal(p.Journals[2])
	p.stopLoad()
	p.checkNothingLost()
}

// writeWithoutHA runs nn1 without HA, with edits in its local directory, until the clients have completed n operations.
func (p *pair) writeWithoutHA(n int64) {
	p.t.Helper()
	single := p.NameNodes[0]
	check(p.t, p.ConfigureSingle())
	check(p.t, single.Format(p.ctx))
	check(p.t, single.Start(p.ctx))
	check(p.t, p.StartDataNode(p.ctx, single))
	p.startLoad(time.Millisecond, single.RPC)
	p.awaitOps(n)
	p.stopLoad()
	check(p.t, p.DataNode.Stop())
	check(p.t, single.Stop())
}
