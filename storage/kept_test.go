package storage_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

var (
	mistaken = storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "mistaken"}
	somebody = storage.Origin{User: "hdfs", Client: "10.0.0.9"}
)

// undoOf brings the oldest copy back.
func undoOf(d *storage.Dir) storage.Undo {
	k := d.Kept()[0]
	return storage.Undo{Of: k.Holds, From: k.Name}
}

// journalIn is what belongs to the journal in dir, but for the promise, which an undo raises.
func journalIn(t *testing.T, mem *vfs.Mem, dir string) map[string]string {
	files := tree(t, mem, dir)
	maps.DeleteFunc(files, func(name, _ string) bool {
		ours := strings.HasPrefix(name, "current/") || strings.HasPrefix(name, "previous/") || name == "gojn.vote"
		return !ours || strings.Contains(name, "last-promised-epoch")
	})
	return files
}

// upgraded is a journal with all that can lie beside current/.
func upgraded(t *testing.T, name string) *disk {
	return formatted(t).put("current/last-writer-epoch", "0\n").put("gojn.vote", "granted "+name+"\n").copyDir("current", "previous").
		put("previous/"+name, name)
}

// TestFormatKeepsACopy: a format keeps the journal with who replaced it and when, and an undo brings it back with the higher promise.
func TestFormatKeepsACopy(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	must(t, d.FormatBy(mistaken, true, somebody, 9))
	must(t, d.Format(mistaken, true)) // which finds nothing to keep
	must(t, d.SetPromisedEpoch(7))
	must(t, d.Format(mistaken, true))
	must(t, d.SetPromisedEpoch(8))

	d = mustOpen(t, mem.CrashClone(nil))
	want := storage.Kept{Name: "gojn.replaced.1", Origin: somebody, At: fixedNow(), For: mistaken.Namespace(), Holds: storage.Summary{
		Namespace: fixtureInfo.Namespace(), LayoutVersion: fixtureInfo.LayoutVersion, CTime: fixtureInfo.CTime,
		Votes: true, Promised: 5, Writer: 4, First: 1, Last: 9}}
	if got, _ := storage.Replaced(d.Kept()); got != want || len(d.Kept()) != 2 {
		t.Fatalf("of %d copies:\n%+v, want\n%+v", len(d.Kept()), got, want)
	}
	must(t, d.UndoFormat(undoOf(d), somebody))
	wantPromised(t, d, 8)
	wantVote(t, "undone", d, storage.Vote{})
	if k, found := storage.Replaced(d.Kept()); found || d.Info() != fixtureInfo || len(d.Segments()) != 3 {
		t.Errorf("%v %v, replaced: %+v", d.Info(), d.Segments(), k)
	}
}

// TestUndoAsWiped: a journal that comes back as wiped stays so at the next start, also beside previous/, and so does one that did not
// vote before the format.
func TestUndoAsWiped(t *testing.T) {
	for name, tt := range map[string]struct {
		disk   *disk
		change func(*storage.Undo)
	}{
		"wiped":           {formatted(t).copyDir("current", "previous"), func(u *storage.Undo) { u.Wiped = true }},
		"without a copy":  {formatted(t), func(u *storage.Undo) { u.From = "" }},
		"had no promise":  {formatted(t).remove("current/last-promised-epoch"), func(*storage.Undo) {}},
		"damaged promise": {formatted(t).put("current/last-promised-epoch", ""), func(*storage.Undo) {}},
	} {
		mem := tt.disk.settled()
		d := mustOpen(t, mem)
		must(t, d.Format(mistaken, true))
		u := undoOf(d)
		u.Promised = 5
		tt.change(&u)
		must(t, d.UndoFormat(u, somebody))
		if v := onDisk(t, name, mem.CrashClone(nil), false); !v.Vote.Withheld || v.Writer != 0 || v.Promised != 5 || v.Info != fixtureInfo {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

// cutsOf returns what power cuts in a change can leave.
func cutsOf(mem *vfs.Mem, random *rand.Rand, change func(vfs.FS)) (cuts []*vfs.Mem) {
	half := func() bool { return random.IntN(2) == 0 }
	change(vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == "rename" || op.Kind == "syncdir" || op.Kind == "remove" {
			cuts = append(cuts, mem.CrashClone(nil), everything(mem), mem.CrashReordered(half))
		}
		return nil
	}))
	return append(cuts, mem.CrashClone(nil))
}

// TestExchangeCut: a power cut at any point of a format or an undo, and another in the start after it, leaves each of the two journals
// whole and unmixed: one in use, the other as a copy or not made yet.
func TestExchangeCut(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	check := func(what string, mem *vfs.Mem, change func(*storage.Dir) error, journals ...map[string]string) {
		inUse := map[bool]int{}
		for i, first := range cutsOf(mem, random, func(fsys vfs.FS) { must(t, change(mustOpen(t, fsys))) }) {
			again := cutsOf(everything(first), random, func(fsys vfs.FS) { mustOpen(t, fsys) })
			for _, cut := range []*vfs.Mem{first, again[random.IntN(len(again))], again[random.IntN(len(again))]} {
				cut = everything(cut)
				d := mustOpen(t, cut)
				found := []map[string]string{journalIn(t, cut, rootDir)}
				for _, k := range d.Kept() {
					found = append(found, journalIn(t, cut, rootDir+"/"+k.Name))
				}
				for n, want := range journals {
					times := 0
					for _, got := range found {
						if maps.Equal(got, want) {
							times++
						}
					}
					if times != 1 || d.State() != storage.Normal {
						t.Fatalf("%s, cut %d: %v, journal %d is there %d times in %v", what, i, d.State(), n, times, names(t, cut, rootDir))
					}
				}
				inUse[maps.Equal(found[0], journals[0])]++
			}
		}
		if len(inUse) != 2 {
			t.Errorf("%s: %v shows nothing", what, inUse)
		}
	}
	mem := upgraded(t, "old").settled()
	old := journalIn(t, mem, rootDir)
	check("format", mem, func(d *storage.Dir) error { return d.Format(mistaken, true) }, old)

	since := (&disk{t: t, mem: everything(mem)}).put("gojn.vote", "withheld\n").copyDir("current", "previous").settled()
	check("undo", since, func(d *storage.Dir) error { return d.UndoFormat(undoOf(d), somebody) }, old, journalIn(t, since, rootDir))
}

// withCopy is a formatted journal beside the copy of one with so many MiB of edits.
func withCopy(t *testing.T, size int, change func(*storage.Options)) (*vfs.Mem, *storage.Dir) {
	disk := formatted(t)
	for i := range storage.TxID(size) {
		disk.put(finalized(100+i, 100+i), strings.Repeat("x", 1<<20))
	}
	mem := disk.settled()
	o := withReserve(mem, smallReserve)
	change(&o)
	d, err := storage.Open(o)
	must(t, err)
	must(t, d.Format(mistaken, true))
	return mem, d
}

func leaveFree(mem *vfs.Mem, bytes, inodes int64) {
	usedBytes, usedInodes := mem.Used()
	mem.SetSpace(usedBytes+bytes, usedInodes+inodes, syscall.ENOSPC)
}

// TestCopyGivesWay: whenever the disk fills up, no write fails while there is a copy, and none waits for all of it to be deleted.
func TestCopyGivesWay(t *testing.T) {
	var w *storage.SegmentWriter
	steps := []func(*storage.Dir) error{
		func(d *storage.Dir) error { return d.SetPromisedEpoch(1) },
		func(d *storage.Dir) (err error) { w, err = d.StartSegment(1, -67); return err },
		func(*storage.Dir) error { return w.Append(make([]byte, 2<<20)) },
		func(d *storage.Dir) (err error) { _, err = d.StartSegment(2, -67); return err },
		func(d *storage.Dir) error { return d.Format(fixtureInfo, true) },
	}
	for full := range steps {
		for _, free := range [][2]int64{{0, 1 << 20}, {1 << 30, 0}} {
			mem, d := withCopy(t, 40, func(*storage.Options) {})
			for i, step := range steps {
				if i == full {
					leaveFree(mem, free[0], free[1])
				}
				if err := step(d); err != nil {
					t.Fatalf("%v free from step %d on: step %d: %v", free, full, i, err)
				}
			}
			if used, _ := mem.Used(); free[0] == 0 && used < 20<<20 {
				t.Errorf("full from step %d on: the writer has waited until %d bytes were left", full, used)
			}
			for _, k := range mustOpen(t, mem.CrashClone(nil)).Kept() {
				if k.Name == "gojn.replaced.1" && !has(t, mem, rootDir+"/"+k.Name+"/"+finalized(139, 139)) {
					t.Errorf("%v free from step %d on: what is partly deleted counts as a copy", free, full)
				}
			}
		}
	}
}

// TestTidyKept: a copy stays for a week, unless a writer will need its space. Further formats do not push it out.
func TestTidyKept(t *testing.T) {
	now := fixedNow()
	var mem *vfs.Mem
	var d *storage.Dir
	begin := func() { mem, d = withCopy(t, 2, func(o *storage.Options) { o.Now = func() time.Time { return now } }) }
	want := func(written bool, text string) {
		t.Helper()
		dropped, err := d.TidyKept(written, func() bool { return true })
		must(t, err)
		if got := fmt.Sprint(dropped); got != text {
			t.Errorf("dropped %s, want %s", got, text)
		}
		for _, gone := range dropped {
			if has(t, mem, rootDir+"/"+gone.Name) {
				t.Errorf("%s is still there", gone.Name)
			}
		}
	}
	begin()
	now = now.Add(storage.KeepFor)
	want(true, "[]")
	now = now.Add(time.Second)
	want(false, "[{gojn.replaced.1 it is a week old}]")

	begin()
	for range 8 {
		must(t, d.SetPromisedEpoch(1))
		must(t, d.Format(mistaken, true))
	}
	want(true, "[{gojn.replaced.2 there are too many}]")

	begin()
	leaveFree(mem, 100<<10, 1<<20)
	want(false, "[]")
	want(true, "[{gojn.replaced.1 its space is needed}]")

	begin()
	must(t, d.Close())
	if now = now.Add(2 * storage.KeepFor); d.FreeKept() {
		t.Error("a copy was deleted without the lock")
	}
	want(true, "[]")
}
