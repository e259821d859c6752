package journal_test

import (
	"errors"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestPurgeAfterClose: no purged file is removed after Close, when another process may have the directory.
func TestPurgeAfterClose(t *testing.T) {
	mem := memfs.New()
	env := jt.NewEnv(mem, jt.NoFetch)
	var remove func()
	env.Background = func(task func()) { remove = task }
	j, w := jt.Written(t, env)
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	jt.Must(t, j.Close())
	again := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	remove()
	if segments := again.Snapshot().Segments; len(segments) != 2 || !jt.Exists(t, mem, jt.Root+"/current/"+storage.FinalizedName(1, 3)) {
		t.Errorf("the closed journal purged files of the next process, which lists %v", segments)
	}
}

// TestPurgeForgetsDamageOnlyOfPurgedSegments: prepareRecovery of a truncated segment keeps failing until a purge removes that segment.
func TestPurgeForgetsDamageOnlyOfPurgedSegments(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Truncate(t, mem, jt.InProgressPath, 8)
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 1))
	_, err := j.PrepareRecovery(w.Info(), 4)
	jt.WantError(t, err, javaerr.IOException, "acknowledged txid 8")
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout)) // the segment opened last is never purged
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 9))
	if bad := j.Snapshot().Bad; len(bad) != 0 {
		t.Errorf("bad segments after the purge: %v", bad)
	}
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || answer.Segment != nil {
		t.Errorf("after its purge: %+v, %v", answer, err)
	}
}

// TestPurgeOfAMissingSegment: prepareRecovery of a missing segment fails until a purge would have removed its file anyway.
func TestPurgeOfAMissingSegment(t *testing.T) {
	for file, keeps := range map[string]storage.TxID{jt.InProgressPath: 4, jt.FinalizedPath: 8} {
		mem := memfs.New()
		j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
		if file == jt.FinalizedPath {
			finalizeSegment4(t, j, w)
		}
		jt.Must(t, errors.Join(mem.Remove(file), j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo))) // which lists the directory
		jt.Must(t, j.PurgeLogsOlderThan(w.Info(), keeps))
		jt.WantError(t, prepareError(j, w, 4), javaerr.IOException, "acknowledged txid 8")
		jt.Must(t, errors.Join(j.PurgeLogsOlderThan(w.Info(), keeps+1), prepareError(j, w, 4)))
	}
}

// TestPurgeOfAnOldSegment: a segment whose file a purge fails to delete returns to the segment list, and a corrupt segment is no longer
// reported once it is purged.
func TestPurgeOfAnOldSegment(t *testing.T) {
	f := failingOn("remove", storage.FinalizedName(1, 3))
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch))
	finalizeSegment4(t, j, w)
	f.Armed = true
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	jt.Must(t, wantValue(len(j.Snapshot().Segments), 2, nil))
	f.Armed = false
	a := journal.AccessOf(j)
	a.Hold(func() { a.MarkDamaged(1, "a wrong bit") })
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	jt.Must(t, wantValue(j.Snapshot().Bad, "[]", nil))
}
