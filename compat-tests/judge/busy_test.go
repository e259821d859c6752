package judge_test

import (
	"context"
	"slices"
	"sync"

	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/sim-tests/history"
	"gojn/storage/storagetest/frame"
)

const (
	busyID = "busy"
	// busyCache is the size of the edits cache when there is a busy journal. Everything that a history writes to its
	// own journal fits in half of it.
	busyCache = 512 << 10
	busyBatch = busyCache / 4
)

// A busyJournal is a second nameservice on the same nodes that only generates load. Its writer restarts after an error,
// and nothing reads its log.
type busyJournal struct {
	writer wire.Writer
	// next is the next txid, or 0 if no writer is active.
	next int64
	// batches counts the batches that a majority has acknowledged.
	batches int
}

func newBusyJournal(q *quorum) *busyJournal {
	j := &busyJournal{writer: wire.Writer{
		Journal: busyID, Nodes: q.addresses(), Reach: allNodes,
		Namespace: wire.Namespace{LayoutVersion: -63, NamespaceID: 4711, ClusterID: "CID-judge", SoftwareVersion: q.release},
	}}
	nodetest.Must(q.t, j.writer.Format(q.t.Context()))
	nodetest.Must(q.t, j.writeSegment(q.t.Context(), 1))
	return j
}

// writeSegment finalizes the open segment, purges the earlier segments, and writes the given number of batches to a new
// one.
func (j *busyJournal) writeSegment(ctx context.Context, batches int) error {
	next := j.next
	if j.next = 0; next == 0 {
		recovered, err := j.writer.Recover(ctx)
		if err != nil {
			return err
		}
		next = recovered.Last + 1
	} else if err := j.writer.Finalize(ctx, next-1); err != nil {
		return err
	}
	if err := j.writer.Purge(ctx, next-1); err != nil {
		return err
	}
	if err := j.writer.Start(ctx, next); err != nil {
		return err
	}
	const opDelete = 2
	for range batches {
		if err := j.writer.Write(ctx, next, frame.Encode(opDelete, next, make([]byte, busyBatch))); err != nil {
			return err
		}
		next++
		j.batches++
	}
	j.next = next
	return nil
}

// performUnderLoad calls perform while the busy journal, if there is one, rolls and writes a batch. Before a standby
// reads, the busy journal also writes more than the cache holds. It makes no concurrent calls in a step that may kill a
// node, because a node in the driver's JVM cannot be killed during a call.
func (s *side) performUnderLoad(step history.Step, r request) outcome {
	if s.busy == nil {
		return s.perform(step, r)
	}
	s.busy.writer.Nodes = s.addresses()
	s.busy.writer.Reach = slices.DeleteFunc(slices.Clone(allNodes), func(node int) bool { return !s.up[node] || s.faults[node] == hangs })
	if step.Kind == history.Tail {
		_ = s.busy.writeSegment(s.t.Context(), busyCache/busyBatch+1) // fails if no majority is available
	}
	var beside sync.WaitGroup
	defer beside.Wait()
	if step.Kind < history.Upgrade && step.Kind != history.Resume && !slices.ContainsFunc(r.Mishaps, func(m mishap) bool { return m.Kill }) {
		beside.Go(func() { _ = s.busy.writeSegment(s.t.Context(), 1) })
	}
	return s.perform(step, r)
}
