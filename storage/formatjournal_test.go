package storage_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs"
)

// TestFormat: a format follows Java's Journal.format and JNStorage.format, under the lock.
func TestFormat(t *testing.T) {
	other := storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "b:c", CTime: 0}
	t.Run("a missing root, durably", func(t *testing.T) {
		mem := vfs.NewMem()
		d := mustOpen(t, mem)
		must(t, d.Format(other, false))
		wantEmptyJournal(t, d, other)
		wantEmptyJournal(t, mustOpen(t, mem.CrashClone(nil)), other)
		_, err := storage.Open(options(mem))
		wantError(t, err, javaerr.IOException, "Cannot lock storage")
		info, err := mem.Stat(currentDir)
		if err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("current/ %v %v", info.Mode(), err)
		}
		if !has(t, mem, currentDir+"/paxos") {
			t.Error("no paxos/, which 2.7 needs")
		}
	})
	t.Run("refused over anything in current", func(t *testing.T) {
		mem := newDisk(t).put("current/stray", "x").settled()
		d := mustOpen(t, mem)
		wantError(t, d.Format(other, false), javaerr.InconsistentFSState, "Directory "+rootDir+
			" is in an inconsistent state: Can't format the storage directory because the current directory is not empty.")
		if !has(t, mem, currentDir+"/stray") || d.State() != storage.NotFormatted {
			t.Error("the refused format changed something")
		}
		_, err := storage.Open(options(mem))
		wantError(t, err, javaerr.IOException, "Cannot lock storage")
	})
	t.Run("an empty current is fine", func(t *testing.T) {
		d := mustOpen(t, newDisk(t).mkdir("current").settled())
		must(t, d.Format(other, false))
		wantEmptyJournal(t, d, other)
	})
	t.Run("refused without a namespace", func(t *testing.T) {
		d := mustOpen(t, newDisk(t).settled())
		wantError(t, d.Format(storage.StorageInfo{LayoutVersion: -67, ClusterID: "c"}, true), javaerr.IllegalState,
			"can't format with uninitialized namespace info: lv=-67;cid=c;nsid=0;c=0")
	})
	t.Run("forced", func(t *testing.T) {
		mem := formatted(t).put("edits.sync/x", "").put("previous/VERSION", "kept").settled()
		d := mustOpen(t, mem)
		must(t, d.Format(other, true))
		wantEmptyJournal(t, d, other)
		wantTop(t, mem, "current", "edits.sync", "gojn.replaced.1", "in_use.lock")
		wantEmptyJournal(t, mustOpen(t, mem.CrashClone(nil)), other)
	})
	t.Run("a kept previous state gives no epochs to the new one", func(t *testing.T) {
		mem := newDisk(t).served("3.4.2").copyDir("current", "previous").settled()
		d := mustOpen(t, mem)
		must(t, d.Format(fixtureInfo, true))
		wantEmptyJournal(t, mustOpen(t, mem.CrashClone(nil)), fixtureInfo)
	})
	t.Run("another process formatted it meanwhile", func(t *testing.T) {
		mem := vfs.NewMem()
		d := mustOpen(t, mem)
		first := mustOpen(t, mem)
		must(t, first.Format(fixtureInfo, false))
		wantError(t, d.Format(other, false), javaerr.IOException, "Cannot lock storage")
		must(t, first.Close())
		wantError(t, d.Format(other, false), javaerr.InconsistentFSState, "Directory "+rootDir)
		if d.State() != storage.Normal || d.Info() != fixtureInfo {
			t.Errorf("%v %v", d.State(), d.Info())
		}
	})
}

// TestOpenCompletesAFormat: a start completes a format that ended between its two renames; in other cases formatted.tmp/ is
// deleted and Java's rules apply.
func TestOpenCompletesAFormat(t *testing.T) {
	other := storage.StorageInfo{LayoutVersion: -63, NamespaceID: 42, ClusterID: "c", CTime: 0}
	fresh := newDisk(t)
	must(t, mustOpen(t, fresh.mem).Format(other, false))
	made := tree(t, fresh.mem, currentDir)
	withNew := func(d *disk) *disk {
		for name, content := range made {
			if strings.HasSuffix(name, "/") {
				d.mkdir("formatted.tmp/" + name)
			} else {
				d.put("formatted.tmp/"+name, content)
			}
		}
		return d
	}
	const noVersion = "Directory " + rootDir + " is in an inconsistent state: version file in current directory is missing."
	tests := []struct {
		name  string
		disk  func(d *disk)
		words string // of the refusal
		state storage.State
		info  storage.StorageInfo
	}{
		{"between the renames", func(d *disk) { withNew(d).rename("current", "current.tmp") },
			"", storage.Normal, other},
		{"between the renames, beside previous",
			func(d *disk) {
				withNew(d).copyDir("current", "previous").rename("current", "current.tmp").
					put("formatted.tmp/last-promised-epoch", "0\n").put("formatted.tmp/last-writer-epoch", "0\n").
					put("formatted.tmp/committed-txid", "\xff\xff\xff\xff\xff\xff\xcf\xc7")
			},
			"", storage.Normal, other},
		{"before the renames", func(d *disk) { withNew(d) }, "", storage.Normal, fixtureInfo},
		{"before VERSION", func(d *disk) { d.mkdir("formatted.tmp/paxos") }, "", storage.Normal, fixtureInfo},
		{"of a missing current", func(d *disk) { withNew(d).remove("current") },
			"", storage.NotFormatted, storage.StorageInfo{}},
		{"no VERSION in the new one", func(d *disk) { d.mkdir("formatted.tmp").rename("current", "current.tmp") },
			"", storage.NotFormatted, storage.StorageInfo{}},
		{"s03 with garbage", func(d *disk) {
			withNew(d).mkdir("current.tmp").copyDir("current", "previous").remove("current/VERSION")
		}, noVersion, 0, storage.StorageInfo{}},
		{"previous alone", func(d *disk) { d.copyDir("current", "previous").remove("current") },
			noVersion, 0, storage.StorageInfo{}},
		{"previous and a cut formatted.tmp", func(d *disk) {
			d.copyDir("current", "previous").rename("current", "current.tmp").mkdir("formatted.tmp")
		}, noVersion, 0, storage.StorageInfo{}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			disk := newDisk(t).served("3.4.2")
			tt.disk(disk)
			mem := disk.settled()
			if tt.words != "" {
				before := tree(t, mem, rootDir)
				_, err := storage.Open(options(mem))
				wantError(t, err, javaerr.InconsistentFSState, tt.words)
				after := tree(t, mem, rootDir)
				delete(after, "in_use.lock")
				if !maps.Equal(before, after) {
					t.Error("Open changed what it refused")
				}
				return
			}
			d := mustOpen(t, mem)
			if d.State() != tt.state || d.Info() != tt.info {
				t.Errorf("%v %v, want %v %v", d.State(), d.Info(), tt.state, tt.info)
			}
			if tt.info == other {
				wantEmptyJournal(t, d, other)
				wantEmptyJournal(t, mustOpen(t, mem.CrashClone(nil)), other)
			}
			if has(t, mem, rootDir+"/formatted.tmp") || has(t, mem, rootDir+"/current.tmp") {
				t.Errorf("left over: %v", names(t, mem, rootDir))
			}
		})
	}
}

// TestOldFormatBesideAnUndoneUpgrade: an old formatted.tmp/ is not taken for the new state while an upgrade or rollback is
// undone.
func TestOldFormatBesideAnUndoneUpgrade(t *testing.T) {
	for old, beside := range map[string]string{"previous.tmp": "current.tmp", "removed.tmp": "previous"} {
		mem := newDisk(t).served("3.4.2").settled()
		want := segmentNames(mustOpen(t, everything(mem)))
		must(t, mem.Rename(currentDir, rootDir+"/"+old))
		for _, dir := range []string{"current.tmp", beside, "formatted.tmp"} {
			must(t, mem.MkdirAll(rootDir+"/"+dir, 0o755))
		}
		writeTo(t, mem, rootDir+"/formatted.tmp/VERSION",
			[]byte("namespaceID=77\nclusterID=other\ncTime=0\nstorageType=JOURNAL_NODE\nlayoutVersion=-67\n"))
		d := mustOpen(t, mem)
		if d.State() != storage.Normal || d.Info() != fixtureInfo || !slices.Equal(segmentNames(d), want) {
			t.Errorf("%s: %v %v %v, want the old state", old, d.State(), d.Info(), segmentNames(d))
		}
	}
}

// TestFormatLikePeerCut: a power cut in a format after a peer leaves a journal that is not formatted, or does not vote.
func TestFormatLikePeerCut(t *testing.T) {
	mem := newDisk(t).settled()
	var cuts []*vfs.Mem
	d := mustOpen(t, vfs.Inject(mem, func(vfs.Op) error {
		cuts = append(cuts, mem.CrashClone(nil), everything(mem))
		return nil
	}))
	must(t, d.FormatLikePeer(fixtureInfo))
	formattedCuts := 0
	for _, cut := range append(cuts, mem.CrashClone(nil)) {
		after := mustOpen(t, cut)
		if after.State() != storage.Normal {
			continue
		}
		formattedCuts++
		wantVote(t, "after a power cut", after, storage.Vote{Withheld: true})
	}
	if formattedCuts == 0 || formattedCuts == len(cuts) {
		t.Errorf("%d of %d disks were formatted: this shows nothing", formattedCuts, len(cuts))
	}
}

// TestFormatLikePeerOfAnotherNode: a directory with edits, or with the state before an upgrade, is not formatted after a peer.
func TestFormatLikePeerOfAnotherNode(t *testing.T) {
	d := mustOpen(t, formatted(t).settled())
	if err := d.FormatLikePeer(fixtureInfo); err == nil {
		t.Error("a directory with edits was formatted after a peer")
	}
	must(t, d.PreUpgrade())
	if err := d.FormatLikePeer(fixtureInfo); err == nil {
		t.Error("a directory in the middle of an upgrade was formatted after a peer")
	}
}
