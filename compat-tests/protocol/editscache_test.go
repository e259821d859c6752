package protocol

import (
	"context"
	"fmt"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestRPC_EditsCache: getJournaledEdits responds as in Java on cache hits, on cache misses, and with the cache
// disabled. Both nodes have a cache that holds thirteen operations.
func TestRPC_EditsCache(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "3.4.2 3.5.0", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		small := hadoop.Properties{
			"dfs.ha.tail-edits.in-progress": "true", "dfs.journalnode.edit-cache-size.bytes": fmt.Sprint(smallEditsCache),
		}
		ours := must(site.JournalNode("cache-ours", harness.KindUnderTest(), harness.Binary(t), small))(t)
		java := must(site.JournalNode("cache-java", hadoop.Java, "", small))(t)
		compareMatrix(t, site, runMatrix(t, ctx, ours, cacheMatrix), runMatrix(t, ctx, java, cacheMatrix), cacheDifferences)
		check(t, ours.Configure(nil))
		check(t, java.Configure(nil))
		got, want := runMatrix(t, ctx, ours, cacheOffMatrix), runMatrix(t, ctx, java, cacheOffMatrix)
		compareMatrix(t, site, got, want, nil)
	})
}

// smallEditsCache is a cache size that holds thirteen of the test's 74-byte operations.
const smallEditsCache = 1000

var cacheDifferences = map[string]difference{
	"1 max 0":      {"java.io.IOException: the request must be for at least one transaction", "6: an IndexOutOfBoundsException of Java's"},
	"1 max -1":     {"java.io.IOException: the request must be for at least one transaction", "6: an IndexOutOfBoundsException of Java's"},
	"60 discarded": {"NewerTxnIdException: Highest txn ID available in the journal is 48", "Java serves what was discarded"},
	"64 committed elsewhere": {"NewerTxnIdException: Highest txn ID available in the journal is 63",
		"a node that knows that it lags does not say that nothing is new"},
}

func addGetJournaledEdits(s *nodeset.Script, label string, since, most int64) {
	s.Add(label, "getJournaledEdits", s.ID().Int(2, since).Int(3, int64(uint32(most))))
}

// cacheMatrix returns the calls for a node whose cache holds smallEditsCache bytes.
func cacheMatrix(*hadoop.JournalNode) []nodeset.Step {
	s := &nodeset.Script{JID: "cache"}
	write := func(segment, first int64, n int) {
		s.Journal(fmt.Sprintf("journal %d-%d", first, first+int64(n)-1), s.Info(1, -1), segment, first, n)
	}
	addGetJournaledEdits(s, "unformatted, 1", 1, 10)
	addGetJournaledEdits(s, "unformatted, 2", 2, 10)
	s.Format("format", nodeset.Hadoop34Namespace, false)
	addGetJournaledEdits(s, "formatted, 0", 0, 10)
	s.NewEpoch("newEpoch 1", nodeset.Hadoop34Namespace, 1)
	s.Start("start 1", s.Info(1, -1), 1)
	addGetJournaledEdits(s, "started, 1", 1, 10)
	write(1, 1, 5)
	addGetJournaledEdits(s, "not committed, 3", 3, 2)
	s.Add("commit 5", "heartbeat", s.Info(1, 5))
	for _, ask := range [][2]int64{
		{1, 100}, {1, 1}, {3, 2}, {5, 1}, {5, 100}, {6, 1}, {7, 1}, {0, 1}, {-1, 1}, {1, 0}, {1, -1}, {6, 0}, {1, 1<<31 - 1},
	} {
		addGetJournaledEdits(s, fmt.Sprintf("%d max %d", ask[0], ask[1]), ask[0], ask[1])
	}
	write(1, 6, 3)
	write(1, 9, 1)
	for _, ask := range [][2]int64{{4, 3}, {2, 7}, {6, 3}, {8, 2}, {5, 4}, {6, 1}, {1, 9}, {9, 1}} {
		addGetJournaledEdits(s, fmt.Sprintf("of 9: %d max %d", ask[0], ask[1]), ask[0], ask[1])
	}
	for tx := int64(10); tx <= 30; tx++ {
		write(1, tx, 1)
	}
	for _, since := range []int64{0, 1, 17, 18, 30} {
		addGetJournaledEdits(s, fmt.Sprintf("evicted, %d", since), since, 3)
	}
	write(1, 31, 15)
	s.Add("commit 45", "heartbeat", s.Info(1, 45))
	addGetJournaledEdits(s, "too large, 18", 18, 10)
	addGetJournaledEdits(s, "too large, 45", 45, 10)
	addGetJournaledEdits(s, "too large, 46", 46, 10)
	write(1, 46, 1)
	addGetJournaledEdits(s, "restarted, 46", 46, 10)
	addGetJournaledEdits(s, "restarted, 45", 45, 10)
	s.Finalize("finalize 1-46", s.Info(1, -1), 1, 46)
	s.Start("start 47", s.Info(1, -1), 47)
	write(47, 47, 1)
	addGetJournaledEdits(s, "over segments", 46, 10)
	s.Finalize("finalize 47-47", s.Info(1, -1), 47, 47)
	s.Add("start 48 of another layout", "startLogSegment", s.Info(1, -1).Int(2, 48).Sint(3, -66))
	write(48, 48, 1)
	addGetJournaledEdits(s, "another layout, 47", 47, 10)
	addGetJournaledEdits(s, "another layout, 48", 48, 10)
	s.Finalize("finalize 48-48", s.Info(1, -1), 48, 48)
	s.Start("start 60", s.Info(1, -1), 60)
	write(60, 60, 1)
	addGetJournaledEdits(s, "a gap, 49", 49, 10)
	addGetJournaledEdits(s, "a gap, 60", 60, 10)
	s.Add("commit 60", "heartbeat", s.Info(1, 60))
	s.NewEpoch("newEpoch 2", nodeset.Hadoop34Namespace, 2)
	addGetJournaledEdits(s, "60 of epoch 2", 60, 10)
	s.Finalize("finalize 60-60", s.Info(2, -1), 60, 60)
	s.Start("start 61", s.Info(2, -1), 61)
	s.Journal("journal 61-63", s.Info(2, -1), 61, 61, 3)
	addGetJournaledEdits(s, "60 over epochs", 60, 10)
	s.NewEpoch("newEpoch 3", nodeset.Hadoop34Namespace, 3)
	addGetJournaledEdits(s, "61 of epoch 3", 61, 10)
	s.Prepare("prepare 61", s.Info(3, -1), 61)
	s.Accept("accept 61-63", s.Info(3, -1), 61, 63, true, "http://127.0.0.1:1/x")
	addGetJournaledEdits(s, "61 accepted", 61, 10)
	addGetJournaledEdits(s, "64 accepted", 64, 10)
	s.Add("commit 70", "heartbeat", s.Info(3, 70))
	addGetJournaledEdits(s, "64 committed elsewhere", 64, 10)
	addGetJournaledEdits(s, "65 committed elsewhere", 65, 10)
	s.Finalize("finalize 61-63", s.Info(3, -1), 61, 63)
	s.Start("start 64", s.Info(3, 70), 64)
	s.Journal("journal 64", s.Info(3, 70), 64, 64, 1)
	s.Journal("journal 65-66", s.Info(3, 70), 64, 65, 2)
	addGetJournaledEdits(s, "65 after the recovery", 65, 10)
	s.Add("discard 49", "discardSegments", s.ID().Int(2, 49))
	addGetJournaledEdits(s, "60 discarded", 60, 10)
	s.Add("bad id", "getJournaledEdits", wire.Message{}.Bytes(1, wire.JournalID(".x")).Int(2, 1).Int(3, 1))
	return s.Steps
}

// cacheOffMatrix returns the calls for a node without a cache.
func cacheOffMatrix(*hadoop.JournalNode) []nodeset.Step {
	s := &nodeset.Script{JID: "cacheoff"}
	addGetJournaledEdits(s, "off, unformatted", 1, 10)
	s.Format("off, format", nodeset.Hadoop34Namespace, false)
	s.NewEpoch("off, newEpoch 1", nodeset.Hadoop34Namespace, 1)
	s.Start("off, start 1", s.Info(1, -1), 1)
	s.Journal("off, journal 1-5", s.Info(1, -1), 1, 1, 5)
	for _, ask := range [][2]int64{{1, 10}, {6, 10}, {9, 10}, {1, 0}} {
		addGetJournaledEdits(s, fmt.Sprintf("off, %d max %d", ask[0], ask[1]), ask[0], ask[1])
	}
	return s.Steps
}
