package monitoring

import (
	"context"
	"fmt"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestMemoryWithTenJournals: logs the memory use of gojn and the Java JournalNode with ten journals, without enforcing a
// limit. Each journal receives more edits than the cache holds, and all are read back with getJournaledEdits. Java gets
// a 1 GiB heap, as from Hadoop's scripts on a small machine. Its cache defaults to half the heap per journal, so both
// nodes get a cache size of 32 MiB, which gojn shares among all journals.
func TestMemoryWithTenJournals(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		for _, kind := range []hadoop.Kind{hadoop.Ours, hadoop.Java} {
			node := must(site.JournalNode("ten-"+string(kind), kind, harness.Binary(t), hadoop.Properties{
				"dfs.ha.tail-edits.in-progress":         "true",
				"dfs.journalnode.edit-cache-size.bytes": fmt.Sprint(32 << 20),
			}))(t)
			node.JVM = []string{"-Xmx1g"}
			check(t, node.Start(ctx))
			idle := must(node.ResidentBytes())(t)
			var journals []*nodeset.Script
			for i := range 10 {
				journals = append(journals, &nodeset.Script{JID: fmt.Sprintf("ns%d", i)})
			}
			conn := must(wire.Dial(ctx, node.RPC, wire.QJournalProtocol, "hdfs"))(t)
			most := writeAndRead(t, node, conn, journals)
			t.Logf("%s %s: %d MiB idle, %d MiB at most with ten journals", kind, site.Install.Release.Version, idle>>20, most>>20)
			check(t, conn.Close())
			check(t, node.Stop())
		}
	})
}

// writeAndRead writes the same batches to each journal in turn, reads each batch back, and returns the node's peak
// resident memory.
func writeAndRead(t *testing.T, node *hadoop.JournalNode, conn *wire.Client, journals []*nodeset.Script) (most int64) {
	t.Helper()
	const batch, batches = 4000, 110 // transactions per batch, and batches per journal
	for _, s := range journals {
		s.Format("format", nodeset.Hadoop34Namespace, true)
		s.NewEpoch("newEpoch", nodeset.Hadoop34Namespace, 1)
		s.Start("startLogSegment", s.Info(1, -1), 1)
	}
	for i := range batches {
		first := int64(1 + i*batch)
		edits := nodeset.Mkdirs(first, batch)
		for _, s := range journals {
			s.JournalBytes("journal", s.Info(1, first-1), 1, first, batch, edits)
			s.Add("getJournaledEdits", "getJournaledEdits", s.ID().Int(2, first).Int(3, batch))
			for _, call := range s.Steps {
				must(conn.Call(call.Method, call.Request))(t)
			}
			s.Steps = nil
		}
		most = max(most, must(node.ResidentBytes())(t))
	}
	return most
}
