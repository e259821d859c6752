package syncing

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/scenarios"
)

// TestSync_GojnFromJava: gojn fills its gaps from Java JournalNodes while the writer continues. This includes 2.7
// nodes, which have no syncer. After a kill, gojn does not fetch the same segments again, and it rejects corrupt
// copies.
func TestSync_GojnFromJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := scenarios.NewSyncCluster(t, ctx, site, harness.SameRelease(site.Install), hadoop.Java, hadoop.Java, harness.KindUnderTest())
		behind := s.LaggingNode()
		s.Write(3, false)
		behind.Kill()
		s.Write(24, false)
		here := s.Finalized(behind)
		missing := s.Finalized(s.Nodes[0])[len(here)+1:]
		s.Corrupt(s.Nodes[0], eightOfBothParities(t, missing[:len(missing)-8])) // Spare the segments that a recovery might read.

		check(t, behind.Configure(s.Extra.With(hadoop.Properties{"dfs.edit.log.transfer.bandwidthPerSec": "10000"})))
		check(t, behind.Launch())
		s.Write(2, true) // tells the node the committed txid
		s.Await("some segments have come", func() string {
			if len(s.Finalized(behind)) < len(here)+4 {
				return behind.Tail(20)
			}
			return ""
		})
		behind.Kill()
		logBeforeKill := behind.FullLog()
		killedWith := s.StatSegments(behind)
		if len(killedWith) >= len(s.Finalized(s.Nodes[0])) {
			t.Error("it was killed too late: nothing is missing")
		}
		check(t, behind.Configure(s.Extra))
		check(t, behind.Start(ctx))
		filled := s.AwaitGapsFilled(behind)
		s.Halt()
		s.Do("close w1")
		// After a kill, the node rewrites its last segment before relying on it.
		delete(killedWith, slices.Max(slices.Collect(maps.Keys(killedWith))))
		for name, was := range killedWith {
			now, ok := s.StatSegments(behind)[name]
			if !ok || !os.SameFile(was, now) || !was.ModTime().Equal(now.ModTime()) {
				t.Errorf("%s was fetched again", name)
			}
		}
		s.SameEdits(filled, s.Nodes[1], behind)
		if !harness.IsControlRun() && !strings.Contains(logBeforeKill+behind.FullLog(), "another node's copy of a segment is corrupt") {
			t.Error("no bad copy was met")
		}
	})
}

// eightOfBothParities picks eight segments, of which at least two start at an odd txid and two at an even one. gojn's
// syncer chooses by parity which of two peers to try first, so both parities are needed to be sure that it reads from a
// given peer.
func eightOfBothParities(t *testing.T, names []string) []string {
	t.Helper()
	var picked []string
	var of [2]int
	for _, name := range names {
		var first int64
		_, err := fmt.Sscanf(name, "edits_%d-", &first)
		check(t, err)
		if len(picked) < 8 && of[first%2] < 6 {
			picked = append(picked, name)
			of[first%2]++
		}
	}
	t.Logf("%d segments that begin with an even txid, %d with an odd one, of %d", of[0], of[1], len(names))
	if min(of[0], of[1]) < 2 || len(picked) < 8 {
		t.Fatalf("these are too few, or too much alike: %q", names)
	}
	return picked
}

// TestSync_JavaFromGojn: a Java JournalNode fills its gaps from gojn nodes.
func TestSync_JavaFromGojn(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2 3.5.0"}, scenarios.Gaps(harness.KindUnderTest(), harness.KindUnderTest(), hadoop.Java))
}

// TestSync_GojnFromGojn: with dfs.journalnode.enable.sync.format, a node with an empty disk formats itself from its
// peers, fills its gaps, and reports that in its metrics. TestWiped_SyncFormat covers its role in failovers, and the
// tests of jnserver cover purges.
func TestSync_GojnFromGojn(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := scenarios.NewSyncCluster(t, ctx, site, hadoop.Properties{"dfs.journalnode.enable.sync.format": "true"},
			harness.KindUnderTest(), harness.KindUnderTest(), harness.KindUnderTest())
		behind := s.LaggingNode()
		s.Write(3, false)
		behind.Kill()
		check(t, os.RemoveAll(behind.Edits))
		check(t, os.MkdirAll(behind.Edits, 0o755))
		s.Write(20, false)
		check(t, behind.Start(ctx))
		s.AwaitGapsFilled(behind)
		// A segment is counted only after its directory is synced, slightly after the file appears. Some segments may
		// come from the writer, whose queued calls reach the node after its restart. Those from before the kill must
		// have been fetched.
		s.Await("the metrics tell what is not from the writer", func() string {
			synced := must(behind.Metrics(hadoop.JournalID))(t).EditLogsSynced
			have, written := int64(len(s.Finalized(behind))), int64(strings.Count(behind.FullLog(), "log segment finalized"))
			if harness.IsControlRun() { // Java does not log the segments that it finalizes in this form.
				written = have - synced
			}
			if synced < 3 || synced != have-written {
				return fmt.Sprintf("NumEditLogsSynced is %d, of %d segments %d are from the writer", synced, have, written)
			}
			return ""
		})
		s.Write(3, true)
		filled := s.AwaitGapsFilled(behind)
		s.Halt()
		s.SameEdits(filled, s.Nodes[0], behind)
	})
}
