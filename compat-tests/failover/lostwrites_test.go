package failover

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestLostWritesAreFound: the checks of the HA tests detect a JournalNode that loses acknowledged edits when it is
// killed. The faulty node never syncs, but appears healthy until the kill.
func TestLostWritesAreFound(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's JournalNode has no build that loses writes")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
			"dfs.ha.log-roll.period": "-1", // A roll would flush the edits that the node is meant to lose.
		}})
		faulty := p.Journals[1]
		faulty.Use(harness.FaultyBinary(t, site, "forget=64"))
		p.StartManualHA()
		if !strings.Contains(faulty.FullLog(), "TEST BUILD") {
			t.Errorf("the faulty node does not log what it is: %s", faulty.Tail(10))
		}

		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		p.AwaitOps(100)
		var killed hacluster.Findings
		examineKill(p, &killed, faulty)
		mustHaveLost(t, &killed, "a JournalNode was killed")
		p.Rejoin(faulty)
		p.StopLoad()

		var takeover hacluster.Findings
		last := loseQuorum(p, &takeover)
		mustHaveLost(t, &takeover, "the quorum was lost")
		for _, n := range p.NameNodes {
			check(t, n.Stop())
		}
		stopsWithoutLoss(p, faulty)
		var edits hacluster.Findings
		p.ExamineEdits(&edits, last)
		mustHaveLost(t, &edits, "the directories were read")
	})
}

// stopsWithoutLoss stops j gracefully and checks that its directory contains all edits that it acknowledged. This holds
// even for the faulty build.
func stopsWithoutLoss(p *hacluster.Pair, j *hadoop.JournalNode) {
	p.T.Helper()
	written := must(j.Metrics(hadoop.JournalID))(p.T).LastWrittenTxID
	check(p.T, j.Stop())
	if last := p.NewestSegment(j).Last; last < written {
		p.T.Errorf("%s was stopped in an orderly way and its directory ends at txid %d, acknowledged was %d",
			j.Name, last, written)
	}
}

// mustHaveLost fails the test unless acknowledged operations are missing. Other problems do not suffice.
func mustHaveLost(t *testing.T, v *hacluster.Findings, when string) {
	t.Helper()
	t.Logf("when %s: %d problems, %d missing, the first: %q", when, len(v.Problems), v.Lost,
		v.Problems[:min(2, len(v.Problems))])
	if v.Lost == 0 || len(v.Problems) == 0 {
		t.Errorf("when %s, the oracle did not see that acknowledged operations were lost", when)
	}
}
