package storage

import (
	"errors"
	"io/fs"
	"strings"
)

// Discard drops all transactions from start on (Java Journal.discardSegments, FileJournalManager.discardSegments). Segments that begin at
// or after start are renamed to .trash, and the committed txid becomes start-1, even if that lowers it. If a finalized segment contains
// start and begins before it, Discard returns an IllegalStateException and discards nothing. An unformatted journal is refused. aside has
// the old names of the renamed segments.
//
// Unlike Java, Discard also removes the recovery records and downloads at or after start, as they could bring a segment back. The lower
// committed txid is durable before the first rename, so that after a crash the node never reports a discarded txid as committed.
func (d *Dir) Discard(start TxID) (aside []string, err error) {
	if d.state != Normal {
		return nil, invalidDir(d.CurrentDir(), d.problem)
	}
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return nil, err
	}
	if err := d.finishPurges(start); err != nil {
		return nil, err
	}
	// First resolve each pair of a finalized and an in-progress file with the same first txid: the pair may become the last segment.
	d.supersedeFound(beside(With(d.Segments(), d.unlisted...), d.Segments()))
	segs := d.Segments()
	for _, s := range segs {
		if s.First < start && s.Last >= start {
			return nil, illegalState("Cannot discard from txid %d on: %s begins before it and ends after it",
				start, s.JavaString(d.CurrentDir()))
		}
	}
	d.generation++ // a segment that is being fetched may hold discarded transactions
	d.vanished = nil
	if err := d.lowerCommitted(start - 1); err != nil {
		return nil, err
	}
	if err := d.discardLeftovers(start); err != nil {
		return nil, err
	}
	if err := d.discardUnlisted(start); err != nil {
		return nil, err
	}
	left := segs
	err = d.change(func() error {
		defer func() { d.publish(left) }() // also after an error, or relist would record the renamed segments as vanished
		// Rename the last segment first, so that a kill leaves no gap in the log. A power cut may, until the discard is repeated.
		for i := len(segs) - 1; i >= 0 && segs[i].First >= start; i-- {
			name := d.SegmentPath(segs[i].Name)
			if err := d.alter(onDiscard, renaming(d.fs, name, name+SuffixTrash)); err != nil {
				return err
			}
			aside, left = append(aside, segs[i].Name), segs[:i]
		}
		return nil
	}, func(segs []Segment) []Segment { return segs })
	if err != nil {
		return aside, err
	}
	return aside, d.SetCommitted(start - 1)
}

var onDiscard = OnCall("discardSegments")

// discardUnlisted renames to .trash the segment files from start on that are not in the index, because the next start would use them.
func (d *Dir) discardUnlisted(start TxID) error {
	listed, err := d.ListSegments()
	if err != nil {
		return err
	}
	for _, s := range Without(listed, d.Segments()) {
		if name := d.SegmentPath(s.Name); s.First >= start {
			if err := d.alter(onDiscard, renaming(d.fs, name, name+SuffixTrash)); err != nil {
				return err
			}
			d.unsynced = true // this rename must be durable before the segments of the index are renamed
		}
	}
	return nil
}

// lowerCommitted lowers the committed txid to limit if it is higher, and syncs the file. It syncs even if the value was low enough already,
// because an earlier attempt may have failed at its sync.
func (d *Dir) lowerCommitted(limit TxID) error {
	committed, known, err := d.Committed()
	if err != nil {
		return err
	}
	if known && committed > limit {
		if err := d.SetCommitted(limit); err != nil {
			return err
		}
	}
	return d.committed.Persist()
}

// discardLeftovers removes the recovery records, downloads and .empty files of the segments at or after start. An .empty file would suggest
// that a writer has reached its txid.
func (d *Dir) discardLeftovers(start TxID) error {
	records, err := d.ListRecords()
	if err != nil {
		return err
	}
	for _, first := range records {
		if first >= start {
			if err := d.DeletePaxos(first); err != nil {
				return err
			}
		}
	}
	if !d.paxosSynced() {
		if err := d.syncPaxos(); err != nil {
			return err
		}
	}
	entries, err := d.readCurrent()
	if err != nil {
		return err
	}
	for _, e := range entries {
		first, _, ok := ParseDownloadName(e.Name())
		if name, empty := strings.CutSuffix(e.Name(), SuffixEmpty); empty {
			var s Segment
			s, ok = ParseSegmentName(name)
			first = s.First
		}
		if ok && first >= start {
			if err := d.alter(onDiscard, removing(d.fs, d.SegmentPath(e.Name()))); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}
