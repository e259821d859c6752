package failover

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/scenarios"
)

// streamMixes returns the mixed quorums for scenarios in which the third node downloads from the first.
func streamMixes() []hacluster.Mix {
	return []hacluster.Mix{
		{Name: "1+2", Journals: []hadoop.Kind{harness.KindUnderTest(), hadoop.Java, hadoop.Java}},
		{Name: "2+1", Journals: []hadoop.Kind{hadoop.Java, harness.KindUnderTest(), harness.KindUnderTest()}},
	}
}

// mixedScenario is a scenario that other tests run on three nodes of one kind.
type mixedScenario struct {
	name     string
	run      harness.Scenario
	mixes    []hacluster.Mix
	releases []hadoop.Release
}

// mixedScenarios returns the scenarios to run on mixed quorums. It omits TestUpgrade_RollbackAndFinalize, whose quorum is already mixed,
// and TestUpgrade_NodeKilled, which requires equal directories after each rollback, when Java JournalNodes forget their
// promises.
func mixedScenarios(every []hadoop.Release) []mixedScenario {
	since3 := slices.DeleteFunc(slices.Clone(every), func(r hadoop.Release) bool { return strings.HasPrefix(r.Version, "2.") })
	// In these scenarios, nodes of different kinds must store, exchange or serve the same bytes.
	list := []mixedScenario{
		{"SameBytes", sameBytes, hacluster.Mixes(), every},
		{"Recovery", recoveredSegments, hacluster.Mixes(), every},
		{"Downloads", scenarios.Downloads, streamMixes(), every},
		{"InProgressTailing", scenarios.InProgressTailing, hacluster.Mixes(), since3},
	}
	if !harness.IsSoakRun() {
		return list
	}
	return append(list, []mixedScenario{
		{"ManualFailover", manualFailover, hacluster.Mixes(), every},
		{"AutomaticFailover", automaticFailover, hacluster.Mixes(), every},
		{"JournalsKilled", journalsKilled, hacluster.Mixes(), every},
		{"QuorumLost", quorumLost, hacluster.Mixes(), every},
		{"SplitBrain", splitBrain, hacluster.Mixes(), every},
		{"SplitBrainWithZKFC", splitBrainWithZKFC, hacluster.Mixes(), every},
		{"Checkpoints", checkpoints, hacluster.Mixes(), every},
	}...)
}

// TestMixedQuorum: a quorum with a majority of gojn nodes or of Java JournalNodes behaves like a uniform one. The scenarios come from
// other tests, and the releases take turns with the mixes.
func TestMixedQuorum(t *testing.T) {
	on := harness.Releases{Long: "all"}
	t.Parallel()
	for i, s := range mixedScenarios(on.For(t)) {
		for k, release := range s.releases {
			m := s.mixes[(i+k)%len(s.mixes)]
			t.Run(strings.Join([]string{s.name, m.Name, release.Version}, "/"), func(t *testing.T) {
				t.Parallel()
				ctx := harness.Context(t)
				site := harness.NewSite(t, ctx, release)
				site.Journals = m.Journals
				s.run(t, ctx, site)
			})
		}
	}
}

// sameBytes checks that the nodes of a mixed quorum store byte-identical segments, even after a recovery. A node that
// lagged when the writer died may lack the segment before the recovered one, but no later segment.
func sameBytes(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	p.StartManualHA()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(300)
	recovered := p.KillActive(func(dead, next *hadoop.NameNode) {
		must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t)
	})
	p.StopLoad()
	p.CheckNothingLost()

	copies, left := oracle.WithoutStraggler(p.Directories(), recovered)
	if left > 0 {
		t.Logf("a node was still behind in the segment %d when the writer died", left)
	}
	for i, other := range copies[1:] {
		transactions, problems := oracle.CheckSame(copies[0], other)
		harness.Report(t, "directories", problems)
		t.Logf("%s (%s) and %s (%s): %d transactions in %d segments are the same", copies[0].Node, p.Journals[0].Kind,
			other.Node, p.Journals[i+1].Kind, transactions, len(other.Segments))
	}
	after := slices.IndexFunc(copies[0].Segments, func(s oracle.Segment) bool { return s.First > recovered && !s.InProgress })
	if recovered > 0 && (after < 1 || copies[0].Segments[after-1].First != recovered) {
		t.Errorf("the recovered segment %d and a finalized one behind it are not both there: this shows nothing", recovered)
	}
}
