package formatcopy_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/internal/addition"
	"gojn/internal/addition/dirtest"
	"gojn/internal/addition/formatcopy"
	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/vfs"
)

// withCopy is a formatted journal beside the copy of one with so many MiB of edits.
func withCopy(t *testing.T, size int, change func(*storage.Options)) (*vfs.Mem, *addition.Dir) {
	disk := st.Formatted(t)
	for i := range storage.TxID(size) {
		disk.Put(st.Finalized(100+i, 100+i), strings.Repeat("x", 1<<20))
	}
	mem := disk.Settled()
	o := st.Options(mem)
	change(&o)
	d, err := addition.Open(o, dirtest.SmallReserve, nil)
	st.Must(t, err)
	st.Must(t, d.Format(mistaken, true))
	return mem, d
}

// TestCopyGivesWay: whenever the disk fills up, no write fails while there is a copy, and none waits for all of it to be deleted.
func TestCopyGivesWay(t *testing.T) {
	var w *storage.SegmentWriter
	steps := []func(*addition.Dir) error{
		func(d *addition.Dir) error { return d.SetPromisedEpoch(1) },
		func(d *addition.Dir) (err error) { w, err = d.StartSegment(1, -67); return err },
		func(*addition.Dir) error { return w.Append(make([]byte, 2<<20)) },
		func(d *addition.Dir) (err error) { _, err = d.StartSegment(2, -67); return err },
		func(d *addition.Dir) error { return d.Format(st.FixtureInfo, true) },
	}
	for full := range steps {
		for _, free := range [][2]int64{{0, 1 << 20}, {1 << 30, 0}} {
			mem, d := withCopy(t, 40, func(*storage.Options) {})
			for i, step := range steps {
				if i == full {
					st.Fill(mem, free[0], free[1])
				}
				if err := step(d); err != nil {
					t.Fatalf("%v free from step %d on: step %d: %v", free, full, i, err)
				}
			}
			if used, _ := mem.Used(); free[0] == 0 && used < 20<<20 {
				t.Errorf("full from step %d on: the writer has waited until %d bytes were left", full, used)
			}
			for _, k := range dirtest.MustOpen(t, mem.CrashClone(nil)).Copies.Kept() {
				if k.Name == "gojn.replaced.1" && !st.Has(t, mem, st.RootDir+"/"+k.Name+"/"+st.Finalized(139, 139)) {
					t.Errorf("%v free from step %d on: what is partly deleted counts as a copy", free, full)
				}
			}
		}
	}
}

// TestTidyKept: a copy stays for a week, unless a writer will need its space. Further formats do not push it out.
func TestTidyKept(t *testing.T) {
	now := st.FixedNow()
	var mem *vfs.Mem
	var d *addition.Dir
	begin := func() { mem, d = withCopy(t, 2, func(o *storage.Options) { o.Now = func() time.Time { return now } }) }
	want := func(written bool, text string) {
		t.Helper()
		dropped, err := d.Copies.Tidy(written, func() bool { return true })
		st.Must(t, err)
		if got := fmt.Sprint(dropped); got != text {
			t.Errorf("dropped %s, want %s", got, text)
		}
		for _, gone := range dropped {
			if st.Has(t, mem, st.RootDir+"/"+gone.Name) {
				t.Errorf("%s is still there", gone.Name)
			}
		}
	}
	begin()
	now = now.Add(formatcopy.KeepFor)
	want(true, "[]")
	now = now.Add(time.Second)
	want(false, "[{gojn.replaced.1 it is a week old}]")

	begin()
	for range 8 {
		st.Must(t, d.SetPromisedEpoch(1))
		st.Must(t, d.Format(mistaken, true))
	}
	want(true, "[{gojn.replaced.2 there are too many}]")

	begin()
	st.Fill(mem, 100<<10, 1<<20)
	want(false, "[]")
	want(true, "[{gojn.replaced.1 its space is needed}]")

	begin()
	st.Must(t, d.Close())
	if now = now.Add(2 * formatcopy.KeepFor); d.Copies.Free() {
		t.Error("a copy was deleted without the lock")
	}
	want(true, "[]")
}
