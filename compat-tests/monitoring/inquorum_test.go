package monitoring

import (
	"context"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestInQuorumAfterRestart: /in-quorum of a restarted node succeeds only once the node accepts the NameNode's edits again. The
// three nodes, one of which runs Java, are restarted in turn while the NameNode is idle.
func TestInQuorumAfterRestart(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, inQuorum)
}

func inQuorum(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if harness.IsControlRun() {
		t.Skip("Java's JournalNode has no /in-quorum")
	}
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		Journals:  []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours},
		NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"}, // only the test rolls
	})
	p.ConfigurePeers(nil)
	p.StartManualHA()
	writer := p.Active()
	for _, j := range p.Journals {
		before := must(writer.LastTxID())(t)
		check(t, j.Stop())
		check(t, j.Start(ctx))
		if j.Kind == hadoop.Ours {
			p.AwaitQuorum(j, false, "may have the active NameNode's segment open")
		}
		p.Roll()
		if j.Kind == hadoop.Ours {
			p.AwaitQuorum(j, true, "is open here")
			continue
		}
		for end := time.Now().Add(time.Minute); p.NewestSegment(j).First <= before; time.Sleep(50 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s is not in the segment behind txid %d", j.Name, before)
			}
		}
	}
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(50)
	p.StopLoad()
	if now := p.Active(); now != writer || !writer.Running() {
		t.Errorf("%s writes, %s did", now.ID, writer.ID)
	}

	must(p.HAAdmin(ctx, "-transitionToStandby", writer.ID))(t)
	j := p.Journals[0]
	check(t, j.Stop())
	check(t, j.Start(ctx))
	p.AwaitQuorum(j, true, "no NameNode is writing")
	if !p.NewestSegment(p.Journals[1]).InProgress { // A NameNode that steps down may drop its finalize call to a lagging node.
		p.AwaitQuorum(j, true, "no NameNode is writing: 3 of 3 nodes")
	}
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", writer.ID))(t)
	check(t, writer.WaitState(ctx, "active"))
	p.AwaitQuorum(j, true, "is open here")
	p.CheckNothingLost()
}
