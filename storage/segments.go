package storage

import (
	"errors"
	"os"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage/editlog"
	"gojn/storage/prealloc"
)

// This file changes single segments of current/. A rename is durable when its method returns, except a rename to .empty. After a failed
// change the index is read again from disk.

// LatestSegment finds the last segment that has transactions (Journal.scanStorageForLatestEdits). It scans the segments backwards,
// including finalized segments, and renames each empty in-progress segment that it passes to .empty.
//
// Unlike Java, it does not set aside a segment that is damaged before its first transaction, a finalized segment that has lost its
// transactions, or a segment whose first txid is in keep. It returns such a segment with its scan. If a segment cannot be scanned, it
// returns that segment with the error.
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

// SetEmptyAside renames a segment for which IsEmpty is true to .empty. It does nothing on a wiped node that has promised no epoch, where an
// operator may have just begun to copy the file in. The rename is not synced: if a power cut undoes it, the segment is set aside again.
func (d *Dir) SetEmptyAside(s Segment, scan editlog.Scan) error {
	if promised, _ := d.PromisedEpoch(); d.vote.Withheld && promised == 0 {
		return nil
	}
	if d.add.Room.NearlyFull() {
		d.cutPadding(s, scan)
	}
	return d.SetAside(s, SuffixEmpty)
}

// StartSegment creates edits_inprogress_<first> with the given layout version in its header, and adds it to the index. It replaces an
// existing file of that name, so the caller must have checked that this is safe. But if an operator has put that file in while the node
// runs, StartSegment returns an IllegalStateException. For a full disk, see Room.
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
			w.room, w.spare = d.add.Room.BeforeEdits, d.add.Room.Spare
			w.growth = prealloc.New(w.size, int64(d.o.padding()), d.o.GrowAhead)
			d.statuses.Store(name, w.status) // before readers can find the segment in the index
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

// setAsideOthers renames to .trash each in-progress segment that begins at first but does not have the given name. Java also accepts names
// without leading zeros, and two segments at one txid would make every later lookup fail.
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

// Finalize renames an in-progress segment that is no longer being written to the finalized segment from s.First to last
// (FileJournalManager.finalizeLogSegment). The file's content is durable before the rename; see Scan. The caller must have checked that the
// segment really ends at last.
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
	if !d.Verified(s) {
		if _, err := d.Scan(s); err != nil {
			return err
		}
	}
	// A file that had to be scanned was not closed by its SegmentWriter, so it may still have its padding.
	if status := d.statusOf(s.Name); status != nil && status.scanned != nil && d.add.Room.NearlyFull() {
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

// SetAside appends suffix (.empty, .trash, .stale or .corrupt) to the name of a segment's file, and takes the segment out of the index. An
// older file with the new name is replaced (EditLogFile.renameSelf).
func (d *Dir) SetAside(s Segment, suffix string) error {
	if suffix == SuffixEmpty { // no sync: if a power cut undoes the rename, the empty segment is set aside again
		return d.setAside(OnProof("the segment contains no transactions"), s, suffix, d.changeSynced)
	}
	return d.setAside(Reason{text: "the caller of SetAside requested it"}, s, suffix, d.change)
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

// cutPadding frees the blocks of a segment that hold nothing but padding. It is called only on a nearly full disk; otherwise the padding
// stays, as in Java. No block with a transaction is touched, so no sync is needed, and an error only means that no space was freed.
func (d *Dir) cutPadding(s Segment, scan editlog.Scan) {
	if scan.Tail != editlog.TailClean {
		return
	}
	f, size, err := d.openSized(d.SegmentPath(s.Name), os.O_RDWR)
	if err != nil {
		return
	}
	if end := (scan.EndOffset + diskBlock - 1) / diskBlock * diskBlock; end < size {
		_ = d.alter(OnProof("the disk is nearly full, so the preallocated padding was removed"), cutting(f, end))
	}
	_ = f.Close()
}
