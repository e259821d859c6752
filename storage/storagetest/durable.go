package storagetest

import (
	"errors"
	"testing"

	"gojn/storage"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

// ErrRefused is the error of a sync that loses data.
var ErrRefused = errors.New("the disk refuses the data")

// LostSyncDir returns a journal whose segment 10 was written up to txid 12, but in which the sync of transactions 11
// and 12 failed, leaving them only in the page cache. The evict function is passed to SetEviction. All later file
// operations are appended to *ops.
func LostSyncDir(t *testing.T, evict func() bool) (mem *memfs.Mem, d *storage.Dir, ops *[]memfs.Op) {
	t.Helper()
	mem = Formatted(t).DurableCopy()
	mem.SetEviction(evict)
	refuse := false
	ops = new([]memfs.Op)
	d = MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		*ops = append(*ops, op)
		if refuse && op.Kind == "syncdata" {
			return &memfs.Lost{Err: ErrRefused}
		}
		return nil
	}))
	w, err := d.StartSegment(10, -67)
	Must(t, err)
	Must(t, w.Append(frame.Range(10, 10)))
	Must(t, w.Sync())
	Must(t, w.Append(frame.Range(11, 12)))
	refuse = true
	if err := w.Sync(); !errors.Is(err, storage.ErrSyncFailed) {
		t.Fatalf("Sync: %v", err)
	}
	Must(t, w.Abort())
	refuse = false
	*ops = nil
	return mem, d, ops
}
