package formatcopy_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// withCopy returns a newly formatted journal that has retained a copy with size MiB of edits.
func withCopy(t *testing.T, size int, change func(*storage.Options)) (*memfs.Mem, *jnserver.Dir) {
	disk := st.Formatted(t)
	for i := range storage.TxID(size) {
		disk.Put(st.Finalized(100+i, 100+i), strings.Repeat("x", 1<<20))
	}
	mem := disk.DurableCopy()
	o := st.Options(mem)
	change(&o)
	d, err := jnserver.OpenDir(o, jnservertest.SmallReserve, nil)
	st.Must(t, err)
	st.Must(t, d.Format(mistaken, true))
	return mem, d
}

// TestCopyIsDeletedOnAFullDisk: no write fails for lack of space while a copy exists, and no write waits for the entire
// copy to be deleted.
func TestCopyIsDeletedOnAFullDisk(t *testing.T) {
	var w *storage.SegmentWriter
	steps := []func(*jnserver.Dir) error{
		func(d *jnserver.Dir) error { return d.SetPromisedEpoch(1) },
		func(d *jnserver.Dir) (err error) { w, err = d.StartSegment(1, -67); return err },
		func(*jnserver.Dir) error { return w.Append(make([]byte, 2<<20)) },
		func(d *jnserver.Dir) (err error) { _, err = d.StartSegment(2, -67); return err },
		func(d *jnserver.Dir) error { return d.Format(st.FixtureInfo, true) },
	}
	for full := range steps {
		for _, free := range [][2]int64{{0, 1 << 20}, {1 << 30, 0}} {
			mem, d := withCopy(t, 40, func(*storage.Options) {})
			for i, step := range steps {
				if i == full {
					st.LimitFreeSpace(mem, free[0], free[1])
				}
				if err := step(d); err != nil {
					t.Fatalf("%v free from step %d on: step %d: %v", free, full, i, err)
				}
			}
			if used, _ := mem.Used(); free[0] == 0 && used < 20<<20 {
				t.Errorf("full from step %d on: the writer has waited until %d bytes were left", full, used)
			}
			for _, k := range jnservertest.MustOpen(t, mem.CrashClone(nil)).Copies.Kept() {
				if k.Name == "gojn.replaced.1" && !st.Exists(t, mem, st.RootDir+"/"+k.Name+"/"+st.Finalized(139, 139)) {
					t.Errorf("%v free from step %d on: what is partly deleted counts as a copy", free, full)
				}
			}
		}
	}
}

// TestTidyKept: a copy is retained for a week unless new edits need its space. Repeated formats do not evict it.
func TestTidyKept(t *testing.T) {
	now := st.FixedNow()
	var mem *memfs.Mem
	var d *jnserver.Dir
	begin := func() { mem, d = withCopy(t, 2, func(o *storage.Options) { o.Now = func() time.Time { return now } }) }
	want := func(written bool, text string) {
		t.Helper()
		dropped, err := d.Copies.Tidy(written, func() bool { return true })
		st.Must(t, err)
		if got := fmt.Sprint(dropped); got != text {
			t.Errorf("dropped %s, want %s", got, text)
		}
		for _, gone := range dropped {
			if st.Exists(t, mem, st.RootDir+"/"+gone.Name) {
				t.Errorf("%s is still there", gone.Name)
			}
		}
	}
	begin()
	now = now.Add(7 * 24 * time.Hour)
	want(true, "[]")
	now = now.Add(time.Second)
	want(false, "[{gojn.replaced.1 the copy is more than a week old}]")

	begin()
	for range 8 {
		st.Must(t, d.SetPromisedEpoch(1))
		st.Must(t, d.Format(mistaken, true))
	}
	want(true, "[{gojn.replaced.2 the journal has too many saved copies}]")

	begin()
	st.LimitFreeSpace(mem, 100<<10, 1<<20)
	want(false, "[]")
	want(true, "[{gojn.replaced.1 disk space is low}]")

	begin()
	st.Must(t, d.Close())
	if now = now.Add(2 * formatcopy.KeepFor); d.Copies.Free() {
		t.Error("a copy was deleted without the lock")
	}
	want(true, "[]")
}

func alwaysContinue() bool { return true }

// TestTidyLimits: a copy is durably deleted if less than a tenth of a small disk is free, or fewer than 1000 inodes on
// a file system that counts them.
func TestTidyLimits(t *testing.T) {
	for free, want := range map[[2]uint64]int{{100, 1000}: 0, {99, 1000}: 1, {100, 999}: 1, {100, 0}: 0} {
		mem, d := withCopy(t, 0, func(*storage.Options) {})
		mem.SetInfo(vfs.FSInfo{TotalBytes: 1000, FreeBytes: free[0], FreeInodes: free[1]})
		dropped, err := d.Copies.Tidy(true, alwaysContinue)
		if err != nil || len(dropped) != want || st.Exists(t, mem.CrashClone(nil), st.RootDir+"/gojn.replaced.1") != (want == 0) {
			t.Errorf("%v free: dropped %v, %v", free, dropped, err)
		}
	}
}

// TestNewestCopyStays: when there are too many copies, the newest is retained even if it has the fewest edits.
func TestNewestCopyStays(t *testing.T) {
	d := jnservertest.MustOpen(t, st.Formatted(t).Mem)
	for i := range storage.TxID(9) {
		st.Must(t, errors.Join(d.FormatBy(mistaken, true, somebody, 20-i), d.SetPromisedEpoch(1)))
	}
	const wantDropped = "[{gojn.replaced.8 the journal has too many saved copies}]"
	if dropped, err := d.Copies.Tidy(false, alwaysContinue); err != nil || fmt.Sprint(dropped) != wantDropped {
		t.Errorf("dropped %v, %v", dropped, err)
	}
}

// TestFreeInSteps: each call to Free deletes 64 files or 4 MiB, whichever comes first.
func TestFreeInSteps(t *testing.T) {
	for size, step := range map[int]int{1: 64, 1 << 20: 4} {
		disk := st.Formatted(t)
		for i := range step + 1 {
			disk.Put(fmt.Sprint("gojn.replaced.1/", i), strings.Repeat("x", size))
		}
		d := jnservertest.MustOpen(t, disk.Mem)
		if !d.Copies.Free() || len(st.Names(t, disk.Mem, disk.Path("gojn.replaced.1"))) != 1 {
			t.Errorf("the first step has not deleted %d files of %d bytes", step, size)
		}
		if !d.Copies.Free() || d.Copies.Free() {
			t.Errorf("files of %d bytes: the second step was not the last", size)
		}
	}
}

// TestDeletionFails: no segment of a copy is deleted before its record is durably removed, and Free returns false if
// the deletion fails.
func TestDeletionFails(t *testing.T) {
	for kind, base := range map[string]string{"syncdir": "gojn.replaced.1", "remove": "current"} {
		mem := st.Formatted(t).DurableCopy()
		fsys, failing := st.FailingAt(mem, kind, base)
		d := jnservertest.MustOpen(t, fsys)
		st.Must(t, d.Format(mistaken, true))
		mem.SetInfo(vfs.FSInfo{TotalBytes: 1000})
		*failing = true
		if d.Copies.Free() || !st.Exists(t, mem, st.RootDir+"/gojn.replaced.1/"+st.Finalized(1, 3)) {
			t.Errorf("%s fails, and room was made", kind)
		}
		steps := 0
		if _, err := d.Copies.Tidy(true, func() bool { steps++; return steps < 100 }); !errors.Is(err, syscall.EIO) {
			t.Errorf("%s fails: %v", kind, err)
		}
	}
}

// TestFreedCopyIsReported: Tidy reports a copy that Free deleted, even if the records were reloaded in between.
func TestFreedCopyIsReported(t *testing.T) {
	_, d := withCopy(t, 0, func(*storage.Options) {})
	if !d.Copies.Free() {
		t.Error("no room was made")
	}
	d.Copies.Load()
	if dropped, err := d.Copies.Tidy(false, alwaysContinue); err != nil || len(dropped) != 1 {
		t.Errorf("dropped %v, %v", dropped, err)
	}
}

// TestNamespaceAmbiguous: the namespace is ambiguous only after the undo of a format that reused it, and only until the
// writer epoch reaches the undo's promised epoch.
func TestNamespaceAmbiguous(t *testing.T) {
	for _, reused := range []bool{false, true} {
		_, d := withCopy(t, 0, func(*storage.Options) {})
		u := jnservertest.UndoToOldest(d)
		u.Reused, u.Promised = reused, 7
		st.Must(t, d.Copies.UndoFormat(u, somebody))
		if before, after := d.Copies.NamespaceAmbiguous(6), d.Copies.NamespaceAmbiguous(7); before != reused || after {
			t.Errorf("reused %t: %t before that writer, %t after it", reused, before, after)
		}
	}
}
