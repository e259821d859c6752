package storage_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestStartupStates: Open accepts or rejects the directory states s01 to s27 as real 2.7.7 and 3.4.2 JournalNodes did. Where gojn differs,
// the java field describes what Java does.
func TestStartupStates(t *testing.T) {
	inconsistent := func(what string) string {
		return "Directory " + st.RootDir + " is in an inconsistent state: " + what
	}
	const java = "Java answers JournalNotFormattedException until a second restart"
	all := []string{"1-3", "4-8", "9-15", "16-19"}
	tests := []struct {
		name  string
		disk  func(d *st.Disk)
		class javaerr.Class // the exception class that Open returns, or "" for success
		words string
		check func(t *testing.T, d *storage.Dir, mem *memfs.Mem)
		java  string
	}{
		{name: "s01 previous.tmp and VERSION", java: java,
			disk: func(d *st.Disk) { d.CopyDir("current", "previous.tmp") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				st.WantRootEntries(t, mem, "current", "in_use.lock", "previous")
			}},
		{name: "s02 previous.tmp, current empty", java: java,
			disk: func(d *st.Disk) { d.Rename("current", "previous.tmp").Mkdir("current") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				st.WantRootEntries(t, mem, "current", "in_use.lock")
			}},
		{name: "s03 previous, no VERSION", java: "Java leaks the lock and reports that from the second call on",
			disk:  func(d *st.Disk) { d.CopyDir("current", "previous").Remove("current/VERSION") },
			class: javaerr.InconsistentFSState, words: inconsistent("version file in current directory is missing.")},
		{name: "s04 removed.tmp and current", java: java,
			disk: func(d *st.Disk) { d.CopyDir("current", "removed.tmp") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				st.WantRootEntries(t, mem, "current", "in_use.lock")
			}},
		{name: "s05 removed.tmp and previous, no current", java: java,
			disk: func(d *st.Disk) { d.CopyDir("current", "previous").Rename("current", "removed.tmp") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				st.WantRootEntries(t, mem, "current", "in_use.lock", "previous")
			}},
		{name: "s06 finalized.tmp", java: java,
			disk: func(d *st.Disk) { d.CopyDir("current", "finalized.tmp") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				st.WantRootEntries(t, mem, "current", "in_use.lock")
			}},
		{name: "s07 empty root",
			disk: func(d *st.Disk) { d.Remove("current") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				wantUnformatted(t, d)
				st.WantRootEntries(t, mem, "in_use.lock")
			}},
		{name: "s08 no VERSION",
			disk: func(d *st.Disk) { d.Remove("current/VERSION") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				wantUnformatted(t, d)
				if !st.Exists(t, mem, st.RootDir+"/"+st.Finalized(1, 3)) {
					t.Error("a segment is gone")
				}
			}},
		{name: "s09 storageType NAME_NODE", java: "Java leaks the lock",
			disk: func(d *st.Disk) {
				d.Put("current/VERSION", strings.Replace(version(d), "JOURNAL_NODE", "NAME_NODE", 1))
			},
			class: javaerr.InconsistentFSState,
			words: inconsistent("Incompatible node types: storageType=JOURNAL_NODE but StorageDirectory type=NAME_NODE")},
		{name: "s10 clusterID missing", java: "Java leaks the lock",
			disk: func(d *st.Disk) {
				d.Put("current/VERSION", strings.Replace(version(d), "clusterID", "clusterName", 1))
			},
			class: javaerr.InconsistentFSState, words: inconsistent("file VERSION has clusterID missing.")},
		{name: "s11 committed-txid of 3 bytes",
			disk: func(d *st.Disk) { d.Put("current/committed-txid", "\x00\x00\x01") },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
				words := "File " + st.CurrentDir + "/committed-txid had invalid length: 3"
				for range 2 {
					_, _, err := d.Committed()
					st.WantError(t, err, javaerr.IOException, words)
					st.WantError(t, d.SetCommitted(30), javaerr.IOException, words)
				}
				st.WantPromised(t, d, 3)
			}},
		{name: "s12 promised epoch abc", disk: func(d *st.Disk) { d.Put("current/last-promised-epoch", "abc\n") },
			check: checkCorruptPromisedEpoch(`java.lang.NumberFormatException: For input string: "abc"`)},
		{name: "s13 promised epoch empty", disk: func(d *st.Disk) { d.Put("current/last-promised-epoch", "") },
			check: checkCorruptPromisedEpoch(`java.lang.NumberFormatException: Cannot parse null string`)},
		{name: "s14 promised epoch with a blank", disk: func(d *st.Disk) { d.Put("current/last-promised-epoch", " 7\n") },
			check: checkCorruptPromisedEpoch(`java.lang.NumberFormatException: For input string: " 7"`)},
		{name: "s16 previous.tmp and removed.tmp", java: "Java leaks the lock",
			disk:  func(d *st.Disk) { d.CopyDir("current", "previous.tmp").Mkdir("removed.tmp") },
			class: javaerr.InconsistentFSState, words: inconsistent("too many temporary directories.")},
		{name: "s17 epoch without newline", disk: func(d *st.Disk) { d.Put("current/last-promised-epoch", "7") },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) { st.WantHealthy(t, d, all, 7, 18) }},
		{name: "s18 edits_1-3 and edits_inprogress_1", disk: func(d *st.Disk) { d.Put(st.InProgress(1), d.Read(st.Finalized(1, 3))) },
			java: "Java's syncer leaves it so, and every later lookup of that txid fails",
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				if s, ok, err := d.Find(1); err != nil || !ok || s.InProgress {
					t.Errorf("segment 1: %v, %t, %v", s, ok, err)
				}
				if _, err := mem.Stat(st.RootDir + "/" + st.InProgress(1) + storage.SuffixStale); err != nil {
					t.Error(err)
				}
			}},
		{name: "s18 with a truncated finalized segment", disk: func(d *st.Disk) {
			d.Put("current/edits_0000000000000000001-0000000000000000003", st.SegmentFile(1, 2)).Put(st.InProgress(1), st.SegmentFile(1, 3))
		}, check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
			_, _, err := d.Find(1)
			st.WantError(t, err, javaerr.IllegalState,
				"More than one log segment in "+st.CurrentDir+" starting at txid 1: EditLogFile(file="+st.CurrentDir+
					"/edits_inprogress_0000000000000000001,first=0000000000000000001,last=-000000000000012345,"+
					"inProgress=true,hasCorruptHeader=false), EditLogFile(file="+st.CurrentDir+
					"/edits_0000000000000000001-0000000000000000003,first=0000000000000000001,last=0000000000000000003,"+
					"inProgress=false,hasCorruptHeader=false)")
		}},
		{name: "s19 zero-length segment", disk: func(d *st.Disk) { d.Put(st.InProgress(99), "") }, check: checkEmptySegmentSetAside},
		{name: "s20 segment of 7 bytes", disk: func(d *st.Disk) { d.Put(st.InProgress(99), "\xff\xff\xff\xbd\x00\x00\x00") },
			check: checkEmptySegmentSetAside},
		{name: "s21 layoutVersion -99", java: "Java reads an empty clusterID and refuses newEpoch and /getJournal",
			disk: func(d *st.Disk) { d.Put("current/VERSION", strings.Replace(version(d), "-67", "-99", 1)) },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				if info := d.Info(); info.LayoutVersion != -99 || info.ClusterID != st.FixtureInfo.ClusterID {
					t.Errorf("info %v", info)
				}
			}},
		{name: "s22 no paxos directory", java: "2.7 fails accept and purge; 3.x makes the directory",
			disk: func(d *st.Disk) { d.Remove("current/paxos") },
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 3, 18)
				if r, err := d.Purge(1, storage.InvalidTxID); err != nil || len(r.Deleted)+len(r.Failed) > 0 {
					t.Errorf("purge: %v %v", r, err)
				}
				st.Must(t, d.DeletePaxos(16))
				st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 16, End: 19, InProgress: true, AcceptedIn: 4}))
				if !st.Exists(t, mem, st.CurrentDir+"/paxos/16") {
					t.Error("the recovery record was not written")
				}
			}},
		{name: "s23 no epochs, no committed-txid",
			disk: func(d *st.Disk) {
				d.Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").Remove("current/committed-txid")
			},
			check: func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
				st.WantHealthy(t, d, all, 0, storage.InvalidTxID)
				if st.Exists(t, mem, st.CurrentDir+"/committed-txid") {
					t.Error("reading created committed-txid, as Java's does")
				}
			}},
		{name: "s24 epoch 7 CRLF 8", disk: func(d *st.Disk) { d.Put("current/last-promised-epoch", "7\r\n8") },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) { st.WantHealthy(t, d, all, 7, 18) }},
		{name: "s25 edits_1-3 and edits_1-9", disk: func(d *st.Disk) { d.Put(st.Finalized(1, 9), st.SegmentFile(1, 9)) },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
				_, _, err := d.Find(1)
				st.WantError(t, err, javaerr.IllegalState, "More than one log segment in "+st.CurrentDir+" starting at txid 1: ")
			}},
		{name: "s26 odd VERSION",
			disk: func(d *st.Disk) {
				d.Put("current/VERSION", "! odd\r\n  layoutVersion: -63\r\nclusterID = CID\\-x\\:y\n\nnamespaceID 5\n"+
					"cTime=15\\\n   00\nstorageType=JOURNAL_NODE")
			},
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
				want := storage.StorageInfo{LayoutVersion: -63, NamespaceID: 5, ClusterID: "CID-x:y", CTime: 1500}
				if d.State() != storage.Normal || d.Info() != want {
					t.Errorf("%v %v", d.State(), d.Info())
				}
			}},
		{name: "s27 edits_inprogress_99 that holds txids 1-3",
			disk: func(d *st.Disk) { d.Put(st.InProgress(99), st.SegmentFile(1, 3)+strings.Repeat("\x00", 1000)) },
			check: func(t *testing.T, d *storage.Dir, _ *memfs.Mem) {
				s, scan, ok, err := d.LatestSegment()
				if err != nil || !ok || s.First != 99 || !s.InProgress || scan.End != 3 {
					t.Errorf("latest %v %+v %v %v", s, scan, ok, err)
				}
			}},
	}
	for _, release := range []string{"2.7.7", "3.4.2"} {
		for _, tt := range tests {
			t.Run(release+"/"+tt.name, func(t *testing.T) {
				d := st.NewDisk(t).RecoveredFixture(release)
				tt.disk(d)
				mem := d.DurableCopy()
				if tt.class != "" {
					for range 2 { // the second time shows that nothing stayed locked
						_, err := storage.Open(st.Options(mem))
						st.WantError(t, err, tt.class, tt.words)
					}
					return
				}
				tt.check(t, st.MustOpen(t, mem), mem)
			})
		}
	}
}

// State s15, a locked directory, is covered by TestLockHeldByAnotherProcess.

func checkCorruptPromisedEpoch(words string) func(*testing.T, *storage.Dir, *memfs.Mem) {
	return func(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
		if d.State() != storage.Normal {
			t.Errorf("state %v", d.State())
		}
		before := st.ReadFrom(t, mem, st.CurrentDir+"/last-promised-epoch")
		for range 2 {
			_, err := d.PromisedEpoch()
			st.WantError(t, err, javaerr.IOException, words)
			st.WantError(t, d.SetPromisedEpoch(9), javaerr.IOException, words)
		}
		if now := st.ReadFrom(t, mem, st.CurrentDir+"/last-promised-epoch"); now != before {
			t.Errorf("the bad file was overwritten with %q", now)
		}
		if e, err := d.WriterEpoch(); err != nil || e != 3 {
			t.Errorf("WriterEpoch = %v, %v; want 3", e, err)
		}
		// An operator repairs the file; the next call reads it.
		st.WriteTo(t, mem, st.CurrentDir+"/last-promised-epoch", []byte("7\n"))
		st.WantPromised(t, d, 7)
	}
}

func checkEmptySegmentSetAside(t *testing.T, d *storage.Dir, mem *memfs.Mem) {
	s, scan, ok, err := d.LatestSegment()
	if err != nil || !ok || s.Name != storage.FinalizedName(16, 19) || scan.End != 19 {
		t.Errorf("latest %v %+v %v %v", s, scan, ok, err)
	}
	if !st.Exists(t, mem, st.CurrentDir+"/"+storage.InProgressName(99)+".empty") || len(d.Segments()) != 4 {
		t.Errorf("not set aside: %v", st.Names(t, mem, st.CurrentDir))
	}
}

// TestOpenRejectsInconsistentStates: combinations of directories that StorageDirectory.analyzeStorage refuses are refused and left
// unchanged.
func TestOpenRejectsInconsistentStates(t *testing.T) {
	tests := []struct {
		name, words string
		disk        func(d *st.Disk)
	}{
		{"previous.tmp and previous", "previous and previous.tmp cannot exist together.",
			func(d *st.Disk) { d.Mkdir("previous").Mkdir("previous.tmp") }},
		{"finalized.tmp and previous", "previous and finalized.tmp cannot exist together.",
			func(d *st.Disk) { d.Mkdir("previous").Mkdir("finalized.tmp") }},
		{"removed.tmp, VERSION and previous", "one and only one directory current or previous must be present when removed.tmp exists.",
			func(d *st.Disk) { d.Mkdir("previous").Mkdir("removed.tmp") }},
		{"removed.tmp alone", "one and only one directory current or previous must be present when removed.tmp exists.",
			func(d *st.Disk) { d.Remove("current").Mkdir("removed.tmp") }},
		{"lastcheckpoint.tmp", "lastcheckpoint.tmp exists, which a JournalNode never makes.",
			func(d *st.Disk) { d.Mkdir("lastcheckpoint.tmp") }},
		{"VERSION of 0 bytes", "file VERSION has layoutVersion missing. The file " + st.CurrentDir + "/VERSION is empty",
			func(d *st.Disk) { d.Put("current/VERSION", "") }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := st.NewDisk(t).RecoveredFixture("3.4.2")
			tt.disk(d)
			mem := d.DurableCopy()
			before := st.Tree(t, mem, st.RootDir)
			_, err := storage.Open(st.Options(mem))
			st.WantError(t, err, javaerr.InconsistentFSState, "Directory "+st.RootDir+" is in an inconsistent state: "+tt.words)
			after := st.Tree(t, mem, st.RootDir)
			delete(after, "in_use.lock")
			if len(after) != len(before) {
				t.Errorf("Open changed a directory that it rejected: %v", st.Names(t, mem, st.RootDir))
			}
		})
	}
}

// TestOpenRemovesLeftovers: Open deletes the temporary directories that an earlier process was about to delete.
func TestOpenRemovesLeftovers(t *testing.T) {
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").Put("current.tmp/VERSION", "x").Put("finalized.tmp.tmp/VERSION", "x").DurableCopy()
	st.WantHealthy(t, st.MustOpen(t, mem), []string{"1-3", "4-8", "9-15", "16-19"}, 3, 18)
	st.WantRootEntries(t, mem, "current", "in_use.lock")
}

// TestOpenWithoutARoot: a missing root is neither locked nor created (StorageState.NON_EXISTENT).
func TestOpenWithoutARoot(t *testing.T) {
	mem := memfs.New()
	d := st.MustOpen(t, mem)
	if d.State() != storage.NonExistent || d.Problem() != nil {
		t.Errorf("%v %v", d.State(), d.Problem())
	}
	if got := st.Names(t, mem, "/"); len(got) != 0 {
		t.Errorf("created %v", got)
	}
	_, err := d.Discard(1)
	st.WantError(t, err, javaerr.IOException, "Invalid directory or I/O error occurred for dir: "+st.CurrentDir)
	_, err = d.ReadCTime()
	st.WantError(t, err, javaerr.FileNotFound, st.CurrentDir+"/VERSION (No such file or directory)")

	st.WriteTo(t, mem, st.RootDir, []byte("a file"))
	if d = st.MustOpen(t, mem); d.State() != storage.NonExistent || d.Problem() == nil {
		t.Errorf("%v %v", d.State(), d.Problem())
	}
	st.WantError(t, d.Format(st.FixtureInfo, true), javaerr.IOException, "mkdir "+st.RootDir)
}

// TestOpenOfAnUnusableRoot: a root that cannot be written counts as missing, as in Java, and Problem has the reason.
func TestOpenOfAnUnusableRoot(t *testing.T) {
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").DurableCopy()
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "access" {
			return fs.ErrPermission
		}
		return nil
	}))
	if d.State() != storage.NonExistent || !errors.Is(d.Problem(), fs.ErrPermission) {
		t.Errorf("%v %v", d.State(), d.Problem())
	}
	st.WantRootEntries(t, mem, "current")
}

// TestOpenCompletesHalfDoneAccepts: if a crash interrupted acceptRecovery before it renamed the download, Open completes the rename
// (HDFS-3955, Journal.completeHalfDoneAcceptRecovery).
func TestOpenCompletesHalfDoneAccepts(t *testing.T) {
	download := "current/" + storage.DownloadName(16, 2)
	good := st.SegmentFile(16, 19)
	tests := []struct {
		name    string
		disk    func(d *st.Disk)
		segment string // name of the segment at 16
		done    bool   // the downloaded bytes are the segment
		left    bool   // the download is still there
		paxos   bool
	}{
		{"completed", func(d *st.Disk) { d.Put(download, good) }, storage.InProgressName(16), true, false, true},
		{"no local segment", func(d *st.Disk) { d.Put(download, good).Remove(st.InProgress(16)) },
			storage.InProgressName(16), true, false, true},
		{"local segment with a short name",
			func(d *st.Disk) { d.Put(download, good).Rename(st.InProgress(16), "current/edits_inprogress_16") },
			storage.InProgressName(16), true, false, true},
		{"another epoch", func(d *st.Disk) { d.Put("current/"+storage.DownloadName(16, 3), good) },
			storage.InProgressName(16), false, false, true},
		{"cut off", func(d *st.Disk) { d.Put(download, st.SegmentFile(16, 18)) }, storage.InProgressName(16), false, true, true},
		{"bad record", func(d *st.Disk) { d.Put(download, good).Put("current/paxos/16", "\x7f") },
			storage.InProgressName(16), false, true, true},
		{"no record", func(d *st.Disk) { d.Put(download, good).Remove("current/paxos/16") },
			storage.InProgressName(16), false, true, false},
		{"finalized meanwhile", func(d *st.Disk) {
			d.Put(download, good).Rename(st.InProgress(16), st.Finalized(16, 19))
		}, storage.FinalizedName(16, 19), false, false, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := st.NewDisk(t).Fixture("3.4.2")
			tt.disk(d)
			mem := d.DurableCopy()
			dir := st.MustOpen(t, mem)
			s, ok, err := dir.Find(16)
			if err != nil || !ok || s.Name != tt.segment {
				t.Fatalf("found %v %v %v", s, ok, err)
			}
			if done := st.ReadFrom(t, mem, st.CurrentDir+"/"+s.Name) == good; done != tt.done {
				t.Errorf("completed: %v", done)
			}
			if left := st.Exists(t, mem, st.RootDir+"/"+download); left != tt.left {
				t.Errorf("download left: %v", left)
			}
			if paxos := st.Exists(t, mem, st.CurrentDir+"/paxos/16"); paxos != tt.paxos {
				t.Errorf("record left: %v", paxos)
			}
		})
	}
}

// TestPromiseIsDurableAfterJavaKilledInPreUpgrade: if a Java node was killed in doPreUpgrade with an unsynced promised epoch, gojn makes
// that epoch durable before returning it.
func TestPromiseIsDurableAfterJavaKilledInPreUpgrade(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	cur := st.RootDir + "/current"
	st.WriteTo(t, mem, cur+"/last-promised-epoch.tmp", []byte("12\n"))
	f, err := mem.OpenFile(cur+"/last-promised-epoch.tmp", 1, 0)
	st.Must(t, err)
	st.Must(t, f.Sync())
	st.Must(t, mem.Rename(cur+"/last-promised-epoch.tmp", cur+"/last-promised-epoch"))
	st.Must(t, mem.Rename(cur, st.RootDir+"/previous.tmp"))
	st.Must(t, mem.Mkdir(cur, 0o755))
	d := st.MustOpen(t, mem)
	promised, err := d.PromisedEpoch()
	st.Must(t, err)
	left, err := st.MustOpen(t, mem.CrashClone(nil)).PromisedEpoch()
	st.Must(t, err)
	if promised != left {
		t.Errorf("promised %d, a power cut leaves %d", promised, left)
	}
}

// TestNoticeEmptied: a formatted journal counts as emptied if both VERSION and last-promised-epoch are gone. NoticeEmptied returns true
// once when that happens, and again when VERSION reappears.
func TestNoticeEmptied(t *testing.T) {
	const versionFile = st.CurrentDir + "/VERSION"
	want := func(what string, d *storage.Dir, noticed bool, state storage.State) {
		t.Helper()
		if d.NoticeEmptied() != noticed || d.State() != state {
			t.Errorf("%s: want NoticeEmptied = %t; the state is %v", what, noticed, d.State())
		}
	}
	mem := st.Formatted(t).DurableCopy()
	version := []byte(st.ReadFrom(t, mem, versionFile))
	fsys, failing := st.FailingAt(mem, "stat", "in_use.lock")
	d := st.MustOpen(t, fsys)
	st.Must(t, mem.Remove(versionFile))
	want("only VERSION is gone", d, false, storage.Normal)
	st.Must(t, mem.RemoveAll(st.CurrentDir))
	*failing = true
	want("emptied, and the lock cannot be checked", d, true, storage.NotFormatted)
	want("still empty", d, false, storage.NotFormatted)
	st.WriteTo(t, mem, versionFile, version)
	want("VERSION is back", d, true, storage.NotFormatted)

	mem = st.Formatted(t).DurableCopy()
	d = st.MustOpen(t, mem)
	st.Must(t, mem.RemoveAll(st.RootDir))
	if want("the lock is gone too", d, true, storage.NotFormatted); !errors.Is(d.Problem(), storage.ErrLostLock) {
		t.Errorf("Problem = %v, want ErrLostLock", d.Problem())
	}

	mem = st.NewDisk(t).Mkdir("current").DurableCopy()
	d = st.MustOpen(t, mem)
	want("never formatted", d, false, storage.NotFormatted)
	st.WriteTo(t, mem, versionFile, version)
	want("never formatted, with a VERSION", d, false, storage.NotFormatted)
}

func wantUnformatted(t *testing.T, d *storage.Dir) {
	t.Helper()
	if d.State() != storage.NotFormatted || d.Info() != (storage.StorageInfo{}) || len(d.Segments()) != 0 {
		t.Errorf("state %v, info %v, segments %v", d.State(), d.Info(), d.Segments())
	}
}

func version(d *st.Disk) string {
	// 2.7.7 wrote its own -63; make the fixtures alike, so that one replacement fits both.
	return strings.Replace(d.Read("current/VERSION"), "-63", "-67", 1)
}

// ignoredByLoad matches the operations whose errors the Dir ignores when it loads the journal: the removals of temporary directories, and
// the rewrite of the epoch files. TestEpochIsDurableBeforeItIsUsed covers a failed rewrite.
const ignoredByLoad = "removeall (formatted|current|finalized.tmp).tmp|" +
	"(open|readat|writeat|sync|fstat|close) current/last-(promised|writer)-epoch"

// TestRereadingReportsEachFailure: if reloading the directory fails, here during AbandonUpgrade, the error is returned and no partially
// loaded state remains.
func TestRereadingReportsEachFailure(t *testing.T) {
	spiedCall{
		before: func(d *spiedDir) error {
			d.disk.Put("current.tmp/left", "")
			return errors.Join(d.PreUpgrade(), d.SetCommitted(9))
		},
		run:      func(d *spiedDir) error { _, err := d.AbandonUpgrade(); return err },
		harmless: ignoredByLoad,
		after: func(d *spiedDir, failed string, _ error) {
			if d.Problem() != nil && (len(d.Segments()) > 0 || d.Info() != storage.StorageInfo{} || d.added.loaded || d.added.putIn.loaded) {
				t.Errorf("%s has failed, and left %v, %v, %+v", failed, d.Segments(), d.Info(), d.added)
			}
		},
	}.failEach(t)
}

// TestOpenFailsIfDirectoryRecoveryFails: Open fails if it cannot complete an interrupted replacement of current/, or if a temporary
// directory remains after the recovery.
func TestOpenFailsIfDirectoryRecoveryFails(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, errors.Join(d.PreUpgrade(), d.Close()))
	d.added.completeErr = errSpied
	d.wantErr(d.start(), errSpied)
	d.added.completeErr, d.hook = nil, func(op memfs.Op) error {
		if opText(op) == "rename previous.tmp" {
			d.disk.Mkdir("finalized.tmp")
		}
		return nil
	}
	st.WantError(t, d.start(), javaerr.InconsistentFSState, "Directory "+st.RootDir+" is in an inconsistent state: it is still between")
}

// TestOpenRemovesRewriteTempFile: Open deletes the temporary copy left by an interrupted rewrite.
func TestOpenRemovesRewriteTempFile(t *testing.T) {
	if spyOnDisk(t, st.Formatted(t).Put(rewriteTempFile, "half")).has(rewriteTempFile) {
		t.Error("the copy is still there")
	}
}

// TestReopenOfHealthyJournalDoesNothing: a journal without a problem is not read again.
func TestReopenOfHealthyJournalDoesNothing(t *testing.T) {
	d := spyOnFormatted(t)
	if d.Reopen(); len(d.ops) > 0 {
		t.Errorf("Reopen performed %q, want no operations", d.ops)
	}
}

func (d *spiedDir) loseLock() error {
	d.disk.Remove("in_use.lock")
	d.wantErr(d.access.KeepLock(), storage.ErrLostLock)
	return nil
}

// TestJournalThatIsGoneIsForgotten: after the loss of the lock or of current/, no segment is listed, not even one that was just fetched.
// The extensions forget their files before the directory is read again.
func TestJournalThatIsGoneIsForgotten(t *testing.T) {
	for _, lose := range []func(*spiedDir) error{(*spiedDir).loseLock, func(d *spiedDir) error {
		return d.access.Exchange(func() error { return d.disk.Mem.RemoveAll(st.CurrentDir) })
	}} {
		d := spyOnFormatted(t)
		d.fetch(10, 12)
		d.hook = func(op memfs.Op) error {
			if opText(op) == "syncdir ." && (d.added.loaded || d.added.putIn.loaded) {
				t.Errorf("the extensions are loaded: %+v", d.added)
			}
			return nil
		}
		st.Must(t, lose(d))
		d.wantSegmentAt(1, storage.Segment{})
		d.wantSegmentAt(10, storage.Segment{})
	}
}

// TestBackgroundWorkStopsWhenDirectoryIsLost: a purge and a rewrite change nothing once current/ is replaced or its lock is lost.
func TestBackgroundWorkStopsWhenDirectoryIsLost(t *testing.T) {
	for name, c := range map[string]struct{ before, leave func(*spiedDir) error }{
		"doPreUpgrade":         {nil, (*spiedDir).PreUpgrade},
		"doRollback":           {(*spiedDir).upgrade, (*spiedDir).rollBack},
		"an abandoned upgrade": {(*spiedDir).PreUpgrade, func(d *spiedDir) error { return d.SetPromisedEpoch(6) }},
		"a lost lock":          {nil, (*spiedDir).loseLock},
	} {
		d := spyOnFormatted(t)
		if c.before != nil {
			st.Must(t, c.before(d))
		}
		p, err := d.BeginPurge(7, 7)
		st.Must(t, err)
		r := d.BeginRewrite(st.OpenSegment)
		r.Run()
		d.hook = func(op memfs.Op) error {
			if opText(op) == "syncdir ." {
				p.RemoveFiles()
			}
			return nil
		}
		st.Must(t, c.leave(d))
		p.RemoveFiles()
		_, err = d.EndRewrite(r)
		r.Close()
		if deleted := d.EndPurge(p).Deleted; len(deleted) > 0 || !errors.Is(err, storage.ErrRewriteStopped) {
			t.Errorf("%s: the purge has deleted %v, and the rewrite returns %v", name, deleted, err)
		}
	}
}

// TestCurrentAfterStart: in an interrupted upgrade or rollback, the directory that a start would bring back counts as current/.
func TestCurrentAfterStart(t *testing.T) {
	for name, c := range map[string]struct {
		disk  *st.Disk
		want  string
		fails bool
	}{
		"formatted":     {disk: st.Formatted(t), want: st.CurrentDir},
		"not formatted": {disk: st.NewDisk(t)},
		"in an upgrade": {disk: st.Formatted(t).Rename("current", "previous.tmp"), want: st.RootDir + "/previous.tmp"},
		"in a rollback": {disk: st.Formatted(t).CopyDir("current", "previous").Rename("current", "removed.tmp"), want: st.RootDir + "/removed.tmp"},
		"inconsistent":  {disk: st.Formatted(t).Rename("current", "previous"), fails: true},
	} {
		if got, err := storage.ViewOf(c.disk.Mem, st.RootDir).CurrentAfterStart(); got != c.want || (err != nil) != c.fails {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
