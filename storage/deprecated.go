package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"gojn/storage/editlog"
	"gojn/storage/reserve"
)

// Reserve is the size of the space that a journal keeps for a full disk.
//
// Deprecated: use reserve.Size.
type Reserve = reserve.Size

// ReserveState is what is left of that space.
//
// Deprecated: use reserve.State.
type ReserveState = reserve.State

// DefaultReserve is the usual size.
//
// Deprecated: use reserve.DefaultSize.
var DefaultReserve = reserve.DefaultSize

// Mend reads the directory again.
//
// Deprecated: use Reopen.
func (d *Dir) Mend() { d.Reopen() }

// Astray reports whether a finalized segment of segs has no file. back is nil.
//
// Deprecated: Missing returns them.
func (d *Dir) Astray(segs []Segment) (gone bool, back []Segment, err error) {
	missing, err := d.Missing(segs)
	return len(missing) > 0, nil, err
}

// DropVanished takes finalized segments without a file out of the index. back is nil: a file that was put back counts from the next
// start on.
//
// Deprecated: use Missing and DropMissing.
func (d *Dir) DropVanished([]Returned) (gone, back []Segment, err error) {
	missing, err := d.Missing(d.Segments())
	if err == nil {
		gone, err = d.DropMissing(missing)
	}
	return gone, nil, err
}

// Returned is a segment's file that was put back.
//
// Deprecated: see DropVanished.
type Returned struct{}

// ReadReturned returns false.
//
// Deprecated: see DropVanished.
func (d *Dir) ReadReturned(Segment) (Returned, bool) { return Returned{}, false }

// TakeVanished returns nil.
//
// Deprecated: DropMissing returns them.
func (d *Dir) TakeVanished() []Segment { return nil }

// Vanished returns false.
//
// Deprecated: DropMissing returns them.
func (d *Dir) Vanished(TxID) (Segment, bool) { return Segment{}, false }

// FileName is the name of the file of the segment at first, or the one that it would have in progress.
//
// Deprecated: use Find.
func (d *Dir) FileName(first TxID) string {
	if seg, ok, err := d.Find(first); ok && err == nil {
		return seg.Name
	}
	return InProgressName(first)
}

// disputedError is ErrDisputed with the words of its cause alone: they name the transaction.
type disputedError struct{ cause error }

func (e *disputedError) Error() string   { return e.cause.Error() }
func (e *disputedError) Unwrap() []error { return []error{ErrDisputed, e.cause} }

// Compare looks for all transactions that can still be read in the damaged file of this segment in the verified download, and
// returns how many there are. The error wraps ErrDisputed if one is missing there or is another one, or if it is not clear what can
// be read, and ErrSyncSkipped if there is no such file any more. Like Verify it may be called from any one goroutine.
//
// Deprecated: use a Repair.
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
	same, err = editlog.Compare(here, info.Size(), there, w.off) //nolint:staticcheck // deprecated together
	switch {
	case errors.Is(err, editlog.ErrDiffers), errors.Is(err, editlog.ErrUnclear):
		return same, &disputedError{err}
	case err != nil:
		return same, err
	}
	w.replaces = info
	return same, nil
}

// ReplaceDamaged puts a download in the place of the damaged file that Compare has compared it with, as Repair.Install does. The
// download is not ended.
//
// Deprecated: use a Repair.
func (d *Dir) ReplaceDamaged(w *SyncDownload) error {
	if w.err == nil && w.replaces == nil {
		return illegalState("The download of %s was not compared with the damaged file", w.Name)
	}
	return w.replace(onProof("it has all that can be read of that file"), "")
}
