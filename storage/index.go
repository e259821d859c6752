package storage

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gojn/internal/base/javaerr"
)

// The index is the list of segments in current/, in memory: an immutable slice sorted by (First, Last, Name) behind an atomic pointer. The
// goroutine that uses the Dir replaces the slice after each change that it makes. A change costs one copy of the slice, which is two
// megabytes for 50,000 segments, and a roll makes two changes. Readers may keep a slice for as long as they like.

// Segments returns the index: the segments of current/, sorted by first and then last txid. An unformatted journal has no segments. The
// slice never changes, and the caller must not change it. Segments may be called from any goroutine.
func (d *Dir) Segments() []Segment {
	if p := d.segments.Load(); p != nil {
		return *p
	}
	return nil
}

func (d *Dir) publish(segs []Segment) { d.segments.Store(&segs) }

// change calls do, which changes entries of current/, syncs current/, and then applies update to the index. After an error it is not known
// which entries have changed, so current/ is listed again, at once or before the next use of the index.
func (d *Dir) change(do func() error, update func([]Segment) []Segment) error {
	return d.changeSynced(func() error {
		if err := do(); err != nil {
			return err
		}
		return d.SyncCurrent()
	}, update)
}

// changeSynced is like change, but does not sync current/. Either do syncs it, or the change need not be durable yet.
func (d *Dir) changeSynced(do func() error, update func([]Segment) []Segment) error {
	if err := d.checkLocked(); err != nil {
		return err
	}
	if err := d.settle(); err != nil {
		return err
	}
	if err := do(); err != nil {
		d.unsettled = true
		d.unlisted = With(d.unlisted, Without(update(d.Segments()), d.Segments())...)
		_ = d.settle() // err is what the caller must see; settle is tried again before the next use
		return err
	}
	d.publish(update(d.Segments()))
	return nil
}

// Settle performs any sync or listing of current/ that has failed or was postponed. Methods that need an exact index do this themselves.
func (d *Dir) Settle() error {
	if d.settled() {
		return nil
	}
	if err := d.checkLocked(); err != nil {
		return err
	}
	return d.settle()
}

func (d *Dir) settled() bool { return !d.unsettled && !d.unsynced && len(d.arrived) == 0 }

// settle makes the index agree with the disk after a change that failed or was not synced. It syncs current/, adds the segments in
// d.arrived to the index, and lists current/ again if the index may be wrong. Every method that bases a decision on the index calls settle
// first.
func (d *Dir) settle() error {
	if d.settled() {
		return nil
	}
	err := d.SyncCurrent()
	d.unsynced = err != nil
	if err == nil {
		_, err = d.showArrived()
	}
	if !d.unsettled {
		return err
	}
	if err := errors.Join(err, d.relist()); err != nil {
		return err
	}
	d.unsettled = false
	return nil
}

// relist rebuilds the index from a listing of current/. It fails if the directory was replaced, as when another volume is mounted over it.
// Files that this process does not own stay out of the index: an operator has put them in; see PutIn.
func (d *Dir) relist() error {
	if d.steady() { // otherwise current/ may have no VERSION to compare
		if err := d.checkSameDir(); err != nil {
			return err
		}
	}
	segs, err := d.ListSegments()
	if err != nil {
		return err
	}
	for _, p := range d.purges { // the files of purged segments may still exist
		segs = Without(segs, p.segments)
	}
	segs = WithoutFunc(segs, func(s Segment) bool { return !d.owns(s) })
	d.forgetFiles(FinalizedNotIn(d.Segments(), segs))
	// An in-progress segment whose file is gone is no longer owned. If the file comes back it counts as put in, so no writer overwrites it.
	d.unlisted = beside(segs, segs)
	d.arrived = Without(d.arrived, Without(d.arrived, segs)) // keep the segments whose files still exist
	d.publish(Without(Without(segs, d.arrived), beside(segs, segs)))
	return nil
}

// owns reports whether a file with the name of s was created or adopted by this process, or was there when the directory was loaded.
func (d *Dir) owns(s Segment) bool {
	return Contains(d.Segments(), s) || Contains(d.arrived, s) || Contains(d.unlisted, s) ||
		slices.ContainsFunc(d.purges, func(p *Purging) bool { return Contains(p.segments, s) })
}

// Find looks a segment up by its first txid (FileJournalManager.getLogFile). If several segments begin at that txid, it returns an
// IllegalStateException.
func (d *Dir) Find(first TxID) (Segment, bool, error) {
	if err := d.settle(); err != nil {
		return Segment{}, false, err
	}
	found := SegmentsAt(d.Segments(), first)
	switch len(found) {
	case 0:
		return Segment{}, false, nil
	case 1:
		return found[0], true, nil
	}
	texts := make([]string, len(found))
	for i, s := range found {
		texts[i] = s.JavaString(d.CurrentDir())
	}
	return Segment{}, false, illegalState("More than one log segment in %s starting at txid %d: %s",
		d.CurrentDir(), first, strings.Join(texts, ", "))
}

// OpenSegment opens a segment for reading. The reader's Size and Visible are fixed at this moment. If an in-progress segment was finalized
// since s was looked up, its finalized file is opened. An in-progress segment that this process has neither written nor rewritten, or whose
// sync has failed, is refused with an IOException: the page cache may show more transactions than the disk has. If the segment is gone, the
// error wraps fs.ErrNotExist. OpenSegment may be called from any goroutine, at any time.
func (d *Dir) OpenSegment(s Segment) (*SegmentReader, error) {
	r, err := d.openSegment(s)
	if err == nil || !s.InProgress {
		return r, err
	}
	// List the directory, because Finalize renames the file shortly before it updates the index.
	segs, listErr := d.ListSegments()
	if listErr != nil {
		return nil, listErr
	}
	for _, other := range SegmentsAt(segs, s.First) {
		if !other.InProgress {
			return d.openSegment(other)
		}
	}
	if !slices.ContainsFunc(segs, named(s.Name)) { // the segment was set aside or removed
		return nil, &fs.PathError{Op: "open", Path: d.SegmentPath(s.Name), Err: fs.ErrNotExist}
	}
	return nil, err
}

func (d *Dir) openSegment(s Segment) (_ *SegmentReader, err error) {
	// Check before opening too: Scan may replace a hidden file with a verified copy after the old file was opened here.
	hidden := s.InProgress && d.visible(s.Name) == 0
	f, err := d.fs.OpenFile(d.SegmentPath(s.Name), os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close())
		}
	}()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	r := &SegmentReader{Segment: s, File: f, Size: info.Size(), Visible: info.Size()}
	if s.InProgress {
		// Check after opening the file: StartSegment hides a name from readers before it creates another file under that name.
		visible := d.visible(s.Name)
		if visible == 0 || hidden {
			return nil, javaerr.New(javaerr.IOException, "log segment %s has not been synced since the node started", s.Name)
		}
		r.Visible = min(r.Size, visible)
	}
	return r, nil
}
