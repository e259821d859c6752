package failover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestPromisedEpochTooHigh: a node whose promised epoch exceeds the writer's reports that, and rejoins after one
// failover even if it is the last to respond to the new writer. One of its peers is a Java JournalNode.
func TestPromisedEpochTooHigh(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, promisedEpochTooHigh)
}

func promisedEpochTooHigh(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if harness.IsControlRun() {
		t.Skip("Java's JournalNode passes no promise on")
	}
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours}})
	p.ConfigurePeers(nil)
	p.StartManualHA()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	j := p.Journals[2]
	for round, more := range []int{1000, 1, 1000, 2} {
		p.AwaitOps(20)
		raisePromisedEpoch(p, j, more)
		p.AwaitQuorum(j, false, "Rolling the edits does not help, but a failover does")

		active, standby := p.Roles()
		unheard := round%2 == 0 // In these rounds the node cannot respond in time.
		if unheard {
			check(t, j.Stop())
		}
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
		check(t, standby.WaitState(ctx, "active"))
		if unheard {
			check(t, j.Start(ctx))
			p.Roll()
		}
		p.AwaitQuorum(j, true, "is open here")
	}
	p.StopLoad()
	p.CheckNothingLost()
}

func raisePromisedEpoch(p *hacluster.Pair, j *hadoop.JournalNode, more int) {
	p.T.Helper()
	file := filepath.Join(j.Current(hadoop.JournalID), "last-promised-epoch")
	check(p.T, j.Stop())
	promised := must(strconv.Atoi(strings.TrimSpace(string(must(os.ReadFile(file))(p.T)))))(p.T)
	check(p.T, os.WriteFile(file, fmt.Appendln(nil, promised+more), 0o644))
	check(p.T, j.Start(p.Ctx))
	p.Roll()
}
