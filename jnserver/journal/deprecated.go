package journal

import (
	"context"
	"fmt"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// DropVanished is DropMissing.
//
// Deprecated: use DropMissing.
func (j *Journal) DropVanished(context.Context) error { return j.DropMissing() }

// SegmentsBack is never emitted: what was removed is fetched again.
//
// Deprecated: listen to SegmentSynced.
type SegmentsBack struct{ Segments []storage.Segment }

func (SegmentsBack) event() {}

// ReplaceDamaged puts a verified download in the place of the damaged segment that storage.SyncDownload.Compare has compared it
// with; peersCommitted is as for PromoteSynced. nil means that the copy is durable and trusted. The error wraps ErrNotCommitted, or
// storage.ErrSyncSkipped if the segment is not damaged here any more; otherwise it is this node's.
//
// Deprecated: use Repair.
func (j *Journal) ReplaceDamaged(w *storage.SyncDownload, peersCommitted storage.TxID) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.runLocked(opSync, func() error {
		if err := j.checkUsable(); err != nil {
			return err
		}
		if !slices.Contains(j.Snapshot().Damaged(), storage.Range{First: w.First, Last: w.Last}) {
			return fmt.Errorf("%w: %s is not damaged any more", storage.ErrSyncSkipped, w.Name)
		}
		if err := j.mayPromote(w, j.committedFor(peersCommitted)); err != nil {
			return err
		}
		if err := j.dir.ReplaceDamaged(w); err != nil { //nolint:staticcheck // deprecated together
			return javaerr.New(javaerr.ClassOf(err), "replacing the damaged segment %s: %w", j.path(w.Segment), err)
		}
		j.fetched(w.First, w.Last)
		j.emit(SegmentSynced{First: w.First, Last: w.Last, Bytes: w.Size()})
		j.emit(SegmentTrusted{First: w.First, End: w.Last})
		return nil
	})
}
