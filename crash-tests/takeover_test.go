package crashtests

import (
	"fmt"
	"slices"

	"gojn/storage"
)

// takeOverAfterFault acts like a NameNode that becomes active after the node's disk has failed and recovered, without a
// restart of the node. If the node abstains from a recovery, it is given a peer's copy of the segment.
func (w *world) takeOverAfterFault() error {
	if s := w.j.Snapshot(); s.EpochErr != nil || s.CommittedErr != nil {
		if _, err := w.j.LastPromisedEpoch(); err != nil { // This rereads the file.
			return annotate("a small file is read again", err)
		}
	}
	for _, s := range w.model.states {
		w.epoch = max(w.epoch, s.maxPromised)
	}
	err := w.newEpoch(w.epoch + 1)
	if s := w.j.Snapshot(); err != nil && !s.Formatted() && s.Problem == nil {
		if err := w.format(); err != nil { // The model knows whether the journal may be unformatted.
			return annotate("format is repeated", err)
		}
		err = w.newEpoch(w.epoch + 1)
	}
	if err != nil {
		return annotate("a new writer is taken", err)
	}
	ask := make(map[storage.TxID]bool)
	for _, s := range w.model.states {
		for first, seg := range s.segments {
			ask[first] = ask[first] || !seg.final
		}
	}
	for _, first := range sortedTxIDs(ask) {
		if !ask[first] {
			continue
		}
		if err := w.recoverOrReplace(first); err != nil {
			return err
		}
	}
	next := w.model.nextFreeTxID()
	if err := w.start(next); err != nil {
		return annotate("a new segment is started", err)
	}
	if err := w.write(next, next, next+2, small); err != nil {
		return annotate("a batch is written", err)
	}
	if err := w.finalize(next, next+2); err != nil {
		return annotate("a segment is finalized", err)
	}
	if len(w.j.Snapshot().Bad) > 0 {
		return nil // The remaining bad segment has no acknowledged transactions and is not served.
	}
	return annotate("the journal agrees", w.model.checkJournal(w.j))
}

// recoverOrReplace finalizes the local copy of a segment, or a peer's copy if the node abstains from the recovery.
func (w *world) recoverOrReplace(first storage.TxID) error {
	_, good := w.model.mayBeTorn(first)
	answer, err := w.prepare(first)
	switch {
	case w.model.violation != nil:
		return w.model.violation
	case err == nil && (answer.Segment == nil || !answer.Segment.InProgress):
		return nil
	case err == nil:
		end := answer.Segment.End
		return annotate(fmt.Sprintf("segment %d, which prepareRecovery said to end at %d, is finalized", first, end),
			w.finalize(first, end))
	case good.empty():
		return nil // Nothing was acknowledged. The other nodes recover the segment, and this node joins the next one.
	}
	good = w.model.upToCommitted(good)
	if err := w.acceptCopy(good); err != nil {
		return annotate(fmt.Sprintf("a copy of segment %d, from which this node abstains, is accepted", first), err)
	}
	return annotate("a copy that was accepted is finalized", w.finalize(first, good.maxEnd))
}

// upToCommitted returns good extended to the highest committed txid, since the peers must have those transactions.
func (l *model) upToCommitted(good segment) segment {
	for _, s := range l.states {
		if end := s.maxCommitted; end > good.maxEnd && good.first <= end {
			good.frames = append(slices.Clip(good.frames), frames(good.maxEnd+1, end, small)...)
			good.maxEnd = end
		}
	}
	return good
}
