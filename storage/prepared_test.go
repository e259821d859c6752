package storage_test

import (
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestPreparedFilesNeedTheLock: a closed Dir neither prepares nor removes files, because another process may have locked the directory.
func TestPreparedFilesNeedTheLock(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	if !d.RoomToPrepare() {
		t.Error("RoomToPrepare = false for an open directory")
	}
	d.PrepareWriterEpoch(9)
	st.Must(t, d.Close())
	if d.RoomToPrepare() {
		t.Error("RoomToPrepare = true for a closed directory")
	}
	st.MustOpen(t, mem).PrepareWriterEpoch(10)
	st.Must(t, d.Close())
	if there, err := storage.Exists(mem, st.RootDir+"/gojn.next/epoch"); !there {
		t.Errorf("the other process's file is gone: %v", err)
	}
}

// TestPreparedDirIsSyncedFirst: a new gojn.next/ is synced before a file is synced in it, and only then.
func TestPreparedDirIsSyncedFirst(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	var synced []string
	d.hook = func(op memfs.Op) error {
		if strings.HasPrefix(op.Kind, "sync") {
			synced = append(synced, path.Base(op.Path))
		}
		return nil
	}
	d.PrepareWriterEpoch(10)
	d.PrepareSegment(-63)
	if want := []string{"gojn.next", "epoch", "segment"}; !slices.Equal(synced, want) {
		t.Errorf("synced %q, want %q", synced, want)
	}
}

// TestFailedPreparation: a file whose preparation has failed is closed and removed. If it cannot be removed, it is still not used.
func TestFailedPreparation(t *testing.T) {
	const name = "gojn.next/epoch"
	d := openSpied(t, st.Formatted(t))
	files := d.files
	for _, kind := range []string{"open", "writeat", "sync", "fstat", "close"} {
		d.fail(kind, name)
		if d.PrepareWriterEpoch(5); d.has(name) || d.files != files {
			t.Errorf("%s fails: the file is left: %t, %d files left open", kind, d.has(name), d.files-files)
		}
	}
	d.hook = func(op memfs.Op) error {
		if op.Kind != "close" {
			return nil
		}
		d.fail("remove", name)
		return syscall.EIO
	}
	const longer = 10 // An epoch of the same length needs no new file.
	d.PrepareWriterEpoch(longer)
	st.Must(t, d.SetWriterEpoch(longer))
	if !d.has(name) {
		t.Error("the file was used")
	}
}

// TestPreparingAgain: a later epoch replaces the prepared epoch, until the directory is closed.
func TestPreparingAgain(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.PrepareWriterEpoch(6)
	d.PrepareWriterEpoch(7)
	if got := d.disk.Read("gojn.next/epoch"); got != "7\n" {
		t.Errorf("the prepared epoch file contains %q, want 7", got)
	}
	st.Must(t, d.Close())
	d.PrepareWriterEpoch(8)
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
}

// TestPreparedFilesInherit: a prepared file is created in current/ and then moved only if it would inherit different attributes there, such
// as a setgid group. The file is recreated when those attributes change.
func TestPreparedFilesInherit(t *testing.T) {
	root := t.TempDir() + "/ns1"
	inCurrent, prepared := root+"/current/gojn.next.epoch", root+"/gojn.next/epoch"
	var seen []string
	failing := ""
	o := st.OsOptions(root)
	o.FS = memfs.Inject(o.FS, func(op memfs.Op) error {
		where := map[string]string{inCurrent: "current", prepared: "next"}[op.Path]
		if where != "" && slices.Contains([]string{"open", "close", "rename", "sync"}, op.Kind) {
			seen = append(seen, op.Kind+" "+where)
		}
		if op.Path == inCurrent && op.Kind == failing {
			return syscall.EIO
		}
		return nil
	})
	d, err := storage.Open(o)
	st.Must(t, err)
	defer d.Close()
	st.Must(t, d.Format(st.FixtureInfo, false))

	const moved = "open next, close next, open current"
	for _, step := range []struct {
		setgid        os.FileMode
		failing, want string
	}{
		{0, "", "open next, sync next, close next"},
		{0, "", ""},
		{os.ModeSetgid, "open", moved},
		{os.ModeSetgid, "rename", moved + ", rename current, close current"},
		{os.ModeSetgid, "", moved + ", rename current, sync current, close current"},
		{os.ModeSetgid, "", ""},
	} {
		st.Must(t, os.Chmod(root+"/current", 0o700|step.setgid))
		seen, failing = nil, step.failing
		d.PrepareWriterEpoch(5)
		_, err := os.Stat(prepared)
		if got := strings.Join(seen, ", "); got != step.want || (err == nil) != (failing == "") {
			t.Errorf("%+v: %s; %v", step, got, err)
		}
	}
}
