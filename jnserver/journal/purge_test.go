package journal_test

import (
	"errors"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestPurgeAfterClose: no purged file is removed after Close, when another process may have the directory.
func TestPurgeAfterClose(t *testing.T) {
	mem := memfs.NewMem()
	env := newEnv(mem, noFetch)
	var remove func()
	env.Background = func(task func()) { remove = task }
	j, w := written(t, env)
	must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	must(t, j.Close())
	again := openJournal(t, newEnv(mem, noFetch))
	remove()
	if segments := again.Snapshot().Segments; len(segments) != 2 || !exists(t, mem, journalRoot+"/current/"+storage.FinalizedName(1, 3)) {
		t.Errorf("the closed journal purged files of the next process, which lists %v", segments)
	}
}

// TestPurgeForgetsDamageOnlyOfPurgedSegments: prepareRecovery of a truncated segment keeps failing until a purge removes that segment.
func TestPurgeForgetsDamageOnlyOfPurgedSegments(t *testing.T) {
	mem := memfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	truncate(t, mem, inProgressPath, 8)
	w := newWriter(t, j, 2)
	must(t, j.PurgeLogsOlderThan(w.Info(), 1))
	_, err := j.PrepareRecovery(w.Info(), 4)
	wantError(t, err, javaerr.IOException, "acknowledged txid 8")
	must(t, j.StartLogSegment(w.Info(), 9, layout)) // the segment opened last is never purged
	must(t, j.PurgeLogsOlderThan(w.Info(), 9))
	if bad := j.Snapshot().Bad; len(bad) != 0 {
		t.Errorf("bad segments after the purge: %v", bad)
	}
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || answer.Segment != nil {
		t.Errorf("after its purge: %+v, %v", answer, err)
	}
}

// TestPurgeOfAMissingSegment: prepareRecovery of a missing segment fails until a purge would have removed its file anyway.
func TestPurgeOfAMissingSegment(t *testing.T) {
	for file, keeps := range map[string]storage.TxID{inProgressPath: 4, finalizedPath: 8} {
		mem := memfs.NewMem()
		j, w := written(t, newEnv(mem, noFetch))
		if file == finalizedPath {
			finalizeSegment4(t, j, w)
		}
		must(t, errors.Join(mem.Remove(file), j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo))) // which lists the directory
		must(t, j.PurgeLogsOlderThan(w.Info(), keeps))
		wantError(t, prepareError(j, w, 4), javaerr.IOException, "acknowledged txid 8")
		must(t, errors.Join(j.PurgeLogsOlderThan(w.Info(), keeps+1), prepareError(j, w, 4)))
	}
}

// TestPurgeOfAnOldSegment: a segment whose file a purge fails to delete returns to the segment list, and a corrupt segment is no longer
// reported once it is purged.
func TestPurgeOfAnOldSegment(t *testing.T) {
	f := failingOn("remove", storage.FinalizedName(1, 3))
	j, w := written(t, newEnv(memfs.Inject(memfs.NewMem(), f.Hook), noFetch))
	finalizeSegment4(t, j, w)
	f.Armed = true
	must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	must(t, wantValue(len(j.Snapshot().Segments), 2, nil))
	f.Armed = false
	a := journal.AccessOf(j)
	a.Hold(func() { a.MarkDamaged(1, "a wrong bit") })
	must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	must(t, wantValue(j.Snapshot().Bad, "[]", nil))
}
