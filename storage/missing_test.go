package storage_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestDropMissing: finalized segments whose files were removed are dropped from the index, unless the directory itself was replaced, for
// example by a volume mounted over it.
func TestDropMissing(t *testing.T) {
	for _, c := range []struct {
		name  string
		cover func(*st.Disk)
		left  string // the first txids of the segments that remain in the index
		words string // the expected error message, or "" for success
	}{
		{"removed", func(d *st.Disk) { d.Remove(st.Finalized(1, 3)).Remove(st.Finalized(4, 6)) }, "[7]", ""},
		{"root recreated", func(d *st.Disk) { d.Remove("").Mkdir("current") }, "[1 4 7]", "in_use.lock of " + st.RootDir},
		{"root replaced by a copy", func(d *st.Disk) {
			d.CopyDir("current", "../new/current").Remove("").Rename("../new", "").Put("in_use.lock", "1@x")
			d.Remove(st.Finalized(1, 3))
		}, "[1 4 7]", "in_use.lock of " + st.RootDir},
		{"an empty current/", func(d *st.Disk) { d.Remove("current").Mkdir("current") }, "[1 4 7]", "Directory " + st.RootDir},
		{"current/ of another journal", func(d *st.Disk) {
			d.Remove("current").Put("current/VERSION", "namespaceID=1\nstorageType=JOURNAL_NODE\ncTime=0\nclusterID=CID-x\nlayoutVersion=-67\n")
		}, "[1 4 7]", st.CurrentDir + " was replaced: VERSION now contains lv=-67;cid=CID-x;nsid=1;c=0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			d := st.MustOpen(t, mem)
			c.cover(st.DiskOn(t, mem))
			missing, err := d.Missing(d.Segments())
			st.Must(t, err)
			gone, err := d.DropMissing(missing)
			if c.words != "" {
				st.WantError(t, err, javaerr.ClassOf(err), c.words)
			} else {
				st.Must(t, err)
			}
			var left []storage.TxID
			for _, s := range d.Segments() {
				left = append(left, s.First)
			}
			if fmt.Sprint(left) != c.left || len(gone)+len(left) != 3 {
				t.Errorf("left %v, gone %v, want %s left", left, gone, c.left)
			}
		})
	}
}

// TestRestoredSegmentIsIndexedAfterRestart: if the file of a dropped segment is restored, the segment returns to the index at the next
// startup, as unverified.
func TestRestoredSegmentIsIndexedAfterRestart(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	files := st.DiskOn(t, mem)
	files.Rename(st.Finalized(4, 6), "../kept")
	missing, err := d.Missing(d.Segments())
	st.Must(t, err)
	gone, err := d.DropMissing(missing)
	st.Must(t, err)
	files.Rename("../kept", st.Finalized(4, 6))
	if more, err := d.Missing(d.Segments()); len(gone) != 1 || len(more) != 0 || err != nil || len(d.Segments()) != 2 {
		t.Errorf("gone %v, then %v, %v; left %v", gone, more, err, d.Segments())
	}
	st.Must(t, d.Close())
	if d = st.MustOpen(t, mem); len(d.Segments()) != 3 || d.Verified(gone[0]) {
		t.Errorf("after a start: %v", d.Segments())
	}
}

// TestMissingSegmentsAreForgotten: Missing returns an error if it cannot list the directory. DropMissing accepts segments in any order and
// marks them as unverified. The Dir remembers the dropped segments until a purge covers them.
func TestMissingSegmentsAreForgotten(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	older, newer := finalizedFrom(1, 3), finalizedFrom(4, 6)
	st.Must(t, errorOfPair(d.Scan(newer)))
	d.fail("readdir", "current")
	d.wantEIO(errorOfPair(d.Missing(d.Segments())))
	d.hook = nil
	d.disk.Remove(st.Finalized(1, 3)).Remove(st.Finalized(4, 6))
	st.Must(t, errorOfPair(d.DropMissing([]storage.Segment{newer, older})))
	d.wantIndex(7)
	st.Must(t, errorOfPair(d.Purge(6, 7)))
	if d.Verified(newer) || d.access.Had(older) || !d.access.Had(newer) {
		t.Errorf("verified: %t, remembered: %t and %t", d.Verified(newer), d.access.Had(older), d.access.Had(newer))
	}
}

// TestCheckNewest: the node notices that the file of its open or newest segment was removed or replaced, except during an upgrade.
func TestCheckNewest(t *testing.T) {
	open, newest := st.InProgress(10), st.InProgress(20)
	for i, c := range []struct {
		writing bool
		harm    func(*spiedDir)
		first   storage.TxID
		words   string
	}{
		{false, func(*spiedDir) {}, 20, "<nil>"},
		{true, func(*spiedDir) {}, 10, "<nil>"},
		{false, func(d *spiedDir) { d.disk.Remove(newest) }, 20, "was removed"},
		{true, func(d *spiedDir) { d.disk.Rename(newest, open) }, 10, "was replaced"},
		{true, func(d *spiedDir) { d.fail("stat", open) }, 10, syscall.EIO.Error()},
		{false, func(d *spiedDir) { st.Must(t, d.PreUpgrade()) }, 0, "<nil>"},
	} {
		d := openSpied(t, st.Formatted(t).Put(newest, ""))
		var w *storage.SegmentWriter
		if c.writing {
			w = st.StartSegment(t, d.Dir, 10)
		}
		c.harm(d)
		if s, err := d.CheckNewest(w); s.First != c.first || !strings.Contains(fmt.Sprint(err), c.words) {
			t.Errorf("case %d: segment %d, %v; want %d, %s", i, s.First, err, c.first, c.words)
		}
	}
}
