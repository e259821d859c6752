package compat_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// withAndWithoutSync runs a test with the defaults of Hadoop 3.4 and with those of 2.7, where
// dfs.journalnode.enable.sync is off.
func withAndWithoutSync(t *testing.T, name string, history func(t *testing.T, q *bareQuorum)) {
	for _, release := range []string{"3.4", "2.7"} {
		parallelCase(t, name+"/"+release, func(t *testing.T) {
			history(t, newBareQuorum(t, hadoop.Properties{"gojn.compat.release": release}))
		})
	}
}

// lastBatchOn writes txids 1-10 of an open segment to all nodes and the batch 11-20 to the given nodes, and then kills
// all nodes. No node knows that the batch is committed.
func (q *bareQuorum) lastBatchOn(nodes ...int) {
	q.t.Helper()
	w := q.takeOver(0)
	check(q.t, q.writeOpenSegment(w, 1, 10))
	w.Reach = nodes
	check(q.t, q.writeBatch(w, 11, 20))
	q.kill(q.all()...)
}

// TestQuorumDamage_WrongBitBeforeAcknowledgedBatch: a batch that two nodes have acknowledged survives a flipped bit on
// one of them, whichever two nodes respond to the recovery first. A and B have txids 1-20, and C has 1-10.
func TestQuorumDamage_WrongBitBeforeAcknowledgedBatch(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		bits  map[int]int64 // the txid to corrupt, by node
		reach []int
	}{
		{"A and C first", map[int]int64{nodeA: 5}, []int{nodeA, nodeC, nodeB}},
		{"A and B first", map[int]int64{nodeA: 5}, []int{nodeA, nodeB, nodeC}},
		{"B and C first", map[int]int64{nodeA: 5}, []int{nodeC, nodeB, nodeA}},
		{"only A and C", map[int]int64{nodeA: 5}, []int{nodeA, nodeC}},
		{"only A and B", map[int]int64{nodeA: 5}, []int{nodeA, nodeB}},
		{"bit in the batch", map[int]int64{nodeA: 15}, []int{nodeA, nodeC}},
		{"bit in the last frame", map[int]int64{nodeA: 20}, []int{nodeA, nodeC}},
		{"B is damaged elsewhere", map[int]int64{nodeA: 5, nodeB: 15}, []int{nodeA, nodeC, nodeB}},
	} {
		withAndWithoutSync(t, tt.name, func(t *testing.T, q *bareQuorum) {
			q.lastBatchOn(nodeA, nodeB)
			for node, txid := range tt.bits {
				q.flipBit(q.inProgressPath(node, 1), txid)
			}
			q.start(q.all()...)
			q.requireContinues(q.takeOver(20, tt.reach...), 1, 20, tt.reach...)
		})
	}
}

// TestQuorumDamage_OnlyGoodCopyIsDown: no writer becomes active until the node with the only intact copy of an
// acknowledged transaction is running. The damage on A is in the batch 11-20, because C has txids 1-10 and could repair
// those.
func TestQuorumDamage_OnlyGoodCopyIsDown(t *testing.T) {
	t.Parallel()
	for name, txid := range map[string]int64{"bit in the batch": 15, "bit in the last frame": 20} {
		parallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			q.lastBatchOn(nodeA, nodeB)
			q.flipBit(q.inProgressPath(nodeA, 1), txid)
			q.start(nodeA, nodeC)
			q.requireRecoveryFails(nodeA, nodeC)
			q.start(nodeB)
			q.requireContinues(q.takeOver(20, nodeA, nodeC, nodeB), 1, 20, q.all()...)
		})
	}
}

// requireRecoveryFails checks that a recovery finds no majority and leaves the first segment unchanged on the given
// nodes.
func (q *bareQuorum) requireRecoveryFails(nodes ...int) {
	q.t.Helper()
	before := make(map[string][]byte)
	for _, n := range nodes {
		before[q.inProgressPath(n, 1)] = must(os.ReadFile(q.inProgressPath(n, 1)))(q.t)
	}
	if recovery, err := q.writer().Recover(q.ctx); !errors.Is(err, wire.ErrNoMajority) {
		q.t.Fatalf("the recovery ends the journal at txid %d (%v), want no majority", recovery.Last, err)
	}
	for path, content := range before {
		check(q.t, checkSegmentFile(path, content))
	}
}

// TestQuorumDamage_WrongBitInLastFinalizedSegment: with one node down, a second node repairs a flipped bit in its last
// finalized segment from the third. The repair needs no writer, and the damage does not keep a writer from becoming
// active.
func TestQuorumDamage_WrongBitInLastFinalizedSegment(t *testing.T) {
	t.Parallel()
	damage := func(q *bareQuorum) {
		q.kill(q.all()...)
		q.flipBit(q.finalizedPath(nodeA, 21, 30), 25)
	}
	withAndWithoutSync(t, "a writer comes", func(t *testing.T, q *bareQuorum) {
		q.threeSegments()
		damage(q)
		q.start(nodeA) // A finds no peer at startup.
		q.start(nodeB)
		q.requireContinues(q.takeOver(30), 21, 30, nodeA, nodeB)
	})
	withAndWithoutSync(t, "no writer comes", func(_ *testing.T, q *bareQuorum) {
		q.threeSegments()
		q.takeOver(30) // This writer dies before it starts a segment.
		damage(q)
		q.start(nodeB)
		q.start(nodeA)
		q.await(func() error { return checkSegmentFile(q.finalizedPath(nodeA, 21, 30), q.content(21, 30)) })
		q.await(func() error { return q.health(nodeA, http.StatusOK) })
	})
}

// powerCut writes the batch 11-20, kills the nodes, and leaves the batch in the given state on each. It returns the
// contents of their segment files.
func (q *bareQuorum) powerCut(states [3]batchState) (files [3][]byte) {
	q.t.Helper()
	q.lastBatchOn(q.all()...)
	for n, state := range states {
		files[n] = q.cutPower(q.inProgressPath(n, 1), 11, state)
	}
	return files
}

// TestQuorumDamage_TornBatchWithWholeCopy: after a power failure leaves a batch partly written on some nodes, a writer
// recovers the batch if a running node has an intact copy.
func TestQuorumDamage_TornBatchWithWholeCopy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		states [3]batchState
		up     []int
	}{
		{"torn, whole, off", [3]batchState{batchTorn, batchWhole, batchWhole}, []int{nodeA, nodeB}},
		{"torn, torn, whole", [3]batchState{batchTorn, batchTorn, batchWhole}, []int{nodeA, nodeB, nodeC}},
	} {
		parallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			q.powerCut(tt.states)
			q.start(tt.up...)
			q.requireContinues(q.takeOver(20), 1, 20, tt.up...)
		})
	}
}

// TestQuorumDamage_TornBatchWithoutWholeCopy: a partly written batch with no intact copy is truncated in a recovery
// that reaches all nodes, and each node that truncates it keeps the original file.
func TestQuorumDamage_TornBatchWithoutWholeCopy(t *testing.T) {
	t.Parallel()
	for name, states := range map[string][3]batchState{
		"torn, torn, torn":   {batchTorn, batchTorn, batchTorn},
		"torn, torn, absent": {batchTorn, batchTorn, batchAbsent},
	} {
		parallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			files := q.powerCut(states)
			q.start(q.all()...)
			q.requireBatchTruncated(states, files)
		})
	}
}

// TestQuorumDamage_TornBatchWhileNodeIsOff: a partly written batch is not truncated while a node that may have an
// intact copy is down. A writer becomes active once that node is back.
func TestQuorumDamage_TornBatchWhileNodeIsOff(t *testing.T) {
	t.Parallel()
	for name, states := range map[string][3]batchState{
		"torn, torn, off and torn":    {batchTorn, batchTorn, batchTorn},
		"torn, torn, off and whole":   {batchTorn, batchTorn, batchWhole},
		"torn, absent, off and torn":  {batchTorn, batchAbsent, batchTorn},
		"torn, absent, off and whole": {batchTorn, batchAbsent, batchWhole},
	} {
		parallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, nil)
			files := q.powerCut(states)
			q.start(nodeA, nodeB)
			q.requireRecoveryFails(nodeA, nodeB)
			q.start(nodeC)
			if states[nodeC] == batchWhole {
				q.requireContinues(q.takeOver(20), 1, 20, q.all()...)
				return
			}
			q.requireBatchTruncated(states, files)
		})
	}
}

// requireBatchTruncated checks that the first or second recovery succeeds without the last batch, and that each
// participating node with a torn batch keeps its original file as *.torn.
func (q *bareQuorum) requireBatchTruncated(states [3]batchState, files [3][]byte) {
	q.t.Helper()
	w := q.writer()
	recovery, err := w.Recover(q.ctx)
	if errors.Is(err, wire.ErrNoMajority) {
		q.t.Logf("first recovery: %v", err)
		w = q.writer()
		recovery, err = w.Recover(q.ctx)
	}
	if err != nil {
		q.t.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last != 10 {
		q.t.Fatalf("the recovery ends the journal at txid %d, want 10", recovery.Last)
	}
	for n, state := range states {
		kept := must(filepath.Glob(q.file(n, "*.torn")))(q.t)
		switch {
		case state != batchTorn && len(kept) > 0:
			q.t.Errorf("%s had nothing to cut, and keeps %v", q.nodes[n].Name, kept)
		case state == batchTorn && slices.Contains(recovery.Prepared, n):
			if len(kept) != 1 {
				q.t.Fatalf("%s has cut its file and keeps %v, want one *.torn", q.nodes[n].Name, kept)
			}
			check(q.t, checkSegmentFile(kept[0], files[n]))
		}
	}
	q.requireContinues(w, 1, 10, q.all()...)
}

// TestQuorumDamage_FencedWriterAtWipedNode: a node that has lost its disk refuses a writer while a node that may have
// fenced that writer is down. The old writer pauses between two segments, and A and C acknowledge 11-20 to a new one.
func TestQuorumDamage_FencedWriterAtWipedNode(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, nil)
	old := q.takeOver(0)
	check(t, q.writeSegment(old, 1, 10))
	check(t, q.writeOpenSegment(q.takeOver(10, nodeA, nodeC), 11, 20))
	q.kill(nodeA, nodeC)
	check(t, os.RemoveAll(filepath.Join(q.nodes[nodeA].Edits, hadoop.JournalID)))
	check(t, os.MkdirAll(q.file(nodeA, "paxos"), 0o755))
	check(t, os.WriteFile(q.file(nodeA, "VERSION"), must(os.ReadFile(q.file(nodeB, "VERSION")))(t), 0o644))
	q.start(nodeA)

	old.Reach = []int{nodeA, nodeB}
	var refused *wire.RemoteError
	if err := old.Start(q.ctx, 11); err == nil {
		t.Fatalf("the fenced writer has started a segment on A and B; error of writing 11-15 a second time: %v", q.writeBatch(old, 11, 15))
	} else if !errors.As(err, &refused) {
		t.Fatalf("A has not refused: %v", err)
	}

	q.start(nodeC)
	w := q.takeOver(20, nodeB, nodeC, nodeA) // From A and B, the writer would learn too low an epoch and have to retry.
	q.requireContinues(w, 11, 20, nodeB, nodeC)
	last := int64(25)
	q.await(func() error { // A rejoins at a roll, once it has reached both peers.
		last += 5
		check(t, q.writeSegment(w, last-4, last))
		return q.checkServes(nodeA, last-4, q.content(last-4, last))
	})
	q.kill(nodeC)
	q.requireContinues(q.takeOver(last), last-4, last, nodeA, nodeB)
}
