package compat_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestLostWritesAreFound: the checks of the HA tests detect a JournalNode that loses acknowledged edits when it is
// killed. The faulty node never syncs, but appears healthy until the kill.
func TestLostWritesAreFound(t *testing.T) {
	if isControlRun() {
		t.Skip("Java's JournalNode has no build that loses writes")
	}
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := newPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
			"dfs.ha.log-roll.period": "-1", // A roll would flush the edits that the node is meant to lose.
		}})
		faulty := p.Journals[1]
		faulty.Use(faultyBinary(t, site, "forget=64"))
		p.startManualHA()
		if !strings.Contains(faulty.FullLog(), "TEST BUILD") {
			t.Errorf("the faulty node does not log what it is: %s", faulty.Tail(10))
		}

		p.startLoad(gentlePause, p.Addresses()...)
		p.awaitOps(100)
		var killed findings
		p.examineKill(&killed, faulty)
		killed.mustHaveLost(t, "a JournalNode was killed")
		p.rejoin(faulty)
		p.stopLoad()

		var takeover findings
		last := p.loseQuorum(&takeover)
		takeover.mustHaveLost(t, "the quorum was lost")
		for _, n := range p.NameNodes {
			check(t, n.Stop())
		}
		p.stopsWithoutLoss(faulty)
		var edits findings
		p.examineEdits(&edits, last)
		edits.mustHaveLost(t, "the directories were read")
	})
}

// stopsWithoutLoss stops j gracefully and checks that its directory contains all edits that it acknowledged. This holds
// even for the faulty build.
func (p *pair) stopsWithoutLoss(j *hadoop.JournalNode) {
	p.t.Helper()
	written := must(j.Metrics(hadoop.JournalID))(p.t).LastWrittenTxID
	check(p.t, j.Stop())
	if last := p.newestSegment(j).Last; last < written {
		p.t.Errorf("%s was stopped in an orderly way and its directory ends at txid %d, acknowledged was %d",
			j.Name, last, written)
	}
}

// mustHaveLost fails the test unless acknowledged operations are missing. Other problems do not suffice.
func (v *findings) mustHaveLost(t *testing.T, when string) {
	t.Helper()
	t.Logf("when %s: %d problems, %d missing, the first: %q", when, len(v.problems), v.lost,
		v.problems[:min(2, len(v.problems))])
	if v.lost == 0 || len(v.problems) == 0 {
		t.Errorf("when %s, the oracle did not see that acknowledged operations were lost", when)
	}
}

// faultyBinary builds gojn with the given internal/testing/faultfs plan and returns the binary's path. It checks that
// --version marks this binary, but not the regular one, as a test build.
func faultyBinary(t *testing.T, site *hadoop.Site, plan string) string {
	t.Helper()
	path := filepath.Join(site.Dir, "faulty-journalnode")
	check(t, hadoop.BuildFaulty(t.Context(), path, plan))
	for binary, want := range map[string]bool{path: true, journalnode(t): false} {
		version := must(exec.CommandContext(t.Context(), binary, "--version").Output())(t)
		if got := strings.Contains(string(version), "TEST BUILD"); got != want {
			t.Errorf("%s says %q", binary, version)
		}
	}
	return path
}
