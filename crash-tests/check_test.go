package crashtests

import (
	"fmt"
	"slices"

	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// check opens a journal on a disk left by a power cut and compares it with the model. A new writer then takes over,
// recovers, writes and finalizes a segment. The error names the violated guarantee. check modifies disk but not the
// model.
func (l *model) check(disk *memfs.Mem) error {
	if l.violation != nil {
		return l.violation
	}
	return l.afterRestart().checkRestarted(disk, disk, nil)
}

// afterRestart returns a copy of the model for a newly started process.
func (l *model) afterRestart() *model {
	after := l.clone()
	after.restarted()
	return after
}

// checkRestarted implements check. It modifies the receiver, which must come from afterRestart, and opens the journal
// through fsys. If changed is not nil, it reports whether opening the journal changed the durable contents of disk.
func (l *model) checkRestarted(disk *memfs.Mem, fsys vfs.FS, changed func() bool) error {
	if err := l.checkStartedSegments(disk); err != nil {
		return err
	}
	w, err := openWorld(fsys, l)
	if err != nil {
		return fmt.Errorf("the journal opens: %w", err)
	}
	defer w.fs.die()
	v, err := observe(w.j, disk)
	if err != nil {
		return fmt.Errorf("the journal answers: %w", err)
	}
	if err := l.narrowToView(v, false); err != nil {
		return err
	}
	if l.recordVisible(v.Snapshot, v.manifest); l.violation != nil {
		return l.violation
	}
	if changed == nil || changed() { // Otherwise a second power cut would leave the disk that was just checked.
		if err := l.checkDurable(disk); err != nil {
			return fmt.Errorf("a second power cut, just after the journal was opened again: %w", err)
		}
	}
	return w.takeOverAfterRestart(v)
}

// checkDurable checks that the guarantees would hold if a power cut now discarded all unsynced changes on disk.
func (l *model) checkDurable(disk *memfs.Mem) error {
	left := disk.CrashClone(nil)
	after := l.afterRestart()
	w, err := openWorld(left, after)
	if err != nil {
		return err
	}
	defer w.fs.die()
	v, err := observe(w.j, left)
	if err != nil {
		return err
	}
	return after.narrowToView(v, false)
}

// takeOverAfterRestart acts like a NameNode that becomes active: it recovers the in-progress segments, then writes a
// segment of its own. If the journal is unformatted, it only formats the journal.
func (w *world) takeOverAfterRestart(v view) error {
	if !v.Formatted() {
		return annotate("format, which was not acknowledged, is repeated", w.format())
	}
	for _, s := range w.model.states {
		w.epoch = max(w.epoch, s.maxPromised)
	}
	if err := w.newEpoch(w.epoch + 1); err != nil {
		return annotate("a new writer is taken", err)
	}
	if err := w.recoverAll(); err != nil {
		return err
	}
	next := w.model.nextFreeTxID()
	if err := w.start(next); err != nil {
		return annotate("a new segment is started", err)
	}
	if err := w.write(next, next, next, 10); err != nil {
		return annotate("a batch is written", err)
	}
	if err := w.write(next, next+1, next+3, 10); err != nil {
		return annotate("a batch is written", err)
	}
	if err := w.finalize(next, next+3); err != nil {
		return annotate("a segment is finalized", err)
	}
	return annotate("the journal agrees once a new writer has written", w.model.checkJournal(w.j))
}

// recoverAll runs a recovery for each segment that may be in progress, or that has or once had a recovery record.
func (w *world) recoverAll() error {
	ask := make(map[storage.TxID]bool)
	for _, s := range w.model.states {
		for first, seg := range s.segments {
			ask[first] = ask[first] || !seg.final
		}
		for first := range s.records {
			ask[first] = true
		}
	}
	for _, first := range sortedTxIDs(ask) {
		if !ask[first] {
			continue
		}
		if err := w.recoverOne(first); err != nil {
			return err
		}
	}
	return nil
}

func (w *world) recoverOne(first storage.TxID) error {
	torn, good := w.model.mayBeTorn(first)
	answer, err := w.prepare(first)
	switch {
	case w.model.violation != nil:
		return w.model.violation
	case err != nil && w.model.mayHaveOrphanedRecord(first):
		return nil // The record outlived its purged segment, which needs no recovery.
	case err != nil && !torn:
		return annotate(fmt.Sprintf("prepareRecovery of %s is answered", w.model.describe(first)), err)
	case err != nil && good.empty():
		return nil // Nothing was acknowledged. The other nodes recover the segment, and this node joins the next one.
	case err != nil:
		return w.replaceTornSegment(good)
	case answer.Segment == nil && torn && !good.empty(): // Even the first transaction is missing.
		return w.replaceTornSegment(good)
	case answer.Segment == nil || !answer.Segment.InProgress && !answer.HasAccepted:
		return nil
	}
	end := answer.Segment.End
	if err := w.finalize(first, end); err == nil || !torn || good.empty() || w.model.violation != nil {
		return annotate(fmt.Sprintf("segment %d, which prepareRecovery said to end at %d, is finalized", first, end), err)
	}
	return w.replaceTornSegment(good)
}

// replaceTornSegment replaces a torn segment with a peer's copy and finalizes it. A torn, unacknowledged batch either
// excludes the node from the recovery or, depending on the committed txid, lets it report only the transactions before
// the tear.
func (w *world) replaceTornSegment(good segment) error {
	good = w.model.upToCommitted(good)
	if err := w.acceptCopy(good); err != nil {
		return annotate(fmt.Sprintf("a copy of the torn segment %d is accepted", good.first), err)
	}
	return annotate("a copy that was accepted is finalized", w.finalize(good.first, good.maxEnd))
}

// mayBeTorn reports whether the segment starting at first may contain a torn batch, because a batch was unacknowledged
// or lagging. It also returns the copy that a peer would offer, which contains the acknowledged or committed
// transactions.
func (l *model) mayBeTorn(first storage.TxID) (torn bool, good segment) {
	good = segment{first: first, maxEnd: first - 1}
	for _, s := range l.states {
		seg, ok := s.segments[first]
		if !ok || seg.final {
			continue
		}
		torn = torn || seg.maxEnd > seg.minEnd
		if end := max(seg.minEnd, min(s.maxCommitted, seg.maxEnd)); end > good.maxEnd {
			good = seg.upTo(end)
		}
	}
	return torn, good
}

// mayHaveOrphanedRecord reports whether an interrupted removal, such as purgeLogs, may have deleted the segment but
// left its recovery record.
func (l *model) mayHaveOrphanedRecord(first storage.TxID) bool {
	return slices.ContainsFunc(l.states, func(s state) bool {
		seg, here := s.segments[first]
		r, recorded := s.records[first]
		return recorded && r.optional && (!here || seg.optional)
	})
}

// acceptCopy calls acceptRecovery with a peer that serves the segment good.
func (w *world) acceptCopy(good segment) error {
	w.peerFile = append(header(layout), good.frames...)
	c := w.newCall(opAccept)
	c.first, c.last, c.inProgress, c.records = good.first, good.maxEnd, true, good.frames
	return w.acceptCall(c)
}

func annotate(promise string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", promise, err)
}
