package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A damaged segment is replaced by a file that is put together in edits.sync/ from what is left of it and from other nodes' copies
// (Java has nothing like it). At any moment the name stands for the old file or for the whole new one.

// ErrDisputed is wrapped where another node's copy is not used because it contradicts what can still be read here.
var ErrDisputed = errors.New("the copy contradicts what can still be read of the damaged segment")

// A Repair has the files for the repair of one segment. NewRepair, Install and End belong to the goroutine that uses the Dir; any
// one goroutine may do the rest.
type Repair struct {
	// Proof is why the new file lacks nothing that was acknowledged, for the Alteration. It is set before Install.
	Proof string

	result    *SyncDownload
	downloads []*SyncDownload
	segment   Segment
	damaged   vfs.File // nil if it was removed
}

// NewRepair begins the repair of a segment that is not being written. Its file may be gone. An urgent one, for which a recovery
// waits, may take all free space. Several may be under way for one segment. End must follow.
func NewRepair(d *Dir, s Segment, urgent bool) (*Repair, error) {
	r := &Repair{segment: s}
	var err error
	for n := 0; n == 0 || errors.Is(err, ErrSyncSkipped); n++ {
		r.result, err = d.beginDownload(s, s.Name+".repair"+strconv.Itoa(n), urgent)
	}
	if err != nil {
		return nil, err
	}
	r.damaged, r.result.replaces, err = d.openToCompare(d.segmentPath(s.Name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(err, r.End())
	}
	return r, nil
}

// Damaged reads what is left of the segment.
func (r *Repair) Damaged() (*editlog.Copy, error) {
	if r.damaged == nil {
		return editlog.ReadCopy(nil, 0, r.segment.First)
	}
	return editlog.ReadCopy(r.damaged, r.result.replaces.Size(), r.segment.First)
}

// Receive keeps what fetch writes until End, and reads it, also if fetch has ended early. The error is one of this node's disk,
// or wraps editlog.ErrUnclear.
func (r *Repair) Receive(fetch func(io.Writer)) (*editlog.Copy, error) {
	w := &SyncDownload{d: r.result.d, path: r.result.path + "." + strconv.Itoa(len(r.downloads)), urgent: r.result.urgent}
	r.downloads = append(r.downloads, w)
	if fetch(w); w.err != nil {
		return nil, w.err
	}
	return editlog.ReadCopy(w.file, w.off, r.segment.First)
}

// Build writes the new file, checks that it is whole up to last, and syncs it. It is called once.
func (r *Repair) Build(m editlog.Merge, last TxID) error {
	w := r.result
	if m.Last = last; last < m.First { // nothing is left: the next look at it sets it aside
		_, err := w.Write(nil)
		w.verified = err == nil
		return err
	}
	if _, err := m.To(w); err != nil {
		return err
	}
	w.Last = last
	defer func() { w.Last = r.segment.Last }()
	return w.verifyWhole()
}

// Install puts the new file in the place of the damaged one, durably. The old one gets the suffix keep, unless that is empty. A
// reader that has it open goes on with it. The error wraps ErrSyncSkipped if it has changed since NewRepair. After an error the old
// file or the new one has the name.
func (r *Repair) Install(keep string) error { return r.result.replace(reason{text: r.Proof}, keep) }

// AsFinalized returns the new file, which ends at last, for PromoteSynced: in place of Install where the damaged file is in
// progress and other nodes have finalized the segment, or where a finalized one was removed.
func (r *Repair) AsFinalized(last TxID) *SyncDownload {
	r.result.Segment = Segment{First: r.segment.First, Last: last, Name: FinalizedName(r.segment.First, last)}
	return r.result
}

// End closes and removes what is left in edits.sync/.
func (r *Repair) End() error {
	var errs []error
	if r.damaged != nil {
		errs = append(errs, r.damaged.Close())
	}
	for _, w := range append(r.downloads, r.result) {
		errs = append(errs, w.d.EndSync(w))
	}
	return errors.Join(errs...)
}

// replace renames a verified download over the file w.replaces, or to the name of one that was removed. Where previous/ has a link
// to that file, as long as an upgrade is not finalized, the link is replaced first: a crash in between leaves the damage in
// current/, where it is found again.
func (w *SyncDownload) replace(why reason, keep string) error {
	d, name := w.d, w.d.segmentPath(w.Name)
	if err := errors.Join(d.keepLock(), d.settle()); err != nil {
		return err
	}
	switch {
	case d.state != Normal || d.before != nil:
		return illegalState("Journal %s is not formatted, or in the middle of an upgrade", d.o.Root)
	case w.err != nil:
		return w.err
	case !w.verified:
		return illegalState("The download of %s is not whole and checked", w.Name)
	}
	if err := w.checkUnchanged(); err != nil {
		return err
	}
	if w.replaces != nil {
		if err := errors.Join(d.keepAside(why, name, keep), d.replaceInPrevious(why, w)); err != nil {
			return err
		}
	}
	d.statusOf(w.Name).failed() // until it is known which file has the name
	rename := func() error { return d.alter(why, renaming(d.data, w.path, name)) }
	if err := d.change(rename, func(segs []Segment) []Segment { return with(segs, w.Segment) }); err != nil {
		return err
	}
	if w.InProgress {
		d.setVerified(w.Name)
	} else if w.Segment == lastFinalized(d.Segments()) {
		d.setFinal(w.Name)
	}
	return nil
}

// checkUnchanged returns ErrSyncSkipped unless the segment has the file that w replaces, or still none.
func (w *SyncDownload) checkUnchanged() error {
	var same bool
	var err error
	if w.replaces != nil {
		same, err = w.d.isFile(w.Name, w.replaces)
	} else if err = w.d.Present(w.Segment); errors.Is(err, fs.ErrNotExist) {
		same, err = w.generation == w.d.generation, nil
	}
	if err == nil && !same { // a format, too, leaves no such file
		err = fmt.Errorf("%w: the damaged file %s was removed or changed", ErrSyncSkipped, w.Name)
	}
	return err
}

// keepAside gives a file a second name, durably, unless suffix is empty.
func (d *Dir) keepAside(why reason, path, suffix string) error {
	if suffix == "" {
		return nil
	}
	if err := d.alter(why, removing(d.fs, path+suffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.fs.Link(path, path+suffix); err != nil {
		return err
	}
	return d.syncCurrent()
}

// replaceInPrevious replaces each link to the damaged file in previous/ by one to the download. There the segment may have the
// name that it had in progress. It is not synced by itself: a journaling file system does that with the rename that follows, and
// damage that came back would be found again after a rollback.
func (d *Dir) replaceInPrevious(why reason, w *SyncDownload) error {
	previous := d.path(previousName)
	entries, err := d.fs.ReadDir(previous)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if s, ok := ParseSegmentName(e.Name()); !ok || s.First != w.First || e.IsDir() {
			continue
		}
		name := previous + "/" + e.Name()
		info, err := d.fs.Stat(name)
		if err != nil {
			return err
		}
		if !d.fs.SameFile(info, w.replaces) {
			continue
		}
		link := w.path + linkSuffix // not in previous/: what a crash leaves there stays
		if err := errors.Join(d.removeIfThere(link), d.fs.Link(w.path, link)); err != nil {
			return err
		}
		if err := d.alter(why, renaming(d.fs, link, name)); err != nil {
			return errors.Join(err, d.removeIfThere(link))
		}
	}
	return nil
}

// linkSuffix ends the name of a second link to a download in edits.sync/.
const linkSuffix = ".previous"
