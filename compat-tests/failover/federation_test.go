package failover

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
)

// TestTwoNameservices: two pairs of NameNodes share three JournalNodes, and each fails over without losing an edit
// or disturbing the other. The nodes know each other only from dfs.namenode.shared.edits.dir.<nameservice>, and one
// that was down fetches what it has missed of both journals.
func TestTwoNameservices(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, twoNameservices)
}

func twoNameservices(t *testing.T, ctx context.Context, site *hadoop.Site) {
	options := hadoop.ClusterOptions{Journals: hacluster.JournalKinds(site), Binary: harness.Binary(t)}
	var pairs []*hacluster.Pair
	for _, c := range must(site.Federation(options, hadoop.Properties{"dfs.journalnode.sync.interval": "1000"}, "ns1", "ns2"))(t) {
		pairs = append(pairs, &hacluster.Pair{Cluster: c, T: t, Ctx: ctx, History: new(oracle.History)})
	}
	check(t, pairs[0].StartJournals(ctx))
	for _, p := range pairs {
		check(t, p.NameNodes[0].Format(ctx))
		p.ActivateAndJoin()
	}
	for _, p := range pairs {
		p.StartLoad(hacluster.LongPause, p.Addresses()...)
	}
	for i, p := range pairs {
		other := pairs[1-i]
		other.MarkFailoverDone()
		other.RequireUndisturbed(p.JournalID()+" fails over", func() {
			p.KillActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
		})
	}

	away := pairs[0].Journals[2]
	check(t, away.Stop())
	var missed []string
	for _, p := range pairs {
		p.RollAndAwaitStandby()
		p.AwaitOps(20)
		p.StopLoad()
		p.RollAndAwaitStandby()
		finalized := must(filepath.Glob(filepath.Join(p.Journals[0].Current(p.JournalID()), "edits_*-*")))(t)
		name := filepath.Join(away.Current(p.JournalID()), filepath.Base(finalized[len(finalized)-1]))
		if _, err := os.Stat(name); err == nil {
			t.Fatalf("%s was not missed", name)
		}
		missed = append(missed, name)
	}
	check(t, away.Start(ctx))
	for _, name := range missed {
		for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
			_, err := os.Stat(name)
			if err == nil {
				break
			}
			if time.Now().After(end) || ctx.Err() != nil {
				t.Fatalf("%s has not fetched what it missed: %v", away.Name, err)
			}
		}
	}
	for _, p := range pairs {
		p.CheckNothingLost()
	}
}
