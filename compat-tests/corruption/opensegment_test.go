package corruption

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// withAndWithoutSync runs a test with the defaults of Hadoop 3.4 and with those of 2.7, where
// dfs.journalnode.enable.sync is off.
func withAndWithoutSync(t *testing.T, name string, history func(t *testing.T, q *nodeset.BareQuorum)) {
	for _, release := range []string{"3.4", "2.7"} {
		harness.ParallelCase(t, name+"/"+release, func(t *testing.T) {
			history(t, newBareQuorum(t, hadoop.Properties{"gojn.compat.release": release}))
		})
	}
}

// writeLastBatchTo writes txids 1-10 of an open segment to all nodes and the batch 11-20 to the given nodes, and then kills
// all nodes. No node knows that the batch is committed.
func writeLastBatchTo(q *nodeset.BareQuorum, nodes ...int) {
	q.T.Helper()
	w := q.TakeOver(0)
	check(q.T, q.WriteOpenSegment(w, 1, 10))
	w.Reach = nodes
	check(q.T, q.WriteBatch(w, 11, 20))
	q.Kill(q.All()...)
}

// TestCorruption_FlippedBitBeforeAcknowledgedBatch: a batch that two nodes have acknowledged survives a flipped bit on
// one of them, whichever two nodes respond to the recovery first. A and B have txids 1-20, and C has 1-10.
func TestCorruption_FlippedBitBeforeAcknowledgedBatch(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		bits  map[int]int64 // the txid to corrupt, by node
		reach []int
	}{
		{"A and C first", map[int]int64{nodeset.NodeA: 5}, []int{nodeset.NodeA, nodeset.NodeC, nodeset.NodeB}},
		{"A and B first", map[int]int64{nodeset.NodeA: 5}, []int{nodeset.NodeA, nodeset.NodeB, nodeset.NodeC}},
		{"B and C first", map[int]int64{nodeset.NodeA: 5}, []int{nodeset.NodeC, nodeset.NodeB, nodeset.NodeA}},
		{"only A and C", map[int]int64{nodeset.NodeA: 5}, []int{nodeset.NodeA, nodeset.NodeC}},
		{"only A and B", map[int]int64{nodeset.NodeA: 5}, []int{nodeset.NodeA, nodeset.NodeB}},
		{"bit in the batch", map[int]int64{nodeset.NodeA: 15}, []int{nodeset.NodeA, nodeset.NodeC}},
		{"bit in the last frame", map[int]int64{nodeset.NodeA: 20}, []int{nodeset.NodeA, nodeset.NodeC}},
		{"B is damaged elsewhere", map[int]int64{nodeset.NodeA: 5, nodeset.NodeB: 15}, []int{nodeset.NodeA, nodeset.NodeC, nodeset.NodeB}},
	} {
		withAndWithoutSync(t, tt.name, func(t *testing.T, q *nodeset.BareQuorum) {
			writeLastBatchTo(q, nodeset.NodeA, nodeset.NodeB)
			for node, txid := range tt.bits {
				flipBit(q.Set, q.InProgressPath(node, 1), txid)
			}
			q.Start(q.All()...)
			q.RequireContinues(q.TakeOver(20, tt.reach...), 1, 20, tt.reach...)
		})
	}
}

// TestCorruption_OnlyGoodCopyIsDown: no writer becomes active until the node with the only intact copy of an
// acknowledged transaction is running. The damage on A is in the batch 11-20, because C has txids 1-10 and could repair
// those.
func TestCorruption_OnlyGoodCopyIsDown(t *testing.T) {
	t.Parallel()
	for name, txid := range map[string]int64{"bit in the batch": 15, "bit in the last frame": 20} {
		harness.ParallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			writeLastBatchTo(q, nodeset.NodeA, nodeset.NodeB)
			flipBit(q.Set, q.InProgressPath(nodeset.NodeA, 1), txid)
			q.Start(nodeset.NodeA, nodeset.NodeC)
			requireRecoveryFails(q, nodeset.NodeA, nodeset.NodeC)
			q.Start(nodeset.NodeB)
			q.RequireContinues(q.TakeOver(20, nodeset.NodeA, nodeset.NodeC, nodeset.NodeB), 1, 20, q.All()...)
		})
	}
}

// requireRecoveryFails checks that a recovery finds no majority and leaves the first segment unchanged on the given
// nodes.
func requireRecoveryFails(q *nodeset.BareQuorum, nodes ...int) {
	q.T.Helper()
	before := make(map[string][]byte)
	for _, n := range nodes {
		before[q.InProgressPath(n, 1)] = must(os.ReadFile(q.InProgressPath(n, 1)))(q.T)
	}
	if recovery, err := q.Writer().Recover(q.Ctx); !errors.Is(err, wire.ErrNoMajority) {
		q.T.Fatalf("the recovery ends the journal at txid %d (%v), want no majority", recovery.Last, err)
	}
	for path, content := range before {
		check(q.T, checkSegmentFile(path, content))
	}
}

// TestCorruption_FlippedBitInLastFinalizedSegment: with one node down, a second node repairs a flipped bit in its last
// finalized segment from the third. The repair needs no writer, and the damage does not keep a writer from becoming
// active.
func TestCorruption_FlippedBitInLastFinalizedSegment(t *testing.T) {
	t.Parallel()
	damage := func(q *nodeset.BareQuorum) {
		q.Kill(q.All()...)
		flipBit(q.Set, q.FinalizedPath(nodeset.NodeA, 21, 30), 25)
	}
	withAndWithoutSync(t, "a writer comes", func(t *testing.T, q *nodeset.BareQuorum) {
		writeThreeSegments(q)
		damage(q)
		q.Start(nodeset.NodeA) // A finds no peer at startup.
		q.Start(nodeset.NodeB)
		q.RequireContinues(q.TakeOver(30), 21, 30, nodeset.NodeA, nodeset.NodeB)
	})
	withAndWithoutSync(t, "no writer comes", func(_ *testing.T, q *nodeset.BareQuorum) {
		writeThreeSegments(q)
		q.TakeOver(30) // This writer dies before it starts a segment.
		damage(q)
		q.Start(nodeset.NodeB)
		q.Start(nodeset.NodeA)
		q.Await(func() error { return checkSegmentFile(q.FinalizedPath(nodeset.NodeA, 21, 30), q.Content(21, 30)) })
		q.Await(func() error { return q.Health(nodeset.NodeA, http.StatusOK) })
	})
}

// cutPowerDuringBatch writes the batch 11-20, kills the nodes, and leaves the batch in the given state on each. It returns the
// contents of their segment files.
func cutPowerDuringBatch(q *nodeset.BareQuorum, states [3]batchState) (files [3][]byte) {
	q.T.Helper()
	writeLastBatchTo(q, q.All()...)
	for n, state := range states {
		files[n] = cutPower(q.Set, q.InProgressPath(n, 1), 11, state)
	}
	return files
}

// TestCorruption_TornBatchWithIntactCopy: after a power failure leaves a batch partly written on some nodes, a writer
// recovers the batch if a running node has an intact copy.
func TestCorruption_TornBatchWithIntactCopy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		states [3]batchState
		up     []int
	}{
		{"torn, whole, off", [3]batchState{batchTorn, batchWhole, batchWhole}, []int{nodeset.NodeA, nodeset.NodeB}},
		{"torn, torn, whole", [3]batchState{batchTorn, batchTorn, batchWhole}, []int{nodeset.NodeA, nodeset.NodeB, nodeset.NodeC}},
	} {
		harness.ParallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			cutPowerDuringBatch(q, tt.states)
			q.Start(tt.up...)
			q.RequireContinues(q.TakeOver(20), 1, 20, tt.up...)
		})
	}
}

// TestCorruption_TornBatchWithoutIntactCopy: a partly written batch with no intact copy is truncated in a recovery
// that reaches all nodes, and each node that truncates it keeps the original file.
func TestCorruption_TornBatchWithoutIntactCopy(t *testing.T) {
	t.Parallel()
	for name, states := range map[string][3]batchState{
		"torn, torn, torn":   {batchTorn, batchTorn, batchTorn},
		"torn, torn, absent": {batchTorn, batchTorn, batchAbsent},
	} {
		harness.ParallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			files := cutPowerDuringBatch(q, states)
			q.Start(q.All()...)
			requireBatchTruncated(q, states, files)
		})
	}
}

// TestCorruption_TornBatchWhileNodeIsOff: a partly written batch is not truncated while a node that may have an
// intact copy is down. A writer becomes active once that node is back.
func TestCorruption_TornBatchWhileNodeIsOff(t *testing.T) {
	t.Parallel()
	for name, states := range map[string][3]batchState{
		"torn, torn, off and torn":    {batchTorn, batchTorn, batchTorn},
		"torn, torn, off and whole":   {batchTorn, batchTorn, batchWhole},
		"torn, absent, off and torn":  {batchTorn, batchAbsent, batchTorn},
		"torn, absent, off and whole": {batchTorn, batchAbsent, batchWhole},
	} {
		harness.ParallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			files := cutPowerDuringBatch(q, states)
			q.Start(nodeset.NodeA, nodeset.NodeB)
			requireRecoveryFails(q, nodeset.NodeA, nodeset.NodeB)
			q.Start(nodeset.NodeC)
			if states[nodeset.NodeC] == batchWhole {
				q.RequireContinues(q.TakeOver(20), 1, 20, q.All()...)
				return
			}
			requireBatchTruncated(q, states, files)
		})
	}
}

// requireBatchTruncated checks that the first or second recovery succeeds without the last batch, and that each
// participating node with a torn batch keeps its original file as *.torn.
func requireBatchTruncated(q *nodeset.BareQuorum, states [3]batchState, files [3][]byte) {
	q.T.Helper()
	w := q.Writer()
	recovery, err := w.Recover(q.Ctx)
	if errors.Is(err, wire.ErrNoMajority) {
		q.T.Logf("first recovery: %v", err)
		w = q.Writer()
		recovery, err = w.Recover(q.Ctx)
	}
	if err != nil {
		q.T.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last != 10 {
		q.T.Fatalf("the recovery ends the journal at txid %d, want 10", recovery.Last)
	}
	for n, state := range states {
		kept := must(filepath.Glob(q.File(n, "*.torn")))(q.T)
		switch {
		case state != batchTorn && len(kept) > 0:
			q.T.Errorf("%s had nothing to cut, and keeps %v", q.Nodes[n].Name, kept)
		case state == batchTorn && slices.Contains(recovery.Prepared, n):
			if len(kept) != 1 {
				q.T.Fatalf("%s has cut its file and keeps %v, want one *.torn", q.Nodes[n].Name, kept)
			}
			check(q.T, checkSegmentFile(kept[0], files[n]))
		}
	}
	q.RequireContinues(w, 1, 10, q.All()...)
}

// TestCorruption_FencedWriterAtWipedNode: a node that has lost its disk refuses a writer while a node that may have
// fenced that writer is down. The old writer pauses between two segments, and A and C acknowledge 11-20 to a new one.
func TestCorruption_FencedWriterAtWipedNode(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, nil)
	old := q.TakeOver(0)
	check(t, q.WriteSegment(old, 1, 10))
	check(t, q.WriteOpenSegment(q.TakeOver(10, nodeset.NodeA, nodeset.NodeC), 11, 20))
	q.Kill(nodeset.NodeA, nodeset.NodeC)
	check(t, os.RemoveAll(filepath.Join(q.Nodes[nodeset.NodeA].Edits, hadoop.JournalID)))
	check(t, os.MkdirAll(q.File(nodeset.NodeA, "paxos"), 0o755))
	check(t, os.WriteFile(q.File(nodeset.NodeA, "VERSION"), must(os.ReadFile(q.File(nodeset.NodeB, "VERSION")))(t), 0o644))
	q.Start(nodeset.NodeA)

	old.Reach = []int{nodeset.NodeA, nodeset.NodeB}
	if err := old.Start(q.Ctx, 11); err == nil {
		t.Fatalf("the fenced writer has started a segment on A and B; error of writing 11-15 a second time: %v", q.WriteBatch(old, 11, 15))
	} else if _, ok := errors.AsType[*wire.RemoteError](err); !ok {
		t.Fatalf("A has not refused: %v", err)
	}

	q.Start(nodeset.NodeC)
	// From A and B, the writer would learn too low an epoch and have to retry.
	w := q.TakeOver(20, nodeset.NodeB, nodeset.NodeC, nodeset.NodeA)
	q.RequireContinues(w, 11, 20, nodeset.NodeB, nodeset.NodeC)
	last := int64(25)
	q.Await(func() error { // A rejoins at a roll, once it has reached both peers.
		last += 5
		check(t, q.WriteSegment(w, last-4, last))
		return q.CheckServes(nodeset.NodeA, last-4, q.Content(last-4, last))
	})
	q.Kill(nodeset.NodeC)
	q.RequireContinues(q.TakeOver(last), last-4, last, nodeset.NodeA, nodeset.NodeB)
}
