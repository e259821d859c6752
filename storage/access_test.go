package storage_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestAccessNoticesALostLock: an extension learns that in_use.lock was removed, and the directory closes the removed file.
func TestAccessNoticesALostLock(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.fail("fstat", "in_use.lock")
	d.wantEIO(d.access.CheckSameDir())
	d.hook = nil
	d.disk.Remove("in_use.lock")
	st.WantError(t, d.access.CheckSameDir(), javaerr.IOException, "in_use.lock of ")
	if err := d.access.KeepLock(); !errors.Is(err, storage.ErrLostLock) || d.files != 0 {
		t.Errorf("%v, with %d open files", err, d.files)
	}
}

// TestAccessSyncs: a file that an extension has synced survives a power cut. The Dir retries a failed sync of current/.
func TestAccessSyncs(t *testing.T) {
	for name, sync := range map[string]func(*spiedDir) error{
		"SyncCurrent":      func(d *spiedDir) error { return d.access.SyncCurrent() },
		"PersistCommitted": func(d *spiedDir) error { return d.access.PersistCommitted() },
		"SetAsideFor": func(d *spiedDir) error {
			return d.access.SetAsideFor(storage.OnCall("a test"), st.OpenSegment, storage.SuffixStale)
		},
		"Settle": func(d *spiedDir) error {
			d.fail("syncdir", "current")
			d.wantEIO(d.access.SyncNames())
			d.hook = nil
			return d.access.Settle()
		},
		"ShowMovedIn": func(d *spiedDir) error {
			d.fail("syncdir", "current")
			d.wantEIO(d.access.SyncNames())
			d.hook = nil
			return errorOfPair(d.access.ShowMovedIn(nil, nil))
		},
	} {
		d := openSpied(t, st.Formatted(t).Remove("current/committed-txid"))
		st.Must(t, d.SetCommitted(9))
		if err := sync(d); err != nil || !d.existsAfterPowerCut("current/committed-txid") {
			t.Errorf("%s has not made a new name durable: %v", name, err)
		}
	}
}

// TestMovedInSegments: fetched segments are added to the index. Only the last one is marked as verified, and only if the sync succeeded.
// After a failed sync, the index lists the files that actually exist.
func TestMovedInSegments(t *testing.T) {
	moved := []storage.Segment{finalizedFrom(10, 12), finalizedFrom(13, 15)}
	for _, synced := range []error{nil, syscall.EIO} {
		d := openSpied(t, st.Formatted(t))
		st.Must(t, errors.Join(d.moveIn(10, 12), d.moveIn(13, 15)))
		want := []storage.TxID{1, 4, 7, 10, 13}
		if synced != nil {
			d.disk.Remove(st.Finalized(10, 12))
			want = []storage.TxID{1, 4, 7, 13}
		}
		_, err := d.access.ShowMovedIn(moved, synced)
		d.wantIndex(want...)
		if !errors.Is(err, synced) || d.Verified(moved[0]) || d.Verified(moved[1]) != (synced == nil) {
			t.Errorf("the sync returns %v: %v, verified: %t and %t", synced, err, d.Verified(moved[0]), d.Verified(moved[1]))
		}
	}
}

// TestMovedInSegmentCopiesIndexOnce: if another call has already added a fetched segment to the index, the index is not copied again.
func TestMovedInSegmentCopiesIndexOnce(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, errors.Join(d.moveIn(10, 12), d.Settle()))
	before := d.Segments()
	st.Must(t, errorOfPair(d.access.ShowMovedIn([]storage.Segment{finalizedFrom(10, 12)}, nil)))
	if &d.Segments()[0] != &before[0] {
		t.Error("the index was copied")
	}
}

// TestMovedInSegmentNeedsNoSecondSync: the caller's sync is enough for a fetched segment that supersedes nothing.
func TestMovedInSegmentNeedsNoSecondSync(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, d.moveIn(10, 12))
	d.fail("syncdir", "current")
	st.Must(t, errorOfPair(d.access.ShowMovedIn([]storage.Segment{finalizedFrom(10, 12)}, nil)))
	d.wantIndex(1, 4, 7, 10)
}

// TestMoveInDespiteAnError: a fetched segment joins the index if its rename reports an error but has taken effect, as it can on NFS.
func TestMoveInDespiteAnError(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.hook = func(op memfs.Op) error {
		if op.Kind == "rename" {
			return errors.Join(syscall.EIO, d.disk.Mem.Rename(op.Path, op.To))
		}
		return nil
	}
	d.wantEIO(d.moveIn(10, 12))
	d.wantIndex(1, 4, 7, 10)
}

// TestAccessNotesADispute: when an extension finds a copy that contradicts a local segment, Disputes reports the conflict.
func TestAccessNotesADispute(t *testing.T) {
	d := openSpied(t, st.Formatted(t).Put("copy", st.SegmentFile(7, 8)+st.OtherEdit(9)))
	d.access.NoteDispute(errorOfPair(d.Compare(st.OpenSegment, finalizedFrom(7, 9), d.Path("copy"))), "on jn2")
	if got := d.Disputes(); len(got) != 1 || !strings.Contains(got[0].Reason, "on jn2") {
		t.Errorf("disputes: %v", got)
	}
}

// TestTakeRoot: TakeRoot, which prepares for replacing current/, creates and locks a missing root and undoes an unfinished upgrade.
func TestTakeRoot(t *testing.T) {
	d := openSpied(t, st.NewDisk(t).Remove(""))
	st.Must(t, errors.Join(d.access.TakeRoot(), d.access.CheckLocked()))
	st.Must(t, errors.Join(d.Format(st.FixtureInfo, false), d.PreUpgrade(), d.access.TakeRoot()))
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
}
