package compat_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// TestHA_InProgressTailing: a standby tails the open segment over HTTP if the nodes have no edits cache. Like Java
// JournalNodes without dfs.ha.tail-edits.in-progress, the nodes reject getJournaledEdits. In a mixed quorum, the Java
// nodes do have a cache.
func TestHA_InProgressTailing(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, inProgressTailing)
}

func inProgressTailing(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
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
	p.startManualHA()
	open := p.openSegment()
	p.startLoad(gentlePause, p.Addresses()...)
	for range 5 {
		p.awaitOps(60)
		active, standby := p.roles()
		last := must(active.LastTxID())(t)
		p.awaitOps(4) // A JournalNode learns from the next batch that the previous one is committed.
		check(t, standby.WaitTxID(ctx, last, 20*time.Second))
	}
	p.stopLoad()
	if now := p.openSegment(); open == 0 || now != open {
		t.Errorf("the edits were rolled (open segment %d, then %d): this shows nothing", open, now)
	}
	fallbacks := strings.Count(p.NameNodes[1].FullLog(), "falling back to streaming")
	t.Logf("the standby fell back to HTTP %d times; %d nodes have a cache", fallbacks, caches)
	// Two nodes with a cache form a read quorum. Whether the standby still needs HTTP then depends on the Java nodes.
	if fallbacks == 0 && caches < 2 {
		t.Error("the standby never fell back to HTTP: this shows nothing")
	}
	p.checkNothingLost()
}
