package storage_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const promisedFile = "current/" + storage.PromisedName

// openOnRealDisk returns a journal that has promised epoch 10, and the path of that file.
func openOnRealDisk(t *testing.T) (*storage.Dir, string) {
	t.Helper()
	root := filepath.Join(t.TempDir(), "ns1")
	d, err := storage.Open(st.OsOptions(root))
	st.Must(t, err)
	t.Cleanup(func() { _ = d.Close() })
	st.Must(t, errors.Join(d.Format(st.FixtureInfo, true), d.SetPromisedEpoch(10)))
	return d, filepath.Join(root, promisedFile)
}

// lock takes a flock on the file until the test ends.
func lock(t *testing.T, name string, how int) *os.File {
	t.Helper()
	f, err := os.Open(name)
	st.Must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	st.Must(t, syscall.Flock(int(f.Fd()), how))
	return f
}

// TestEpochIsOverwritten: an epoch is written in place only if it has the same length, and nobody else has a share in the file.
func TestEpochIsOverwritten(t *testing.T) {
	for name, tc := range map[string]struct {
		before  func(t *testing.T, file string)
		epoch   storage.Epoch
		inPlace bool
	}{
		"the same length": {epoch: 99, inPlace: true},
		"one more digit":  {epoch: 100},
		"a second link":   {epoch: 11, before: func(t *testing.T, file string) { st.Must(t, os.Link(file, file+".copy")) }},
		"a reader":        {epoch: 11, before: func(t *testing.T, file string) { lock(t, file, syscall.LOCK_SH) }},
		"another file": {epoch: 11, before: func(t *testing.T, file string) {
			st.Must(t, errors.Join(os.WriteFile(file+".new", []byte("10\n"), 0o644), os.Rename(file+".new", file)))
		}},
		"another content": {epoch: 11, before: func(t *testing.T, file string) { st.Must(t, os.WriteFile(file, []byte("9999\n"), 0o644)) }},
	} {
		t.Run(name, func(t *testing.T) {
			d, file := openOnRealDisk(t)
			if tc.before != nil {
				tc.before(t, file)
			}
			old, err := os.Open(file) // While it is open, no new file gets its inode number.
			st.Must(t, err)
			defer old.Close()
			st.Must(t, d.SetPromisedEpoch(tc.epoch))
			before, _ := old.Stat()
			after, _ := os.Stat(file)
			if content := st.ReadFrom(t, vfs.OS(), file); content != tc.epoch.String()+"\n" || os.SameFile(before, after) != tc.inPlace {
				t.Errorf("the file has %q; written in place: %t", content, os.SameFile(before, after))
			}
		})
	}
}

// TestEpochInForeignFileIsDurable: somebody has put another file in place of the epoch's, and has not synced its name. The next epoch
// survives a power cut all the same.
func TestEpochInForeignFileIsDurable(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	st.DiskOn(t, mem).Put("current/new", "5\n").Rename("current/new", promisedFile)
	st.Must(t, d.SetPromisedEpoch(8))
	st.WantPromised(t, st.MustOpen(t, mem.CrashClone(nil)), 8)
}

// TestCommandWaitsForEpoch: a command does not read an epoch while the node is writing it.
func TestCommandWaitsForEpoch(t *testing.T) {
	d, file := openOnRealDisk(t)
	writing := lock(t, file, syscall.LOCK_EX)
	st.Must(t, os.WriteFile(file, []byte("29\n"), 0o644)) // half of the way from 19 to 20
	view := storage.ViewOf(vfs.OS(), d.Root())
	if c, _ := view.Contents(); c.PromisedErr == nil || c.Promised != 0 {
		t.Errorf("read epoch %d in the middle of a write", c.Promised)
	}
	st.Must(t, errors.Join(os.WriteFile(file, []byte("20\n"), 0o644), writing.Close()))
	if c, _ := view.Contents(); c.PromisedErr != nil || c.Promised != 20 {
		t.Errorf("read epoch %d after the write: %v", c.Promised, c.PromisedErr)
	}
}

// TestEpochIsDurableBeforeItIsUsed: an earlier process has left an epoch in the page cache only. Whichever operation fails, the journal
// opens, and returns no epoch that a power cut could undo.
func TestEpochIsDurableBeforeItIsUsed(t *testing.T) {
	for _, failing := range []string{"", "open", "readat", "writeat", "sync", "sync sync", "sync rename"} {
		mem := st.Formatted(t).DurableCopy()
		f, err := memfs.Inject(mem, func(op memfs.Op) error {
			if op.Kind == "syncdata" {
				return &memfs.Lost{Err: syscall.EIO}
			}
			return nil
		}).OpenFile(st.RootDir+"/"+promisedFile, os.O_WRONLY, 0)
		st.Must(t, err)
		if _, err := f.WriteAt([]byte("8\n"), 0); err != nil || f.SyncData() == nil {
			t.Fatalf("the write has failed (%v), or the sync has not", err)
		}

		left := strings.Fields(failing)
		d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
			if i := slices.Index(left, op.Kind); i >= 0 && strings.Contains(op.Path, storage.PromisedName) {
				left = slices.Delete(left, i, i+1)
				return &memfs.Lost{Err: syscall.EIO}
			}
			return nil
		}))
		if _, err := d.PromisedEpoch(); (err != nil) != strings.Contains(failing, " ") {
			t.Errorf("%q fails: %v", failing, err)
		}
		st.WantPromised(t, d, 8)
		if got := st.ReadFrom(t, mem.CrashClone(nil), st.RootDir+"/"+promisedFile); got != "8\n" || len(left) > 0 {
			t.Errorf("%q fails, except for %q: a power cut leaves %q", failing, left, got)
		}
	}
}

// TestFailedOverwriteIsNotRepeated: after an error the file is replaced, because a second sync of the same page would prove nothing.
func TestFailedOverwriteIsNotRepeated(t *testing.T) {
	mem, d, ops := st.Formatted(t).DurableCopy(), (*storage.Dir)(nil), ""
	d = st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if d == nil || !strings.HasPrefix(op.Kind, "sync") {
			return nil
		}
		if ops += op.Kind + " "; ops == "sync " {
			return &memfs.Lost{Err: syscall.EIO}
		}
		return nil
	}))
	st.Must(t, d.SetPromisedEpoch(8))
	st.WantPromised(t, st.MustOpen(t, mem.CrashClone(nil)), 8)
	if st.Must(t, d.SetPromisedEpoch(9)); ops != "sync sync syncdir sync " {
		t.Errorf("the syncs are: %s", ops)
	}
}
