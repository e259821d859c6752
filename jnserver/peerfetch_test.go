package jnserver_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestSync_OnlyCommitted: a segment is installed only if it is known to be committed. The peers' committed txid is used
// only by a wiped node that has none of its own, and is never stored.
func TestSync_OnlyCommitted(t *testing.T) {
	j := jnservertest.Open(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
	base, err := j.SyncBase()
	if javaerr.ClassOf(err) != javaerr.JournalNotFormatted {
		t.Errorf("unformatted: %v", err)
	}
	if _, err := j.BeginSync(base, storage.Range{First: 1, Last: 3}); javaerr.ClassOf(err) != javaerr.JournalNotFormatted {
		t.Errorf("unformatted: %v", err)
	}
	jt.Must(t, j.FormatLikePeer(jt.Info))
	if err := jnservertest.SyncIn(t, j, storage.InvalidTxID, 1, 3); !errors.Is(err, fetch.ErrNotCommitted) {
		t.Errorf("nothing is known: %v", err)
	}
	jt.Must(t, jnservertest.SyncIn(t, j, 3, 1, 3))
	if s := j.Snapshot(); s.CommittedKnown || s.Highest != 3 {
		t.Errorf("committed %v %v, highest %d", s.Committed, s.CommittedKnown, s.Highest)
	}
	if err := jnservertest.SyncIn(t, j, 5, 4, 6); !errors.Is(err, fetch.ErrNotCommitted) {
		t.Errorf("a peer knows less: %v", err)
	}
	w := &jt.Writer{Epoch: 1}
	w.Committed = 6
	jt.Must(t, j.Heartbeat(w.Info()))
	if err := jnservertest.SyncIn(t, j, 90, 7, 9); !errors.Is(err, fetch.ErrNotCommitted) {
		t.Errorf("a peer knows more than this node: %v", err)
	}
	jt.Must(t, jnservertest.SyncIn(t, j, 90, 4, 6))
	m, err := j.EditLogManifest(0, true)
	jt.Must(t, err)
	if m.String() != "[[1,3], [4,6]] CommittedTxId: 6" {
		t.Error(m)
	}
	if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 6 {
		t.Errorf("%v, %v", scan, err)
	}

	// Other nodes may not be formatted yet after a NameNode's format.
	j = jnservertest.Open(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	if err := jnservertest.SyncIn(t, j, 9, 1, 9); !errors.Is(err, fetch.ErrNotCommitted) {
		t.Errorf("formatted by a NameNode: %v", err)
	}
}

// TestSync_WithActiveWriter: a download never replaces the open segment, but does replace an earlier segment that the
// NameNode left in progress.
func TestSync_WithActiveWriter(t *testing.T) {
	mem := memfs.New()
	env := jnservertest.NewEnv(mem, jt.NoFetch)
	var events []string
	env.Events = func(_ string, e journal.Event) {
		switch e.(type) {
		case journal.SegmentSynced, journal.SegmentSetAside, journal.RequestRefused:
			events = append(events, fmt.Sprintf("%T%v", e, e))
		}
	}
	j, w := jnservertest.Written(t, env) // 1-3 finalized, 4 open with 4-8
	w.Committed = 20
	jt.Must(t, j.Heartbeat(w.Info()))
	if err := jnservertest.SyncIn(t, j, 90, 4, 8); !errors.Is(err, fetch.ErrSyncSkipped) {
		t.Errorf("the open one: %v", err)
	}
	if err := jnservertest.SyncIn(t, j, 90, 9, 12); !errors.Is(err, fetch.ErrSyncSkipped) {
		t.Errorf("after the open one: %v", err)
	}
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 9, 10))) // and then this node was away
	jt.Must(t, j.StartLogSegment(w.Info(), 16, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(16, 16, 17)))
	jt.Must(t, jnservertest.SyncIn(t, j, 90, 4, 12)) // 11 and 12 were finalized without it
	jt.Must(t, jnservertest.SyncIn(t, j, 90, 13, 15))
	jt.Must(t, j.Write(w.Info(), jt.Writes(16, 18, 19)))
	m, err := j.EditLogManifest(0, true)
	jt.Must(t, err)
	if m.String() != "[[1,3], [4,12], [13,15], [16,19]] CommittedTxId: 20" {
		t.Error(m)
	}
	if s := j.Snapshot(); s.Highest != 19 || s.HighestIn != 16 {
		t.Errorf("highest %d in %d", s.Highest, s.HighestIn)
	}
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 16, 19))
	if !jt.Exists(t, mem, jt.Root+"/current/"+storage.InProgressName(4)+".stale") {
		t.Error("what was in progress is gone")
	}
	want := "journal.SegmentSetAside{edits_inprogress_0000000000000000004 .stale} journal.SegmentSynced{4 12 197} journal.SegmentSynced{13 15 71}"
	if got := strings.Join(events, " "); got != want {
		t.Errorf("events %s", got)
	}
	jt.WantPrepared(t, j, jt.NewWriter(t, j, 2), journal.SegmentState{Start: 4, End: 12})
}

// TestSync_Outdated: a segment that was offered or downloaded before a purge, discard, or format is not installed
// afterward.
func TestSync_Outdated(t *testing.T) {
	j, w := jnservertest.Written(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
	base, err := j.SyncBase()
	jt.Must(t, err)
	refused := func(what string, w *fetch.Download) {
		t.Helper()
		if refused, err := j.PromoteSynced([]*fetch.Download{w}, 90); err != nil || !errors.Is(refused[0], fetch.ErrSyncSkipped) {
			t.Errorf("%s: %v, %v", what, refused, err)
		}
		jt.Must(t, j.EndSync(w))
	}
	w.Committed = 12
	jt.Must(t, j.StartLogSegment(w.Info(), 13, jt.Layout))
	purged := jnservertest.WatchedDownload(t, j, 9, 9)
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 10))
	refused("purged", purged)

	discarded := jnservertest.WatchedDownload(t, j, 10, 12)
	jt.Must(t, j.DiscardSegments(10))
	w = jt.NewWriter(t, j, 2)
	w.Committed = 15 // 10 to 12 were written again while this node missed them
	jt.Must(t, j.StartLogSegment(w.Info(), 16, jt.Layout))
	refused("discarded", discarded)

	force := true
	r := jt.FormatRequest()
	r.Force = &force
	jt.Must(t, j.Format(r))
	if _, err := j.BeginSync(base, storage.Range{First: 9, Last: 12}); !errors.Is(err, fetch.ErrSyncSkipped) {
		t.Errorf("offered before the format: %v", err)
	}
}

// TestDropMissing: a finalized segment whose file was removed is fetched again, after which the node takes part in its
// recovery again. An in-progress segment is not dropped from the index.
func TestDropMissing(t *testing.T) {
	mem := memfs.New()
	env := jnservertest.NewEnv(mem, jt.NoFetch)
	var missing []string
	env.Events = func(_ string, e journal.Event) {
		if v, ok := e.(journal.SegmentsVanished); ok {
			missing = append(missing, fmt.Sprint(v.Segments))
		}
	}
	j, w := jnservertest.Written(t, env)
	jt.Must(t, mem.Rename(jt.InProgressPath, "/kept"))
	jt.Must(t, j.DropMissing())
	if s := j.Snapshot(); len(s.Segments) != 2 || len(missing) > 0 {
		t.Errorf("one in progress was removed: segments %v, events %v", s.Segments, missing)
	}
	jt.Must(t, mem.Rename("/kept", jt.InProgressPath))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	w.Committed = 8
	jt.Must(t, j.Heartbeat(w.Info()))
	before := j.Snapshot().Segments
	jt.Must(t, mem.Remove(jt.Root+"/current/"+storage.FinalizedName(1, 3)))
	jt.Must(t, mem.Remove(jt.FinalizedPath))
	jt.Must(t, j.DropMissing())
	if s := j.Snapshot(); len(s.Segments) != 0 || s.Highest != 8 || s.HighestIn != storage.InvalidTxID {
		t.Errorf("segments %v, highest txid %d in %d", s.Segments, s.Highest, s.HighestIn)
	}
	if got, want := fmt.Sprint(missing), fmt.Sprint([]string{fmt.Sprint(before)}); got != want {
		t.Errorf("events of %s, want %s", got, want)
	}
	plan, err := j.PlanSync([]fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}, {First: 4, Last: 8}}}})
	if err != nil || len(plan.Fetch) != 2 {
		t.Errorf("plan %+v, %v", plan, err)
	}
	w = jt.WantAbstains(t, j, journal.Missing)
	jt.Must(t, jnservertest.SyncIn(t, j, storage.InvalidTxID, 1, 3))
	jt.Must(t, jnservertest.SyncIn(t, j, storage.InvalidTxID, 4, 8))
	jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8})
	if s := j.Snapshot(); len(s.Segments) != 2 || s.Highest != 8 || s.HighestIn != 4 {
		t.Errorf("segments %v, highest txid %d in %d", s.Segments, s.Highest, s.HighestIn)
	}
}

// TestSync_DoesNotBlockWriter: a slow directory sync for downloaded segments does not delay the NameNode's writes.
func TestSync_DoesNotBlockWriter(t *testing.T) {
	g := jt.NewGate()
	j, w := jnservertest.Written(t, jnservertest.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if op.Kind == "syncdir" {
			g.Pass()
		}
		return nil
	}), jt.NoFetch))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	w.Committed = 20
	jt.Must(t, j.StartLogSegment(w.Info(), 21, jt.Layout))
	d := jnservertest.WatchedDownload(t, j, 9, 12)
	g.Armed.Store(true)
	done := make(chan error, 1)
	go func() {
		refused, err := j.PromoteSynced([]*fetch.Download{d}, 20)
		done <- errors.Join(err, refused[0])
	}()
	<-g.Arrived
	late := time.AfterFunc(30*time.Second, func() {
		t.Error("the writer waits for the directory")
		close(g.Open)
	})
	jt.Must(t, j.Write(w.Info(), jt.Writes(21, 21, 22)))
	if s := j.Snapshot(); len(s.Segments) != 3 {
		t.Errorf("shown before they are durable: %v", s.Segments)
	}
	if late.Stop() {
		close(g.Open)
	}
	jt.Must(t, <-done)
	if s := j.Snapshot(); len(s.Segments) != 4 {
		t.Errorf("%v", s.Segments)
	}
}

// TestSync_AfterARollback: a segment below an earlier purge limit is fetched once a rollback or restore has rewound the
// log to that point.
func TestSync_AfterARollback(t *testing.T) {
	for name, goBack := range map[string]func(*jnserver.Journal, *jt.Writer) error{
		"discardSegments": func(j *jnserver.Journal, _ *jt.Writer) error { return j.DiscardSegments(4) },
		"a restore": func(j *jnserver.Journal, w *jt.Writer) error {
			return errors.Join(j.StartLogSegment(w.Info(), 4, jt.Layout), j.Write(w.Info(), jt.Writes(4, 4, 4)), j.FinalizeLogSegment(w.Info(), 4, 4))
		},
	} {
		j, w := jnservertest.Written(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
		jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
		jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 9))
		jt.Must(t, goBack(j, w))
		w.Committed = 6
		jt.Must(t, j.Heartbeat(w.Info()))
		plan, err := j.PlanSync([]fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}, {First: 5, Last: 6}}}})
		if err != nil || len(plan.Fetch) != 1 || plan.Fetch[0].First != 5 || jnservertest.SyncIn(t, j, 0, 5, 6) != nil {
			t.Errorf("%s: %+v, %v", name, plan, err)
		}
	}
}

// TestSync_CommittedTxIDOfFencedWriter: the committed txid in a fenced NameNode's call is used to plan downloads. The
// txid in a call that is refused for its IPC serial number is not.
func TestSync_CommittedTxIDOfFencedWriter(t *testing.T) {
	j, fenced := jnservertest.Written(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, j.Heartbeat(w.Info()))
	w.Serial, w.Committed, fenced.Committed = 0, 20, 12
	jt.WantError(t, j.Heartbeat(w.Info()), javaerr.JournalOutOfSync, "IPC serial")
	jt.WantError(t, j.Heartbeat(fenced.Info()), javaerr.IOException, "less than the last promised epoch")
	if plan, err := j.PlanSync(nil); err != nil || plan.Committed != 12 {
		t.Errorf("%+v, %v", plan, err)
	}
}

// TestSync_Bounds: a segment that ends exactly at the purge limit is installed, but a segment that reaches the open
// segment is not. A refused download does not affect the downloads after it.
func TestSync_Bounds(t *testing.T) {
	env := jnservertest.NewEnv(memfs.New(), jt.NoFetch)
	synced := jt.RecordEvents[journal.SegmentSynced](&env.Events)
	j := jnservertest.Open(t, env)
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := &jt.Writer{Epoch: 1, Committed: 30}
	jt.Must(t, j.StartLogSegment(w.Info(), 20, jt.Layout))
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 3))
	if err := jnservertest.SyncIn(t, j, storage.InvalidTxID, 10, 20); !errors.Is(err, fetch.ErrSyncSkipped) || !strings.Contains(err.Error(), "has segment 20 open") {
		t.Errorf("up to the open segment: %v", err)
	}
	first := jnservertest.WatchedDownload(t, j, 1, 3)
	for _, downloads := range [][]*fetch.Download{{first}, {first, jnservertest.WatchedDownload(t, j, 4, 6)}} {
		_, err := j.PromoteSynced(downloads, storage.InvalidTxID)
		jt.Must(t, err)
	}
	if got := *synced; len(got) != 2 || got[0].Last != 3 || got[1].Last != 6 {
		t.Errorf("%+v", got)
	}
}

// TestFetchedSegmentCausesNoMiss: replacing an old in-progress segment with a download leaves later edits in the cache.
func TestFetchedSegmentCausesNoMiss(t *testing.T) {
	j, w := jnservertest.Written(t, withEdits(jnservertest.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	w.Committed = 12
	jt.Must(t, j.StartLogSegment(w.Info(), 13, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(13, 13, 15)))
	jt.Must(t, jnservertest.SyncIn(t, j, storage.InvalidTxID, 4, 12))
	jt.WantEdits(t, j, 13, 100, 15)
}

// TestReadIntoFetchedSegmentIsCacheMiss: getJournaledEdits reports a cache miss if the requested range extends into a
// downloaded segment.
func TestReadIntoFetchedSegmentIsCacheMiss(t *testing.T) {
	j, w := jnservertest.Written(t, withEdits(jnservertest.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	w.Committed = 9
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, jnservertest.SyncIn(t, j, storage.InvalidTxID, 9, 9))
	jt.WantEdits(t, j, 7, 2, 8)
	jt.WantNoEdits(t, j, 7, javaerr.CacheMiss, "more is finalized")
}
