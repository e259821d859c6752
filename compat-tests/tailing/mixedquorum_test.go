package tailing

import (
	"strings"
	"testing"

	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestTail_MixedQuorum: tailing the open segment works with a mix of gojn and Java JournalNodes. In the Nodes scenario,
// the first node lags, the second is slow, and the third is paused. Each runs gojn in one quorum and Java in the other.
func TestTail_MixedQuorum(t *testing.T) {
	on := harness.Releases{Long: "3.4.2 3.5.0"}
	scenarios := []struct {
		name string
		run  harness.Scenario
	}{{"Observer", tailObserver}, {"Nodes", tailNodes}, {"CutOff", tailCutOff}}
	mixes := hacluster.Mixes()
	t.Parallel()
	for i, s := range harness.Variants(1, scenarios...) {
		m := mixes[i%len(mixes)]
		for _, release := range on.For(t) {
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
