package formatcopy_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

var (
	mistaken = storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "mistaken"}
	somebody = storage.Origin{User: "hdfs", Client: "10.0.0.9"}
)

// journalIn returns the files of the journal in dir, except for last-promised-epoch, which an undo raises.
func journalIn(t *testing.T, mem *memfs.Mem, dir string) map[string]string {
	files := st.Tree(t, mem, dir)
	maps.DeleteFunc(files, func(name, _ string) bool {
		ours := strings.HasPrefix(name, "current/") || strings.HasPrefix(name, "previous/") || name == "gojn.vote"
		return !ours || strings.Contains(name, "last-promised-epoch")
	})
	return files
}

// upgraded returns a journal that has previous/ and gojn.vote in addition to current/.
func upgraded(t *testing.T, name string) *st.Disk {
	return st.Formatted(t).Put("current/last-writer-epoch", "0\n").Put("gojn.vote", "granted "+name+"\n").CopyDir("current", "previous").
		Put("previous/"+name, name)
}

// TestFormatKeepsACopy: a format retains the old journal and records who replaced it and when. An undo restores it with
// the higher of the two promised epochs.
func TestFormatKeepsACopy(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	st.Must(t, d.FormatBy(mistaken, true, somebody, 9))
	st.Must(t, d.Format(mistaken, true)) // which finds nothing to keep
	st.Must(t, d.SetPromisedEpoch(7))
	st.Must(t, d.Format(mistaken, true))
	st.Must(t, d.SetPromisedEpoch(8))

	d = jnservertest.MustOpen(t, mem.CrashClone(nil))
	want := storage.KeptCopy{Name: "gojn.replaced.1", Origin: somebody, At: st.FixedNow(), For: mistaken.Namespace(), Holds: storage.Summary{
		Namespace: st.FixtureInfo.Namespace(), LayoutVersion: st.FixtureInfo.LayoutVersion, CTime: st.FixtureInfo.CTime,
		Votes: true, Promised: 5, Writer: 4, First: 1, Last: 9}}
	if got, _ := storage.LongestReplaced(d.Copies.Kept()); got != want || len(d.Copies.Kept()) != 2 {
		t.Fatalf("of %d copies:\n%+v, want\n%+v", len(d.Copies.Kept()), got, want)
	}
	st.Must(t, d.Copies.UndoFormat(jnservertest.UndoToOldest(d), somebody))
	st.WantPromised(t, d.Dir, 8)
	st.WantVote(t, "undone", d.Dir, storage.Vote{})
	if k, found := storage.LongestReplaced(d.Copies.Kept()); found || d.Info() != st.FixtureInfo || len(d.Segments()) != 3 {
		t.Errorf("%v %v, replaced: %+v", d.Info(), d.Segments(), k)
	}
}

// TestUndoAsWiped: a journal that is restored as wiped, or that did not vote before the format, does not vote after a
// restart, even if previous/ exists.
func TestUndoAsWiped(t *testing.T) {
	for name, tt := range map[string]struct {
		disk   *st.Disk
		change func(*storage.FormatUndo)
	}{
		"wiped":           {st.Formatted(t).CopyDir("current", "previous"), func(u *storage.FormatUndo) { u.Wiped = true }},
		"without a copy":  {st.Formatted(t), func(u *storage.FormatUndo) { u.From = "" }},
		"had no promise":  {st.Formatted(t).Remove("current/last-promised-epoch"), func(*storage.FormatUndo) {}},
		"damaged promise": {st.Formatted(t).Put("current/last-promised-epoch", ""), func(*storage.FormatUndo) {}},
	} {
		mem := tt.disk.DurableCopy()
		d := jnservertest.MustOpen(t, mem)
		st.Must(t, d.Format(mistaken, true))
		u := jnservertest.UndoToOldest(d)
		u.Promised = 5
		tt.change(&u)
		st.Must(t, d.Copies.UndoFormat(u, somebody))
		if v := jnservertest.Rig.ViewOnDisk(t, name, mem.CrashClone(nil), false); !v.Vote.Withheld || v.Writer != 0 || v.Promised != 5 || v.Info != st.FixtureInfo {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

// crashStates runs change and returns disk states that a power failure during it could leave.
func crashStates(mem *memfs.Mem, random *rand.Rand, change func(vfs.FS)) (cuts []*memfs.Mem) {
	half := func() bool { return random.IntN(2) == 0 }
	change(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "rename" || op.Kind == "syncdir" || op.Kind == "remove" {
			cuts = append(cuts, mem.CrashClone(nil), st.DurableCopy(mem), mem.CrashReordered(half))
		}
		return nil
	}))
	return append(cuts, mem.CrashClone(nil))
}

// TestPowerCutDuringExchange: a power failure at any point of a format or undo, and another during the following
// startup, never damages or mixes the two journals. One is in use, and the other is a copy or does not exist yet.
func TestPowerCutDuringExchange(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	check := func(what string, mem *memfs.Mem, change func(*jnserver.Dir) error, journals ...map[string]string) {
		inUse := map[bool]int{}
		for i, first := range crashStates(mem, random, func(fsys vfs.FS) { st.Must(t, change(jnservertest.MustOpen(t, fsys))) }) {
			again := crashStates(st.DurableCopy(first), random, func(fsys vfs.FS) { jnservertest.MustOpen(t, fsys) })
			for _, cut := range []*memfs.Mem{first, again[random.IntN(len(again))], again[random.IntN(len(again))]} {
				cut = st.DurableCopy(cut)
				d := jnservertest.MustOpen(t, cut)
				found := []map[string]string{journalIn(t, cut, st.RootDir)}
				for _, k := range d.Copies.Kept() {
					found = append(found, journalIn(t, cut, st.RootDir+"/"+k.Name))
				}
				for n, want := range journals {
					times := 0
					for _, got := range found {
						if maps.Equal(got, want) {
							times++
						}
					}
					if times != 1 || d.State() != storage.Normal {
						t.Fatalf("%s, cut %d: %v, journal %d is there %d times in %v", what, i, d.State(), n, times, st.Names(t, cut, st.RootDir))
					}
				}
				inUse[maps.Equal(found[0], journals[0])]++
			}
		}
		if len(inUse) != 2 {
			t.Errorf("%s: %v shows nothing", what, inUse)
		}
	}
	mem := upgraded(t, "old").DurableCopy()
	old := journalIn(t, mem, st.RootDir)
	check("format", mem, func(d *jnserver.Dir) error { return d.Format(mistaken, true) }, old)

	since := st.DiskOn(t, st.DurableCopy(mem)).Put("gojn.vote", "withheld\n").CopyDir("current", "previous").DurableCopy()
	check("undo", since, func(d *jnserver.Dir) error { return d.Copies.UndoFormat(jnservertest.UndoToOldest(d), somebody) }, old, journalIn(t, since, st.RootDir))
}

// TestOrderOfSyncsInAnExchange: the new journal and the copy's record are durable before the old journal is moved, and
// that move before the new journal takes its place.
func TestOrderOfSyncsInAnExchange(t *testing.T) {
	const fresh, kept = "formatted.tmp/", "gojn.replaced.1"
	jnservertest.Rig.WantOrder(t, func(d *jnserver.Dir) error { return d.Format(st.FixtureInfo, true) },
		[]string{"syncdir ..", "removeall formatted.tmp", "removeall current.tmp", "mkdir formatted.tmp", "syncdir .",
			"chmod formatted.tmp", "writeat " + fresh + "last-promised-epoch.tmp", "sync " + fresh + "last-promised-epoch.tmp",
			"rename " + fresh + "last-promised-epoch.tmp " + fresh + "last-promised-epoch", "mkdir " + fresh + "paxos",
			"syncdir formatted.tmp",
			"writeat " + fresh + "VERSION.tmp", "sync " + fresh + "VERSION.tmp",
			"rename " + fresh + "VERSION.tmp " + fresh + "VERSION", "syncdir formatted.tmp",
			"mkdir " + kept, "syncdir .", "writeat " + kept + "/replaced.json.tmp", "sync " + kept + "/replaced.json.tmp",
			"rename " + kept + "/replaced.json.tmp " + kept + "/replaced.json", "syncdir " + kept,
			"rename current " + kept + "/current", "syncdir " + kept, "syncdir .",
			"rename previous " + kept + "/previous", "rename gojn.vote " + kept + "/gojn.vote", "syncdir " + kept, "syncdir .",
			"rename formatted.tmp current",
			"syncdir .", "syncdir current", "syncdir current/paxos",
			"removeall formatted.tmp", "removeall current.tmp", "removeall finalized.tmp.tmp",
			"writeat current/last-promised-epoch", "sync current/last-promised-epoch"})
}

// TestPreviousGoesWithTheCopy: a forced format moves previous/ into the copy, so that the new journal cannot inherit
// its epochs. It leaves edits.sync/ in place.
func TestPreviousGoesWithTheCopy(t *testing.T) {
	for _, disk := range []*st.Disk{
		st.Formatted(t).Put("previous/VERSION", "kept"), st.NewDisk(t).RecoveredFixture("3.4.2").CopyDir("current", "previous"),
	} {
		for _, info := range []storage.StorageInfo{mistaken, st.FixtureInfo} {
			mem := disk.Put("edits.sync/x", "").DurableCopy()
			d := jnservertest.MustOpen(t, mem)
			st.Must(t, d.Format(info, true))
			st.WantEmptyJournal(t, d.Dir, info)
			st.WantRootEntries(t, mem, "current", "edits.sync", "gojn.replaced.1", "in_use.lock")
			st.WantEmptyJournal(t, jnservertest.MustOpen(t, mem.CrashClone(nil)).Dir, info)
		}
	}
}

// TestCopyAfterAFailedRollback: a format after a failed rollback retains one copy and none of the rollback's temporary
// directories.
func TestCopyAfterAFailedRollback(t *testing.T) {
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").CopyDir("current", "previous").DurableCopy()
	armed, broken := true, false
	d := jnservertest.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if broken = broken || op.Kind == "rename" && op.To == st.CurrentDir; armed && broken {
			return syscall.EIO
		}
		return nil
	}))
	if st.Rollback(d.Dir) == nil {
		t.Fatal("the rollback did not fail")
	}
	st.WantRootEntries(t, mem, "in_use.lock", "previous", "removed.tmp")
	armed = false
	st.Must(t, d.Format(mistaken, true))
	st.WantEmptyJournal(t, d.Dir, mistaken)
	st.WantRootEntries(t, mem, "current", "gojn.replaced.1", "in_use.lock")
}

// TestGenerationOfAnExchange: a format that retains a copy changes the directory's Generation, even if the exchange
// fails.
func TestGenerationOfAnExchange(t *testing.T) {
	for _, fails := range []bool{false, true} {
		fsys, failing := st.FailingAt(st.Formatted(t).DurableCopy(), "rename", "formatted.tmp")
		d := jnservertest.MustOpen(t, fsys)
		before := d.Generation()
		*failing = fails
		if err := d.Format(st.FixtureInfo, true); (err != nil) != fails || d.Generation() == before {
			t.Errorf("the exchange fails: %t: %v, generation %d", fails, err, d.Generation())
		}
	}
}

// TestUndoFails: an undo reports any failed rename, and the highest promised epoch survives a restart.
func TestUndoFails(t *testing.T) {
	formatted := upgraded(t, "old").DurableCopy()
	d := jnservertest.MustOpen(t, formatted)
	st.Must(t, errors.Join(d.Format(mistaken, true), d.SetPromisedEpoch(8)))
	for at := 1; ; at++ {
		mem, renames := st.DurableCopy(formatted), 0
		d := jnservertest.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
			if op.Kind == "rename" {
				if renames++; renames == at {
					return syscall.EIO
				}
			}
			return nil
		}))
		if err := d.Copies.UndoFormat(jnservertest.UndoToOldest(d), somebody); errors.Is(err, syscall.EIO) != (at <= renames) {
			t.Errorf("rename %d of %d: %v", at, renames, err)
		}
		st.WantPromised(t, jnservertest.MustOpen(t, mem.CrashClone(nil)).Dir, 8)
		if at > renames {
			return
		}
	}
}

// TestUncommittedExchangeIsNotCompleted: Complete ignores a format that has not yet moved current/, even if an earlier
// format left a copy.
func TestUncommittedExchangeIsNotCompleted(t *testing.T) {
	mem, d := withCopy(t, 0, func(*storage.Options) {})
	st.DiskOn(t, mem).CopyDir("current", storage.FormattedTmpName)
	if done, err := d.Copies.Complete(); done || err != nil {
		t.Errorf("completed: %t, %v", done, err)
	}
}

// TestReasonOfAnExchange: the report of a moved journal says whether a format or its undo has moved it.
func TestReasonOfAnExchange(t *testing.T) {
	var reports []storage.Alteration
	_, d := withCopy(t, 0, func(o *storage.Options) { o.Altered = func(a storage.Alteration) { reports = append(reports, a) } })
	ofFormat := fmt.Sprint(reports)
	st.Must(t, d.Copies.UndoFormat(jnservertest.UndoToOldest(d), somebody))
	if strings.Contains(ofFormat, "undo-format") || !strings.Contains(fmt.Sprint(reports), "undo-format") {
		t.Errorf("after the format %s, after the undo %v", ofFormat, reports)
	}
}
