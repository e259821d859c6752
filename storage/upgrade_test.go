package storage_test

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestUpgradeRollbackAndFinalize: an upgrade keeps edits, epochs and the committed txid, can be rolled back without losing a promise, and
// can be finalized.
func TestUpgradeRollbackAndFinalize(t *testing.T) {
	d := st.Formatted(t).Put("current/"+storage.InProgressName(2)+".trash", "trash").Put("current/edits.d/x", "").
		Put("current/paxos/7", "")
	mem := d.DurableCopy()
	dir := st.MustOpen(t, mem)
	segs := st.SegmentNames(dir)
	old := st.Tree(t, mem, st.CurrentDir)

	wantRollBack(t, dir, -67, false, "")
	st.Must(t, dir.PreUpgrade())
	st.WantRootEntries(t, mem, "current", "in_use.lock", "previous.tmp")
	if dir.State() != storage.Normal || dir.Info() != st.FixtureInfo {
		t.Errorf("after preupgrade: %v %v", dir.State(), dir.Info())
	}
	// The new current/ contains hard links to all regular files named edits*, and no VERSION.
	var links []string
	for name := range old {
		if strings.HasPrefix(name, "edits") && !strings.Contains(name, "/") {
			links = append(links, name)
		}
	}
	st.WantSet(t, "current/", st.Names(t, mem, st.CurrentDir), links)
	a, _ := mem.Stat(st.CurrentDir + "/" + segs[0])
	b, _ := mem.Stat(st.RootDir + "/previous.tmp/" + segs[0])
	if !mem.SameFile(a, b) {
		t.Error("the segment was not hard-linked")
	}
	st.WantError(t, dir.PreUpgrade(), javaerr.IllegalState,
		"Previous.tmp directory must not exist for preupgrade.Consider restarting for recovery.")
	// Between PreUpgrade and Upgrade, the old state still applies, even after a restart.
	for _, x := range []*storage.Dir{dir, st.MustOpen(t, mem.CrashClone(nil))} {
		st.WantPromised(t, x, 5)
		st.WantCommitted(t, x, 8)
		wantRollBack(t, x, -67, false, "")
		if ctime, err := x.ReadCTime(); err != nil || ctime != st.FixtureInfo.CTime {
			t.Errorf("cTime %v %v", ctime, err)
		}
	}

	st.Must(t, dir.Upgrade(st.UpgradedInfo))
	st.WantRootEntries(t, mem, "current", "in_use.lock", "previous")
	want := st.FixtureInfo
	want.LayoutVersion, want.CTime = -99, 1600000000000
	for _, x := range []*storage.Dir{dir, st.MustOpen(t, mem.CrashClone(nil))} {
		if x.State() != storage.Normal || x.Info() != want || !slices.Equal(st.SegmentNames(x), segs) {
			t.Errorf("after upgrade: %v %v %v", x.State(), x.Info(), st.SegmentNames(x))
		}
		st.WantPromised(t, x, 5)
		st.WantCommitted(t, x, 8)
		if e, err := x.WriterEpoch(); err != nil || e != 4 {
			t.Errorf("WriterEpoch = %v, %v; want 4", e, err)
		}
	}
	if got := st.Names(t, mem, st.CurrentDir+"/paxos"); len(got) != 0 {
		t.Errorf("recovery records were copied: %v", got)
	}
	if ctime, err := dir.ReadCTime(); err != nil || ctime != want.CTime {
		t.Errorf("cTime %v %v", ctime, err)
	}
	st.WantError(t, dir.Upgrade(st.UpgradedInfo), javaerr.IllegalState, "previous directory must not exist for upgrade.")
	st.WantError(t, dir.PreUpgrade(), javaerr.IllegalState, "Previous directory must not exist for preupgrade.")
	wantRollBack(t, dir, -67, true, "")
	wantRollBack(t, dir, -66, false, "Cannot rollback to storage version -67 using this version of the NameNode, which uses "+
		"storage version -66. Please use the previous version of HDFS to perform the rollback.")

	upgraded := st.DurableCopy(mem)
	st.Must(t, dir.SetPromisedEpoch(9))
	if ok, err := dir.Rollback(); err != nil || !ok {
		t.Fatalf("rollback %v %v", ok, err)
	}
	st.WantRootEntries(t, mem, "current", "in_use.lock")
	for _, x := range []*storage.Dir{dir, st.MustOpen(t, mem.CrashClone(nil))} {
		if x.State() != storage.Normal || x.Info() != st.FixtureInfo || !slices.Equal(st.SegmentNames(x), segs) {
			t.Errorf("after rollback: %v %v %v", x.State(), x.Info(), st.SegmentNames(x))
		}
		st.WantPromised(t, x, 9) // A rollback never lowers the promised epoch.
		st.WantCommitted(t, x, 8)
	}
	if ok, err := dir.Rollback(); ok || err != nil {
		t.Errorf("second rollback %v %v", ok, err)
	}
	st.WantError(t, dir.Upgrade(st.UpgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")

	dir = st.MustOpen(t, upgraded)
	for range 2 {
		st.Must(t, dir.FinalizeUpgrade())
		st.WantRootEntries(t, upgraded, "current", "in_use.lock")
	}
	wantRollBack(t, dir, -67, false, "")
	if dir.Info() != want {
		t.Errorf("after finalize: %v", dir.Info())
	}
}

func wantRollBack(t *testing.T, d *storage.Dir, target int32, want bool, words string) {
	t.Helper()
	ok, err := d.CanRollBack(target)
	if words != "" {
		st.WantError(t, err, javaerr.IOException, words)
		return
	}
	if ok != want || err != nil {
		t.Errorf("can roll back to %d: %v %v, want %v", target, ok, err, want)
	}
}

// TestUpgradeWritesUnknownValues: an upgrade writes missing epochs as 0 and a missing committed txid as -12345, as Java does.
func TestUpgradeWritesUnknownValues(t *testing.T) {
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").
		Put("current/committed-txid", "").DurableCopy()
	d := st.MustOpen(t, mem)
	st.Must(t, d.PreUpgrade())
	st.Must(t, d.Upgrade(st.UpgradedInfo))
	for name, want := range map[string]string{
		"last-promised-epoch": "0\n", "last-writer-epoch": "0\n", "committed-txid": "\xff\xff\xff\xff\xff\xff\xcf\xc7",
	} {
		if got := st.ReadFrom(t, mem, st.CurrentDir+"/"+name); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
	st.WantCommitted(t, d, storage.InvalidTxID)
}

// TestEpochsBeforeVersion: the epochs and the committed txid of an upgraded current/ are durable before its VERSION: a Java
// node that takes over does not copy them.
func TestEpochsBeforeVersion(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	seen := false
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "rename" && op.To == st.CurrentDir+"/VERSION" {
			seen = true
			cut := mem.CrashClone(nil)
			for name, want := range map[string]string{
				"last-promised-epoch": "5\n", "last-writer-epoch": "4\n", "committed-txid": "\x00\x00\x00\x00\x00\x00\x00\x08",
			} {
				if got := st.ReadFrom(t, cut, st.CurrentDir+"/"+name); got != want {
					t.Errorf("%s: %q", name, got)
				}
			}
		}
		return nil
	}))
	st.Must(t, d.PreUpgrade())
	st.Must(t, d.Upgrade(st.UpgradedInfo))
	if !seen {
		t.Error("VERSION was not written")
	}
}

// TestUpgradeRefusals: a rejected upgrade or rollback call leaves the directory unchanged.
func TestUpgradeRefusals(t *testing.T) {
	tests := []struct {
		name  string
		disk  func(d *st.Disk)
		call  func(d *storage.Dir) error
		class javaerr.Class
		words string
	}{
		{"preupgrade without current", func(d *st.Disk) { d.Remove("current") }, (*storage.Dir).PreUpgrade,
			javaerr.IllegalState, "Current directory must exist for preupgrade."},
		{"preupgrade with an unreadable promise", func(d *st.Disk) { d.Put("current/last-promised-epoch", "abc") },
			(*storage.Dir).PreUpgrade, javaerr.IOException, "java.lang.NumberFormatException: For input string: \"abc\""},
		{"upgrade without preupgrade", func(*st.Disk) {}, func(d *storage.Dir) error { return d.Upgrade(st.UpgradedInfo) },
			javaerr.IllegalState, "previous.tmp directory must exist for upgrade."},
		{"rollback to another namespace", func(d *st.Disk) {
			d.CopyDir("current", "previous").Put("previous/VERSION", strings.Replace(version(d), "1073741825", "77", 1))
		}, st.Rollback, javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: namespaceID is incompatible with others."},
		{"rollback to another cluster", func(d *st.Disk) {
			d.CopyDir("current", "previous").Put("previous/VERSION", strings.Replace(version(d), "CID-", "DIC-", 1))
		}, st.Rollback, javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: cluster Id is incompatible with others."},
		{"rollback to an empty previous", func(d *st.Disk) { d.Mkdir("previous") }, st.Rollback, javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"canRollBack, empty previous", func(d *st.Disk) { d.Mkdir("previous") }, canRollBack, javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"can roll back without VERSION", func(d *st.Disk) { d.Remove("current/VERSION") }, canRollBack,
			javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"cTime without current", func(d *st.Disk) { d.Remove("current") }, readCTime, javaerr.FileNotFound,
			st.CurrentDir + "/VERSION (No such file or directory)"},
		{"cTime without VERSION", func(d *st.Disk) { d.Remove("current/VERSION") }, readCTime, javaerr.InconsistentFSState,
			"Directory " + st.RootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := st.NewDisk(t).RecoveredFixture("3.4.2")
			tt.disk(d)
			mem := d.DurableCopy()
			dir := st.MustOpen(t, mem)
			before := st.Tree(t, mem, st.RootDir)
			st.WantError(t, tt.call(dir), tt.class, tt.words)
			after := st.Tree(t, mem, st.RootDir)
			for name, content := range before {
				if after[name] != content {
					t.Errorf("%s was changed", name)
				}
			}
			if len(after) != len(before) {
				t.Errorf("the directory has %d entries, want %d as before", len(after), len(before))
			}
		})
	}
}

func canRollBack(d *storage.Dir) error { _, err := d.CanRollBack(-67); return err }

func readCTime(d *storage.Dir) error { _, err := d.ReadCTime(); return err }

// TestPromiseSurvivesACrashInTheUpgrade: an epoch that a Java node promised between doPreUpgrade and doUpgrade survives when Open restores
// the pre-upgrade state.
func TestPromiseSurvivesACrashInTheUpgrade(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	st.Must(t, st.MustOpen(t, mem).PreUpgrade())
	st.WriteTo(t, mem, st.CurrentDir+"/last-promised-epoch", []byte("77\n"))
	st.WantPromised(t, st.MustOpen(t, st.DurableCopy(mem)), 77)
}

// TestNewWriterAbandonsTheUpgrade: a new writer between PreUpgrade and Upgrade writes into the old state, which is the one that
// a restart finds.
func TestNewWriterAbandonsTheUpgrade(t *testing.T) {
	for name, call := range map[string]func(d *storage.Dir) error{
		"a promise":         func(d *storage.Dir) error { return d.SetPromisedEpoch(6) },
		"the promise again": func(d *storage.Dir) error { return d.SetPromisedEpoch(5) },
		"a writer's epoch":  func(d *storage.Dir) error { return d.SetWriterEpoch(5) },
		"AbandonUpgrade":    func(d *storage.Dir) error { _, err := d.AbandonUpgrade(); return err },
	} {
		t.Run(name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			d := st.MustOpen(t, mem)
			before := st.CoreRig.ViewOnDisk(t, "before", mem.CrashClone(nil), true)
			st.Must(t, d.PreUpgrade())
			st.Must(t, call(d))
			st.WantRootEntries(t, mem, "current", "in_use.lock")
			after := st.CoreRig.ViewOnDisk(t, "after", mem.CrashClone(nil), true)
			switch name {
			case "a promise":
				before.Promised = 6
			case "a writer's epoch":
				before.Writer = 5
			}
			if after != before {
				t.Errorf("after a restart\n%+v\nnot\n%+v", after, before)
			}
			st.WantError(t, d.Upgrade(st.UpgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")
			st.Must(t, d.PreUpgrade())
			st.Must(t, d.Upgrade(st.UpgradedInfo))
			st.WantRootEntries(t, mem, "current", "in_use.lock", "previous")
		})
	}
}

// TestFinalizeUpgradeRepeated: FinalizeUpgrade deletes nothing from previous/ until its rename to finalized.tmp/ is durable, even when
// retried after a failed sync.
func TestFinalizeUpgradeRepeated(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	fsys, failing := st.FailingAt(mem, "syncdir", "ns1")
	d := st.MustOpen(t, fsys)
	st.Must(t, d.PreUpgrade())
	info := st.FixtureInfo
	info.CTime++
	st.Must(t, d.Upgrade(info))
	*failing = true
	for range 2 {
		if err := d.FinalizeUpgrade(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("finalize: %v", err)
		}
	}
	for i := range 64 {
		n := uint32(i)
		c := mem.CrashReordered(func() bool { n = n*1103515245 + 12345; return n>>16&3 != 0 })
		if !st.Exists(t, c, st.RootDir+"/previous") {
			continue
		}
		if !st.Exists(t, c, st.RootDir+"/previous/VERSION") {
			d, err := storage.Open(st.Options(c))
			st.Must(t, err)
			_, err = d.CanRollBack(info.LayoutVersion)
			t.Errorf("cut %d: previous/ is back without VERSION; canRollBack: %v; doPreUpgrade: %v", i, err, d.PreUpgrade())
			_ = d.Close()
			break
		}
	}
}

// TestUpgradeCallsWithoutARoot: on a missing journal, the upgrade and rollback calls return the same errors as Java and create nothing.
func TestUpgradeCallsWithoutARoot(t *testing.T) {
	mem := memfs.New()
	d := st.MustOpen(t, mem)
	st.WantError(t, d.PreUpgrade(), javaerr.IllegalState, "Current directory must exist for preupgrade.")
	st.WantError(t, d.Upgrade(st.UpgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")
	st.Must(t, d.FinalizeUpgrade())
	if ok, err := d.Rollback(); ok || err != nil {
		t.Errorf("rollback %v %v", ok, err)
	}
	if got := st.Names(t, mem, "/"); len(got) != 0 {
		t.Errorf("created %v", got)
	}
}

// TestUpgradeStepsReportEachFailure: each step of an upgrade returns each error of the disk. A doUpgrade that fails before its rename
// leaves no VERSION, and may be repeated.
func TestUpgradeStepsReportEachFailure(t *testing.T) {
	spiedCall{run: (*spiedDir).PreUpgrade, after: func(d *spiedDir, failed string, _ error) {
		if d.added.spared {
			t.Errorf("%s failed, and files were deleted to free space although the disk is not full", failed)
		}
	}}.failEach(t)
	upgrade := func(d *spiedDir) error { return d.Upgrade(st.UpgradedInfo) }
	spiedCall{before: (*spiedDir).PreUpgrade, run: upgrade, harmless: ignoredByLoad, after: func(d *spiedDir, failed string, _ error) {
		if !d.MidUpgrade() {
			return
		}
		if d.has("current/VERSION") {
			t.Errorf("%s has failed, and VERSION stays", failed)
		}
		st.Must(t, upgrade(d))
	}}.failEach(t)
	spiedCall{before: (*spiedDir).upgrade, run: (*spiedDir).FinalizeUpgrade}.failEach(t)
}

// TestUpgradeKeepsNewerCommittedTxID: a committed txid that arrives between doPreUpgrade and doUpgrade is preserved, even if doUpgrade is
// retried.
func TestUpgradeKeepsNewerCommittedTxID(t *testing.T) {
	spiedCall{
		before:   func(d *spiedDir) error { return errors.Join(d.PreUpgrade(), d.SetCommitted(9)) },
		run:      func(d *spiedDir) error { return d.Upgrade(st.UpgradedInfo) },
		harmless: ignoredByLoad,
		after: func(d *spiedDir, failed string, _ error) {
			if strings.HasSuffix(failed, " current/committed-txid") && !strings.HasPrefix(failed, "stat") {
				st.Must(t, d.Upgrade(st.UpgradedInfo))
			}
			st.WantCommitted(t, d.Dir, 9)
		},
	}.failEach(t)
}

// TestStepsAfterAHalfDoneUpgrade: if doUpgrade has failed at its rename, the next step completes the upgrade first.
func TestStepsAfterAHalfDoneUpgrade(t *testing.T) {
	halfDone := func() *spiedDir {
		d := spyOnFormatted(t)
		d.failPrefix("rename previous.tmp")
		d.wantErr(d.upgrade(), errSpied)
		d.hook = nil
		return d
	}
	st.WantError(t, halfDone().PreUpgrade(), javaerr.IllegalState, "Previous directory must not exist")
	for _, step := range []func(*spiedDir) error{(*spiedDir).FinalizeUpgrade, (*spiedDir).rollBack} {
		d := halfDone()
		st.Must(t, step(d))
		st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
	}
}

// TestUpgradeAfterAFailedFinalize: doPreUpgrade removes a leftover finalized.tmp/, because Open would reject a directory that contains both
// it and previous.tmp/.
func TestUpgradeAfterAFailedFinalize(t *testing.T) {
	d := spyOnFormatted(t)
	d.disk.CopyDir("current", "finalized.tmp")
	st.Must(t, d.PreUpgrade())
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock", "previous.tmp")
}

// TestPreviousStaysWithoutCurrent: if current/ is gone, doFinalize and doRollback leave the only remaining state alone.
func TestPreviousStaysWithoutCurrent(t *testing.T) {
	d := spyOnFormatted(t)
	d.disk.Rename("current", "previous")
	st.WantError(t, d.FinalizeUpgrade(), javaerr.IllegalState, "Current directory must exist.")
	st.WantError(t, d.rollBack(), javaerr.IllegalState, "Current directory must exist for rollback.")
	st.WantRootEntries(t, d.disk.Mem, "in_use.lock", "previous")
}
