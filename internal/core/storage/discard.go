package storage

import (
	"errors"
	"io/fs"
	"strings"
)

// Discard cuts the journal off before start (Java Journal.discardSegments, FileJournalManager.discardSegments): segments
// that begin at or after start are renamed to .trash, and the committed txid becomes start-1, which may be less than it
// was. A finalized segment that contains start and begins before it is an IllegalStateException, and nothing is changed.
// An unformatted journal is refused. aside names the files that were renamed.
//
// Unlike Java it also removes the recovery records and downloads at or after start, as they could bring a segment back.
// What could over-report goes first: a lower committed txid is durable before the first rename.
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
	d.supersedeFound(beside(With(d.Segments(), d.unlisted...), d.Segments())) // they may be the last segment afterwards
	segs := d.Segments()
	for _, s := range segs {
		if s.First < start && s.Last >= start {
			return nil, illegalState("Cannot discard from txid %d on: %s begins before it and ends after it",
				start, s.JavaString(d.CurrentDir()))
		}
	}
	d.generation++ // what is on its way here may be of the discarded history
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
		defer func() { d.publish(left) }() // also after an error: what was moved here has not vanished
		// From the end, so that a crash leaves no hole.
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

// discardUnlisted renames the files from start on that are not in the index, as the next start would count them.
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
			d.unsynced = true // before what stands beside it goes
		}
	}
	return nil
}

// lowerCommitted makes durable that the committed txid is not above limit. It syncs even if that is so already: an earlier
// attempt may have failed at its sync.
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

// discardLeftovers removes the records and downloads of recoveries of segments at or after start, and those segments that were
// set aside as empty: they would say that a writer has come so far.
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
	if err := d.settlePaxos(); err != nil { // an earlier attempt may have removed some
		return err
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
