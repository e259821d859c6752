package tailing

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestTail_Latency alternates between gojn and Java for latencyRounds rounds of latencyWrites writes each. The clients
// pause for up to latencyPause milliseconds between writes.
const (
	latencyRounds = 6
	latencyWrites = 60
	latencyPause  = 60
)

// TestTail_Latency: logs how long an acknowledged write takes to become visible on the standby and the observer,
// without enforcing a limit. A gojn cluster and a Java cluster of the same release are measured in turn.
func TestTail_Latency(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	if harness.IsControlRun() {
		t.Skip("it runs on our nodes and Java's by itself")
	}
	// Do not run in parallel, because other tests would distort the measurement.
	for _, release := range on.For(t) {
		for _, backoff := range latencyBackoffs {
			t.Run(release.Version+"/"+backoff, func(t *testing.T) { tailLatency(t, harness.Context(t), release, backoff) })
		}
	}
}

// latencyBackoffs lists the maximum pauses of a tailing NameNode that finds no new edits. Unless the pause is short, it
// dominates the latency.
var latencyBackoffs = []string{"100ms", "2ms"}

func tailLatency(t *testing.T, ctx context.Context, release hadoop.Release, backoff string) {
	kinds := []hadoop.Kind{hadoop.Ours, hadoop.Java}
	var clusters []*hacluster.TailCluster
	for _, kind := range kinds {
		site := harness.NewSite(t, ctx, release)
		site.Journals = []hadoop.Kind{kind, kind, kind}
		c := newTailCluster(t, ctx, site, true, nil)
		check(t, c.Reconfigure(hadoop.Properties{"dfs.ha.tail-edits.period.backoff-max": backoff}))
		c.Start()
		clusters = append(clusters, c)
	}
	figures := make(map[string][]float64)
	var phases []*hacluster.Phase
	for round := range latencyRounds + 1 {
		if round == 1 { // Round 0 is a warm-up.
			clear(figures)
			for i, c := range clusters {
				phases = append(phases, c.BeginPhase(string(kinds[i])))
			}
		}
		for i, c := range clusters {
			pauseOtherClusters(c, clusters)
			_, standby := c.Roles()
			for _, way := range []string{"standby " + standby.RPC, "observer"} {
				answer := c.Do("latency /latency-%d-%.1s %d %d %s", round, way, latencyWrites, latencyPause, way)
				for at, figure := range strings.Fields(answer) {
					name := fmt.Sprintf("%.8s, %s: until %s", way, kinds[i], []string{"acknowledged", "visible"}[at%2])
					figures[name] = append(figures[name], must(strconv.ParseFloat(figure, 64))(t)/1000)
				}
			}
		}
	}
	for _, c := range clusters {
		pauseOtherClusters(c, nil)
	}
	for i, p := range phases {
		endPhase(p, clusters[i].Journals[0])
	}
	t.Logf("load of the machine: %s", must(os.ReadFile(filepath.Join("/proc", "loadavg")))(t))
	for _, name := range slices.Sorted(maps.Keys(figures)) {
		all := slices.Sorted(slices.Values(figures[name]))
		at := func(q int) float64 { return all[(len(all)-1)*q/100] }
		t.Logf("%s: %d writes, milliseconds: median %.1f, p90 %.1f, p99 %.1f, most %.1f",
			name, len(all), at(50), at(90), at(99), at(100))
	}
}

// pauseOtherClusters resumes this cluster's tailing NameNodes and pauses those of the other clusters, whose polling
// would load the machine.
func pauseOtherClusters(c *hacluster.TailCluster, clusters []*hacluster.TailCluster) {
	c.T.Helper()
	for _, other := range clusters {
		if other != c {
			for _, n := range other.Followers() {
				check(c.T, n.Pause(c.Ctx))
			}
		}
	}
	for _, n := range c.Followers() {
		n.Resume()
	}
}
