package compat_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// A mix is a quorum of both gojn and Java JournalNodes.
type mix struct {
	name     string // "<number of gojn nodes>+<number of Java nodes>"
	journals []hadoop.Kind
}

// mixes returns the two mixed quorums. In the scenarios, the third and first nodes download missed edits from the
// second, so Java downloads from gojn in one quorum and gojn from Java in the other.
func mixes() []mix {
	return []mix{
		{"1+2", []hadoop.Kind{hadoop.Java, kindUnderTest(), hadoop.Java}},
		{"2+1", []hadoop.Kind{kindUnderTest(), hadoop.Java, kindUnderTest()}},
	}
}

// streamMixes returns the mixed quorums for scenarios in which the third node downloads from the first.
func streamMixes() []mix {
	return []mix{
		{"1+2", []hadoop.Kind{kindUnderTest(), hadoop.Java, hadoop.Java}},
		{"2+1", []hadoop.Kind{hadoop.Java, kindUnderTest(), kindUnderTest()}},
	}
}

// mixedScenario is a scenario that other tests run on three nodes of one kind.
type mixedScenario struct {
	name     string
	run      scenario
	mixes    []mix
	releases []hadoop.Release
}

// mixedScenarios returns the scenarios to run on mixed quorums. It omits TestHA_Upgrade, whose quorum is already mixed,
// and TestHA_UpgradeKills, which requires equal directories after each rollback, when Java JournalNodes forget their
// promises.
func mixedScenarios(every []hadoop.Release) []mixedScenario {
	since3 := slices.DeleteFunc(slices.Clone(every), func(r hadoop.Release) bool { return strings.HasPrefix(r.Version, "2.") })
	return []mixedScenario{
		{"SameBytes", sameBytes, mixes(), every},
		{"ByHand", manualFailover, mixes(), every},
		{"ByController", automaticFailover, mixes(), every},
		{"JournalsKilled", journalsKilled, mixes(), every},
		{"QuorumLost", quorumLost, mixes(), every},
		{"Recovery", recoveredSegments, mixes(), every},
		{"Downloads", downloads, streamMixes(), every},
		{"SplitBrain", splitBrain, mixes(), every},
		{"SplitBrainByController", splitBrainByController, mixes(), every},
		{"Checkpoints", checkpoints, mixes(), every},
		{"InProgressTailing", inProgressTailing, mixes(), since3},
	}
}

// TestHA_MixedQuorum: two gojn nodes and one Java JournalNode behave like a uniform quorum. The scenarios come from
// other tests.
func TestHA_MixedQuorum(t *testing.T) { runMixed(t, releases{Long: "all"}, "2+1") }

// TestHA_MixedMinority: one gojn node and two Java JournalNodes behave like a uniform quorum.
func TestHA_MixedMinority(t *testing.T) { runMixed(t, releases{Long: "all"}, "1+2") }

// runMixed runs each scenario on the mixed quorum with the given name.
func runMixed(t *testing.T, on releases, name string) {
	t.Parallel()
	for _, s := range mixedScenarios(on.For(t)) {
		m := s.mixes[slices.IndexFunc(s.mixes, func(m mix) bool { return m.name == name })]
		for _, release := range s.releases {
			t.Run(strings.Join([]string{s.name, m.name, release.Version}, "/"), func(t *testing.T) {
				t.Parallel()
				ctx := testContext(t)
				site := newSite(t, ctx, release)
				site.Journals = m.journals
				s.run(t, ctx, site)
			})
		}
	}
}

// TestHA_MixedUpgrade: an upgrade succeeds with one gojn node and two Java JournalNodes. The steps are those of
// TestHA_Upgrade.
func TestHA_MixedUpgrade(t *testing.T) {
	all := releases{Long: "all"}.For(t)
	t.Parallel()
	for _, way := range upgradePaths(all) {
		t.Run(way[0].Version+"-"+way[1].Version, func(t *testing.T) {
			t.Parallel()
			runUpgradeCycle(newUpgrade(t, way, kindUnderTest(), hadoop.Java, hadoop.Java))
		})
	}
}

// sameBytes checks that the nodes of a mixed quorum store byte-identical segments, even after a recovery. A node that
// lagged when the writer died may lack the segment before the recovered one, but no later segment.
func sameBytes(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.startManualHA()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(300)
	recovered := p.killActive(func(dead, next *hadoop.NameNode) {
		must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t)
	})
	p.stopLoad()
	p.checkNothingLost()

	copies, left := oracle.WithoutStraggler(p.directories(), recovered)
	if left > 0 {
		t.Logf("a node was still behind in the segment %d when the writer died", left)
	}
	for i, other := range copies[1:] {
		transactions, problems := oracle.CheckSame(copies[0], other)
		report(t, "directories", problems)
		t.Logf("%s (%s) and %s (%s): %d transactions in %d segments are the same", copies[0].Node, p.Journals[0].Kind,
			other.Node, p.Journals[i+1].Kind, transactions, len(other.Segments))
	}
	after := slices.IndexFunc(copies[0].Segments, func(s oracle.Segment) bool { return s.First > recovered && !s.InProgress })
	if recovered > 0 && (after < 1 || copies[0].Segments[after-1].First != recovered) {
		t.Errorf("the recovered segment %d and a finalized one behind it are not both there: this shows nothing", recovered)
	}
}

// TestTail_MixedQuorum: tailing the open segment works with a mix of gojn and Java JournalNodes. In the Nodes scenario,
// the first node lags, the second is slow, and the third is paused. Each runs gojn in one quorum and Java in the other.
func TestTail_MixedQuorum(t *testing.T) {
	on := releases{Long: "3.4.2 3.5.0"}
	t.Parallel()
	scenarios := map[string]scenario{"Observer": tailObserver, "Nodes": tailNodes, "CutOff": tailCutOff}
	for name, run := range scenarios {
		for _, m := range mixes() {
			for _, release := range on.For(t) {
				t.Run(strings.Join([]string{name, m.name, release.Version}, "/"), func(t *testing.T) {
					t.Parallel()
					ctx := testContext(t)
					site := newSite(t, ctx, release)
					site.Journals = m.journals
					run(t, ctx, site)
				})
			}
		}
	}
}
