package syncing

import (
	"context"
	bin "encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/scenarios"
	"gojn/compat-tests/internal/wire"
)

const (
	gapSegments    = 1000
	txnsPerSegment = 100 // about 9 KB
)

// TestSync_ThousandSegments: logs how long a node takes to fill a gap of 1,000 segments, and fails only if they do not
// arrive intact. Each implementation fetches from each implementation.
func TestSync_ThousandSegments(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ways := [][2]hadoop.Kind{
			{hadoop.Java, hadoop.Java}, {hadoop.Java, hadoop.Ours}, {hadoop.Ours, hadoop.Java}, {hadoop.Ours, hadoop.Ours},
		}
		took := make(map[[2]hadoop.Kind][]time.Duration)
		for round := range 3 {
			for _, way := range ways {
				took[way] = append(took[way], timeGapFill(t, ctx, site, round, way[0], way[1]))
			}
		}
		for _, way := range ways {
			all := took[way]
			slices.Sort(all)
			t.Logf("%s fills %d segments from %s: median %v of %v",
				way[0], gapSegments, way[1], all[len(all)/2].Round(time.Millisecond), all)
		}
	})
}

// timeGapFill has one node fetch all segments from another, and returns the time between writing the first segment and
// the last.
func timeGapFill(t *testing.T, ctx context.Context, site *hadoop.Site, round int, to, from hadoop.Kind) time.Duration {
	t.Helper()
	name := fmt.Sprintf("%d-%s-from-%s", round, to, from)
	source := must(site.JournalNode(name+"-source", from, harness.Binary(t), nil))(t)
	target := must(site.JournalNode(name, to, harness.Binary(t), nil))(t)
	keys := hadoop.Properties{
		"dfs.namenode.shared.edits.dir": fmt.Sprintf("qjournal://%s;%s/%s", source.RPC, target.RPC, hadoop.JournalID),
		"dfs.journalnode.enable.sync":   "true", "dfs.journalnode.sync.interval": "1000",
	}
	check(t, source.Configure(keys.With(hadoop.Properties{"dfs.journalnode.enable.sync": "false"})))
	check(t, target.Configure(keys))
	writeJournal(t, source.Current(hadoop.JournalID), gapSegments)
	writeJournal(t, target.Current(hadoop.JournalID), 0)
	check(t, source.Start(ctx))
	check(t, target.Start(ctx))
	// The Java JournalNode opens a journal, and starts syncing it, on the first call for that journal.
	conn := must(wire.Dial(ctx, target.RPC, wire.QJournalProtocol, "hdfs"))(t)
	_, err := conn.Call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
	check(t, err)
	check(t, conn.Close())
	s := &scenarios.SyncCluster{T: t, Ctx: ctx, Nodes: []*hadoop.JournalNode{source, target}, Site: site}
	s.Await(name, func() string {
		if n := len(s.Finalized(target)); n < gapSegments {
			return fmt.Sprintf("%d segments\n%s", n, target.Tail(10))
		}
		return ""
	})
	var first, last time.Time
	for _, file := range s.StatSegments(target) {
		if at := file.ModTime(); first.IsZero() || at.Before(first) {
			first = at
		}
		if at := file.ModTime(); at.After(last) {
			last = at
		}
	}
	s.SameEdits(s.Finalized(source), source, target)
	check(t, target.Stop())
	check(t, source.Stop())
	check(t, os.RemoveAll(source.Edits))
	check(t, os.RemoveAll(target.Edits))
	return last.Sub(first)
}

// writeJournal creates a journal with n finalized segments. Its committed txid covers all 1,000 segments, regardless of
// n.
func writeJournal(t *testing.T, current string, n int) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Join(current, "paxos"), 0o755))
	put := func(name string, data []byte) { check(t, os.WriteFile(filepath.Join(current, name), data, 0o644)) }
	put("VERSION", fmt.Appendf(nil, "layoutVersion=-67\nnamespaceID=%d\nclusterID=%s\ncTime=%d\nstorageType=JOURNAL_NODE\n",
		nodeset.Hadoop34Namespace.NamespaceID, nodeset.Hadoop34Namespace.ClusterID, nodeset.Hadoop34Namespace.CTime))
	put("last-promised-epoch", []byte("1\n"))
	put("last-writer-epoch", []byte("1\n"))
	put("committed-txid", bin.BigEndian.AppendUint64(nil, gapSegments*txnsPerSegment))
	for i := range n {
		first := int64(i*txnsPerSegment + 1)
		data := append([]byte{0xff, 0xff, 0xff, 0xbd, 0, 0, 0, 0}, nodeset.Mkdirs(first, txnsPerSegment)...)
		put(fmt.Sprintf("edits_%019d-%019d", first, first+txnsPerSegment-1), data)
	}
}
