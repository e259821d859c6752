package journal

import (
	"context"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/jnserver/editscache"
)

// JournaledEdits returns up to most transactions from since on that are in memory (Java Journal.getJournaledEdits), of those that
// readers may see: each is durable here or known to be committed. It waits only until a start has found the log's end, needs no formatted
// journal, and has no epoch: a NameNode asks all nodes and takes what enough of them have.
//
// If since follows the last transaction here, nothing is new. A node that lags must not answer so, as the standby would believe
// the answers of a majority and wait until the next roll: if it knows that since is committed, it answers a NewerTxnIdException
// (HDFS-16659), and if it has a later segment whose end it does not know, a CacheMissException. Java does neither.
//
// A NameNode cannot tell a CacheMissException from a dead node: any two of three send it to the manifests, where a stale node may
// mislead it. So only a stale node withholds edits that its cache holds: see noteWriter.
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

// checkEnd returns an error if the highest transaction may not be the end of the log here: the journal is not served, the node was
// wiped, or a later segment is in progress that this process does not write.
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

// keepEdits caches a batch, once it is as durable as its answer needs and before readers see it. mu is held.
func (j *Journal) keepEdits(b batch, records []byte) {
	if lost := j.edits.Store(j.open.layout, b.first, b.count, records); lost != "" {
		j.emit(EditsCacheLost{Reason: lost})
	}
}

// noteWriter comes before a writer's committed txid is taken or its segment is started. Both show that its recovery is over. If an
// earlier writer's segment is still in progress here, this node has missed that recovery, which may have dropped the last batch and
// given its txids to other edits. From then on NameNodes get neither that batch nor that file.
//
// A promise alone proves nothing: until the recovery all nodes are so, and Java's serve what they have.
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
		j.edits.DropFrom(max(j.fence.committedTxID()+1, seg.First))
	}
}

// recallWriter is noteWriter after a start. A writer that has started a segment here and has not written in it has left its epoch, so
// its next calls would pass for those of the writer of the file before.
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
