package storage_test

import (
	"fmt"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// TestDropMissing: finalized segments whose files were removed leave the index, unless the directory is another one than was opened, as
// under a volume that was mounted over it.
func TestDropMissing(t *testing.T) {
	for _, c := range []struct {
		name  string
		cover func(*disk)
		left  string // in the index
		words string // of the error
	}{
		{"removed", func(d *disk) { d.remove(finalized(1, 3)).remove(finalized(4, 6)) }, "[7]", ""},
		{"another root", func(d *disk) { d.remove("").mkdir("current") }, "[1 4 7]", "in_use.lock of " + rootDir},
		{"another's root", func(d *disk) {
			d.copyDir("current", "../new/current").remove("").rename("../new", "").put("in_use.lock", "1@x")
			d.remove(finalized(1, 3))
		}, "[1 4 7]", "in_use.lock of " + rootDir},
		{"an empty current/", func(d *disk) { d.remove("current").mkdir("current") }, "[1 4 7]", "Directory " + rootDir},
		{"another's current/", func(d *disk) {
			d.remove("current").put("current/VERSION", "namespaceID=1\nstorageType=JOURNAL_NODE\ncTime=0\nclusterID=CID-x\nlayoutVersion=-67\n")
		}, "[1 4 7]", currentDir + " was replaced: VERSION says lv=-67;cid=CID-x;nsid=1;c=0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := formatted(t).settled()
			d := mustOpen(t, mem)
			c.cover(&disk{t, mem})
			missing, err := d.Missing(d.Segments())
			must(t, err)
			gone, err := d.DropMissing(missing)
			if c.words != "" {
				wantError(t, err, javaerr.ClassOf(err), c.words)
			} else {
				must(t, err)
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

// TestPutBack: a removed segment whose file is put back counts again from the next start on, and is not taken for one that was verified.
func TestPutBack(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	files := &disk{t, mem}
	files.rename(finalized(4, 6), "../kept")
	missing, err := d.Missing(d.Segments())
	must(t, err)
	gone, err := d.DropMissing(missing)
	must(t, err)
	files.rename("../kept", finalized(4, 6))
	if more, err := d.Missing(d.Segments()); len(gone) != 1 || len(more) != 0 || err != nil || len(d.Segments()) != 2 {
		t.Errorf("gone %v, then %v, %v; left %v", gone, more, err, d.Segments())
	}
	must(t, d.Close())
	if d = mustOpen(t, mem); len(d.Segments()) != 3 || d.Sound(gone[0]) {
		t.Errorf("after a start: %v", d.Segments())
	}
}
