package storage

import (
	"errors"
	"os"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage/editlog"
)

// This file changes single segments of current/. Renames are durable when they return; an index that failed changes left
// uncertain is read again from disk.

// LatestSegment finds the last segment that has transactions (Journal.scanStorageForLatestEdits). From the last segment
// down, finalized ones too, it scans; one in progress without transactions is renamed to .empty, and the next is
// tried. One that begins with damage is not set aside, nor is a finalized one that has lost what its name promises, as Java would,
// nor are those that begin at one of keep: it is the answer, with a scan that says so. If the last one cannot be scanned it is
// returned with the error.
func (d *Dir) LatestSegment(keep ...TxID) (seg Segment, scan editlog.Scan, ok bool, err error) {
	if err := d.settle(); err != nil {
		return Segment{}, editlog.Scan{}, false, err
	}
	for _, last := range slices.Backward(d.Segments()) {
		scan, err := d.Scan(last)
		if err != nil {
			return last, editlog.Scan{}, true, err
		}
		if !IsEmpty(last, scan) || slices.Contains(keep, last.First) {
			return last, scan, true, nil
		}
		if err := d.SetEmptyAside(last, scan); err != nil {
			return Segment{}, editlog.Scan{}, false, err
		}
	}
	return Segment{}, editlog.Scan{}, false, nil
}

// IsEmpty reports whether a segment is in progress, and its scan shows neither a transaction nor damage.
func IsEmpty(s Segment, scan editlog.Scan) bool {
	return s.InProgress && !scan.HasTxns() && scan.Covers(s.First) == nil
}

// SetEmptyAside renames a segment that IsEmpty, unless an operator's cp may have just begun it. The rename is not synced: an empty
// segment that comes back is set aside again.
func (d *Dir) SetEmptyAside(s Segment, scan editlog.Scan) error {
	if promised, _ := d.PromisedEpoch(); d.vote.Withheld && promised == 0 {
		return nil
	}
	if d.add.Room.NearlyFull() {
		d.cutPadding(s, scan)
	}
	return d.SetAside(s, SuffixEmpty)
}

// StartSegment creates edits_inprogress_<first>, or empties the one that is there, and puts it in the index. Whether that
// may be done is the caller's decision, except for a file that was put in: that is an IllegalStateException. layout is the value
// for the header. For a disk that is full, see Room.
func (d *Dir) StartSegment(first TxID, layout int32) (*SegmentWriter, error) {
	if err := errors.Join(d.keepLock(), d.settle(), d.finishPurges(first)); err != nil {
		return nil, err
	}
	name, next := InProgressName(first), d.nextSegment
	if s := (Segment{First: first, Last: InvalidTxID, InProgress: true, Name: name}); d.owns(s) {
		next = nil
	} else if d.Present(s) == nil {
		return nil, illegalState("The log file %s was put in while this node runs, and may contain valid transactions", d.SegmentPath(name))
	}
	if err := d.add.PutIn.BeforeWriter(); err != nil {
		return nil, err
	}
	var finishPurges func() error
	if len(d.purges) > 0 {
		finishPurges = d.freePurged
	}
	if err := d.add.Room.BeforeSegment(d.urgent, finishPurges); err != nil {
		return nil, err
	}
	if err := d.setAsideOthers(OnCall("startLogSegment"), first, name); err != nil {
		return nil, err
	}
	var w *SegmentWriter
	create := func() (err error) {
		d.statusOf(name).replaced()
		err = d.add.Room.CreateSegment(d.urgent, d.o.padding(), func(size int) (err error) {
			w, err = createSegment(d.data, d.alterer, next, d.CurrentDir(), first, firstBlock(layout)[:size], d.o.SyncedWrites)
			return err
		})
		if err == nil {
			d.urgent = false
			w.room, w.spare, w.growth = d.add.Room.BeforeEdits, d.add.Room.Spare, d.o.growth(w.size)
			d.statuses.Store(name, w.status) // before the index has it
		}
		return err
	}
	err := d.changeSynced(create, func(segs []Segment) []Segment {
		return With(segs, Segment{First: first, Last: InvalidTxID, InProgress: true, Name: name})
	})
	if err != nil {
		return nil, err
	}
	return w, nil
}

// setAsideOthers moves a segment in progress at first out of the way that has another name than ours: Java takes names
// without the padding too, and two segments at one txid would make every later lookup fail.
func (d *Dir) setAsideOthers(why Reason, first TxID, name string) error {
	for _, s := range SegmentsAt(d.Segments(), first) {
		if s.InProgress && s.Name != name {
			if err := d.setAside(why, s, SuffixTrash, d.change); err != nil {
				return err
			}
		}
	}
	return nil
}

var onFinalize = OnCall("finalizeLogSegment").AsRoutine()

// Finalize makes a segment in progress, which is not being written any more, the finalized segment s.First to last
// (FileJournalManager.finalizeLogSegment). What it holds is durable before the rename: see Scan. That last is its real end is
// the caller's knowledge.
func (d *Dir) Finalize(s Segment, last TxID) error {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return err
	}
	final := Segment{First: s.First, Last: last, Name: FinalizedName(s.First, last)}
	from, to := d.SegmentPath(s.Name), d.SegmentPath(final.Name)
	taken, err := Exists(d.fs, to)
	if err != nil {
		return err
	}
	if taken {
		return illegalState("Can't finalize edits file %s since finalized file already exists", from)
	}
	if !d.Sound(s) {
		if _, err := d.Scan(s); err != nil {
			return err
		}
	}
	if status := d.statusOf(s.Name); status != nil && status.scanned != nil && d.add.Room.NearlyFull() { // its writer did not close it
		scan, err := d.Scan(s)
		if err != nil {
			return err
		}
		d.cutPadding(s, scan)
	}
	rename := func() error {
		if err := d.alter(onFinalize, renaming(d.fs, from, to)); err != nil {
			return &javaerr.Error{Class: javaerr.IllegalState, Message: "Unable to finalize edits file " + from, Cause: err}
		}
		return nil
	}
	err = d.change(rename, func(segs []Segment) []Segment {
		return With(WithoutFunc(segs, named(s.Name)), final)
	})
	if err == nil {
		d.statuses.Delete(s.Name)
		d.setFinal(final.Name)
	}
	return err
}

// SetAside renames a segment so that it is one no more: suffix is .empty, .trash, .stale or .corrupt. An older file of
// that name is replaced (EditLogFile.renameSelf).
func (d *Dir) SetAside(s Segment, suffix string) error {
	if suffix == SuffixEmpty { // one that a power cut brings back is set aside again
		return d.setAside(OnProof("it has no transaction"), s, suffix, d.changeSynced)
	}
	return d.setAside(Reason{text: "the caller of SetAside has ordered it"}, s, suffix, d.change)
}

func (d *Dir) setAside(why Reason, s Segment, suffix string, change func(do func() error, update func([]Segment) []Segment) error) error {
	from := d.SegmentPath(s.Name)
	rename := func() error { return d.alter(why, renaming(d.fs, from, from+suffix)) }
	err := change(rename, func(segs []Segment) []Segment { return WithoutFunc(segs, named(s.Name)) })
	if err == nil {
		d.statuses.Delete(s.Name)
	}
	return err
}

// diskBlock is the unit in which file systems free space, as a rule.
const diskBlock = 4 << 10

// cutPadding frees the blocks of a segment that hold nothing but padding; with room on the disk they stay, as in Java. No block
// with a transaction is touched, so it needs no sync, and an error only means that nothing was freed.
func (d *Dir) cutPadding(s Segment, scan editlog.Scan) {
	if scan.Tail != editlog.TailClean {
		return
	}
	f, size, err := d.openSized(d.SegmentPath(s.Name), os.O_RDWR)
	if err != nil {
		return
	}
	if end := roundUp(scan.EndOffset, diskBlock); end < size {
		_ = d.alter(OnProof("the disk is nearly full, and only padding follows"), cutting(f, end))
	}
	_ = f.Close()
}
