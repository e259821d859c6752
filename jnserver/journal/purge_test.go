package journal_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
)

// TestPurgeIsAnsweredFirst: purgeLogs is answered before the files are removed; from then on readers do not see the segments, they are not
// fetched again, and the writer goes on.
func TestPurgeIsAnsweredFirst(t *testing.T) {
	g := newGate()
	mem := vfs.NewMem()
	env := newEnv(vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == "remove" && strings.Contains(op.Path, "/edits_") {
			g.Pass()
		}
		return nil
	}), noFetch)
	removed := make(chan struct{}, 2)
	env.Background = func(task func()) {
		go func() {
			task()
			removed <- struct{}{}
		}()
	}
	var events []journal.Purged // guarded by the journal's lock
	env.Events = func(_ string, e journal.Event) {
		if p, ok := e.(journal.Purged); ok {
			events = append(events, p)
		}
	}
	j, w := written(t, env)
	must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	g.Armed.Store(true)
	late := time.AfterFunc(30*time.Second, func() {
		t.Error("the writer waits for the file that is removed")
		close(g.Open)
	})
	must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	<-g.Arrived
	if segments := j.Snapshot().Segments; len(segments) != 2 || segments[0].First != 4 {
		t.Errorf("after the answer the journal shows %v", segments)
	}
	if _, err := j.OpenSegment(1, false); err == nil {
		t.Error("a reader gets what was purged")
	}
	plan, err := j.PlanSync([]journal.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}}, Committed: 8}})
	if err != nil || len(plan.Fetch) > 0 {
		t.Errorf("it is fetched again: %+v, %v", plan, err)
	}
	must(t, j.Write(w.Info(), writes(9, 9, 12)))
	must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
	must(t, j.StartLogSegment(w.Info(), 13, layout))
	must(t, j.PurgeLogsOlderThan(w.Info(), 9))
	if !has(t, mem, journalRoot+"/current/"+storage.FinalizedName(4, 8)) {
		t.Error("the second purge does not wait for the first one")
	}
	if late.Stop() {
		close(g.Open)
	}
	<-removed
	<-removed
	must(t, j.Heartbeat(w.Info())) // so that the events are seen here
	var deleted []string
	for _, p := range events {
		deleted = append(deleted, p.Result.Deleted...)
		if len(p.Result.Failed) > 0 {
			t.Errorf("%+v", p)
		}
	}
	if want := []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 8)}; len(events) != 2 || !slices.Equal(slices.Sorted(slices.Values(deleted)), want) {
		t.Errorf("events %+v", events)
	}
	checkAgainstDisk(t, "", j, mem)
}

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
