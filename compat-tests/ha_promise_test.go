package compat_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestHA_PromisedEpochTooHigh: a node whose promised epoch exceeds the writer's reports that, and rejoins after one
// failover even if it is the last to respond to the new writer. One of its peers is a Java JournalNode.
func TestHA_PromisedEpochTooHigh(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2"}, promisedEpochTooHigh)
}

func promisedEpochTooHigh(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if isControlRun() {
		t.Skip("Java's JournalNode passes no promise on")
	}
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours}})
	p.configurePeers(nil)
	p.startManualHA()
	p.startLoad(gentlePause, p.Addresses()...)
	j := p.Journals[2]
	for round, more := range []int{1000, 1, 1000, 2} {
		p.awaitOps(20)
		p.raisePromisedEpoch(j, more)
		p.awaitQuorum(j, false, "No roll ends that, one election does")

		active, standby := p.roles()
		unheard := round%2 == 0 // In these rounds the node cannot respond in time.
		if unheard {
			check(t, j.Stop())
		}
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
		check(t, standby.WaitState(ctx, "active"))
		if unheard {
			check(t, j.Start(ctx))
			p.roll()
		}
		p.awaitQuorum(j, true, "is open here")
	}
	p.stopLoad()
	p.checkNothingLost()
}

func (p *pair) raisePromisedEpoch(j *hadoop.JournalNode, more int) {
	p.t.Helper()
	file := filepath.Join(j.Current(hadoop.JournalID), "last-promised-epoch")
	check(p.t, j.Stop())
	promised := must(strconv.Atoi(strings.TrimSpace(string(must(os.ReadFile(file))(p.t)))))(p.t)
	check(p.t, os.WriteFile(file, fmt.Appendln(nil, promised+more), 0o644))
	check(p.t, j.Start(p.ctx))
	p.roll()
}

// TestHA_PromisedEpochTooHighWithJavaPeers: a node with too high a promised epoch and two Java peers rejoins after the
// steps that it recommends. Meanwhile, status discovers the journal from those peers, although its configuration names
// a different journal.
func TestHA_PromisedEpochTooHighWithJavaPeers(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2"}, promisedAmongJava)
}

func promisedAmongJava(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if isControlRun() {
		t.Skip("Java's JournalNode has no /in-quorum")
	}
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Ours}})
	p.configurePeers(nil)
	p.startManualHA()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(20)
	j, spared := p.Journals[2], p.Journals[0]
	p.raisePromisedEpoch(j, 1000)
	p.awaitQuorum(j, false, "among the first to answer")
	p.stopLoad()

	args := []string{"status", "--timeout", "1m", "-Ddfs.namenode.shared.edits.dir=qjournal://" + spared.RPC + ";" + p.Journals[1].RPC + "/other",
		"--url", "http://" + spared.HTTP, "--url", "http://" + p.Journals[1].HTTP}
	if out, _ := exec.CommandContext(ctx, journalnode(t), args...).CombinedOutput(); !strings.Contains(string(out), hadoop.JournalID+": 2 of 2 nodes") {
		t.Errorf("%s", out)
	}

	for _, n := range p.NameNodes {
		check(t, n.Stop())
	}
	check(t, spared.Stop())
	for _, n := range p.NameNodes {
		check(t, n.Start(ctx))
	}
	must(p.HAAdmin(ctx, "-transitionToActive", p.NameNodes[0].ID))(t)
	p.awaitQuorum(j, true, "is open here")
	check(t, spared.Start(ctx))
	p.roll()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(20)
	p.stopLoad()
	p.checkNothingLost()
}
