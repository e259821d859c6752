package journal

import (
	"context"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/editscache"
	"gojn/storage"
)

// JournaledEdits returns up to most transactions from the edits cache, beginning at txid since (Java Journal.getJournaledEdits). Each of
// them is durable here or known to be committed. The call waits only while the last txid is still unknown after a restart. It needs no
// formatted journal and carries no epoch: a NameNode asks all nodes and takes the transactions that enough of them have.
//
// If since follows this node's last transaction, the answer is empty, which means that there are no new edits. A node that lags must not
// give that answer, because the standby would believe a majority of empty answers and wait until the next roll. So the node returns a
// NewerTxnIdException if it knows that since is committed (HDFS-16659), and a CacheMissException if it has a later segment whose end it
// does not know. Java does neither.
//
// A NameNode cannot tell a CacheMissException from a dead node. If two of three nodes fail in either way, it falls back to the manifests,
// where a node that has missed a recovery may mislead it. So only such a stale node withholds cached edits: see noteWriter.
func (j *Journal) JournaledEdits(since storage.TxID, most int32) (editscache.Edits, error) {
	if j.edits == nil {
		return editscache.Edits{}, javaerr.New(javaerr.IOException, "The journal edits cache is not enabled, which is a requirement "+
			"to fetch journaled edits via RPC. Please enable it via dfs.ha.tail-edits.in-progress")
	}
	s, err := j.waitWhile(context.Background(), endUnknown)
	if err != nil {
		return editscache.Edits{}, err
	}
	next := s.Highest + 1
	if since > next || since == next && s.CommittedKnown && since <= s.Committed {
		return editscache.Edits{}, javaerr.New(javaerr.NewerTxnID,
			"Highest txn ID available in the journal is %d, but requested txns starting at %d.", s.Highest, since)
	}
	if since == next {
		return editscache.Edits{}, s.checkEnd()
	}
	last := min(s.Highest, since+storage.TxID(most)-1)
	edits, err := j.edits.Retrieve(since, last)
	// A NameNode takes a short answer for the end of the log.
	if end := since + storage.TxID(edits.Count) - 1; edits.Newest && end < last && (s.finalized(end+1) || s.HighestIn > end+1) {
		return editscache.Edits{}, editscache.NewMiss(0, "Newest txn ID available in the cache is %d, and more is finalized.", end)
	}
	return edits, err
}

// finalized reports whether the transaction is in a finalized segment.
func (s *Snapshot) finalized(tx storage.TxID) bool {
	return slices.ContainsFunc(s.Segments, func(seg storage.Segment) bool {
		return !seg.InProgress && seg.First <= tx && tx <= seg.Last
	})
}

// checkEnd returns a cache miss if Highest may not be the last transaction that this node has acknowledged: the journal is not served, the
// node was wiped, or there is a later in-progress segment that this process is not writing.
func (s *Snapshot) checkEnd() error {
	if s.Vote.Withheld || s.Problem != nil || s.Suspicion != nil {
		return editscache.NewMiss(0, "Highest txn ID available in the cache is %d, and this node may have lost later ones.", s.Highest)
	}
	for _, seg := range s.Segments {
		if seg.InProgress && seg.First > s.Highest && (!s.IsWriting || s.Writing != seg.First) {
			return editscache.NewMiss(0, "Highest txn ID available in the cache is %d, and it is not known what %s holds after it.",
				s.Highest, seg.Name)
		}
	}
	return nil
}

// keepEdits adds a batch to the edits cache. It is called after the batch is written and, if necessary, synced, and before the snapshot
// shows the batch to readers. mu is held.
func (j *Journal) keepEdits(b batch, records []byte) {
	if lost := j.edits.Store(j.open.layout, b.first, b.count, records); lost != "" {
		j.emit(EditsCacheLost{Reason: lost})
	}
}

// noteWriter is called before the journal stores a writer's committed txid or starts its segment. Either shows that the writer has finished
// its recovery. If an earlier writer's segment is still in progress here, this node has missed that recovery, which may have dropped the
// last batch and given its txids to other edits. From then on the cache does not serve that batch, and a NameNode's manifest does not list
// that segment. The batch stays in the cache if this node has accepted the recovery, and has missed only the finalization.
//
// A higher promised epoch alone does not show a missed recovery. Between newEpoch and the recovery, every node has the earlier writer's
// segment in progress, and Java's nodes serve it.
func (j *Journal) noteWriter(epoch storage.Epoch) {
	last := j.highestIn
	if j.rewrite != nil {
		last = max(last, j.rewrite.First)
	}
	if epoch == j.fence.writer || j.passed == last {
		return
	}
	if seg, ok := j.Snapshot().segmentAt(last, true); ok && seg.InProgress {
		j.passed = seg.First
		if !j.recovered.accepted || j.recovered.end != j.highest {
			j.edits.DropFrom(max(j.fence.committedTxID()+1, seg.First))
		}
	}
}

// recallWriter restores the finding of noteWriter after a restart. A writer that started a segment here and left it empty has still set
// last-writer-epoch, so noteWriter would mistake it for the writer of the previous in-progress segment.
func (j *Journal) recallWriter() error {
	segments := j.dir.Segments()
	if len(segments) == 0 || !segments[len(segments)-1].InProgress {
		return nil
	}
	started, err := j.lastStarted()
	if first := segments[len(segments)-1].First; started > first {
		j.passed = first
	}
	return err
}
