package storage_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestFormat: a format follows Java's Journal.format and JNStorage.format, under the lock.
func TestFormat(t *testing.T) {
	other := storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "b:c", CTime: 0}
	t.Run("creates a missing root durably", func(t *testing.T) {
		mem := memfs.New()
		d := st.MustOpen(t, mem)
		st.Must(t, d.Format(other, false))
		st.WantEmptyJournal(t, d, other)
		st.WantEmptyJournal(t, st.MustOpen(t, mem.CrashClone(nil)), other)
		_, err := storage.Open(st.Options(mem))
		st.WantError(t, err, javaerr.IOException, "Cannot lock storage")
		info, err := mem.Stat(st.CurrentDir)
		if err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("current/ %v %v", info.Mode(), err)
		}
		if !st.Exists(t, mem, st.CurrentDir+"/paxos") {
			t.Error("no paxos/, which 2.7 needs")
		}
	})
	t.Run("refused if current is not empty", func(t *testing.T) {
		mem := st.NewDisk(t).Put("current/stray", "x").DurableCopy()
		d := st.MustOpen(t, mem)
		st.WantError(t, d.Format(other, false), javaerr.InconsistentFSState, "Directory "+st.RootDir+
			" is in an inconsistent state: Can't format the storage directory because the current directory is not empty.")
		if !st.Exists(t, mem, st.CurrentDir+"/stray") || d.State() != storage.NotFormatted {
			t.Error("the refused format changed something")
		}
		_, err := storage.Open(st.Options(mem))
		st.WantError(t, err, javaerr.IOException, "Cannot lock storage")
	})
	t.Run("an empty current is fine", func(t *testing.T) {
		d := st.MustOpen(t, st.NewDisk(t).Mkdir("current").DurableCopy())
		st.Must(t, d.Format(other, false))
		st.WantEmptyJournal(t, d, other)
	})
	t.Run("refused without a namespace", func(t *testing.T) {
		d := st.MustOpen(t, st.NewDisk(t).DurableCopy())
		st.WantError(t, d.Format(storage.StorageInfo{LayoutVersion: -67, ClusterID: "c"}, true), javaerr.IllegalState,
			"can't format with uninitialized namespace info: lv=-67;cid=c;nsid=0;c=0")
	})
	t.Run("forced", func(t *testing.T) {
		mem := st.Formatted(t).Put("edits.sync/x", "").Put("previous/VERSION", "kept").DurableCopy()
		d := st.MustOpen(t, mem)
		st.Must(t, d.Format(other, true))
		st.WantEmptyJournal(t, d, other)
		st.WantRootEntries(t, mem, "current", "edits.sync", "in_use.lock", "previous")
		st.WantEmptyJournal(t, st.MustOpen(t, mem.CrashClone(nil)), other)
	})
	t.Run("epochs are not inherited from previous", func(t *testing.T) {
		mem := st.NewDisk(t).RecoveredFixture("3.4.2").CopyDir("current", "previous").DurableCopy()
		d := st.MustOpen(t, mem)
		st.Must(t, d.Format(st.FixtureInfo, true))
		st.WantEmptyJournal(t, st.MustOpen(t, mem.CrashClone(nil)), st.FixtureInfo)
	})
	t.Run("another process formatted it meanwhile", func(t *testing.T) {
		mem := memfs.New()
		d := st.MustOpen(t, mem)
		first := st.MustOpen(t, mem)
		st.Must(t, first.Format(st.FixtureInfo, false))
		st.WantError(t, d.Format(other, false), javaerr.IOException, "Cannot lock storage")
		st.Must(t, first.Close())
		st.WantError(t, d.Format(other, false), javaerr.InconsistentFSState, "Directory "+st.RootDir)
		if d.State() != storage.Normal || d.Info() != st.FixtureInfo {
			t.Errorf("%v %v", d.State(), d.Info())
		}
	})
}

// TestOpenCompletesAFormat: Open completes a format that was interrupted between its two renames. In other cases, Java's rules apply, and a
// successful Open deletes formatted.tmp/.
func TestOpenCompletesAFormat(t *testing.T) {
	other := storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "c", CTime: 0}
	fresh := st.NewDisk(t)
	st.Must(t, st.MustOpen(t, fresh.Mem).Format(other, false))
	made := st.Tree(t, fresh.Mem, st.CurrentDir)
	withNew := func(d *st.Disk) *st.Disk {
		for name, content := range made {
			if strings.HasSuffix(name, "/") {
				d.Mkdir("formatted.tmp/" + name)
			} else {
				d.Put("formatted.tmp/"+name, content)
			}
		}
		return d
	}
	const noVersion = "Directory " + st.RootDir + " is in an inconsistent state: version file in current directory is missing."
	tests := []struct {
		name  string
		disk  func(d *st.Disk)
		words string // the expected error message, or "" if Open succeeds
		state storage.State
		info  storage.StorageInfo
	}{
		{"between the renames", func(d *st.Disk) { withNew(d).Rename("current", "current.tmp") },
			"", storage.Normal, other},
		{"between the renames, with previous",
			func(d *st.Disk) {
				withNew(d).CopyDir("current", "previous").Rename("current", "current.tmp").
					Put("formatted.tmp/last-promised-epoch", "0\n").Put("formatted.tmp/last-writer-epoch", "0\n").
					Put("formatted.tmp/committed-txid", "\xff\xff\xff\xff\xff\xff\xcf\xc7")
			},
			"", storage.Normal, other},
		{"before the renames", func(d *st.Disk) { withNew(d) }, "", storage.Normal, st.FixtureInfo},
		{"before VERSION", func(d *st.Disk) { d.Mkdir("formatted.tmp/paxos") }, "", storage.Normal, st.FixtureInfo},
		{"current is missing", func(d *st.Disk) { withNew(d).Remove("current") },
			"", storage.NotFormatted, storage.StorageInfo{}},
		{"no VERSION in formatted.tmp", func(d *st.Disk) { d.Mkdir("formatted.tmp").Rename("current", "current.tmp") },
			"", storage.NotFormatted, storage.StorageInfo{}},
		{"s03 with garbage", func(d *st.Disk) {
			withNew(d).Mkdir("current.tmp").CopyDir("current", "previous").Remove("current/VERSION")
		}, noVersion, 0, storage.StorageInfo{}},
		{"previous alone", func(d *st.Disk) { d.CopyDir("current", "previous").Remove("current") },
			noVersion, 0, storage.StorageInfo{}},
		{"previous and an incomplete formatted.tmp", func(d *st.Disk) {
			d.CopyDir("current", "previous").Rename("current", "current.tmp").Mkdir("formatted.tmp")
		}, noVersion, 0, storage.StorageInfo{}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			disk := st.NewDisk(t).RecoveredFixture("3.4.2")
			tt.disk(disk)
			mem := disk.DurableCopy()
			if tt.words != "" {
				before := st.Tree(t, mem, st.RootDir)
				_, err := storage.Open(st.Options(mem))
				st.WantError(t, err, javaerr.InconsistentFSState, tt.words)
				after := st.Tree(t, mem, st.RootDir)
				delete(after, "in_use.lock")
				if !maps.Equal(before, after) {
					t.Error("Open changed a directory that it rejected")
				}
				return
			}
			d := st.MustOpen(t, mem)
			if d.State() != tt.state || d.Info() != tt.info {
				t.Errorf("%v %v, want %v %v", d.State(), d.Info(), tt.state, tt.info)
			}
			if tt.info == other {
				st.WantEmptyJournal(t, d, other)
				st.WantEmptyJournal(t, st.MustOpen(t, mem.CrashClone(nil)), other)
			}
			if st.Exists(t, mem, st.RootDir+"/formatted.tmp") || st.Exists(t, mem, st.RootDir+"/current.tmp") {
				t.Errorf("left over: %v", st.Names(t, mem, st.RootDir))
			}
		})
	}
}

// TestUndoingUpgradeIgnoresLeftoverFormat: when Open undoes an upgrade or rollback, it does not mistake a leftover formatted.tmp/ for the
// new journal.
func TestUndoingUpgradeIgnoresLeftoverFormat(t *testing.T) {
	for old, beside := range map[string]string{"previous.tmp": "current.tmp", "removed.tmp": "previous"} {
		mem := st.NewDisk(t).RecoveredFixture("3.4.2").DurableCopy()
		want := st.SegmentNames(st.MustOpen(t, st.DurableCopy(mem)))
		st.Must(t, mem.Rename(st.CurrentDir, st.RootDir+"/"+old))
		for _, dir := range []string{"current.tmp", beside, "formatted.tmp"} {
			st.Must(t, mem.MkdirAll(st.RootDir+"/"+dir, 0o755))
		}
		st.WriteTo(t, mem, st.RootDir+"/formatted.tmp/VERSION",
			[]byte("namespaceID=77\nclusterID=other\ncTime=0\nstorageType=JOURNAL_NODE\nlayoutVersion=-67\n"))
		d := st.MustOpen(t, mem)
		if d.State() != storage.Normal || d.Info() != st.FixtureInfo || !slices.Equal(st.SegmentNames(d), want) {
			t.Errorf("%s: %v %v %v, want the old state", old, d.State(), d.Info(), st.SegmentNames(d))
		}
	}
}

// TestPowerCutDuringFormatLikePeer: a power cut during FormatLikePeer leaves a journal that is either unformatted or does not vote.
func TestPowerCutDuringFormatLikePeer(t *testing.T) {
	mem := st.NewDisk(t).DurableCopy()
	var cuts []*memfs.Mem
	d := st.MustOpen(t, memfs.Inject(mem, func(memfs.Op) error {
		cuts = append(cuts, mem.CrashClone(nil), st.DurableCopy(mem))
		return nil
	}))
	st.Must(t, d.FormatLikePeer(st.FixtureInfo))
	formattedCuts := 0
	for _, cut := range append(cuts, mem.CrashClone(nil)) {
		after := st.MustOpen(t, cut)
		if after.State() != storage.Normal {
			continue
		}
		formattedCuts++
		st.WantVote(t, "after a power cut", after, storage.Vote{Withheld: true})
	}
	if formattedCuts == 0 || formattedCuts == len(cuts) {
		t.Errorf("%d of %d crash images were formatted, want some but not all", formattedCuts, len(cuts))
	}
}

// TestFormatLikePeerRejectsUsedDirectory: FormatLikePeer rejects a directory that contains edits or is in the middle of an upgrade.
func TestFormatLikePeerRejectsUsedDirectory(t *testing.T) {
	d := st.MustOpen(t, st.Formatted(t).DurableCopy())
	if err := d.FormatLikePeer(st.FixtureInfo); err == nil {
		t.Error("FormatLikePeer formatted a directory with edits")
	}
	st.Must(t, d.PreUpgrade())
	if err := d.FormatLikePeer(st.FixtureInfo); err == nil {
		t.Error("FormatLikePeer formatted a directory in the middle of an upgrade")
	}
}

// TestFormatStopsAtAnError: a format keeps the old journal if it cannot close that journal's files, or cannot look for previous/.
func TestFormatStopsAtAnError(t *testing.T) {
	for kind, name := range map[string]string{"close": "current/committed-txid", "stat": "previous"} {
		d := openSpied(t, st.Formatted(t))
		st.WantCommitted(t, d.Dir, 8)
		d.fail(kind, name)
		d.wantEIO(d.Format(st.FixtureInfo, true))
		if !d.has(st.InProgress(7)) {
			t.Errorf("%s of %s has failed, and the journal is gone", kind, name)
		}
	}
}

// TestFormatUndoesAPreUpgrade: a format in the middle of an upgrade leaves no state to roll back to.
func TestFormatUndoesAPreUpgrade(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, errors.Join(d.PreUpgrade(), d.Format(st.FixtureInfo, true)))
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
}

// TestOnlyANewNodeFormatsItself: FormatLikePeer rejects a node that has previous/ or previous.tmp/. When it formats a new node, the logged
// reason says that the format follows another node.
func TestOnlyANewNodeFormatsItself(t *testing.T) {
	var log []storage.Alteration
	d := openSpied(t, st.NewDisk(t), func(o *storage.Options) { o.Altered = func(a storage.Alteration) { log = append(log, a) } })
	for _, name := range []string{"previous", "previous.tmp"} {
		d.disk.Mkdir(name)
		st.WantError(t, d.FormatLikePeer(st.FixtureInfo), javaerr.InconsistentFSState,
			"Directory "+st.RootDir+" is in an inconsistent state: "+name+" exists")
		d.disk.Remove(name)
	}
	st.Must(t, d.FormatLikePeer(st.FixtureInfo))
	if len(log) != 1 || !strings.Contains(log[0].Reason, "the namespace of another node") {
		t.Errorf("the log has %+v", log)
	}
}
