package journal_test

import (
	"cmp"
	"errors"
	"syscall"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestRefreshSeesARepairedFile: after an operator repairs a corrupt epoch or committed-txid file, Refresh clears the error without a call
// from a NameNode.
func TestRefreshSeesARepairedFile(t *testing.T) {
	for _, name := range []string{"last-promised-epoch", "last-writer-epoch", "committed-txid"} {
		mem, file := jt.DiskAfterAccept(t), jt.CurrentDir+"/"+name
		good := jt.ReadFile(t, mem, file)
		jt.WriteFile(t, mem, file, []byte("bad"))
		j := journal.AccessOf(jt.Open(t, jt.NewEnv(mem, jt.NoFetch)))
		fault := func() error { return cmp.Or(j.Published().EpochErr, j.Published().CommittedErr) }
		if fault() == nil || j.Change(j.CheckUsable) == nil {
			t.Fatalf("%s: the corruption was not detected", name)
		}
		jt.WriteFile(t, mem, file, good)
		j.Hold(j.Refresh)
		if err := fault(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestEndOfAnUntrustedSegment: FindUntrusted requires a repair to reach the same txid as an earlier repair, and fails if the recovery
// record cannot be read.
func TestEndOfAnUntrustedSegment(t *testing.T) {
	f := failingOn("open", "/paxos/4")
	j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch))
	jt.NewWriter(t, j, 2)
	a := journal.AccessOf(j)
	a.Hold(func() {
		a.Repaired(4, 7)
		a.MarkDamaged(4, "a wrong bit")
		if u, err := a.FindUntrusted(4); err != nil || u == nil || u.End != 7 {
			t.Errorf("%+v, %v", u, err)
		}
		f.Armed = true
		_, err := a.FindUntrusted(4)
		wantCause(t, err, syscall.EIO)
	})
}

// TestFailedRepairIsReported: the reason for a failed repair appears immediately in an event and in a new snapshot, and earlier snapshots
// do not change.
func TestFailedRepairIsReported(t *testing.T) {
	env := jt.NewEnv(memfs.New(), jt.NoFetch)
	failed := jt.RecordEvents[journal.RepairFailed](&env.Events)
	j, _ := jt.Written(t, env)
	a := journal.AccessOf(j)
	a.Hold(func() { a.MarkDamaged(1, "a wrong bit") })
	earlier := j.Snapshot()
	a.Hold(func() {
		a.NotRepaired(1, jt.ErrDisk)
		wantCause(t, a.Published().Bad[0].NotRepaired, jt.ErrDisk)
	})
	jt.Must(t, earlier.Bad[0].NotRepaired)
	wantEvents(t, failed, journal.RepairFailed{Name: storage.FinalizedName(1, 3), Err: jt.ErrDisk})
}

// TestRefreshSeesAnEmptiedDirectory: once Refresh finds the directory empty, the journal stops reporting its old promised epoch. The call
// fails if another process has locked the directory.
func TestRefreshSeesAnEmptiedDirectory(t *testing.T) {
	for _, taken := range []bool{false, true} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		j, _ := jt.Written(t, env)
		jt.Must(t, errors.Join(env.FS.RemoveAll(jt.Root), env.FS.Mkdir(jt.Root, 0o755)))
		var want error
		if taken {
			jt.Open(t, env)
			want = vfs.ErrLocked
		}
		a := journal.AccessOf(j)
		wantCause(t, a.Change(func() error {
			a.Refresh()
			if s := a.Published(); s.Formatted() || s.Promised != 0 || !errors.Is(s.Problem, want) {
				t.Errorf("%v, promised %d, problem %v", s.State, s.Promised, s.Problem)
			}
			return nil
		}), want)
	}
}
