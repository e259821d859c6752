package compat_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// Before the first failover, the clients perform at least loadOperations operations, spread over the given number of
// rolls.
const (
	loadOperations = 2400
	rolls          = 4
)

// TestHA_ByHand: a NameNode pair with three JournalNodes fails over manually without losing an edit. Formatting
// succeeds only when all three nodes are up. Four clients write through several rolls, two kills of the active
// NameNode, and two graceful failovers.
func TestHA_ByHand(t *testing.T) {
	onReleases(t, releases{CI: "2.7.7", Long: "all 2.10.2 3.1.4 3.3.6 3.4.3"}, manualFailover)
}

func manualFailover(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.requireFormatRefused()
	check(t, p.NameNodes[0].Format(ctx))
	p.activateAndJoin()

	idle := p.residentBytes()
	p.startLoad(0, p.Addresses()...)
	for range rolls {
		p.awaitOps(loadOperations / rolls)
		must(p.DFSAdmin(ctx, "-rollEdits"))(t)
	}
	p.stopLoad()
	if _, unknown := p.history.Counts(); unknown != 0 {
		t.Errorf("%d operations failed although nothing was killed", unknown)
	}
	t.Logf("resident memory of the largest JournalNode: %d KiB idle, %d KiB under load", idle>>10, p.residentBytes()>>10)
	p.rollAndAwaitStandby()

	p.startLoad(gentlePause, p.Addresses()...)
	p.killActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	p.killActive(func(_, next *hadoop.NameNode) {
		must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID))(t)
	})
	if p.recovered == 0 {
		t.Error("no failover had an open segment to recover")
	}
	for range 2 {
		p.awaitOps(100)
		active, standby := p.roles()
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
	}
	p.awaitOps(100)
	p.stopLoad()
	p.checkNothingLost()
}

// requireFormatRefused checks that formatting fails with Hadoop's usual message, and creates no journal, while one of
// three JournalNodes is down. It leaves all three running.
func (p *pair) requireFormatRefused() {
	p.t.Helper()
	check(p.t, p.StartJournals(p.ctx))
	check(p.t, p.Journals[2].Stop())
	output, err := p.NameNodes[0].Run(p.ctx, "-format", "-nonInteractive", "-clusterId", hadoop.ClusterID)
	var failed *hadoop.CommandError
	if !errors.As(err, &failed) || !strings.Contains(output, "Unable to check if JNs are ready for formatting") {
		p.t.Fatalf("format with one JournalNode down: %v", err)
	}
	for _, j := range p.Journals {
		if _, err := os.Stat(j.Current(hadoop.JournalID)); !errors.Is(err, os.ErrNotExist) {
			p.t.Errorf("the refused format left %s (%v)", j.Current(hadoop.JournalID), err)
		}
	}
	check(p.t, p.Journals[2].Start(p.ctx))
}

// killActive kills the active NameNode under load, calls failover to activate the other one, and restarts the killed
// NameNode as a standby. The clients must make progress. It returns the first txid of the recovered segment, or 0.
func (p *pair) killActive(failover func(dead, next *hadoop.NameNode)) (recovered int64) {
	p.t.Helper()
	p.awaitOps(200)
	dead, next := p.roles()
	dead.Kill()
	open := p.openSegment()
	failover(dead, next)
	check(p.t, next.WaitState(p.ctx, "active"))
	p.awaitOps(200)
	p.requireRecovered(open)
	check(p.t, dead.Start(p.ctx))
	check(p.t, dead.WaitState(p.ctx, "standby"))
	return open
}

// residentBytes returns the largest VmRSS among the JournalNodes.
func (p *pair) residentBytes() int64 {
	p.t.Helper()
	var most int64
	for _, j := range p.Journals {
		most = max(most, must(j.ResidentBytes())(p.t))
	}
	return most
}
