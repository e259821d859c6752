package storage_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// hurt changes a bit in the transaction after first of a finalized segment.
func hurt(t testing.TB, mem *vfs.Mem, dir string, first, last storage.TxID) {
	t.Helper()
	content := []byte(segmentFile(first, last))
	content[8+21+15] ^= 1
	f, err := mem.OpenFile(dir+"/"+storage.FinalizedName(first, last), os.O_RDWR, 0)
	must(t, err)
	_, err = f.WriteAt(content, 0)
	must(t, errors.Join(err, f.Sync(), f.Close()))
}

// replace puts another node's copy in the place of the segment first to last.
func replace(d *storage.Dir, first, last storage.TxID) error {
	w, err := fetched(d, first, last)
	if err != nil {
		return err
	}
	if _, err = w.Compare(); err == nil {
		err = d.ReplaceDamaged(w)
	}
	return errors.Join(err, d.EndSync(w))
}

// replaceScenarios are for TestPowerCuts and TestFailingOperations: the old file or the copy is there, never less.
func replaceScenarios() []crashScenario {
	damaged := func(t *testing.T, mem *vfs.Mem, _ *storage.Dir) { hurt(t, mem, currentDir, 4, 6) }
	return []crashScenario{
		{name: "ReplaceDamaged", before: damaged, retried: true, run: func(d *storage.Dir) error { return replace(d, 4, 6) }},
		{name: "ReplaceDamaged beside previous", retried: true, run: func(d *storage.Dir) error { return replace(d, 4, 6) },
			before: func(t *testing.T, mem *vfs.Mem, d *storage.Dir) {
				must(t, errors.Join(d.PreUpgrade(), d.Upgrade(upgradedInfo)))
				damaged(t, mem, d)
			}},
	}
}

// TestReplace: the copy takes the place of the damaged file, which a reader that has it open goes on reading; nothing else is left.
func TestReplace(t *testing.T) {
	mem := formatted(t).settled()
	hurt(t, mem, currentDir, 4, 6)
	d := mustOpen(t, mem)
	seg, _, err := d.Find(4)
	must(t, err)
	found := d.Inspect(seg)
	if found == nil || !strings.Contains(found.Reason, "at offset 29, after txid 4: checksum does not match") {
		t.Fatalf("found %+v", found)
	}
	reader, err := d.OpenSegment(seg)
	must(t, err)
	before := d.Segments()
	must(t, replace(d, 4, 6))
	if d.Stands(found) || d.Inspect(seg) != nil {
		t.Error("the damage is still there")
	}
	if got := readFrom(t, mem.CrashClone(nil), rootDir+"/"+finalized(4, 6)); got != segmentFile(4, 6) {
		t.Errorf("after a power cut: %q", got)
	}
	if !slices.Equal(before, d.Segments()) {
		t.Errorf("segments %v", d.Segments())
	}
	old, err := io.ReadAll(io.NewSectionReader(reader.File, 0, reader.Size))
	must(t, errors.Join(err, reader.File.Close()))
	if scan, err := editlog.ScanSegment(strings.NewReader(string(old)), int64(len(old))); err != nil || scan.End != 4 {
		t.Errorf("the reader goes on with %+v, %v", scan, err)
	}
	if left := names(t, mem, syncDir); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

// TestReplace_Disputed: a copy that lacks something that can still be read here, or has it otherwise, changes nothing.
func TestReplace_Disputed(t *testing.T) {
	mem := formatted(t).settled()
	hurt(t, mem, currentDir, 4, 6)
	name := rootDir + "/" + finalized(4, 6)
	content := strings.Replace(readFrom(t, mem, name), segmentFile(6, 6)[8:], otherEdit(6), 1)
	writeTo(t, mem, name, []byte(content))
	d := mustOpen(t, mem)
	if err := replace(d, 4, 6); !errors.Is(err, storage.ErrDisputed) || !strings.Contains(err.Error(), "txid 6 at offset 50") {
		t.Errorf("replaced: %v", err)
	}
	w, err := fetched(d, 4, 6)
	must(t, err)
	if err := d.ReplaceDamaged(w); err == nil {
		t.Error("replaced without a comparison")
	}
	if _, err := w.Compare(); err == nil {
		t.Error("it agrees")
	}
	if err := d.ReplaceDamaged(w); err == nil {
		t.Error("replaced after a comparison that failed")
	}
	if readFrom(t, mem, name) != content {
		t.Error("the file has changed")
	}
}

// otherEdit is another operation with that txid, of the same length.
func otherEdit(tx storage.TxID) string {
	b := []byte(segmentFile(tx, tx)[8:])
	b[0]++
	return string(binary.BigEndian.AppendUint32(b[:len(b)-4], crc32.ChecksumIEEE(b[:len(b)-4])))
}

// TestReplace_Meanwhile: what has changed since the comparison is not replaced.
func TestReplace_Meanwhile(t *testing.T) {
	for _, c := range []struct {
		name    string
		do      func(t *testing.T, mem *vfs.Mem, d *storage.Dir)
		skipped bool
	}{
		{"purged", func(t *testing.T, _ *vfs.Mem, d *storage.Dir) {
			_, err := d.Purge(7, 7)
			must(t, err)
		}, true},
		{"formatted", func(t *testing.T, _ *vfs.Mem, d *storage.Dir) { must(t, d.Format(fixtureInfo, true)) }, true},
		{"another file", func(t *testing.T, mem *vfs.Mem, _ *storage.Dir) {
			must(t, mem.Remove(rootDir+"/"+finalized(4, 6)))
			writeTo(t, mem, rootDir+"/"+finalized(4, 6), []byte(segmentFile(4, 5)))
		}, true},
		{"longer", func(t *testing.T, mem *vfs.Mem, _ *storage.Dir) {
			writeTo(t, mem, rootDir+"/"+finalized(4, 6), []byte(segmentFile(4, 6)+"more"))
		}, true},
		{"removed", func(t *testing.T, mem *vfs.Mem, _ *storage.Dir) { must(t, mem.Remove(rootDir+"/"+finalized(4, 6))) }, true},
		{"half an upgrade", func(t *testing.T, _ *vfs.Mem, d *storage.Dir) { must(t, d.PreUpgrade()) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := formatted(t).settled()
			hurt(t, mem, currentDir, 4, 6)
			d := mustOpen(t, mem)
			w, err := fetched(d, 4, 6)
			must(t, err)
			same, err := w.Compare()
			if err != nil || same != 2 {
				t.Fatalf("%d, %v", same, err)
			}
			c.do(t, mem, d)
			before := tree(t, mem, currentDir)
			if err := d.ReplaceDamaged(w); err == nil || errors.Is(err, storage.ErrSyncSkipped) != c.skipped {
				t.Errorf("replaced: %v", err)
			}
			if after := tree(t, mem, currentDir); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("%v\n%v", before, after)
			}
			must(t, d.EndSync(w))
		})
	}
}

// TestReplace_Previous: while an upgrade is not finalized the damaged file has a second name in previous/, even that of a segment in
// progress. It is repaired there first, so that a rollback brings the whole segment back, and no power cut leaves the damage there alone.
func TestReplace_Previous(t *testing.T) {
	for _, name := range []string{storage.FinalizedName(4, 6), storage.InProgressName(4)} {
		t.Run(name, func(t *testing.T) {
			mem := formatted(t).settled()
			mended := func(disk *vfs.Mem, path string) bool { return readFrom(t, disk, rootDir+path) == segmentFile(4, 6) }
			var cuts []*vfs.Mem
			armed := false
			d := mustOpen(t, vfs.Inject(mem, func(vfs.Op) error {
				if armed {
					cuts = append(cuts, mem.CrashClone(nil), everything(mem))
				}
				return nil
			}))
			must(t, errors.Join(d.PreUpgrade(), d.Upgrade(upgradedInfo)))
			if name != storage.FinalizedName(4, 6) {
				must(t, mem.Rename(rootDir+"/previous/"+storage.FinalizedName(4, 6), rootDir+"/previous/"+name))
			}
			must(t, mem.SyncDir(rootDir+"/previous"))
			hurt(t, mem, currentDir, 4, 6)
			if mended(mem, "/previous/"+name) {
				t.Fatal("previous/ has a file of its own")
			}
			armed = true
			must(t, replace(d, 4, 6))
			armed = false
			cuts = append(cuts, mem.CrashClone(nil))
			for i, cut := range cuts {
				if mended(cut, "/"+finalized(4, 6)) && !mended(cut, "/previous/"+name) {
					t.Fatalf("power cut %d leaves the damage in previous/ alone, where it is not looked for", i)
				}
			}
			if last := cuts[len(cuts)-1]; !mended(last, "/"+finalized(4, 6)) || fmt.Sprint(names(t, last, rootDir+"/previous")) != fmt.Sprint(names(t, cuts[0], rootDir+"/previous")) {
				t.Errorf("previous/ has %v", names(t, last, rootDir+"/previous"))
			}
			must(t, rollback(d))
			if !mended(mem, "/current/"+name) {
				t.Error("the rollback has brought the damage back")
			}
		})
	}
}

// TestInspect_Unreadable: a file that cannot be read is damaged; one that cannot be opened says nothing.
func TestInspect_Unreadable(t *testing.T) {
	mem := formatted(t).settled()
	fail := ""
	d := mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == fail {
			return syscall.EIO
		}
		return nil
	}))
	seg, _, err := d.Find(4)
	must(t, err)
	for kind, want := range map[string]bool{"": false, "open": false, "readat": true} {
		fail = kind
		if found := d.Inspect(seg); (found != nil) != want {
			t.Errorf("%s fails: %+v", kind, found)
		}
	}
}
