package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A finalized segment that is damaged gives way to another node's copy (Java has nothing like it). The copy is fetched and
// verified in edits.sync/ like one that is missing, compared with what is left of the damaged file, and renamed over it. At any
// moment the name stands for the old file or for the whole copy.

// Damage is what is wrong with the file of a finalized segment.
type Damage struct {
	Segment
	Reason string
	info   fs.FileInfo // of the file that was read
}

// Inspect reads the file of a finalized segment as it is sent to readers, and returns nil if it has all that its name says, or
// if it could not be opened. It takes as long as the disk does, and may be called from any goroutine.
func (d *Dir) Inspect(s Segment) *Damage {
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return nil // removed, or no descriptor is free: that says nothing of its content
	}
	defer func() { _ = f.Close() }()
	return inspect(s, f, info)
}

// Scrub is Inspect of what the disk has, as far as the kernel drops its cached pages. pace is called with the size of each read; if
// it returns false, Scrub ends and has found nothing.
func (d *Dir) Scrub(s Segment, pace func(bytes int) bool) *Damage {
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	vfs.DropCache(f)
	defer vfs.DropCache(f)
	r := &pacedReader{file: f, pace: pace}
	if found := inspect(s, r, info); !r.stopped {
		return found
	}
	return nil
}

type pacedReader struct {
	file    vfs.File
	pace    func(bytes int) bool
	stopped bool
}

func (r *pacedReader) ReadAt(b []byte, off int64) (int, error) {
	if r.stopped = r.stopped || !r.pace(len(b)); r.stopped {
		return 0, fs.ErrClosed
	}
	return r.file.ReadAt(b, off)
}

func inspect(s Segment, r io.ReaderAt, info fs.FileInfo) *Damage {
	_, err := CheckFinalized(s, r, info.Size())
	if err == nil {
		return nil
	}
	if bad, ok := errors.AsType[*BadCopyError](err); ok {
		return &Damage{Segment: s, info: info, Reason: s.NotWhole(bad.Reason)}
	}
	return &Damage{Segment: s, info: info, Reason: fmt.Sprintf("the finalized file %s cannot be read: %v", s.Name, err)}
}

// NotWhole says of a segment's file what editlog.Scan.Holds or Covers says of "it".
func (s Segment) NotWhole(why error) string {
	text := s.Name + strings.TrimPrefix(why.Error(), "it")
	if s.InProgress {
		return text
	}
	return "the finalized file " + text
}

// Stands reports whether the file in which Inspect has found damage is still there, unchanged.
func (d *Dir) Stands(found *Damage) bool {
	same, err := d.isFile(found.Name, found.info)
	return err == nil && same && slices.Contains(d.Segments(), found.Segment)
}

// isFile reports whether a file of current/ is the one that info is of, and has not been written to since.
func (d *Dir) isFile(name string, info fs.FileInfo) (bool, error) {
	now, err := d.fs.Stat(d.segmentPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && d.fs.SameFile(info, now) && info.Size() == now.Size() && info.ModTime().Equal(now.ModTime()), err
}

func (d *Dir) openToCompare(path string) (vfs.File, fs.FileInfo, error) {
	f, err := d.data.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

// ErrDisputed is wrapped by the error of Compare if the download must not take the place of the damaged file.
var ErrDisputed = errors.New("the copy contradicts what can still be read of the damaged segment")

// disputedError is ErrDisputed with the words of its cause alone: they name the transaction.
type disputedError struct{ cause error }

func (e *disputedError) Error() string   { return e.cause.Error() }
func (e *disputedError) Unwrap() []error { return []error{ErrDisputed, e.cause} }

// Compare looks for all transactions that can still be read in the damaged file of this segment in the verified download, and
// returns how many there are. The error wraps ErrDisputed if one is missing there or is another one, or if it is not clear what can
// be read, and ErrSyncSkipped if there is no such file any more. Like Verify it may be called from any one goroutine.
func (w *SyncDownload) Compare() (same int64, err error) {
	if w.err != nil {
		return 0, w.err
	}
	if !w.verified {
		return 0, illegalState("The download of %s is not whole and checked", w.Name)
	}
	here, info, err := w.d.openToCompare(w.d.segmentPath(w.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("%w: the damaged file %s was removed", ErrSyncSkipped, w.Name)
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = here.Close() }()
	there, _, err := w.d.openToCompare(w.path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = there.Close() }()
	same, err = editlog.Compare(here, info.Size(), there, w.off)
	switch {
	case errors.Is(err, editlog.ErrDiffers), errors.Is(err, editlog.ErrUnclear):
		return same, &disputedError{err}
	case err != nil:
		return same, err
	}
	w.replaces = info
	return same, nil
}

// ReplaceDamaged puts a download in the place of the damaged file that Compare has compared it with. nil means that it is the
// segment now, durably. Where previous/ has a link to the damaged file, as long as an upgrade is not finalized, that gives way
// first: a crash in between leaves the damage in current/, where it is found again. A reader that has the old file open goes on
// with it. It is refused with ErrSyncSkipped if that file has changed or gone since. That it is in Segments and damaged, and all of
// it committed, is the caller's knowledge. After an error the old file or the download has the name. The download is not ended.
func (d *Dir) ReplaceDamaged(w *SyncDownload) error {
	if err := errors.Join(d.keepLock(), d.settle()); err != nil {
		return err
	}
	switch {
	case d.state != Normal || d.before != nil:
		return illegalState("Journal %s is not formatted, or in the middle of an upgrade", d.o.Root)
	case w.err != nil:
		return w.err
	case w.replaces == nil:
		return illegalState("The download of %s was not compared with the damaged file", w.Name)
	}
	same, err := d.isFile(w.Name, w.replaces)
	if err != nil {
		return err
	}
	if !same { // a format, too, leaves no such file
		return fmt.Errorf("%w: the damaged file %s was removed or changed", ErrSyncSkipped, w.Name)
	}
	if err := d.replaceInPrevious(w); err != nil {
		return err
	}
	rename := func() error { return d.data.Rename(w.path, d.segmentPath(w.Name)) }
	if err := d.change(rename, func(segs []Segment) []Segment { return segs }); err != nil {
		return err
	}
	if w.Segment == lastFinalized(d.Segments()) {
		d.setFinal(w.Name)
	}
	return nil
}

// replaceInPrevious replaces each link to the damaged file in previous/ by one to the download. There the segment may have the
// name that it had in progress. It is not synced by itself: a journaling file system does that with the rename that follows, and
// damage that came back would be found again after a rollback.
func (d *Dir) replaceInPrevious(w *SyncDownload) error {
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
		if err := d.fs.Rename(link, name); err != nil {
			return errors.Join(err, d.removeIfThere(link))
		}
	}
	return nil
}

// linkSuffix ends the name of a second link to a download in edits.sync/.
const linkSuffix = ".previous"
