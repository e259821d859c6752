package journal_test

import (
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// TestPurgeAfterClose: no purged file is removed after Close, when another process may have the directory.
func TestPurgeAfterClose(t *testing.T) {
	mem := vfs.NewMem()
	env := newEnv(mem, noFetch)
	var remove func()
	env.Background = func(task func()) { remove = task }
	j, w := written(t, env)
	must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	must(t, j.Close())
	again := openJournal(t, newEnv(mem, noFetch))
	remove()
	if segments := again.Snapshot().Segments; len(segments) != 2 || !has(t, mem, journalRoot+"/current/"+storage.FinalizedName(1, 3)) {
		t.Errorf("the next process has %v, and the one before removes their files", segments)
	}
}

// TestPurgeForgetsNothingElse: a purge ends that a node abstains only for the segments that it removes.
func TestPurgeForgetsNothingElse(t *testing.T) {
	mem := vfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	cut(t, mem, inProgressPath, 8)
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
