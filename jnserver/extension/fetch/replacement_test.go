package fetch_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	"gojn/storage/editlog"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestReplace: a download replaces the damaged file and leaves no temporary files. A reader that has the old file open
// can continue to read it.
func TestReplace(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
	d := jnservertest.MustOpen(t, mem)
	seg, _, err := d.Find(4)
	st.Must(t, err)
	found := d.Inspect(seg)
	if found == nil || !strings.Contains(found.Reason, "at offset 29, after txid 4: checksum does not match") {
		t.Fatalf("found %+v", found)
	}
	reader, err := d.OpenSegment(seg)
	st.Must(t, err)
	before := d.Segments()
	st.Must(t, jnservertest.Replace(d, 4, 6))
	if d.Stands(found) || d.Inspect(seg) != nil {
		t.Error("the damage is still there")
	}
	if got := st.ReadFrom(t, mem.CrashClone(nil), st.RootDir+"/"+st.Finalized(4, 6)); got != st.SegmentFile(4, 6) {
		t.Errorf("after a power cut: %q", got)
	}
	if !slices.Equal(before, d.Segments()) {
		t.Errorf("segments %v", d.Segments())
	}
	old, err := io.ReadAll(io.NewSectionReader(reader.File, 0, reader.Size))
	st.Must(t, errors.Join(err, reader.File.Close()))
	if scan, err := editlog.ScanSegment(strings.NewReader(string(old)), int64(len(old))); err != nil || scan.End != 4 {
		t.Errorf("the reader goes on with %+v, %v", scan, err)
	}
	if left := st.Names(t, mem, jnservertest.SyncDir); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

// TestReplace_Previous: until an upgrade is finalized, previous/ has a hard link to the damaged file, possibly under
// its in-progress name. That link is replaced first, so that a rollback restores an intact segment and a power failure
// never leaves damage only in previous/.
func TestReplace_Previous(t *testing.T) {
	for _, name := range []string{storage.FinalizedName(4, 6), storage.InProgressName(4)} {
		t.Run(name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			repaired := func(disk *memfs.Mem, path string) bool {
				return st.ReadFrom(t, disk, st.RootDir+path) == st.SegmentFile(4, 6)
			}
			var cuts []*memfs.Mem
			armed := false
			d := jnservertest.MustOpen(t, memfs.Inject(mem, func(memfs.Op) error {
				if armed {
					cuts = append(cuts, mem.CrashClone(nil), st.DurableCopy(mem))
				}
				return nil
			}))
			st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)))
			if name != storage.FinalizedName(4, 6) {
				st.Must(t, mem.Rename(st.RootDir+"/previous/"+storage.FinalizedName(4, 6), st.RootDir+"/previous/"+name))
			}
			st.Must(t, mem.SyncDir(st.RootDir+"/previous"))
			st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
			if repaired(mem, "/previous/"+name) {
				t.Fatal("previous/ has a file of its own")
			}
			armed = true
			st.Must(t, jnservertest.Replace(d, 4, 6))
			armed = false
			cuts = append(cuts, mem.CrashClone(nil))
			for i, cut := range cuts {
				if repaired(cut, "/"+st.Finalized(4, 6)) && !repaired(cut, "/previous/"+name) {
					t.Fatalf("power cut %d leaves the damage in previous/ alone, where it is not looked for", i)
				}
			}
			if last := cuts[len(cuts)-1]; !repaired(last, "/"+st.Finalized(4, 6)) ||
				fmt.Sprint(st.Names(t, last, st.RootDir+"/previous")) != fmt.Sprint(st.Names(t, cuts[0], st.RootDir+"/previous")) {
				t.Errorf("previous/ has %v", st.Names(t, last, st.RootDir+"/previous"))
			}
			st.Must(t, st.Rollback(d.Dir))
			if !repaired(mem, "/current/"+name) {
				t.Error("the rollback has brought the damage back")
			}
		})
	}
}

// TestReplace_EachLink: a file in previous/ is replaced only if it is a hard link to the damaged file and its name has
// the same first txid. Only the last finalized segment is remembered as verified.
func TestReplace_EachLink(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)))
	previous := func(name string) string { return st.RootDir + "/previous/" + name }
	st.WriteTo(t, mem, previous(storage.FinalizedName(4, 5)), []byte(st.SegmentFile(4, 5)))
	for _, name := range []string{storage.InProgressName(4), storage.FinalizedName(10, 12)} {
		st.Must(t, mem.Link(st.RootDir+"/"+st.Finalized(4, 6), previous(name)))
	}
	st.CorruptSegment(t, mem, st.CurrentDir, 1, 3)
	st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
	st.Must(t, errors.Join(jnservertest.Replace(d, 4, 6), jnservertest.Replace(d, 1, 3)))
	for name, want := range map[string]bool{
		storage.FinalizedName(4, 5): false, storage.FinalizedName(4, 6): true, storage.InProgressName(4): true, storage.FinalizedName(10, 12): false,
	} {
		if got := st.ReadFrom(t, mem, previous(name)) == st.SegmentFile(4, 6); got != want {
			t.Errorf("%s is replaced: %t", name, got)
		}
	}
	if segs := d.Segments(); d.Verified(segs[0]) || !d.Verified(segs[1]) {
		t.Errorf("sound: %t, %t", d.Verified(segs[0]), d.Verified(segs[1]))
	}
}

// truncateAfter truncates segment 7 after txid last and retains the old file.
func truncateAfter(t *testing.T, d *jnserver.Dir, last storage.TxID) error {
	t.Helper()
	r, err := d.Downloads.BeginReplacement(st.OpenSegment, true)
	st.Must(t, err)
	own, err := r.Damaged()
	st.Must(t, err)
	st.Must(t, r.Build(editlog.Merge{Base: own, First: 7}, last))
	return errors.Join(r.Install(storage.SuffixTorn), r.End())
}

// TestTruncationKeepsTheOldFile: a segment can be truncated to one transaction or none. The old file is retained,
// replacing any earlier backup. If the backup fails, the segment is not truncated.
func TestTruncationKeepsTheOldFile(t *testing.T) {
	file := st.RootDir + "/" + st.InProgress(7)
	for last, want := range map[storage.TxID]string{7: st.SegmentFile(7, 7), 6: ""} {
		mem := st.Formatted(t).Put(st.InProgress(7)+storage.SuffixTorn, "earlier").DurableCopy()
		fsys, failing := st.FailingAt(mem, "link", st.OpenSegment.Name)
		d := jnservertest.MustOpen(t, fsys)
		*failing = true
		if err := truncateAfter(t, d, last); !errors.Is(err, syscall.EIO) || st.ReadFrom(t, mem, file) != st.SegmentFile(7, 9) {
			t.Errorf("without a second name: %v", err)
		}
		*failing = false
		st.Must(t, truncateAfter(t, d, last))
		if st.ReadFrom(t, mem, file) != want || st.ReadFrom(t, mem, file+storage.SuffixTorn) != st.SegmentFile(7, 9) || !d.Verified(st.OpenSegment) {
			t.Errorf("after txid %d: %q; sound: %t", last, st.ReadFrom(t, mem, file), d.Verified(st.OpenSegment))
		}
	}
}

// TestReplace_ChangedMeanwhile: a file that has changed since the repair began is not replaced.
func TestReplace_ChangedMeanwhile(t *testing.T) {
	for _, c := range []struct {
		name    string
		do      func(t *testing.T, mem *memfs.Mem, d *jnserver.Dir)
		skipped bool
	}{
		{"purged", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) {
			_, err := d.Purge(7, 7)
			st.Must(t, err)
		}, true},
		{"formatted", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) { st.Must(t, d.Format(st.FixtureInfo, true)) }, true},
		{"another file", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.Must(t, mem.Remove(st.RootDir+"/"+st.Finalized(4, 6)))
			st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(4, 6), []byte(st.SegmentFile(4, 5)))
		}, true},
		{"longer", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(4, 6), []byte(st.SegmentFile(4, 6)+"more"))
		}, true},
		{"removed", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.Must(t, mem.Remove(st.RootDir+"/"+st.Finalized(4, 6)))
		}, true},
		{"half an upgrade", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) { st.Must(t, d.PreUpgrade()) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
			d := jnservertest.MustOpen(t, mem)
			r, err := jnservertest.BuiltReplacement(d, 4, 6)
			st.Must(t, err)
			c.do(t, mem, d)
			before := st.Tree(t, mem, st.CurrentDir)
			if err := r.Install(""); err == nil || errors.Is(err, fetch.ErrSyncSkipped) != c.skipped {
				t.Errorf("replaced: %v", err)
			}
			if after := st.Tree(t, mem, st.CurrentDir); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("%v\n%v", before, after)
			}
			st.Must(t, r.End())
		})
	}
}

// TestReplace_NotBuilt: a replacement that has not been built and verified is not installed.
func TestReplace_NotBuilt(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
	name := st.RootDir + "/" + st.Finalized(4, 6)
	before := st.ReadFrom(t, mem, name)
	r, err := jnservertest.MustOpen(t, mem).Downloads.BeginReplacement(storage.Range{First: 4, Last: 6}.Segment(), false)
	st.Must(t, err)
	if err := r.Install(""); err == nil || st.ReadFrom(t, mem, name) != before {
		t.Errorf("installed: %v", err)
	}
	st.Must(t, r.End())
}
