package journal_test

import (
	"errors"
	"fmt"
	"testing"

	"gojn/jnserver/journal"
	"gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// An upgradeStep is one call of an upgrade, its finalization or its rollback, with the setup that the call needs.
type upgradeStep struct {
	name    string
	ends    storage.TxID // the last txid of the upgraded journal; the old journal ends at 8
	prepare func(t *testing.T, j *journal.Journal, w *writer)
	call    func(j *journal.Journal) error
	// repeat makes the calls that a NameNode makes when the operator retries the command.
	repeat func(t *testing.T, j *journal.Journal, isUpgraded bool)
}

var oldCTime = fixtureInfo.CTime

// upgradeAndWrite upgrades the journal and writes txids 9 to 12, which a rollback discards.
func upgradeAndWrite(t *testing.T, j *journal.Journal, w *writer) {
	t.Helper()
	must(t, j.DoPreUpgrade())
	must(t, j.DoUpgrade(upgradedInfo))
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	must(t, j.Write(w.Info(), writes(9, 9, 12)))
	must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
}

func rollBack(t *testing.T, j *journal.Journal) {
	t.Helper()
	if can, err := j.CanRollBack(layout); !can || err != nil {
		t.Fatalf("canRollBack: %v, %v", can, err)
	}
	must(t, j.DoRollback())
}

// upgradeAgain retries "namenode -upgrade". A node that is already upgraded must be rolled back first.
func upgradeAgain(t *testing.T, j *journal.Journal, isUpgraded bool) {
	t.Helper()
	if isUpgraded {
		rollBack(t, j)
	}
	newWriter(t, j, 2)
	must(t, j.DoPreUpgrade())
	must(t, j.DoUpgrade(upgradedInfo))
}

var upgradeSteps = []upgradeStep{
	{
		name: "doPreUpgrade", ends: 8, prepare: func(*testing.T, *journal.Journal, *writer) {},
		call: (*journal.Journal).DoPreUpgrade, repeat: upgradeAgain,
	},
	{
		name: "doUpgrade", ends: 8, prepare: func(t *testing.T, j *journal.Journal, _ *writer) { must(t, j.DoPreUpgrade()) },
		call: func(j *journal.Journal) error { return j.DoUpgrade(upgradedInfo) }, repeat: upgradeAgain,
	},
	{
		name: "canRollBack", ends: 12, prepare: upgradeAndWrite,
		call:   func(j *journal.Journal) error { _, err := j.CanRollBack(layout); return err },
		repeat: func(t *testing.T, j *journal.Journal, _ bool) { rollBack(t, j) },
	},
	{
		name: "doRollback", ends: 12, prepare: upgradeAndWrite, call: (*journal.Journal).DoRollback,
		repeat: func(t *testing.T, j *journal.Journal, isUpgraded bool) {
			if isUpgraded {
				rollBack(t, j)
			}
			must(t, j.DoRollback()) // repeating a completed rollback succeeds
		},
	},
	{
		name: "doFinalize", ends: 12, prepare: upgradeAndWrite, call: (*journal.Journal).DoFinalize,
		repeat: func(t *testing.T, j *journal.Journal, _ bool) {
			must(t, j.DoFinalize())
			if can, err := j.CanRollBack(layout); can || err != nil {
				t.Fatalf("canRollBack: %v, %v", can, err)
			}
		},
	},
}

// TestKilledInAnUpgrade: after a kill or a power cut during an upgrade, its rollback or its finalization, the journal opens in either the
// old or the new state, and the NameNode's command can be retried.
func TestKilledInAnUpgrade(t *testing.T) {
	for _, step := range upgradeSteps {
		t.Run(step.name, func(t *testing.T) {
			mem := memfs.NewMem()
			armed := false
			var left []*memfs.Mem
			snapshot := func() { left = append(left, diskAfterKill(mem), mem.CrashClone(nil)) }
			fsys := memfs.Inject(mem, func(memfs.Op) error {
				if armed {
					snapshot()
				}
				return nil
			})
			j, w := written(t, newEnv(fsys, noFetch))
			must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			step.prepare(t, j, w)
			armed = true
			must(t, step.call(j))
			armed = false
			snapshot()
			for i, disk := range left {
				how := "kill"
				if i%2 == 1 {
					how = "power cut"
				}
				t.Run(fmt.Sprintf("%s before operation %d", how, i/2+1), func(t *testing.T) { step.checkAfterRestart(t, disk) })
			}
		})
	}
}

// checkAfterRestart opens the journal on disk, checks its state, retries the command, and checks that a writer can continue.
func (s *upgradeStep) checkAfterRestart(t *testing.T, disk *memfs.Mem) {
	j := openJournal(t, newEnv(disk, noFetch))
	now := j.Snapshot()
	if !now.Formatted() || now.Promised != 1 || now.Writer != 1 {
		t.Fatalf("%v, promised %d, writer %d", now.State, now.Promised, now.Writer)
	}
	ctime, err := j.CTime()
	must(t, err)
	isUpgraded := ctime == upgradedInfo.CTime
	if !isUpgraded && ctime != oldCTime || ctime != now.Info.CTime {
		t.Fatalf("cTime %d, in memory %d", ctime, now.Info.CTime)
	}
	want := storage.TxID(8)
	if isUpgraded {
		want = s.ends
	}
	if now.Highest != want {
		t.Fatalf("the journal ends at txid %d, want %d", now.Highest, want)
	}
	s.repeat(t, j, isUpgraded)

	w := newWriter(t, j, 9)
	next := j.Snapshot().Highest + 1
	must(t, j.StartLogSegment(w.Info(), next, layout))
	must(t, j.Write(w.Info(), writes(next, next, next+2)))
	must(t, j.FinalizeLogSegment(w.Info(), next, next+2))
	must(t, j.Close())
	if s := openJournal(t, newEnv(disk.CrashClone(nil), noFetch)).Snapshot(); !s.Formatted() || s.Highest != next+2 || s.Promised != 9 {
		t.Errorf("after one more power cut: %v, ends at txid %d, promised %d", s.State, s.Highest, s.Promised)
	}
}

// TestRemovedDirectoryIsReported: finalizing an upgrade emits an event for the removal of the pre-upgrade directory.
func TestRemovedDirectoryIsReported(t *testing.T) {
	env := newEnv(memfs.NewMem(), noFetch)
	altered := journaltest.RecordEvents[journal.FileAltered](&env.Events)
	j, _ := written(t, env)
	must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo), j.DoFinalize()))
	if last := (*altered)[len(*altered)-1]; last.Path != journalRoot+"/finalized.tmp" || last.What != "removed" {
		t.Errorf("%+v", last)
	}
}

// TestWriterAbandonsAnUpgrade: a call that changes the journal between doPreUpgrade and doUpgrade first abandons the upgrade, because a
// restart would otherwise undo the change. Exactly one event reports this.
func TestWriterAbandonsAnUpgrade(t *testing.T) {
	var j *journal.Journal
	var w *writer
	for reason, call := range map[string]func() error{
		"a NameNode is taking over with epoch 2":            func() error { return j.Heartbeat(journal.RequestInfo{Epoch: 2}) },
		"the NameNode is starting segment 9":                func() error { return j.StartLogSegment(w.Info(), 9, layout) },
		"the NameNode is finalizing segment 4":              func() error { return j.FinalizeLogSegment(w.Info(), 4, 8) },
		"recovery of segment 1":                             func() error { return prepareError(j, w, 1) },
		"recovery of segment 4":                             func() error { return accept(t, j, w, 4, 8) },
		"a NameNode is discarding the segments from txid 4": func() error { return j.DiscardSegments(4) },
	} {
		env := newEnv(memfs.NewMem(), noFetch)
		abandoned := journaltest.RecordEvents[journal.UpgradeAbandoned](&env.Events)
		j, w = written(t, env)
		must(t, errors.Join(j.DoPreUpgrade(), call()))
		wantEvents(t, abandoned, journal.UpgradeAbandoned{Reason: reason})
		if exists(t, env.FS, journalRoot+"/previous.tmp") {
			t.Errorf("%s: the upgrade was not abandoned", reason)
		}
	}
}

// TestUpgradeReloadsPromisedEpoch: after an upgrade the journal reports the promised epoch that it copied to the new directory, even if
// that epoch was unreadable at startup.
func TestUpgradeReloadsPromisedEpoch(t *testing.T) {
	mem := diskAfterAccept(t)
	writeTo(t, mem, currentDir+storage.PromisedName, []byte("bad"))
	j := openJournal(t, newEnv(mem, noFetch))
	writeTo(t, mem, currentDir+storage.PromisedName, []byte("12\n"))
	must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo)))
	must(t, wantValue(j.Snapshot().Promised, 12, j.Snapshot().EpochErr))
}

// TestUpgradeOfARestoredDirectory: if a directory was empty at startup and is restored before doUpgrade, the journal knows its highest txid
// after the upgrade.
func TestUpgradeOfARestoredDirectory(t *testing.T) {
	mem := memfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	must(t, errors.Join(j.DoPreUpgrade(), j.Close(), mem.Rename(journalRoot, "/kept"), mem.Mkdir(journalRoot, 0o755)))
	j = openJournal(t, newEnv(mem, noFetch))
	for _, dir := range []string{"/current", "/previous.tmp"} {
		must(t, mem.Rename("/kept"+dir, journalRoot+dir))
	}
	must(t, j.DoUpgrade(upgradedInfo))
	must(t, wantValue(j.Snapshot().Highest, 8, nil))
}
