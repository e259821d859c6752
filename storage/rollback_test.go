package storage_test

import (
	"errors"
	"path"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
)

// TestFormatAfterAFailedRollback: a format after a failed rollback first completes or undoes that.
func TestFormatAfterAFailedRollback(t *testing.T) {
	mem := newDisk(t).served("3.4.2").copyDir("current", "previous").settled()
	armed, broken := true, false
	d := mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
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
	wantTop(t, mem, "in_use.lock", "previous", "removed.tmp")
	d2 := mustOpen(t, everything(mem)) // a restart finds the old state
	wantServed(t, d2, []string{"1-3", "4-8", "9-15", "16-19"}, 3, 18)

	armed = false
	other := fixtureInfo
	other.NamespaceID = 42
	must(t, d.Format(other, true))
	wantEmptyJournal(t, d, other)
	wantTop(t, mem, "current", "gojn.replaced.1", "in_use.lock")
}

// TestRollbackRepeatedAfterKill: a rollback that is repeated after a kill keeps the promise through a power cut at any
// operation.
func TestRollbackRepeatedAfterKill(t *testing.T) {
	mem := formatted(t).settled()
	kill, killed, cut := false, false, []*vfs.Mem(nil)
	fs := vfs.Inject(mem, func(op vfs.Op) error {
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
	d := mustOpen(t, fs)
	must(t, d.PreUpgrade())
	info := fixtureInfo
	info.CTime++
	must(t, d.Upgrade(info))
	must(t, d.SetPromisedEpoch(12)) // acknowledged, durable in current/
	kill = true
	if _, err := d.Rollback(); err == nil || !killed {
		t.Fatal("not killed")
	}
	_ = d.Close()
	kill = false
	d = mustOpen(t, fs)
	if e, err := d.PromisedEpoch(); err != nil || e != 12 {
		t.Fatal(e, err)
	}
	_, err := d.Rollback()
	must(t, err)
	for i, left := range cut {
		if e, err := mustOpen(t, left).PromisedEpoch(); err != nil || e != 12 {
			t.Errorf("promised 12, a power cut before operation %d leaves %d %v; there: %v", i, e, err, names(t, left, rootDir))
		}
	}
}
