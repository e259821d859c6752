package storage_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs"
)

// TestLockHeldByAnotherProcess: a journal that another process has locked is refused, and the other way round. in_use.lock stays
// when the lock is released.
func TestLockHeldByAnotherProcess(t *testing.T) {
	mem := newDisk(t).settled()
	refused := func() {
		t.Helper()
		for range 2 {
			_, err := storage.Open(options(mem))
			wantError(t, err, javaerr.IOException, "Cannot lock storage "+rootDir+". The directory is already locked")
		}
	}
	other, err := mem.OpenFile(rootDir+"/in_use.lock", os.O_RDWR|os.O_CREATE, 0o644)
	must(t, err)
	must(t, other.Lock())
	refused()
	must(t, other.Close())
	for range 2 {
		d, err := storage.Open(options(mem))
		must(t, err)
		refused()
		must(t, d.Close())
		if !has(t, mem, rootDir+"/in_use.lock") {
			t.Error("in_use.lock was removed")
		}
	}
}

// TestLockText: in_use.lock has the pid and host of the process that holds it, whatever was there before.
func TestLockText(t *testing.T) {
	for _, old := range []string{"", "1@a", "123456789@a-much-longer-host-name.example.com"} {
		mem := newDisk(t).put("in_use.lock", old).settled()
		mustOpen(t, mem)
		if got := readFrom(t, mem, rootDir+"/in_use.lock"); got != owner {
			t.Errorf("after %q: %q", old, got)
		}
	}
}

// TestLockOfAFileThatIsGone: if a Java node removes in_use.lock between our open and our lock, the lock is taken on the new
// file.
func TestLockOfAFileThatIsGone(t *testing.T) {
	for _, replace := range []bool{false, true} {
		mem := newDisk(t).settled()
		times := 0
		fsys := vfs.Inject(mem, func(op vfs.Op) error {
			if op.Kind == "lock" && times < 3 {
				times++
				must(t, mem.Remove(op.Path))
				if replace {
					writeTo(t, mem, op.Path, nil)
				}
			}
			return nil
		})
		mustOpen(t, fsys)
		if times != 3 {
			t.Errorf("the file was opened %d times", times)
		}
		_, err := storage.Open(options(mem))
		wantError(t, err, javaerr.IOException, "Cannot lock storage "+rootDir+". The directory is already locked")
	}
}

// TestLockThatIsAlwaysReplaced: the attempts to take the lock end.
func TestLockThatIsAlwaysReplaced(t *testing.T) {
	mem := newDisk(t).settled()
	fsys := vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == "lock" {
			must(t, mem.Remove(op.Path))
		}
		return nil
	})
	_, err := storage.Open(options(fsys))
	wantError(t, err, javaerr.IOException, "Cannot lock storage "+rootDir+". in_use.lock was replaced 10 times")
}

// lostLock is a journal with promise 5 and segment 1-5 in progress, and another node that has opened its directory after
// in_use.lock was removed.
func lostLock(t *testing.T) (root string, d, other *storage.Dir) {
	t.Helper()
	root = t.TempDir() + "/ns1"
	o := osOptions(root)
	d, err := storage.Open(o)
	must(t, err)
	must(t, d.Format(fixtureInfo, false))
	must(t, d.SetPromisedEpoch(5))
	must(t, d.SetWriterEpoch(5))
	write(t, d, 1, 5)
	must(t, vfs.OS().Remove(root+"/in_use.lock"))
	other, err = storage.Open(o)
	must(t, err)
	return root, d, other
}

// TestLostLockIsTakenWithWhatOthersDid: after in_use.lock was removed and another node promised a higher epoch, no lower one is
// promised, and Reopen reads what that node wrote.
func TestLostLockIsTakenWithWhatOthersDid(t *testing.T) {
	root, d, other := lostLock(t)
	must(t, other.SetPromisedEpoch(7))
	must(t, other.Finalize(other.Segments()[0], 5))
	must(t, other.Close())
	if err := d.SetPromisedEpoch(6); !errors.Is(err, storage.ErrLostLock) {
		t.Errorf("the promise of 6: %v", err)
	}
	d.Reopen()
	if e, err := d.PromisedEpoch(); err != nil || e != 7 || len(d.Segments()) != 1 || d.Segments()[0].InProgress {
		t.Errorf("mended: promised %d, %v, segments %v", e, err, d.Segments())
	}
	if s := readFrom(t, vfs.OS(), root+"/current/last-promised-epoch"); s != "7\n" {
		t.Errorf("the promise of 7 is now %q", s)
	}
}

// TestNothingIsChangedAfterTheLockIsLost: once the lock is lost nothing is changed in the directory of the node that has it.
func TestNothingIsChangedAfterTheLockIsLost(t *testing.T) {
	root, d, other := lostLock(t)
	segment := d.Segments()[0]
	before := tree(t, vfs.OS(), root)
	if err := d.SetPromisedEpoch(6); !errors.Is(err, storage.ErrLostLock) {
		t.Fatalf("a promise: %v", err)
	}
	d.Reopen()
	wantError(t, d.LostLock(), javaerr.IOException, "Cannot lock storage "+root+". The directory is already locked")
	_, purgeErr := d.Purge(6, -1)
	for call, err := range map[string]error{
		"SetPaxos":     d.SetPaxos(storage.PaxosRecord{Start: 1, End: 3, InProgress: true, AcceptedIn: 5}),
		"Finalize":     d.Finalize(segment, 5),
		"SetCommitted": d.SetCommitted(4),
		"Purge":        purgeErr,
		"Format":       d.Format(fixtureInfo, true),
	} {
		if err == nil {
			t.Errorf("%s: no error", call)
		}
	}
	if after := tree(t, vfs.OS(), root); !maps.Equal(before, after) {
		t.Errorf("the other node's directory was\n%v\nand is\n%v", before, after)
	}
	must(t, other.Close())
}

// TestUpgradeIsNotAbandonedAfterTheLockIsLost: once the lock is lost a new promise does not undo the first half of an upgrade.
func TestUpgradeIsNotAbandonedAfterTheLockIsLost(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	must(t, d.PreUpgrade())
	must(t, mem.Remove(rootDir+"/in_use.lock"))
	before := tree(t, mem, rootDir)
	if _, err := d.AbandonUpgrade(); !errors.Is(err, storage.ErrLostLock) {
		t.Errorf("abandoned: %v", err)
	}
	if after := tree(t, mem, rootDir); !maps.Equal(before, after) {
		t.Errorf("the directory was\n%v\nand is\n%v", before, after)
	}
}

// TestNothingIsChangedWithoutTheLock: a Dir whose root was missing or unusable when it was opened changes nothing. What the
// content of the disk refuses keeps Java's messages.
func TestNothingIsChangedWithoutTheLock(t *testing.T) {
	calls := map[string]func(d *storage.Dir) error{
		"PreUpgrade":       (*storage.Dir).PreUpgrade,
		"Upgrade":          func(d *storage.Dir) error { return d.Upgrade(upgradedInfo) },
		"FinalizeUpgrade":  (*storage.Dir).FinalizeUpgrade,
		"Rollback":         rollback,
		"SetPromisedEpoch": func(d *storage.Dir) error { return d.SetPromisedEpoch(99) },
		"SetWriterEpoch":   func(d *storage.Dir) error { return d.SetWriterEpoch(99) },
		"SetCommitted":     func(d *storage.Dir) error { return d.SetCommitted(99) },
		"SetPaxos":         func(d *storage.Dir) error { return d.SetPaxos(storage.PaxosRecord{Start: 99, End: 99}) },
		"DeletePaxos":      func(d *storage.Dir) error { return d.DeletePaxos(7) },
		"StartSegment":     func(d *storage.Dir) error { _, err := d.StartSegment(99, -67); return err },
		"Finalize":         func(d *storage.Dir) error { return d.Finalize(openSegment, 9) },
		"SetAside":         func(d *storage.Dir) error { return d.SetAside(openSegment, storage.SuffixStale) },
		"Discard":          func(d *storage.Dir) error { _, err := d.Discard(1); return err },
		"Purge":            func(d *storage.Dir) error { _, err := d.Purge(100, storage.InvalidTxID); return err },
		"CreateDownload":   func(d *storage.Dir) error { _, err := d.CreateDownload(7, 5); return err },
		"CompleteAccept": func(d *storage.Dir) error {
			_, err := d.CompleteAccept(storage.PaxosRecord{Start: 7, End: 9, AcceptedIn: 5})
			return err
		},
	}
	disks := map[string]struct {
		make  func(d *disk)
		extra []string // calls that the content of the disk refuses anyway, or that have nothing to do there
	}{
		"formatted": {func(*disk) {}, []string{"Upgrade", "FinalizeUpgrade", "Rollback"}},
		"between PreUpgrade and Upgrade": {func(d *disk) { d.copyDir("current", "previous.tmp").remove("current/VERSION") },
			[]string{"PreUpgrade", "FinalizeUpgrade", "Rollback"}},
		"upgraded":       {func(d *disk) { d.copyDir("current", "previous") }, []string{"PreUpgrade", "Upgrade"}},
		"half finalized": {func(d *disk) { d.copyDir("current", "finalized.tmp") }, []string{"Upgrade", "Rollback"}},
	}
	opened := map[string]struct { // what fails when it is opened
		kind string
		err  error
	}{"missing": {"stat", fs.ErrNotExist}, "unusable": {"access", fs.ErrPermission}}
	for diskName, on := range disks {
		for openName, fault := range opened {
			for callName, call := range calls {
				t.Run(diskName+"/"+openName+"/"+callName, func(t *testing.T) {
					made := formatted(t).put("current/"+storage.DownloadName(7, 5), segmentFile(7, 9)).put("current/paxos/7", "x")
					on.make(made)
					mem := made.settled()
					hidden := true
					d := mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
						if hidden && op.Kind == fault.kind {
							return fault.err
						}
						return nil
					}))
					hidden = false
					before := tree(t, mem, rootDir)
					err := call(d)
					if after := tree(t, mem, rootDir); !maps.Equal(before, after) {
						t.Errorf("the directory was changed: %v", slices.Sorted(maps.Keys(after)))
					}
					if d.State() != storage.NonExistent {
						t.Errorf("state %v", d.State())
					}
					if slices.Contains(on.extra, callName) {
						return
					}
					if callName == "Discard" {
						wantError(t, err, javaerr.IOException, "Invalid directory or I/O error occurred for dir: "+currentDir)
						return
					}
					wantError(t, err, javaerr.IOException, "Directory "+rootDir+" is not locked by this journal and not formatted")
					if openName == "unusable" && !errors.Is(err, fs.ErrPermission) {
						t.Errorf("does not say why: %v", err)
					}
				})
			}
		}
	}
}

var openSegment = storage.Segment{First: 7, Last: storage.InvalidTxID, InProgress: true, Name: storage.InProgressName(7)}

// TestNothingIsChangedAfterClose: a closed Dir changes nothing, as another process may have the lock.
func TestNothingIsChangedAfterClose(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	must(t, d.Close())
	before := tree(t, mem, rootDir)
	const words = "Directory " + rootDir + " is not locked by this journal"
	wantError(t, d.PreUpgrade(), javaerr.IOException, words)
	wantError(t, d.SetCommitted(99), javaerr.IOException, words)
	_, err := d.Discard(4)
	wantError(t, err, javaerr.IOException, words)
	if after := tree(t, mem, rootDir); !maps.Equal(before, after) {
		t.Error("the directory was changed")
	}
}

// TestOthersDirectoryIsLeftAlone: the directory of a NameNode or a DataNode is neither locked nor changed, in whatever step of an upgrade
// or rollback it is, and also if it appears after the journal was opened.
func TestOthersDirectoryIsLeftAlone(t *testing.T) {
	kinds := map[string]map[string]string{
		"NameNode":                       {"VERSION": "storageType=NAME_NODE\n", "seen_txid": "7\n"},
		"NameNode, only VERSION":         {"VERSION": "storageType = NAME_NODE\n"},
		"NameNode, VERSION emptied":      {"VERSION": "", "seen_txid": "7\n"},
		"NameNode with a journal's file": {"VERSION": "storageType=NAME_NODE\n", "seen_txid": "7\n", "last-promised-epoch": "1\n"},
		"DataNode":                       {"VERSION": "storageType=DATA_NODE\n"},
		"DataNode, VERSION lost":         {"BP-1-127.0.0.1-1": ""},
	}
	states := []string{"current", "previous", "previous.tmp", "removed.tmp", "finalized.tmp", "lastcheckpoint.tmp",
		"current previous.tmp", "current removed.tmp", "previous removed.tmp", "current finalized.tmp"}
	for kind, files := range kinds {
		for _, state := range states {
			t.Run(kind+"/"+state, func(t *testing.T) {
				disk := &disk{t: t, mem: vfs.NewMem()}
				early := mustOpen(t, disk.mem)
				disk.mkdir("current")
				for dir := range strings.FieldsSeq(state) {
					for name, text := range files {
						disk.mkdir(dir).put(dir+"/"+name, text)
					}
				}
				before := tree(t, disk.mem, rootDir)
				_, openErr := storage.Open(options(disk.mem))
				_, repairErr := storage.NewRepairer(disk.mem, rootDir, "1@host", fixedNow())
				formatErr := early.FormatBy(storage.StorageInfo{NamespaceID: 1}, true, storage.Origin{}, 0)
				if after := tree(t, disk.mem, rootDir); !maps.Equal(before, after) {
					t.Errorf("%q\nhas become %q", before, after)
				}
				for _, err := range []error{openErr, repairErr, formatErr} {
					wantError(t, err, javaerr.InconsistentFSState, "Directory "+rootDir+" is in an inconsistent state: "+
						"Incompatible node types: storageType=JOURNAL_NODE but StorageDirectory type="+strings.ToUpper(kind[:4])+"_NODE")
				}
			})
		}
	}
}

// TestJournalWithANameNodesVersion: a journal into which a NameNode's VERSION was copied is damaged, and can be locked for a repair.
func TestJournalWithANameNodesVersion(t *testing.T) {
	disk := newDisk(t).served("3.4.2").put("current/VERSION", "storageType=NAME_NODE\n")
	r, err := storage.NewRepairer(disk.mem, rootDir, "1@host", fixedNow())
	must(t, err)
	must(t, r.Close())
}
