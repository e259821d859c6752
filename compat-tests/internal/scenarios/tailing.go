package scenarios

import (
	"context"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
)

// InProgressTailing checks that a standby tails the open segment over HTTP if the nodes have no edits cache.
func InProgressTailing(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.tail-edits.in-progress":        "true",
		"dfs.ha.tail-edits.period":             "0ms",
		"dfs.ha.tail-edits.period.backoff-max": "100ms",
		"dfs.ha.log-roll.period":               "-1", // the standby asks for no rolls
	}})
	caches := 0
	for _, j := range p.Journals {
		if site.Journals != nil && j.Kind == hadoop.Java { // In a cluster that is being migrated, these had caches all along.
			check(t, j.Configure(hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}))
			caches++
		}
	}
	p.StartManualHA()
	open := p.OpenSegment()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	for range 5 {
		p.AwaitOps(60)
		active, standby := p.Roles()
		last := must(active.LastTxID())(t)
		p.AwaitOps(4) // A JournalNode learns from the next batch that the previous one is committed.
		check(t, standby.WaitTxID(ctx, last, 20*time.Second))
	}
	p.StopLoad()
	if now := p.OpenSegment(); open == 0 || now != open {
		t.Errorf("the edits were rolled (open segment %d, then %d): this shows nothing", open, now)
	}
	fallbacks := strings.Count(p.NameNodes[1].FullLog(), "falling back to streaming")
	t.Logf("the standby fell back to HTTP %d times; %d nodes have a cache", fallbacks, caches)
	// Two nodes with a cache form a read quorum. Whether the standby still needs HTTP then depends on the Java nodes.
	if fallbacks == 0 && caches < 2 {
		t.Error("the standby never fell back to HTTP: this shows nothing")
	}
	p.CheckNothingLost()
}
