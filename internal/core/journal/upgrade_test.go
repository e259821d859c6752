package journal_test

import (
	"errors"
	"fmt"
	"testing"

	"gojn/internal/core/journal/coretest"

	"gojn/internal/core/journal"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// upgradeStep is one call of an upgrade, its end or its rollback, with what it needs before.
type upgradeStep struct {
	name    string
	ends    storage.TxID // of the upgraded journal; the old one ends at 8
	prepare func(t *testing.T, j *journal.Journal, w *writer)
	call    func(j *journal.Journal) error
	// repeat is what a NameNode does when its command is given again, on a node that is upgraded or not.
	repeat func(t *testing.T, j *journal.Journal, isUpgraded bool)
}

var oldCTime = fixtureInfo.CTime

// upgradedAndWritten is an upgraded journal with edits that a rollback takes away.
func upgradedAndWritten(t *testing.T, j *journal.Journal, w *writer) {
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

// upgradeAgain is -upgrade given again; upgraded nodes have to be rolled back first.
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
		name: "canRollBack", ends: 12, prepare: upgradedAndWritten,
		call:   func(j *journal.Journal) error { _, err := j.CanRollBack(layout); return err },
		repeat: func(t *testing.T, j *journal.Journal, _ bool) { rollBack(t, j) },
	},
	{
		name: "doRollback", ends: 12, prepare: upgradedAndWritten, call: (*journal.Journal).DoRollback,
		repeat: func(t *testing.T, j *journal.Journal, isUpgraded bool) {
			if isUpgraded {
				rollBack(t, j)
			}
			must(t, j.DoRollback()) // to a node that has done it, it is done
		},
	},
	{
		name: "doFinalize", ends: 12, prepare: upgradedAndWritten, call: (*journal.Journal).DoFinalize,
		repeat: func(t *testing.T, j *journal.Journal, _ bool) {
			must(t, j.DoFinalize())
			if can, err := j.CanRollBack(layout); can || err != nil {
				t.Fatalf("canRollBack: %v, %v", can, err)
			}
		},
	},
}

// TestKilledInAnUpgrade: after a kill or a power cut in an upgrade, its rollback or its end the journal opens in the old state or the
// new one, and the NameNode's command can be given again.
func TestKilledInAnUpgrade(t *testing.T) {
	for _, step := range upgradeSteps {
		t.Run(step.name, func(t *testing.T) {
			mem := vfs.NewMem()
			armed := false
			var left []*vfs.Mem
			snapshot := func() { left = append(left, everything(mem), mem.CrashClone(nil)) }
			fsys := vfs.Inject(mem, func(vfs.Op) error {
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
				t.Run(fmt.Sprintf("%s before operation %d", how, i/2+1), func(t *testing.T) { step.reopened(t, disk) })
			}
		})
	}
}

// reopened checks what the next process finds, gives the command again and lets a writer go on.
func (s *upgradeStep) reopened(t *testing.T, disk *vfs.Mem) {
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
		t.Fatalf("it ends at txid %d, want %d", now.Highest, want)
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

// TestRemovedDirectoryIsReported: the log has the removal of the directory from before an upgrade.
func TestRemovedDirectoryIsReported(t *testing.T) {
	env := newEnv(vfs.NewMem(), noFetch)
	altered := coretest.RecordEvents[journal.FileAltered](&env.Events)
	j, _ := written(t, env)
	must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo), j.DoFinalize()))
	if last := (*altered)[len(*altered)-1]; last.Path != journalRoot+"/finalized.tmp" || last.What != "removed" {
		t.Errorf("%+v", last)
	}
}

// TestWriterAbandonsAnUpgrade: a call that follows doPreUpgrade in place of doUpgrade undoes the upgrade first, or a restart would undo
// the call. The log says so once.
func TestWriterAbandonsAnUpgrade(t *testing.T) {
	var j *journal.Journal
	var w *writer
	for reason, call := range map[string]func() error{
		"epoch 2 is promised":                   func() error { return j.Heartbeat(journal.RequestInfo{Epoch: 2}) },
		"the NameNode starts segment 9":         func() error { return j.StartLogSegment(w.Info(), 9, layout) },
		"the NameNode finalizes segment 4":      func() error { return j.FinalizeLogSegment(w.Info(), 4, 8) },
		"recovery of segment 1":                 func() error { return prepareError(j, w, 1) },
		"recovery of segment 4":                 func() error { return accept(t, j, w, 4, 8) },
		"segments from txid 4 on are discarded": func() error { return j.DiscardSegments(4) },
	} {
		env := newEnv(vfs.NewMem(), noFetch)
		abandoned := coretest.RecordEvents[journal.UpgradeAbandoned](&env.Events)
		j, w = written(t, env)
		must(t, errors.Join(j.DoPreUpgrade(), call()))
		wantEvents(t, abandoned, journal.UpgradeAbandoned{Reason: reason})
		if has(t, env.FS, journalRoot+"/previous.tmp") {
			t.Errorf("%s, and the upgrade goes on", reason)
		}
	}
}

// TestUpgradeShowsWhatItCarries: after an upgrade the journal shows the epoch that it has carried over, even if it could not read that
// epoch at its start.
func TestUpgradeShowsWhatItCarries(t *testing.T) {
	mem := smallFileDisk(t)
	writeTo(t, mem, currentDir+storage.PromisedName, []byte("bad"))
	j := openJournal(t, newEnv(mem, noFetch))
	writeTo(t, mem, currentDir+storage.PromisedName, []byte("12\n"))
	must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo)))
	must(t, wantValue(j.Snapshot().Promised, 12, j.Snapshot().EpochErr))
}

// TestUpgradeOfARestoredDirectory: a journal that was empty at its start, and that doUpgrade finds restored, knows where its log ends.
func TestUpgradeOfARestoredDirectory(t *testing.T) {
	mem := vfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	must(t, errors.Join(j.DoPreUpgrade(), j.Close(), mem.Rename(journalRoot, "/kept"), mem.Mkdir(journalRoot, 0o755)))
	j = openJournal(t, newEnv(mem, noFetch))
	for _, dir := range []string{"/current", "/previous.tmp"} {
		must(t, mem.Rename("/kept"+dir, journalRoot+dir))
	}
	must(t, j.DoUpgrade(upgradedInfo))
	must(t, wantValue(j.Snapshot().Highest, 8, nil))
}
