package storage_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestLockHeldByAnotherProcess: a journal that another process has locked is refused, and the other way round. in_use.lock stays
// when the lock is released.
func TestLockHeldByAnotherProcess(t *testing.T) {
	mem := st.NewDisk(t).DurableCopy()
	refused := func() {
		t.Helper()
		for range 2 {
			_, err := storage.Open(st.Options(mem))
			st.WantError(t, err, javaerr.IOException, "Cannot lock storage "+st.RootDir+". The directory is already locked")
		}
	}
	other, err := mem.OpenFile(st.RootDir+"/in_use.lock", os.O_RDWR|os.O_CREATE, 0o644)
	st.Must(t, err)
	st.Must(t, other.Lock())
	refused()
	st.Must(t, other.Close())
	for range 2 {
		d, err := storage.Open(st.Options(mem))
		st.Must(t, err)
		refused()
		st.Must(t, d.Close())
		if !st.Exists(t, mem, st.RootDir+"/in_use.lock") {
			t.Error("in_use.lock was removed")
		}
	}
}

// TestLockText: in_use.lock has the pid and host of the process that holds it, whatever was there before.
func TestLockText(t *testing.T) {
	for _, old := range []string{"", "1@a", "123456789@a-much-longer-host-name.example.com"} {
		mem := st.NewDisk(t).Put("in_use.lock", old).DurableCopy()
		st.MustOpen(t, mem)
		if got := st.ReadFrom(t, mem, st.RootDir+"/in_use.lock"); got != st.Owner {
			t.Errorf("in_use.lock contained %q, and now contains %q instead of the owner", old, got)
		}
	}
}

// TestLockFileRemovedBeforeLocking: if a Java node removes in_use.lock after gojn opens it but before gojn locks it, gojn locks the new
// file instead.
func TestLockFileRemovedBeforeLocking(t *testing.T) {
	for _, replace := range []bool{false, true} {
		mem := st.NewDisk(t).DurableCopy()
		times := 0
		fsys := memfs.Inject(mem, func(op memfs.Op) error {
			if op.Kind == "lock" && times < 3 {
				times++
				st.Must(t, mem.Remove(op.Path))
				if replace {
					st.WriteTo(t, mem, op.Path, nil)
				}
			}
			return nil
		})
		st.MustOpen(t, fsys)
		if times != 3 {
			t.Errorf("the file was opened %d times", times)
		}
		_, err := storage.Open(st.Options(mem))
		st.WantError(t, err, javaerr.IOException, "Cannot lock storage "+st.RootDir+". The directory is already locked")
	}
}

// TestLockThatIsAlwaysReplaced: Open gives up after 10 attempts if in_use.lock keeps being replaced.
func TestLockThatIsAlwaysReplaced(t *testing.T) {
	mem := st.NewDisk(t).DurableCopy()
	fsys := memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "lock" {
			st.Must(t, mem.Remove(op.Path))
		}
		return nil
	})
	_, err := storage.Open(st.Options(fsys))
	st.WantError(t, err, javaerr.IOException, "Cannot lock storage "+st.RootDir+". in_use.lock was replaced 10 times")
}

// openWithLostLock returns a journal d with promised epoch 5 and txids 1-5 in an in-progress segment. Its in_use.lock has been removed, and
// other has since opened the same directory.
func openWithLostLock(t *testing.T) (root string, d, other *storage.Dir) {
	t.Helper()
	root = t.TempDir() + "/ns1"
	o := st.OsOptions(root)
	d, err := storage.Open(o)
	st.Must(t, err)
	st.Must(t, d.Format(st.FixtureInfo, false))
	st.Must(t, d.SetPromisedEpoch(5))
	st.Must(t, d.SetWriterEpoch(5))
	st.Write(t, d, 1, 5)
	st.Must(t, vfs.OS().Remove(root+"/in_use.lock"))
	other, err = storage.Open(o)
	st.Must(t, err)
	return root, d, other
}

// TestReopenAfterLostLockSeesOtherNodesChanges: if in_use.lock was removed and another node promised a higher epoch, the first node cannot
// promise a lower one, and Reopen loads what the other node wrote.
func TestReopenAfterLostLockSeesOtherNodesChanges(t *testing.T) {
	root, d, other := openWithLostLock(t)
	st.Must(t, other.SetPromisedEpoch(7))
	st.Must(t, other.Finalize(other.Segments()[0], 5))
	st.Must(t, other.Close())
	if err := d.SetPromisedEpoch(6); !errors.Is(err, storage.ErrLostLock) {
		t.Errorf("SetPromisedEpoch(6) = %v, want ErrLostLock", err)
	}
	d.Reopen()
	if e, err := d.PromisedEpoch(); err != nil || e != 7 || len(d.Segments()) != 1 || d.Segments()[0].InProgress {
		t.Errorf("repaired: promised %d, %v, segments %v", e, err, d.Segments())
	}
	if s := st.ReadFrom(t, vfs.OS(), root+"/current/last-promised-epoch"); s != "7\n" {
		t.Errorf("last-promised-epoch contains %q, want 7", s)
	}
}

// TestNothingIsChangedAfterTheLockIsLost: a Dir that has lost its lock to another node no longer modifies the directory.
func TestNothingIsChangedAfterTheLockIsLost(t *testing.T) {
	root, d, other := openWithLostLock(t)
	segment := d.Segments()[0]
	before := st.Tree(t, vfs.OS(), root)
	if err := d.SetPromisedEpoch(6); !errors.Is(err, storage.ErrLostLock) {
		t.Fatalf("SetPromisedEpoch = %v, want ErrLostLock", err)
	}
	d.Reopen()
	st.WantError(t, d.LostLock(), javaerr.IOException, "Cannot lock storage "+root+". The directory is already locked")
	_, purgeErr := d.Purge(6, -1)
	for call, err := range map[string]error{
		"SetPaxos":     d.SetPaxos(storage.PaxosRecord{Start: 1, End: 3, InProgress: true, AcceptedIn: 5}),
		"Finalize":     d.Finalize(segment, 5),
		"SetCommitted": d.SetCommitted(4),
		"Purge":        purgeErr,
		"Format":       d.Format(st.FixtureInfo, true),
	} {
		if err == nil {
			t.Errorf("%s: no error", call)
		}
	}
	if after := st.Tree(t, vfs.OS(), root); !maps.Equal(before, after) {
		t.Errorf("the other node's directory was\n%v\nand is\n%v", before, after)
	}
	st.Must(t, other.Close())
}

// TestUpgradeIsNotAbandonedAfterTheLockIsLost: once the lock is lost, AbandonUpgrade fails instead of undoing PreUpgrade.
func TestUpgradeIsNotAbandonedAfterTheLockIsLost(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	st.Must(t, d.PreUpgrade())
	st.Must(t, mem.Remove(st.RootDir+"/in_use.lock"))
	before := st.Tree(t, mem, st.RootDir)
	if _, err := d.AbandonUpgrade(); !errors.Is(err, storage.ErrLostLock) {
		t.Errorf("abandoned: %v", err)
	}
	if after := st.Tree(t, mem, st.RootDir); !maps.Equal(before, after) {
		t.Errorf("the directory was\n%v\nand is\n%v", before, after)
	}
}

// TestNothingIsChangedWithoutTheLock: a Dir whose root was missing or unusable at Open holds no lock and changes nothing. Calls that are
// invalid for the state on disk anyway keep Java's error messages.
func TestNothingIsChangedWithoutTheLock(t *testing.T) {
	calls := map[string]func(d *storage.Dir) error{
		"PreUpgrade":       (*storage.Dir).PreUpgrade,
		"Upgrade":          func(d *storage.Dir) error { return d.Upgrade(st.UpgradedInfo) },
		"FinalizeUpgrade":  (*storage.Dir).FinalizeUpgrade,
		"Rollback":         st.Rollback,
		"SetPromisedEpoch": func(d *storage.Dir) error { return d.SetPromisedEpoch(99) },
		"SetWriterEpoch":   func(d *storage.Dir) error { return d.SetWriterEpoch(99) },
		"SetCommitted":     func(d *storage.Dir) error { return d.SetCommitted(99) },
		"SetPaxos":         func(d *storage.Dir) error { return d.SetPaxos(storage.PaxosRecord{Start: 99, End: 99}) },
		"DeletePaxos":      func(d *storage.Dir) error { return d.DeletePaxos(7) },
		"StartSegment":     func(d *storage.Dir) error { _, err := d.StartSegment(99, -67); return err },
		"Finalize":         func(d *storage.Dir) error { return d.Finalize(st.OpenSegment, 9) },
		"SetAside":         func(d *storage.Dir) error { return d.SetAside(st.OpenSegment, storage.SuffixStale) },
		"Discard":          func(d *storage.Dir) error { _, err := d.Discard(1); return err },
		"Purge":            func(d *storage.Dir) error { _, err := d.Purge(100, storage.InvalidTxID); return err },
		"CreateDownload":   func(d *storage.Dir) error { _, err := d.CreateDownload(7, 5); return err },
		"CompleteAccept": func(d *storage.Dir) error {
			_, err := d.CompleteAccept(storage.PaxosRecord{Start: 7, End: 9, AcceptedIn: 5})
			return err
		},
	}
	disks := map[string]struct {
		make  func(d *st.Disk)
		extra []string // calls that fail or do nothing in this state, regardless of the lock
	}{
		"formatted": {func(*st.Disk) {}, []string{"Upgrade", "FinalizeUpgrade", "Rollback"}},
		"between PreUpgrade and Upgrade": {func(d *st.Disk) { d.CopyDir("current", "previous.tmp").Remove("current/VERSION") },
			[]string{"PreUpgrade", "FinalizeUpgrade", "Rollback"}},
		"upgraded":       {func(d *st.Disk) { d.CopyDir("current", "previous") }, []string{"PreUpgrade", "Upgrade"}},
		"half finalized": {func(d *st.Disk) { d.CopyDir("current", "finalized.tmp") }, []string{"Upgrade", "Rollback"}},
	}
	opened := map[string]struct { // the operation that fails during Open, and its error
		kind string
		err  error
	}{"missing": {"stat", fs.ErrNotExist}, "unusable": {"access", fs.ErrPermission}}
	for diskName, on := range disks {
		for openName, fault := range opened {
			for callName, call := range calls {
				t.Run(diskName+"/"+openName+"/"+callName, func(t *testing.T) {
					made := st.Formatted(t).Put("current/"+storage.DownloadName(7, 5), st.SegmentFile(7, 9)).Put("current/paxos/7", "x")
					on.make(made)
					mem := made.DurableCopy()
					hidden := true
					d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
						if hidden && op.Kind == fault.kind {
							return fault.err
						}
						return nil
					}))
					hidden = false
					before := st.Tree(t, mem, st.RootDir)
					err := call(d)
					if after := st.Tree(t, mem, st.RootDir); !maps.Equal(before, after) {
						t.Errorf("the directory was changed: %v", slices.Sorted(maps.Keys(after)))
					}
					if d.State() != storage.NonExistent {
						t.Errorf("state %v", d.State())
					}
					if slices.Contains(on.extra, callName) {
						return
					}
					if callName == "Discard" {
						st.WantError(t, err, javaerr.IOException, "Invalid directory or I/O error occurred for dir: "+st.CurrentDir)
						return
					}
					st.WantError(t, err, javaerr.IOException, "Directory "+st.RootDir+" is not locked by this journal and not formatted")
					if openName == "unusable" && !errors.Is(err, fs.ErrPermission) {
						t.Errorf("the error does not wrap the permission error: %v", err)
					}
				})
			}
		}
	}
}

// TestNothingIsChangedAfterClose: a closed Dir changes nothing, as another process may have the lock.
func TestNothingIsChangedAfterClose(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	st.Must(t, d.Close())
	before := st.Tree(t, mem, st.RootDir)
	const words = "Directory " + st.RootDir + " is not locked by this journal"
	st.WantError(t, d.PreUpgrade(), javaerr.IOException, words)
	st.WantError(t, d.SetCommitted(99), javaerr.IOException, words)
	_, err := d.Discard(4)
	st.WantError(t, err, javaerr.IOException, words)
	if after := st.Tree(t, mem, st.RootDir); !maps.Equal(before, after) {
		t.Error("the directory was changed")
	}
}

// TestForeignDirectoryIsLeftAlone: a NameNode's or DataNode's directory is neither locked nor changed, at any stage of an upgrade or
// rollback, even if it appears after the journal was opened.
func TestForeignDirectoryIsLeftAlone(t *testing.T) { st.CoreRig.CheckRejectsForeignDirs(t) }

// TestLostLockIsHeldByAnother: a node that cannot take its lost lock again says why, and leaves no file open.
func TestLostLockIsHeldByAnother(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.MustOpen(t, d.disk.Remove("in_use.lock").Mem)
	st.WantError(t, d.SetPromisedEpoch(6), javaerr.IOException, "in_use.lock")
	if d.Reopen(); !errors.Is(d.Problem(), vfs.ErrLocked) || d.files != 0 {
		t.Errorf("%v, with %d open files", d.Problem(), d.files)
	}
}

// TestLockTruncatesOnlyZeros: taking the lock cuts off no text, which can corrupt the journal of ext4 with inline_data.
func TestLockTruncatesOnlyZeros(t *testing.T) {
	mem := st.NewDisk(t).Put("in_use.lock", "123456789@a-much-longer-host-name.example.com").DurableCopy()
	var before string
	st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "truncate" && strings.HasSuffix(op.Path, "in_use.lock") {
			before = st.ReadFrom(t, mem, op.Path)
		}
		return nil
	}))
	if strings.TrimRight(before, "\x00") != st.Owner {
		t.Errorf("the file was truncated while it had %q", before)
	}
}

// TestLockOnFailingDisk: a journal does not open if the disk fails to write in_use.lock.
func TestLockOnFailingDisk(t *testing.T) {
	fsys, failing := st.FailingAt(st.Formatted(t).DurableCopy(), "writeat", "in_use.lock")
	*failing = true
	if _, err := storage.Open(st.Options(fsys)); !errors.Is(err, syscall.EIO) {
		t.Errorf("Open = %v", err)
	}
}
