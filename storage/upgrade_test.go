package storage_test

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs"
)

var upgradedInfo = storage.StorageInfo{LayoutVersion: -99, NamespaceID: 1, ClusterID: "not taken", CTime: 1600000000000}

// TestUpgradeFamily: an upgrade keeps edits, epochs and the committed txid, can be rolled back without losing a promise, and
// can be finalized.
func TestUpgradeFamily(t *testing.T) {
	d := formatted(t).put("current/"+storage.InProgressName(2)+".trash", "trash").put("current/edits.d/x", "").
		put("current/paxos/7", "")
	mem := d.settled()
	dir := mustOpen(t, mem)
	segs := segmentNames(dir)
	old := tree(t, mem, currentDir)

	wantRollBack(t, dir, -67, false, "")
	must(t, dir.PreUpgrade())
	wantTop(t, mem, "current", "in_use.lock", "previous.tmp")
	if dir.State() != storage.Normal || dir.Info() != fixtureInfo {
		t.Errorf("after preupgrade: %v %v", dir.State(), dir.Info())
	}
	// Hard links of all files named edits*, regular files only; no VERSION.
	var links []string
	for name := range old {
		if strings.HasPrefix(name, "edits") && !strings.Contains(name, "/") {
			links = append(links, name)
		}
	}
	wantSet(t, "current/", names(t, mem, currentDir), links)
	a, _ := mem.Stat(currentDir + "/" + segs[0])
	b, _ := mem.Stat(rootDir + "/previous.tmp/" + segs[0])
	if !mem.SameFile(a, b) {
		t.Error("not hard links")
	}
	wantError(t, dir.PreUpgrade(), javaerr.IllegalState,
		"Previous.tmp directory must not exist for preupgrade.Consider restarting for recovery.")
	// In between the old state counts, for a restart too.
	for _, x := range []*storage.Dir{dir, mustOpen(t, mem.CrashClone(nil))} {
		wantPromised(t, x, 5)
		wantCommitted(t, x, 8)
		wantRollBack(t, x, -67, false, "")
		if ctime, err := x.ReadCTime(); err != nil || ctime != fixtureInfo.CTime {
			t.Errorf("cTime %v %v", ctime, err)
		}
	}

	must(t, dir.Upgrade(upgradedInfo))
	wantTop(t, mem, "current", "in_use.lock", "previous")
	want := fixtureInfo
	want.LayoutVersion, want.CTime = -99, 1600000000000
	for _, x := range []*storage.Dir{dir, mustOpen(t, mem.CrashClone(nil))} {
		if x.State() != storage.Normal || x.Info() != want || !slices.Equal(segmentNames(x), segs) {
			t.Errorf("after upgrade: %v %v %v", x.State(), x.Info(), segmentNames(x))
		}
		wantPromised(t, x, 5)
		wantCommitted(t, x, 8)
		if e, err := x.WriterEpoch(); err != nil || e != 4 {
			t.Errorf("writer %v %v", e, err)
		}
	}
	if got := names(t, mem, currentDir+"/paxos"); len(got) != 0 {
		t.Errorf("recovery records were copied: %v", got)
	}
	if ctime, err := dir.ReadCTime(); err != nil || ctime != want.CTime {
		t.Errorf("cTime %v %v", ctime, err)
	}
	wantError(t, dir.Upgrade(upgradedInfo), javaerr.IllegalState, "previous directory must not exist for upgrade.")
	wantError(t, dir.PreUpgrade(), javaerr.IllegalState, "Previous directory must not exist for preupgrade.")
	wantRollBack(t, dir, -67, true, "")
	wantRollBack(t, dir, -66, false, "Cannot rollback to storage version -67 using this version of the NameNode, which uses "+
		"storage version -66. Please use the previous version of HDFS to perform the rollback.")

	upgraded := everything(mem)
	must(t, dir.SetPromisedEpoch(9))
	if ok, err := dir.Rollback(); err != nil || !ok {
		t.Fatalf("rollback %v %v", ok, err)
	}
	wantTop(t, mem, "current", "in_use.lock")
	for _, x := range []*storage.Dir{dir, mustOpen(t, mem.CrashClone(nil))} {
		if x.State() != storage.Normal || x.Info() != fixtureInfo || !slices.Equal(segmentNames(x), segs) {
			t.Errorf("after rollback: %v %v %v", x.State(), x.Info(), segmentNames(x))
		}
		wantPromised(t, x, 9) // a promise does not go back
		wantCommitted(t, x, 8)
	}
	if ok, err := dir.Rollback(); ok || err != nil {
		t.Errorf("second rollback %v %v", ok, err)
	}
	wantError(t, dir.Upgrade(upgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")

	dir = mustOpen(t, upgraded)
	for range 2 {
		must(t, dir.FinalizeUpgrade())
		wantTop(t, upgraded, "current", "in_use.lock")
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
		wantError(t, err, javaerr.IOException, words)
		return
	}
	if ok != want || err != nil {
		t.Errorf("can roll back to %d: %v %v, want %v", target, ok, err, want)
	}
}

// TestUpgradeWritesUnknownValues: an upgrade writes missing epochs as 0 and a missing committed txid as -12345, as Java does.
func TestUpgradeWritesUnknownValues(t *testing.T) {
	mem := newDisk(t).served("3.4.2").remove("current/last-promised-epoch").remove("current/last-writer-epoch").
		put("current/committed-txid", "").settled()
	d := mustOpen(t, mem)
	must(t, d.PreUpgrade())
	must(t, d.Upgrade(upgradedInfo))
	for name, want := range map[string]string{
		"last-promised-epoch": "0\n", "last-writer-epoch": "0\n", "committed-txid": "\xff\xff\xff\xff\xff\xff\xcf\xc7",
	} {
		if got := readFrom(t, mem, currentDir+"/"+name); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
	wantCommitted(t, d, storage.InvalidTxID)
}

// TestEpochsBeforeVersion: the epochs and the committed txid of an upgraded current/ are durable before its VERSION: a Java
// node that takes over does not copy them.
func TestEpochsBeforeVersion(t *testing.T) {
	mem := formatted(t).settled()
	seen := false
	d := mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == "rename" && op.To == currentDir+"/VERSION" {
			seen = true
			cut := mem.CrashClone(nil)
			for name, want := range map[string]string{
				"last-promised-epoch": "5\n", "last-writer-epoch": "4\n", "committed-txid": "\x00\x00\x00\x00\x00\x00\x00\x08",
			} {
				if got := readFrom(t, cut, currentDir+"/"+name); got != want {
					t.Errorf("%s: %q", name, got)
				}
			}
		}
		return nil
	}))
	must(t, d.PreUpgrade())
	must(t, d.Upgrade(upgradedInfo))
	if !seen {
		t.Error("VERSION was not written")
	}
}

// TestUpgradeRefusals: a refused call of an upgrade changes nothing.
func TestUpgradeRefusals(t *testing.T) {
	tests := []struct {
		name  string
		disk  func(d *disk)
		call  func(d *storage.Dir) error
		class javaerr.Class
		words string
	}{
		{"preupgrade without current", func(d *disk) { d.remove("current") }, (*storage.Dir).PreUpgrade,
			javaerr.IllegalState, "Current directory must exist for preupgrade."},
		{"preupgrade with an unreadable promise", func(d *disk) { d.put("current/last-promised-epoch", "abc") },
			(*storage.Dir).PreUpgrade, javaerr.IOException, "java.lang.NumberFormatException: For input string: \"abc\""},
		{"upgrade without preupgrade", func(*disk) {}, func(d *storage.Dir) error { return d.Upgrade(upgradedInfo) },
			javaerr.IllegalState, "previous.tmp directory must exist for upgrade."},
		{"rollback to another namespace", func(d *disk) {
			d.copyDir("current", "previous").put("previous/VERSION", strings.Replace(version(d), "1073741825", "77", 1))
		}, rollback, javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: namespaceID is incompatible with others."},
		{"rollback to another cluster", func(d *disk) {
			d.copyDir("current", "previous").put("previous/VERSION", strings.Replace(version(d), "CID-", "DIC-", 1))
		}, rollback, javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: cluster Id is incompatible with others."},
		{"rollback to nothing", func(d *disk) { d.mkdir("previous") }, rollback, javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"can roll back to nothing", func(d *disk) { d.mkdir("previous") }, canRollBack, javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"can roll back without VERSION", func(d *disk) { d.remove("current/VERSION") }, canRollBack,
			javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
		{"cTime without current", func(d *disk) { d.remove("current") }, readCTime, javaerr.FileNotFound,
			currentDir + "/VERSION (No such file or directory)"},
		{"cTime without VERSION", func(d *disk) { d.remove("current/VERSION") }, readCTime, javaerr.InconsistentFSState,
			"Directory " + rootDir + " is in an inconsistent state: file VERSION has layoutVersion missing."},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := newDisk(t).served("3.4.2")
			tt.disk(d)
			mem := d.settled()
			dir := mustOpen(t, mem)
			before := tree(t, mem, rootDir)
			wantError(t, tt.call(dir), tt.class, tt.words)
			after := tree(t, mem, rootDir)
			for name, content := range before {
				if after[name] != content {
					t.Errorf("%s was changed", name)
				}
			}
			if len(after) != len(before) {
				t.Errorf("%d entries, were %d", len(after), len(before))
			}
		})
	}
}

func rollback(d *storage.Dir) error { _, err := d.Rollback(); return err }

func canRollBack(d *storage.Dir) error { _, err := d.CanRollBack(-67); return err }

func readCTime(d *storage.Dir) error { _, err := d.ReadCTime(); return err }

// TestPromiseSurvivesACrashInTheUpgrade: a promise that a Java node made between doPreUpgrade and doUpgrade is kept when a
// start brings the old state back.
func TestPromiseSurvivesACrashInTheUpgrade(t *testing.T) {
	mem := formatted(t).settled()
	must(t, mustOpen(t, mem).PreUpgrade())
	writeTo(t, mem, currentDir+"/last-promised-epoch", []byte("77\n"))
	wantPromised(t, mustOpen(t, everything(mem)), 77)
}

// TestNewWriterAbandonsTheUpgrade: a new writer between PreUpgrade and Upgrade writes into the old state, which is the one that
// a restart finds.
func TestNewWriterAbandonsTheUpgrade(t *testing.T) {
	for name, call := range map[string]func(d *storage.Dir) error{
		"a promise":           func(d *storage.Dir) error { return d.SetPromisedEpoch(6) },
		"the promise again":   func(d *storage.Dir) error { return d.SetPromisedEpoch(5) },
		"a writer's epoch":    func(d *storage.Dir) error { return d.SetWriterEpoch(5) },
		"as the caller wants": func(d *storage.Dir) error { _, err := d.AbandonUpgrade(); return err },
	} {
		t.Run(name, func(t *testing.T) {
			mem := formatted(t).settled()
			d := mustOpen(t, mem)
			before := onDisk(t, "before", mem.CrashClone(nil), true)
			must(t, d.PreUpgrade())
			must(t, call(d))
			wantTop(t, mem, "current", "in_use.lock")
			after := onDisk(t, "after", mem.CrashClone(nil), true)
			switch name {
			case "a promise":
				before.Promised = 6
			case "a writer's epoch":
				before.Writer = 5
			}
			if after != before {
				t.Errorf("after a restart\n%+v\nnot\n%+v", after, before)
			}
			wantError(t, d.Upgrade(upgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")
			must(t, d.PreUpgrade())
			must(t, d.Upgrade(upgradedInfo))
			wantTop(t, mem, "current", "in_use.lock", "previous")
		})
	}
}

// TestFinalizeUpgradeRepeated: previous/ is not emptied before its new name is durable, also if the call is repeated after a
// failed sync.
func TestFinalizeUpgradeRepeated(t *testing.T) {
	mem := formatted(t).settled()
	d, failing := failingAt(t, mem, "syncdir", "ns1")
	must(t, d.PreUpgrade())
	info := fixtureInfo
	info.CTime++
	must(t, d.Upgrade(info))
	*failing = true
	for range 2 {
		if err := d.FinalizeUpgrade(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("finalize: %v", err)
		}
	}
	for i := range 64 {
		n := uint32(i)
		c := mem.CrashReordered(func() bool { n = n*1103515245 + 12345; return n>>16&3 != 0 })
		if !has(t, c, rootDir+"/previous") {
			continue
		}
		if !has(t, c, rootDir+"/previous/VERSION") {
			d, err := storage.Open(options(c))
			must(t, err)
			_, err = d.CanRollBack(info.LayoutVersion)
			t.Errorf("cut %d: previous/ is back without VERSION; canRollBack: %v; doPreUpgrade: %v", i, err, d.PreUpgrade())
			_ = d.Close()
			break
		}
	}
}

// TestUpgradeFamilyWithoutARoot: for a missing journal the calls of an upgrade have Java's errors and create nothing.
func TestUpgradeFamilyWithoutARoot(t *testing.T) {
	mem := vfs.NewMem()
	d := mustOpen(t, mem)
	wantError(t, d.PreUpgrade(), javaerr.IllegalState, "Current directory must exist for preupgrade.")
	wantError(t, d.Upgrade(upgradedInfo), javaerr.IllegalState, "previous.tmp directory must exist for upgrade.")
	must(t, d.FinalizeUpgrade())
	if ok, err := d.Rollback(); ok || err != nil {
		t.Errorf("rollback %v %v", ok, err)
	}
	if got := names(t, mem, "/"); len(got) != 0 {
		t.Errorf("created %v", got)
	}
}
