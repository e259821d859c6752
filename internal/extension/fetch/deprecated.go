package fetch

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/journal"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// A disputedError wraps storage.ErrDisputed but prints only its cause, which identifies the transaction.
type disputedError struct{ cause error }

func (e *disputedError) Error() string { return e.cause.Error() }

func (e *disputedError) Unwrap() []error { return []error{storage.ErrDisputed, e.cause} }

// Compare checks that the verified download contains every transaction that is still readable in the damaged local
// file, and returns the number of those transactions. The error wraps storage.ErrDisputed if a transaction is missing
// or different, or if the damaged file is ambiguous. It wraps ErrSyncSkipped if the damaged file no longer exists. Like
// Verify, Compare does not need the journal's lock.
//
// Deprecated: use a Replacement.
func (w *Download) Compare() (same int64, err error) {
	if err := w.checkVerified(); err != nil {
		return 0, err
	}
	damaged, info, err := w.manager.dir.OpenToRead(w.manager.dir.SegmentPath(w.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("%w: the damaged file %s was removed", ErrSyncSkipped, w.Name)
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = damaged.Close() }()
	downloaded, _, err := w.manager.dir.OpenToRead(w.draft.Path())
	if err != nil {
		return 0, err
	}
	defer func() { _ = downloaded.Close() }()
	same, err = editlog.Compare(damaged, info.Size(), downloaded, w.Size()) //nolint:staticcheck // deprecated together
	switch {
	case errors.Is(err, editlog.ErrDiffers), errors.Is(err, editlog.ErrUnclear):
		return same, &disputedError{err}
	case err != nil:
		return same, err
	}
	w.replaces = info
	return same, nil
}

// ReplaceDamaged replaces a damaged file with the download w, as Replacement.Install does. The caller must call
// w.Compare first, and must still end the download afterward.
//
// Deprecated: use a Replacement.
func ReplaceDamaged(w *Download) error {
	if w.err == nil && w.replaces == nil {
		return javaerr.New(javaerr.IllegalState, "The download of %s was not compared with the damaged file", w.Name)
	}
	return w.replace(storage.OnProof("the new file contains every readable transaction of the corrupt file"), "")
}

// ReplaceDamaged is like the function ReplaceDamaged, but also locks and updates the running journal.
//
// Deprecated: use package repair.
func (g *Gaps) ReplaceDamaged(w *Download, peersCommitted storage.TxID) error {
	return g.journal.Change(func() error {
		if err := g.journal.CheckUsable(); err != nil {
			return err
		}
		if !slices.Contains(g.journal.Published().Damaged(), storage.Range{First: w.First, Last: w.Last}) {
			return fmt.Errorf("%w: %s is not damaged any more", ErrSyncSkipped, w.Name)
		}
		if err := checkPromotable(g.journal.State(), w, peersCommitted); err != nil {
			return err
		}
		if err := ReplaceDamaged(w); err != nil {
			return javaerr.New(javaerr.ClassOf(err), "replacing the damaged segment %s: %w", g.downloads.dir.SegmentPath(w.Name), err)
		}
		g.journal.Arrived(w.First, w.Last)
		g.journal.Emit(journal.SegmentSynced{First: w.First, Last: w.Last, Bytes: w.Size()})
		g.journal.Emit(journal.SegmentTrusted{First: w.First, End: w.Last})
		return nil
	})
}
