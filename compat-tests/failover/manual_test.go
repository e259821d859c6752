package failover

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// Before the first failover, the clients perform at least loadOperations operations, spread over the given number of
// rolls.
const (
	loadOperations = 2400
	rolls          = 4
)

// TestManualFailover: a NameNode pair with three JournalNodes fails over manually without losing an edit. Formatting
// succeeds only when all three nodes are up. Four clients write through several rolls, two kills of the active
// NameNode, and two graceful failovers.
func TestManualFailover(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "2.7.7", Long: "all 2.10.2 3.1.4 3.3.6 3.4.3"}, manualFailover)
}

// TestFailoverOnEachRelease: on each release that the README names, the standby takes over from a killed NameNode with all edits. Each
// runs on the JDK that its sites have.
func TestFailoverOnEachRelease(t *testing.T) {
	on := harness.Releases{Long: "2.7.7-jdk8 2.10.2-jdk8 3.1.4-jdk8 3.3.6-jdk8 3.4.2 3.4.3 3.5.0", Each: true}
	harness.Run(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		p.StartManualHA()
		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		p.KillActive(func(_, next *hadoop.NameNode) {
			must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID))(t)
		})
		p.StopLoad()
		p.CheckNothingLost()
	})
}

func manualFailover(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	requireFormatRefused(p)
	check(t, p.NameNodes[0].Format(ctx))
	p.ActivateAndJoin()

	idle := residentBytes(p)
	p.StartLoad(0, p.Addresses()...)
	for range rolls {
		p.AwaitOps(loadOperations / rolls)
		must(p.DFSAdmin(ctx, "-rollEdits"))(t)
	}
	p.StopLoad()
	if _, unknown := p.History.Counts(); unknown != 0 {
		t.Errorf("%d operations failed although nothing was killed", unknown)
	}
	t.Logf("resident memory of the largest JournalNode: %d KiB idle, %d KiB under load", idle>>10, residentBytes(p)>>10)
	p.RollAndAwaitStandby()

	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.KillActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	p.KillActive(func(_, next *hadoop.NameNode) {
		must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID))(t)
	})
	if p.Recovered == 0 {
		t.Error("no failover had an open segment to recover")
	}
	for range 2 {
		p.AwaitOps(100)
		active, standby := p.Roles()
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
	}
	p.AwaitOps(100)
	p.StopLoad()
	p.CheckNothingLost()
}

// requireFormatRefused checks that formatting fails with Hadoop's usual message, and creates no journal, while one of
// three JournalNodes is down. It leaves all three running.
func requireFormatRefused(p *hacluster.Pair) {
	p.T.Helper()
	check(p.T, p.StartJournals(p.Ctx))
	check(p.T, p.Journals[2].Stop())
	output, err := p.NameNodes[0].Run(p.Ctx, "-format", "-nonInteractive", "-clusterId", hadoop.ClusterID)
	var failed *hadoop.CommandError
	if !errors.As(err, &failed) || !strings.Contains(output, "Unable to check if JNs are ready for formatting") {
		p.T.Fatalf("format with one JournalNode down: %v", err)
	}
	for _, j := range p.Journals {
		if _, err := os.Stat(j.Current(hadoop.JournalID)); !errors.Is(err, os.ErrNotExist) {
			p.T.Errorf("the refused format left %s (%v)", j.Current(hadoop.JournalID), err)
		}
	}
	check(p.T, p.Journals[2].Start(p.Ctx))
}

// residentBytes returns the largest VmRSS among the JournalNodes.
func residentBytes(p *hacluster.Pair) int64 {
	p.T.Helper()
	var most int64
	for _, j := range p.Journals {
		most = max(most, must(j.ResidentBytes())(p.T))
	}
	return most
}
