package storage

import (
	"errors"
	"io/fs"
	"slices"

	"gojn/internal/base/javaerr"
)

// Missing lists current/ and returns the finalized segments of segs, an earlier result of Segments, that have no file there. These include
// segments that were purged or replaced in the meantime. It changes nothing and may be called from any goroutine.
func (d *Dir) Missing(segs []Segment) ([]Segment, error) {
	listed, err := d.ListSegments()
	if err != nil {
		return nil, err
	}
	return FinalizedNotIn(segs, listed), nil
}

// DropMissing takes the given segments out of the index if their files are still missing, so that they can be fetched from other nodes. It
// returns the dropped segments. It calls stat for each file, so a caller with many segments should pass a few at a time. It returns an
// IOException and changes nothing if the directory was replaced, as when another volume is mounted over it.
func (d *Dir) DropMissing(missing []Segment) ([]Segment, error) {
	if !d.steady() || len(missing) == 0 {
		return nil, nil
	}
	if err := errors.Join(d.checkLocked(), d.settle(), d.checkSameDir()); err != nil {
		return nil, err
	}
	gone := slices.DeleteFunc(slices.Clone(missing), func(s Segment) bool {
		return !Contains(d.Segments(), s) || !errors.Is(d.Present(s), fs.ErrNotExist)
	})
	if len(gone) > 0 {
		slices.SortFunc(gone, CompareSegments)
		d.forgetFiles(gone)
		d.publish(Without(d.Segments(), gone))
	}
	return gone, nil
}

// forgetFiles records that the files of these segments are gone. It drops their statuses, because other files may get the same names.
func (d *Dir) forgetFiles(gone []Segment) {
	for _, s := range gone {
		d.statuses.Delete(s.Name)
	}
	d.vanished, d.unlisted = With(d.vanished, gone...), Without(d.unlisted, gone)
}

// checkSameDir returns an error if the root or current/ no longer belongs to this journal: in_use.lock is not the file that was locked, or
// the content of VERSION has changed.
func (d *Dir) checkSameDir() error {
	inPlace, err := d.lockInPlace()
	if err != nil {
		return err
	}
	if !inPlace {
		return javaerr.New(javaerr.IOException, "%s of %s was removed or replaced, so its segments are not checked", lockName, d.root)
	}
	info, err := d.ReadVersion()
	if err != nil {
		return err
	}
	if info != d.info {
		return javaerr.New(javaerr.IOException, "%s was replaced: VERSION now contains %v, but contained %v when the journal was opened", d.CurrentDir(), info, d.info)
	}
	return nil
}

// CheckNewest returns the newest segment, and an error if its file is gone. If w is not nil, it checks the segment that w writes: the name
// must then still refer to w's file, and the file must not be shorter than w.Offset.
func (d *Dir) CheckNewest(w *SegmentWriter) (Segment, error) {
	segs := d.Segments()
	if !d.steady() || d.unsettled || len(segs) == 0 {
		return Segment{}, nil
	}
	s := segs[len(segs)-1]
	if w != nil {
		s = Segment{First: w.first, Last: InvalidTxID, InProgress: true, Name: InProgressName(w.first)}
	}
	there, err := d.fs.Stat(d.SegmentPath(s.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return s, errors.New("the segment file was removed from the disk")
	}
	if err != nil || w == nil {
		return s, err
	}
	if mine, err := w.file.Stat(); err == nil && !d.fs.SameFile(mine, there) {
		return s, errors.New("the segment file was replaced while the node was writing to it")
	}
	return s, w.checkSize()
}
