package journal

import (
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/editscache"
	"gojn/storage"
)

// JournaledEdits returns up to most transactions from since on that are in memory (Java Journal.getJournaledEdits), of those that
// readers may see: each is durable here or known to be committed. It waits for no disk and no writer, needs no formatted journal,
// and has no epoch: a NameNode asks all nodes and takes what enough of them have.
//
// If since follows the last transaction here, nothing is new. A node that lags must not answer so, as the standby would believe
// the answers of a majority and wait until the next roll: if it knows that since is committed, it answers a NewerTxnIdException
// (HDFS-16659), and if it has a later segment whose end it does not know, a CacheMissException. Java does neither.
//
// A new epoch drops what is not committed, and a recovery that finalizes it does not put it back. An answer that ended there would
// look like the end of the log, so that it is a CacheMissException too; the NameNode then reads the segment by HTTP. Java's cache
// still has it (TestQuorumJournalManager.testInProgressRecovery).
//
// A NameNode counts the answers and reads any one of them. A node that has missed an election may have a last batch that no majority
// got, at the txids with which the next writer has begun. It must never be counted together with that writer's nodes: so these do not
// keep the first batch of a new writer, and no answer begins inside a last batch that is not known to be committed.
func (j *Journal) JournaledEdits(since storage.TxID, most int32) (editscache.Edits, error) {
	if j.edits == nil {
		return editscache.Edits{}, javaerr.New(javaerr.IOException, "The journal edits cache is not enabled, which is a requirement "+
			"to fetch journaled edits via RPC. Please enable it via dfs.ha.tail-edits.in-progress")
	}
	s := j.Snapshot()
	next := s.Highest + 1
	if since > next || since == next && s.CommittedKnown && since <= s.Committed {
		return editscache.Edits{}, javaerr.New(javaerr.NewerTxnID,
			"Highest txn ID available in the journal is %d, but requested txns starting at %d.", s.Highest, since)
	}
	if since == next {
		return editscache.Edits{}, s.checkEnd()
	}
	last := min(s.Highest, since+storage.TxID(most)-1)
	if s.CommittedTxID() < s.Highest && s.lastBatch > 0 && last >= max(since, s.lastBatch) {
		if since > s.lastBatch {
			return editscache.Edits{}, editscache.NewMiss(0, "Txn ID %d lies inside a batch that is not known to be committed.", since)
		}
		last = s.Highest // or the next question would begin inside it
	}
	edits, err := j.edits.Retrieve(since, last)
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

// checkEnd returns an error if the highest transaction may not be the end of the log here: the node was wiped, or a later segment
// is in progress that this process does not write.
func (s *Snapshot) checkEnd() error {
	if s.Vote.Withheld {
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

// keepEdits caches a batch, once it is as durable as its answer needs and before readers see it. mu is held.
func (j *Journal) keepEdits(b batch, records []byte) {
	if j.lastBatch = b.first; j.open.byNewWriter && b.first == j.open.first && b.first > 1 {
		j.edits.Clear() // see JournaledEdits
		return
	}
	if lost := j.edits.Store(j.open.layout, b.first, b.count, records); lost != "" {
		j.emit(EditsCacheLost{Reason: lost})
	}
}

// forgetUncommitted drops edits that are not known to be committed, as a new epoch begins: its writer decides which of them are
// part of the log, maybe without this node.
func (j *Journal) forgetUncommitted() {
	j.lastBatch = 0
	if !j.fence.committedKnown {
		j.edits.Clear()
		return
	}
	j.edits.DropFrom(j.fence.committed + 1)
}
