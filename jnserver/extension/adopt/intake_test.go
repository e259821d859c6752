package adopt_test

import (
	"errors"
	"syscall"
	"testing"

	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

// scanOnce scans the directory once, and checks that no segment is reported as missing.
func scanOnce(t *testing.T, in *adopt.Intake, damaged ...storage.Segment) (adopt.Decided, error) {
	t.Helper()
	files, missing, findErr := in.Find(damaged, true)
	if missing {
		t.Error("a segment is said to have lost its file")
	}
	checkErr := in.Check(files)
	done, err := in.Decide(files, adopt.Bounds{Writing: storage.InvalidTxID})
	return done, errors.Join(findErr, checkErr, err)
}

// TestNewerFileDoesNotBlockAdoption: a file is adopted even if a newer file is in progress, has vanished, or causes an
// I/O error.
func TestNewerFileDoesNotBlockAdoption(t *testing.T) {
	for failure, want := range map[error]error{nil: nil, syscall.ENOENT: nil, syscall.EIO: syscall.EIO} {
		disk := st.Formatted(t).Remove(st.Finalized(1, 3))
		d := jnservertest.MustOpen(t, memfs.Inject(disk.Mem, func(op memfs.Op) error {
			if op.Path == disk.Path(st.InProgress(20)) {
				return failure
			}
			return nil
		}))
		disk.Put(st.Finalized(1, 3), st.SegmentFile(1, 3)).Put(st.InProgress(20), st.SegmentFile(20, 21))
		if done, err := scanOnce(t, adopt.NewIntake(d.Guard)); len(done.Adopted) != 1 || !errors.Is(err, want) {
			t.Errorf("%v: %+v, %v", failure, done, err)
		}
	}
}

// TestUnreadableSegmentIsNotSuperseded: a file does not replace an in-progress segment with which it could not be
// compared.
func TestUnreadableSegmentIsNotSuperseded(t *testing.T) {
	disk := st.Formatted(t).Put(st.Finalized(10, 12), st.SegmentFile(10, 12))
	fsys, failing := st.FailingAt(disk.Mem, "open", storage.InProgressName(7))
	d := jnservertest.MustOpen(t, fsys)
	disk.Put(st.Finalized(7, 9), st.SegmentFile(7, 9))
	*failing = true
	if done, err := scanOnce(t, adopt.NewIntake(d.Guard)); len(done.Adopted) > 0 || !errors.Is(err, syscall.EIO) {
		t.Errorf("%+v, %v", done, err)
	}
}

// TestReplacementIgnoresInProgressFile: an intact file restores a damaged finalized segment, even if an in-progress
// file with the same first txid has different edits.
func TestReplacementIgnoresInProgressFile(t *testing.T) {
	disk := st.Formatted(t)
	d := jnservertest.MustOpen(t, disk.Mem)
	st.Must(t, st.StartSegment(t, d.Dir, 4).Abort())
	disk.Put(st.InProgress(4), st.SegmentFile(4, 5)+string(frame.Encode(3, 6, []byte("other"))))
	if done, err := scanOnce(t, adopt.NewIntake(d.Guard), storage.Range{First: 4, Last: 6}.Segment()); len(done.Replaced) != 1 || err != nil {
		t.Errorf("%+v, %v", done, err)
	}
}

// TestOwnChangeAfterFailedStat: a change is not attributed to the node itself if Stat failed on current/ before the
// change.
func TestOwnChangeAfterFailedStat(t *testing.T) {
	disk := st.Formatted(t).Remove(st.Finalized(1, 3))
	fsys, failing := st.FailingAt(disk.Mem, "stat", "current")
	in := adopt.NewIntake(jnservertest.MustOpen(t, fsys).Guard)
	_, err := scanOnce(t, in)
	st.Must(t, err)
	*failing = true
	changed := in.OwnChange()
	*failing = false
	disk.Mem.SetClock(st.FixedNow)
	disk.Put(st.Finalized(1, 3), st.SegmentFile(1, 3))
	changed()
	if files, _, err := in.Find(nil, false); len(files) != 1 || err != nil {
		t.Errorf("%v, %v", files, err)
	}
}
