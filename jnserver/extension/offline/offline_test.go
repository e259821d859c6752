package offline_test

import (
	"errors"
	"io"
	"slices"
	"syscall"
	"testing"
	"time"

	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/offline"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	"gojn/storage/smallfile"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestPromisePreservesWipeMarker: a node that is started between the steps of a repair preserves the record that the
// repair withdrew its vote.
func TestPromisePreservesWipeMarker(t *testing.T) {
	mem := st.Formatted(t).Remove("current/last-promised-epoch").DurableCopy()
	r, err := offline.Lock(mem, st.RootDir, "a test", time.Time{})
	st.Must(t, err)
	st.Must(t, errors.Join(r.Wipe(true, 3), r.Close()))
	d := jnservertest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.SetPromisedEpoch(2), d.Close()))
	if c, err := storage.ViewOf(mem, st.RootDir).Contents(); err != nil || !c.Withheld || !c.Forgot || c.ForgotAt != 3 {
		t.Errorf("%+v, %v", c, err)
	}
}

// TestJournalWithANameNodesVersion: a journal into which a NameNode's VERSION was copied is damaged, and can be locked
// for a repair.
func TestJournalWithANameNodesVersion(t *testing.T) {
	disk := st.NewDisk(t).RecoveredFixture("3.4.2").Put("current/VERSION", "storageType=NAME_NODE\n")
	r, err := offline.Lock(disk.Mem, st.RootDir, "1@host", st.FixedNow())
	st.Must(t, err)
	st.Must(t, r.Close())
}

// TestForeignDirectoryIsNotRepaired: the directory of a NameNode or a DataNode is not locked for a repair, and no
// extension changes it.
func TestForeignDirectoryIsNotRepaired(t *testing.T) {
	jnservertest.Rig.CheckRejectsForeignDirs(t, func(fsys vfs.FS) error {
		_, err := offline.Lock(fsys, st.RootDir, "1@host", st.FixedNow())
		return err
	})
}

// TestNodeStartsDuringInstall: a repair replaces no segment if its lock was removed, or the file was changed, while it
// wrote the copy.
func TestNodeStartsDuringInstall(t *testing.T) {
	segment := storage.Range{First: 4, Last: 6}.Segment()
	path := st.RootDir + "/current/" + segment.Name
	for name, want := range map[string]error{st.RootDir + "/in_use.lock": storage.ErrLostLock, path: fetch.ErrSyncSkipped} {
		mem := st.Formatted(t).DurableCopy()
		r, err := offline.Lock(mem, st.RootDir, "a test", st.FixedNow())
		st.Must(t, err)
		err = r.Install(segment, func(w io.Writer) error {
			_, err := w.Write([]byte("copy"))
			return errors.Join(err, mem.Remove(name))
		})
		if info, statErr := mem.Stat(path); !errors.Is(err, want) || statErr == nil && info.Size() == int64(len("copy")) {
			t.Errorf("without %s: %v, want %v and no copy", name, err, want)
		}
		st.Must(t, r.Close())
	}
}

// TestInstallDuringAnUpgrade: Install also replaces the segment's hard link in previous/, but leaves previous/
// unchanged if the segment was missing from current/.
func TestInstallDuringAnUpgrade(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo), d.Close()))
	r, err := offline.Lock(mem, st.RootDir, "a test", st.FixedNow())
	st.Must(t, err)
	segment := storage.Range{First: 4, Last: 6}.Segment()
	installs := func(text, inPrevious string) {
		t.Helper()
		st.Must(t, r.Install(segment, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		}))
		for dir, want := range map[string]string{"/current/": text, "/previous/": inPrevious} {
			if got := st.ReadFrom(t, mem, st.RootDir+dir+segment.Name); got != want {
				t.Errorf("%s has %q, want %q", dir, got, want)
			}
		}
	}
	installs("first", "first")
	st.Must(t, r.RemoveSegment(segment))
	installs("second", "first")
	st.Must(t, r.Close())
}

// TestSetPromise: SetPromise changes last-promised-epoch only if it is lower, corrupt, or missing. The result is durable, even if the
// node was killed before it synced the file.
func TestSetPromise(t *testing.T) {
	const name = "current/last-promised-epoch"
	for old, want := range map[string]string{"4\n": "5\n", "5\n": "5\n", "6\n": "6\n", "x": "5\n", "none": "0\n"} {
		disk, epoch := st.Formatted(t).Put(name, old), storage.Epoch(5)
		if old == "none" {
			disk, epoch = disk.Remove(name), 0
		}
		mem := disk.DurableCopy()
		if old == "6\n" {
			st.WriteTo(t, mem, disk.Path(name), []byte("7\n"))
			old, want = "7\n", "7\n"
		}
		r := offline.WithoutLock(storage.FilesOf(mem, st.RootDir), st.FixedNow())
		st.Must(t, r.SetPromise(epoch))
		if got := st.ReadFrom(t, mem.CrashClone(nil), disk.Path(name)); got != want || old == want && r.Kept() != "" {
			t.Errorf("%q has become %q, and is kept in %q", old, got, r.Kept())
		}
	}
}

// TestRemovalsKeepTheFile: a removal reports any failed disk operation. After a successful removal, the file is durably
// stored in the backup directory.
func TestRemovalsKeepTheFile(t *testing.T) {
	segment := storage.Range{First: 4, Last: 6}.Segment()
	for keptIn, remove := range map[string]func(*offline.Dir) error{
		"/":         func(r *offline.Dir) error { return r.RemoveSegment(segment) },
		"/current/": (*offline.Dir).MoveAside,
	} {
		for at, count := 1, 0; at <= count+1; at++ {
			mem := st.Formatted(t).DurableCopy()
			count = 0
			r := offline.WithoutLock(storage.FilesOf(memfs.Inject(mem, func(op memfs.Op) error {
				if slices.Contains([]string{"mkdir", "link", "rename", "remove", "syncdir"}, op.Kind) {
					if count++; count == at {
						return syscall.EIO
					}
				}
				return nil
			}), st.RootDir), st.FixedNow())
			err := remove(r)
			if (err != nil) != (at <= count) {
				t.Fatalf("%s, operation %d of %d: %v", keptIn, at, count, err)
			}
			if cut := mem.CrashClone(nil); err == nil && (st.Exists(t, cut, st.CurrentDir+"/"+segment.Name) || !st.Exists(t, cut, r.Kept()+keptIn+segment.Name)) {
				t.Errorf("after a power cut the segment is not in %s alone", r.Kept()+keptIn)
			}
		}
	}
}

// TestWipeRemovesAllRecords: Wipe removes every recovery record, not only the first.
func TestWipeRemovesAllRecords(t *testing.T) {
	disk := st.Formatted(t).Put("current/paxos/7", "record").Put("current/paxos/9", "record")
	st.Must(t, offline.WithoutLock(storage.FilesOf(disk.Mem, st.RootDir), st.FixedNow()).Wipe(true, 3))
	if left, err := storage.ViewOf(disk.Mem, st.RootDir).ListRecords(); err != nil || len(left) > 0 {
		t.Errorf("the records %v are left: %v", left, err)
	}
}

// TestFileOfAnotherUserIsCopied: a repair keeps a copy of a file that it may not link, and that copy survives a power failure.
func TestFileOfAnotherUserIsCopied(t *testing.T) {
	segment := storage.Range{First: 4, Last: 6}.Segment()
	mem := st.Formatted(t).Put("current/"+segment.Name, "corrupt").DurableCopy()
	r, err := offline.Lock(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "link" {
			return syscall.EPERM
		}
		return nil
	}), st.RootDir, "a test", st.FixedNow())
	st.Must(t, err)
	st.Must(t, errors.Join(r.RemoveSegment(segment), r.Close()))
	if kept, err := smallfile.Read(mem.CrashClone(nil), r.Kept()+"/"+segment.Name); string(kept) != "corrupt" {
		t.Errorf("%q, %v", kept, err)
	}
}
