package protocol

import (
	"context"
	"fmt"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
)

// TestSegmentsMatchJava: three gojn nodes and three Java JournalNodes store the same bytes for the same stream of edits.
// Hadoop's QuorumJournalManager writes the stream. A node dies in the middle of one segment, and a writer dies before
// finalizing another.
func TestSegmentsMatchJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		tested := writeStream(t, ctx, site, "tested", harness.KindUnderTest())
		model := writeStream(t, ctx, site, "model", hadoop.Java)
		for i := range tested {
			transactions, problems := oracle.CheckSame(tested[i], model[i])
			harness.Report(t, fmt.Sprintf("node %d", i+1), problems)
			t.Logf("node %d: %d transactions in %d segments are the same", i+1, transactions, len(tested[i].Segments))
		}
		onAll, problems := oracle.CheckQuorum(tested, 1, streamEnd)
		harness.Report(t, "quorum", problems)
		if onAll == 0 {
			t.Error("no transaction lies on all nodes")
		}
		less := tested[0].Without(streamEnd)
		if _, problems := oracle.CheckSame(less, model[0]); len(problems) == 0 {
			t.Error("control: a missing transaction was not seen")
		}
	})
}

// streamEnd is the last transaction of the stream.
const streamEnd = 20 + 15 + 25 + 10

// writeStream starts three nodes, writes the stream and returns the directories.
func writeStream(t *testing.T, ctx context.Context, site *hadoop.Site, name string, kind hadoop.Kind) []oracle.Copy {
	t.Helper()
	var nodes []*hadoop.JournalNode
	for i := range 3 {
		node := must(site.JournalNode(fmt.Sprintf("%s-%d", name, i+1), kind, harness.Binary(t), nil))(t)
		check(t, node.Start(ctx))
		nodes = append(nodes, node)
	}
	writer := must(site.JournalWriter(ctx, name, nodes))(t)
	do := func(commands ...string) {
		t.Helper()
		for _, command := range commands {
			must(writer.Do(ctx, command))(t)
		}
	}
	// The writer continues after two responses. Wait for the third node before each step, so that the result is
	// deterministic.
	reached := func(txid int64, inProgress bool, nodes ...*hadoop.JournalNode) {
		t.Helper()
		for _, node := range nodes {
			nodeset.WaitWritten(t, ctx, node, txid, inProgress)
		}
	}
	do("format", "open", "start", "write 20", "finalize")
	reached(20, false, nodes...)
	// The third node dies in the middle of a segment and misses the rest of it.
	do("start", "write 5")
	reached(25, true, nodes...)
	nodes[2].Kill()
	do("write 10", "finalize")
	reached(35, false, nodes[:2]...)
	check(t, nodes[2].Start(ctx))
	// The third node rejoins at the next segment, which the writer leaves open.
	do("start", "write 25")
	reached(60, true, nodes...)
	do("abandon")
	// A new writer recovers that segment on all three nodes and continues.
	do("open")
	reached(60, false, nodes...)
	do("start", "write 10", "finalize")
	reached(70, false, nodes...)
	if last := must(writer.Do(ctx, "txid"))(t); last != fmt.Sprint(streamEnd) {
		t.Fatalf("the stream ends at txid %s, want %d", last, streamEnd)
	}
	check(t, writer.End())
	var copies []oracle.Copy
	for _, node := range nodes {
		check(t, node.Stop())
		copies = append(copies, must(oracle.ReadCopy(node.Name, node.Current(hadoop.JournalID)))(t))
	}
	return copies
}
