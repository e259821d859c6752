package storage_test

import (
	"errors"
	"path"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestFormatAfterAFailedRollback: Format first completes or undoes a rollback that failed halfway.
func TestFormatAfterAFailedRollback(t *testing.T) {
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").CopyDir("current", "previous").DurableCopy()
	armed, broken := true, false
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		broken = broken || op.Kind == "rename" && path.Base(op.To) == "current"
		if armed && broken {
			return errors.New("the disk fails")
		}
		return nil
	}))
	if ok, err := d.Rollback(); ok || err == nil {
		t.Fatalf("rollback %v %v", ok, err)
	}
	if d.State() == storage.Normal || d.Problem() == nil {
		t.Errorf("%v %v", d.State(), d.Problem())
	}
	st.WantRootEntries(t, mem, "in_use.lock", "previous", "removed.tmp")
	d2 := st.MustOpen(t, st.DurableCopy(mem)) // a restart finds the old state
	st.WantHealthy(t, d2, []string{"1-3", "4-8", "9-15", "16-19"}, 3, 18)

	armed = false
	other := st.FixtureInfo
	other.NamespaceID = 42
	st.Must(t, d.Format(other, true))
	st.WantEmptyJournal(t, d, other)
	st.WantRootEntries(t, mem, "current", "in_use.lock", "previous")
}

// TestRollbackRepeatedAfterKill: if a rollback is retried after the process was killed, the promised epoch survives a power cut at any
// point.
func TestRollbackRepeatedAfterKill(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	kill, killed, cut := false, false, []*memfs.Mem(nil)
	fs := memfs.Inject(mem, func(op memfs.Op) error {
		if kill && op.Kind == "syncdir" && path.Base(op.Path) == "previous" {
			killed = true
		}
		if killed && kill {
			return errors.New("killed")
		}
		if killed {
			cut = append(cut, mem.CrashClone(nil))
		}
		return nil
	})
	d := st.MustOpen(t, fs)
	st.Must(t, d.PreUpgrade())
	info := st.FixtureInfo
	info.CTime++
	st.Must(t, d.Upgrade(info))
	st.Must(t, d.SetPromisedEpoch(12)) // acknowledged, durable in current/
	kill = true
	if _, err := d.Rollback(); err == nil || !killed {
		t.Fatal("the rollback was not interrupted")
	}
	_ = d.Close()
	kill = false
	d = st.MustOpen(t, fs)
	if e, err := d.PromisedEpoch(); err != nil || e != 12 {
		t.Fatal(e, err)
	}
	_, err := d.Rollback()
	st.Must(t, err)
	for i, left := range cut {
		if e, err := st.MustOpen(t, left).PromisedEpoch(); err != nil || e != 12 {
			t.Errorf("promised 12, a power cut before operation %d leaves %d %v; there: %v", i, e, err, st.Names(t, left, st.RootDir))
		}
	}
}

// TestRollbackQueriesReportEachFailure: canRollBack and getJournalCTime fail if VERSION cannot be read or has no layout version.
func TestRollbackQueriesReportEachFailure(t *testing.T) {
	spiedCall{run: func(d *spiedDir) error { _, err := d.CanRollBack(-67); return err }}.failEach(t)
	spiedCall{run: func(d *spiedDir) error { _, err := d.ReadCTime(); return err }}.failEach(t)
	d := spyOnFormatted(t)
	d.disk.Put("current/VERSION", "cTime=5\n")
	_, err := d.ReadCTime()
	st.WantError(t, err, javaerr.InconsistentFSState, "Directory "+st.RootDir+" is in an inconsistent state: file VERSION has layoutVersion")
}

// TestRollbackIsDurableBeforeItDeletes: a rollback deletes the upgraded state only after its renames are durable. The restored segments are
// unverified.
func TestRollbackIsDurableBeforeItDeletes(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, errors.Join(d.upgrade(), d.scanOpenSegment()))
	d.hook = func(op memfs.Op) error {
		if opText(op) == "removeall removed.tmp" {
			st.WantRootEntries(t, d.disk.Mem.CrashClone(nil), "current", "in_use.lock", "removed.tmp")
		}
		return nil
	}
	st.Must(t, d.rollBack())
	d.wantVerified(st.OpenSegment, false)
}

// TestRollbackToAStateWithoutIDs: a namespace ID of 0 and an empty cluster ID in previous/ fit any journal.
func TestRollbackToAStateWithoutIDs(t *testing.T) {
	text := storage.FormatVersion(storage.StorageInfo{LayoutVersion: -60}, st.FixedNow())
	st.Must(t, spyOnDisk(t, st.Formatted(t).CopyDir("current", "previous").Put("previous/VERSION", string(text))).rollBack())
}
