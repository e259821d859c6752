package storage

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"gojn/internal/base/javaerr"
)

// The index is the list of segments in current/, in memory: an immutable slice sorted by (First, Last, Name) behind an
// atomic pointer. One writer replaces it after each change of its own; a change costs one copy of the slice, which is two
// megabytes for 50,000 segments and happens once per roll. Readers may use a slice for as long as they like.

// Segments lists the segments of current/, sorted by first and then last txid; none if the journal is not formatted. The
// slice is never changed afterwards and must not be changed by the caller. It may be called from any goroutine.
func (d *Dir) Segments() []Segment {
	if p := d.segments.Load(); p != nil {
		return *p
	}
	return nil
}

func (d *Dir) publish(segs []Segment) { d.segments.Store(&segs) }

// change runs do, which changes entries of current/, and makes the changes durable; update then brings the index up to
// date. After an error it is not known what was done: the directory is listed again, now or before its next use.
func (d *Dir) change(do func() error, update func([]Segment) []Segment) error {
	return d.changeSynced(func() error {
		if err := do(); err != nil {
			return err
		}
		return d.SyncCurrent()
	}, update)
}

// changeSynced is change for a do that makes its changes durable itself, or need not.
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

// Settle makes up for a listing of current/, or a sync of it, that failed or was left for later; every method that needs it
// does so itself. It does nothing if there is nothing to make up for.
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

// settle brings the index and the disk together after a change that failed or was not synced: what is visible is made durable, then
// listed, unless only the sync was left. Everything that decides by the index calls it first.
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

// relist takes the index from the directory, unless another volume is over it. Files that this process cannot have
// made stay out: they were put in, see PutIn.
func (d *Dir) relist() error {
	if d.steady() { // else VERSION is elsewhere
		if err := d.checkSameDir(); err != nil {
			return err
		}
	}
	segs, err := d.ListSegments()
	if err != nil {
		return err
	}
	for _, p := range d.purges { // their files may be there still
		segs = Without(segs, p.segments)
	}
	segs = WithoutFunc(segs, func(s Segment) bool { return !d.owns(s) })
	d.forgetFiles(FinalizedNotIn(d.Segments(), segs))
	// One in progress that was removed may be put back, and nothing else could stand for it.
	d.unlisted = With(beside(segs, segs), WithoutFunc(Without(d.Segments(), segs), func(s Segment) bool { return !s.InProgress })...)
	d.arrived = Without(d.arrived, Without(d.arrived, segs)) // those that are there still
	d.publish(Without(Without(segs, d.arrived), beside(segs, segs)))
	return nil
}

// owns reports whether a file with the name of s is this process's, or was there when the directory was read.
func (d *Dir) owns(s Segment) bool {
	return Contains(d.Segments(), s) || Contains(d.arrived, s) || Contains(d.unlisted, s) ||
		slices.ContainsFunc(d.purges, func(p *Purging) bool { return Contains(p.segments, s) })
}

// Find looks a segment up by its first txid. Two with the same one are an IllegalStateException
// (FileJournalManager.getLogFile).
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

// OpenSegment opens a segment for reading. Size and Visible are as of now. If a segment in progress was finalized since s
// was looked up, its finalized file is opened. One in progress that is neither written here nor Sound is refused with an
// IOException: the page cache may show more of it than is on the disk. It may be called from any goroutine,
// at any time; fs.ErrNotExist is wrapped if the segment is gone.
func (d *Dir) OpenSegment(s Segment) (*SegmentReader, error) {
	r, err := d.openSegment(s)
	if err == nil || !s.InProgress {
		return r, err
	}
	// The rename is visible a little before the index has it, hence the listing.
	segs, listErr := d.ListSegments()
	if listErr != nil {
		return nil, listErr
	}
	for _, other := range SegmentsAt(segs, s.First) {
		if !other.InProgress {
			return d.openSegment(other)
		}
	}
	if !slices.ContainsFunc(segs, named(s.Name)) { // set aside
		return nil, &fs.PathError{Op: "open", Path: d.SegmentPath(s.Name), Err: fs.ErrNotExist}
	}
	return nil, err
}

func (d *Dir) openSegment(s Segment) (_ *SegmentReader, err error) {
	hidden := s.InProgress && d.visible(s.Name) == 0 // then Scan may put a copy in the place of the file that is opened
	f, err := d.fs.OpenFile(d.SegmentPath(s.Name), 0, 0)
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
		// Asked for after the file was opened: a writer that puts another file under the name hides it first.
		visible := d.visible(s.Name)
		if visible == 0 || hidden {
			return nil, javaerr.New(javaerr.IOException, "log segment %s is not known to be on the disk since the start", s.Name)
		}
		r.Visible = min(r.Size, visible)
	}
	return r, nil
}
