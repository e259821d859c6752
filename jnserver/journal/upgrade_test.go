package journal_test

import (
	"errors"
	"fmt"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// An upgradeStep is one call of an upgrade, its finalization or its rollback, with the setup that the call needs.
type upgradeStep struct {
	name    string
	ends    storage.TxID // the last txid of the upgraded journal; the old journal ends at 8
	prepare func(t *testing.T, j *journal.Journal, w *jt.Writer)
	call    func(j *journal.Journal) error
	// repeat makes the calls that a NameNode makes when the operator retries the command.
	repeat func(t *testing.T, j *journal.Journal, isUpgraded bool)
}

var oldCTime = jt.Info.CTime

// upgradeAndWrite upgrades the journal and writes txids 9 to 12, which a rollback discards.
func upgradeAndWrite(t *testing.T, j *journal.Journal, w *jt.Writer) {
	t.Helper()
	jt.Must(t, j.DoPreUpgrade())
	jt.Must(t, j.DoUpgrade(jt.UpgradedInfo))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 12)))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
}

func rollBack(t *testing.T, j *journal.Journal) {
	t.Helper()
	if can, err := j.CanRollBack(jt.Layout); !can || err != nil {
		t.Fatalf("canRollBack: %v, %v", can, err)
	}
	jt.Must(t, j.DoRollback())
}

// upgradeAgain retries "namenode -upgrade". A node that is already upgraded must be rolled back first.
func upgradeAgain(t *testing.T, j *journal.Journal, isUpgraded bool) {
	t.Helper()
	if isUpgraded {
		rollBack(t, j)
	}
	jt.NewWriter(t, j, 2)
	jt.Must(t, j.DoPreUpgrade())
	jt.Must(t, j.DoUpgrade(jt.UpgradedInfo))
}

var upgradeSteps = []upgradeStep{
	{
		name: "doPreUpgrade", ends: 8, prepare: func(*testing.T, *journal.Journal, *jt.Writer) {},
		call: (*journal.Journal).DoPreUpgrade, repeat: upgradeAgain,
	},
	{
		name: "doUpgrade", ends: 8, prepare: func(t *testing.T, j *journal.Journal, _ *jt.Writer) { jt.Must(t, j.DoPreUpgrade()) },
		call: func(j *journal.Journal) error { return j.DoUpgrade(jt.UpgradedInfo) }, repeat: upgradeAgain,
	},
	{
		name: "canRollBack", ends: 12, prepare: upgradeAndWrite,
		call:   func(j *journal.Journal) error { _, err := j.CanRollBack(jt.Layout); return err },
		repeat: func(t *testing.T, j *journal.Journal, _ bool) { rollBack(t, j) },
	},
	{
		name: "doRollback", ends: 12, prepare: upgradeAndWrite, call: (*journal.Journal).DoRollback,
		repeat: func(t *testing.T, j *journal.Journal, isUpgraded bool) {
			if isUpgraded {
				rollBack(t, j)
			}
			jt.Must(t, j.DoRollback()) // repeating a completed rollback succeeds
		},
	},
	{
		name: "doFinalize", ends: 12, prepare: upgradeAndWrite, call: (*journal.Journal).DoFinalize,
		repeat: func(t *testing.T, j *journal.Journal, _ bool) {
			jt.Must(t, j.DoFinalize())
			if can, err := j.CanRollBack(jt.Layout); can || err != nil {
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
			mem := memfs.New()
			armed := false
			var left []*memfs.Mem
			snapshot := func() { left = append(left, jt.Everything(mem), mem.CrashClone(nil)) }
			fsys := memfs.Inject(mem, func(memfs.Op) error {
				if armed {
					snapshot()
				}
				return nil
			})
			j, w := jt.Written(t, jt.NewEnv(fsys, jt.NoFetch))
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			step.prepare(t, j, w)
			armed = true
			jt.Must(t, step.call(j))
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
	j := jt.Open(t, jt.NewEnv(disk, jt.NoFetch))
	now := j.Snapshot()
	if !now.Formatted() || now.Promised != 1 || now.Writer != 1 {
		t.Fatalf("%v, promised %d, writer %d", now.State, now.Promised, now.Writer)
	}
	ctime, err := j.CTime()
	jt.Must(t, err)
	isUpgraded := ctime == jt.UpgradedInfo.CTime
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

	w := jt.NewWriter(t, j, 9)
	next := j.Snapshot().Highest + 1
	jt.Must(t, j.StartLogSegment(w.Info(), next, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(next, next, next+2)))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), next, next+2))
	jt.Must(t, j.Close())
	if s := jt.Open(t, jt.NewEnv(disk.CrashClone(nil), jt.NoFetch)).Snapshot(); !s.Formatted() || s.Highest != next+2 || s.Promised != 9 {
		t.Errorf("after one more power cut: %v, ends at txid %d, promised %d", s.State, s.Highest, s.Promised)
	}
}

// TestRemovedDirectoryIsReported: finalizing an upgrade emits an event for the removal of the pre-upgrade directory.
func TestRemovedDirectoryIsReported(t *testing.T) {
	env := jt.NewEnv(memfs.New(), jt.NoFetch)
	altered := jt.RecordEvents[journal.FileAltered](&env.Events)
	j, _ := jt.Written(t, env)
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo), j.DoFinalize()))
	if last := (*altered)[len(*altered)-1]; last.Path != jt.Root+"/finalized.tmp" || last.What != "removed" {
		t.Errorf("%+v", last)
	}
}

// TestWriterAbandonsAnUpgrade: a call that changes the journal between doPreUpgrade and doUpgrade first abandons the upgrade, because a
// restart would otherwise undo the change. Exactly one event reports this.
func TestWriterAbandonsAnUpgrade(t *testing.T) {
	var j *journal.Journal
	var w *jt.Writer
	for reason, call := range map[string]func() error{
		"a NameNode is taking over with epoch 2":            func() error { return j.Heartbeat(journal.RequestInfo{Epoch: 2}) },
		"the NameNode is starting segment 9":                func() error { return j.StartLogSegment(w.Info(), 9, jt.Layout) },
		"the NameNode is finalizing segment 4":              func() error { return j.FinalizeLogSegment(w.Info(), 4, 8) },
		"recovery of segment 1":                             func() error { return prepareError(j, w, 1) },
		"recovery of segment 4":                             func() error { return accept(t, j, w, 4, 8) },
		"a NameNode is discarding the segments from txid 4": func() error { return j.DiscardSegments(4) },
	} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		abandoned := jt.RecordEvents[journal.UpgradeAbandoned](&env.Events)
		j, w = jt.Written(t, env)
		jt.Must(t, errors.Join(j.DoPreUpgrade(), call()))
		wantEvents(t, abandoned, journal.UpgradeAbandoned{Reason: reason})
		if jt.Exists(t, env.FS, jt.Root+"/previous.tmp") {
			t.Errorf("%s: the upgrade was not abandoned", reason)
		}
	}
}

// TestUpgradeReloadsPromisedEpoch: after an upgrade the journal reports the promised epoch that it copied to the new directory, even if
// that epoch was unreadable at startup.
func TestUpgradeReloadsPromisedEpoch(t *testing.T) {
	mem := jt.DiskAfterAccept(t)
	jt.WriteFile(t, mem, jt.CurrentDir+storage.PromisedName, []byte("bad"))
	j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	jt.WriteFile(t, mem, jt.CurrentDir+storage.PromisedName, []byte("12\n"))
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo)))
	jt.Must(t, wantValue(j.Snapshot().Promised, 12, j.Snapshot().EpochErr))
}

// TestUpgradeOfARestoredDirectory: if a directory was empty at startup and is restored before doUpgrade, the journal knows its highest txid
// after the upgrade.
func TestUpgradeOfARestoredDirectory(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.Close(), mem.Rename(jt.Root, "/kept"), mem.Mkdir(jt.Root, 0o755)))
	j = jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	for _, dir := range []string{"/current", "/previous.tmp"} {
		jt.Must(t, mem.Rename("/kept"+dir, jt.Root+dir))
	}
	jt.Must(t, j.DoUpgrade(jt.UpgradedInfo))
	jt.Must(t, wantValue(j.Snapshot().Highest, 8, nil))
}
