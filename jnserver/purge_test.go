package jnserver_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestPurgeIsAnsweredFirst: purgeLogs returns before the files are deleted. From then on, the purged segments are
// neither served nor fetched again, and writes continue.
func TestPurgeIsAnsweredFirst(t *testing.T) {
	g := jt.NewGate()
	mem := memfs.New()
	env := jnservertest.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "remove" && strings.Contains(op.Path, "/edits_") {
			g.Pass()
		}
		return nil
	}), jt.NoFetch)
	var background sync.WaitGroup
	env.Background = background.Go
	var events []journal.Purged // guarded by the journal's lock
	env.Events = func(_ string, e journal.Event) {
		if p, ok := e.(journal.Purged); ok {
			events = append(events, p)
		}
	}
	j, w := jnservertest.Written(t, env)
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	g.Armed.Store(true)
	late := time.AfterFunc(30*time.Second, func() {
		t.Error("the writer waits for the file that is removed")
		close(g.Open)
	})
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4))
	<-g.Arrived
	if segments := j.Snapshot().Segments; len(segments) != 2 || segments[0].First != 4 {
		t.Errorf("after the answer the journal shows %v", segments)
	}
	if _, err := j.OpenSegment(1, false); err == nil {
		t.Error("a reader gets what was purged")
	}
	plan, err := j.PlanSync([]fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}}, Committed: 8}})
	if err != nil || len(plan.Fetch) > 0 {
		t.Errorf("it is fetched again: %+v, %v", plan, err)
	}
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 12)))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
	jt.Must(t, j.StartLogSegment(w.Info(), 13, jt.Layout))
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 9))
	if !jt.Exists(t, mem, jt.Root+"/current/"+storage.FinalizedName(4, 8)) {
		t.Error("the second purge does not wait for the first one")
	}
	if late.Stop() {
		close(g.Open)
	}
	background.Wait()
	jt.Must(t, j.Heartbeat(w.Info())) // so that the events are seen here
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
	jt.CheckAgainstDisk(t, "", j, mem, openWithReserve)
}

// TestExtensionsWhilePurgedFilesAreRemoved: a purge that is under way does not remove a segment that was fetched again,
// or written after a format that keeps a copy.
func TestExtensionsWhilePurgedFilesAreRemoved(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *jnserver.Dir, disk *st.Disk)
		want []string
	}{
		{"it is fetched again", func(t *testing.T, d *jnserver.Dir, _ *st.Disk) {
			w, err := d.Downloads.BeginSync(4, 6)
			st.Must(t, err)
			_, err = w.Write([]byte(st.SegmentFile(4, 6)))
			st.Must(t, err)
			st.Must(t, w.Verify())
			refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w})
			st.Must(t, err)
			st.Must(t, refused[0])
		}, []string{storage.FinalizedName(4, 6), storage.InProgressName(7)}},
		{"a format, and the same segment", func(t *testing.T, d *jnserver.Dir, _ *st.Disk) {
			st.Must(t, d.Format(st.FixtureInfo, true))
			st.Write(t, d.Dir, 1, 3)
			st.Finalize(t, d.Dir, 1, 3)
		}, []string{storage.FinalizedName(1, 3)}},
	} {
		t.Run(c.name, func(t *testing.T) { jnservertest.Rig.WhilePurging(t, c.do, c.want, c.want) })
	}
}
