package storage

import (
	"errors"
	"io/fs"
	"slices"

	"gojn/internal/base/javaerr"
)

// Missing lists current/ and returns the finalized segments of segs, an earlier answer of Segments, that have no file there. It
// changes nothing and may be called from any goroutine; what was purged or replaced since is missing too.
func (d *Dir) Missing(segs []Segment) ([]Segment, error) {
	listed, err := d.ListSegments()
	if err != nil {
		return nil, err
	}
	return FinalizedNotIn(segs, listed), nil
}

// DropMissing takes those of missing out of the index that have no file now, and returns them: they can be fetched from other
// nodes. It looks at each file, so callers with many pass some at a time. It is an IOException, and nothing is changed, if the
// directory is not the one that was opened, as when another volume was mounted over it.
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

// forgetFiles drops what is known of files that were removed: another one may get the name.
func (d *Dir) forgetFiles(gone []Segment) {
	for _, s := range gone {
		d.statuses.Delete(s.Name)
	}
	d.vanished, d.unlisted = With(d.vanished, gone...), Without(d.unlisted, gone)
}

// checkSameDir returns an error if the root or current/ is not this journal's any more: in_use.lock is not the file that was
// locked, or VERSION says something else.
func (d *Dir) checkSameDir() error {
	inPlace, err := d.lockInPlace()
	if err != nil {
		return err
	}
	if !inPlace {
		return javaerr.New(javaerr.IOException, "%s of %s was removed or replaced: its segments are not looked at", lockName, d.root)
	}
	info, err := d.ReadVersion()
	if err != nil {
		return err
	}
	if info != d.info {
		return javaerr.New(javaerr.IOException, "%s was replaced: VERSION says %v, it was opened with %v", d.CurrentDir(), info, d.info)
	}
	return nil
}

// CheckNewest returns the newest segment, and an error if its file is gone. If w, which may be nil, writes it, the file must also
// be w's, with all that was written.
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
		return s, errors.New("its file was removed from the disk")
	}
	if err != nil || w == nil {
		return s, err
	}
	if mine, err := w.file.Stat(); err == nil && !d.fs.SameFile(mine, there) {
		return s, errors.New("its file was replaced by another one while it is written")
	}
	return s, w.checkSize()
}
