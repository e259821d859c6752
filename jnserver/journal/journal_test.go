package journal_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestClosedJournalRefuses: a closed journal, whose lock another process may have, refuses every call and changes nothing.
func TestClosedJournalRefuses(t *testing.T) {
	mem := memfs.New()
	env := jt.NewEnv(mem, jt.FetchBytes(jt.SegmentFile(4, 8)))
	j, w := jt.Written(t, env)
	jt.Must(t, j.Close())
	other := jt.Open(t, env)
	before := describe(other)
	for name, call := range map[string]func() error{
		"newEpoch":  func() error { _, _, err := j.NewEpoch(jt.Info, 9, "10.0.0.1"); return err },
		"heartbeat": func() error { w.Epoch = 9; w.Committed = 8; return j.Heartbeat(w.Info()) },
		"start":     func() error { return j.StartLogSegment(w.Info(), 9, jt.Layout) },
		"write":     func() error { return j.Write(w.Info(), jt.Writes(4, 9, 9)) },
		"finalize":  func() error { return j.FinalizeLogSegment(w.Info(), 4, 8) },
		"purge":     func() error { return j.PurgeLogsOlderThan(w.Info(), 4) },
		"prepare":   func() error { _, err := j.PrepareRecovery(w.Info(), 4); return err },
		"accept": func() error {
			return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 9, InProgress: true}, "x")
		},
		"discard":    func() error { return j.DiscardSegments(4) },
		"preUpgrade": j.DoPreUpgrade,
		"upgrade":    func() error { return j.DoUpgrade(jt.Info) },
		"rollback":   j.DoRollback,
		"finalizeUp": j.DoFinalize,
		"format": func() error {
			force := true
			r := jt.FormatRequest()
			r.Force = &force
			return j.Format(r)
		},
		"canRollBack": func() error { _, err := j.CanRollBack(jt.Layout); return err },
		"cTime":       func() error { _, err := j.CTime(); return err },
	} {
		if err := call(); err == nil || !strings.Contains(err.Error(), "closed") {
			t.Errorf("%s on a closed journal: %v", name, err)
		}
	}
	jt.Must(t, other.Close())
	if after := describe(jt.Open(t, env)); after != before {
		t.Errorf("the directory changed\n before %s\n after  %s", before, after)
	}
	jt.Must(t, j.Close()) // a second Close does nothing
}

// describe formats the persistent part of the journal's snapshot for comparison.
func describe(j *journal.Journal) string {
	s := j.Snapshot()
	var files []string
	for _, seg := range s.Segments {
		files = append(files, seg.Name)
	}
	return strings.Join([]string{
		s.State.String(), s.Info.String(), s.Promised.String(), s.Writer.String(), s.CommittedTxID().String(), s.Highest.String(),
		strings.Join(files, " "),
	}, ", ")
}

// TestCheckJournalID: a journal ID is refused if Java's QuorumJournalManager.checkJournalId refuses it, or if it is not a valid name for a
// subdirectory.
func TestCheckJournalID(t *testing.T) {
	for _, id := range []string{"ns1", "a.b", "a b", "ü"} {
		jt.Must(t, journal.CheckJournalID(id))
	}
	for _, id := range []string{"", ".", "..", ".x", "a/b", "/", "a\x00b"} {
		jt.WantError(t, journal.CheckJournalID(id), javaerr.IllegalArgument, "bad journal id: "+id)
	}
}

// TestFailoverEvents: a failover emits one event for each step, and does not report the edits cache as lost.
func TestFailoverEvents(t *testing.T) {
	env := withEdits(jt.NewEnv(memfs.New(), jt.NoFetch), 1<<20)
	lost, aborted, prepared := jt.RecordEvents[journal.EditsCacheLost](&env.Events), jt.RecordEvents[journal.SegmentAborted](&env.Events),
		jt.RecordEvents[journal.RecoveryPrepared](&env.Events)
	aside := jt.RecordEvents[journal.SegmentSetAside](&env.Events)
	j, _ := jt.Written(t, env)
	w := jt.NewWriter(t, j, 2)
	jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8, InProgress: true})
	if len(*lost) > 0 || len(*aborted) != 1 || (*aborted)[0].Last != 8 || len(*prepared) != 1 {
		t.Errorf("%+v, %+v, %+v", *lost, *aborted, *prepared)
	}
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	if _, err := j.PrepareRecovery(w.Info(), 9); err != nil || len(*aside) != 1 {
		t.Errorf("an empty segment: %v, %+v", err, *aside)
	}
}

// TestLostLock: a node whose in_use.lock was removed changes nothing while another node has the directory locked. When that node closes it,
// the first node resumes from the state on disk.
func TestLostLock(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, mem.Remove(jt.Root+"/in_use.lock"))
	other, err := jt.OpenJournal(jt.NewEnv(mem, jt.NoFetch), "ns1", jt.Root)
	jt.Must(t, err)
	before := describe(other)
	_, _, err = j.NewEpoch(jt.Info, 2, "10.0.0.1")
	jt.WantError(t, err, javaerr.IOException, "already locked")
	jt.WantError(t, j.StartLogSegment(w.Info(), 9, jt.Layout), javaerr.IOException, "already locked")
	if j.Snapshot().IsWriting {
		t.Error("a segment stays open in the other node's directory")
	}
	if after := describe(other); after != before {
		t.Errorf("the other node's journal changed from %s to %s", before, after)
	}
	_, _, err = other.NewEpoch(jt.Info, 7, "10.0.0.1")
	jt.Must(t, errors.Join(err, other.Close()))
	if _, _, err := j.NewEpoch(jt.Info, 7, "10.0.0.1"); err == nil {
		t.Error("newEpoch accepted an epoch that the other node had already promised")
	}
	jt.Must(t, j.StartLogSegment(jt.NewWriter(t, j, storage.Epoch(8)).Info(), 9, jt.Layout))
}

// recordingExtensions records the notifications that a journal sends its extensions when it is opened and closed.
type recordingExtensions struct {
	journal.Intake
	told []string
}

func (a *recordingExtensions) BeforeClose()                         { a.told = append(a.told, "close") }
func (a *recordingExtensions) AfterCall(op string, _ bool, _ error) { a.told = append(a.told, op) }
func (*recordingExtensions) Space() journal.Space                   { return journal.Space{} }

// TestOpenAndClose: a journal that fails to load unlocks its directory, and its extensions see it as closed. A journal that loads notifies
// them when it is opened and closed. Neither leaks an open file.
func TestOpenAndClose(t *testing.T) {
	mem, f, files := jt.DiskAfterAccept(t), failingOn("readdir", "/current"), 0
	env := jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Path == jt.InProgressPath {
			files += map[string]int{"open": 1, "close": -1}[op.Kind]
		}
		return f.Hook(op)
	}), jt.NoFetch)
	var access journal.Access
	env.Add = func(a journal.Access) journal.Extensions {
		access, f.Armed = a, true
		return journal.Extensions{}
	}
	if _, err := jt.OpenJournal(env, "ns1", jt.Root); !errors.Is(err, syscall.EIO) || !access.Closed() {
		t.Errorf("%v, closed: %t", err, access.Closed())
	}
	f.Armed = false
	add := &recordingExtensions{}
	env.Add = func(journal.Access) journal.Extensions { return journal.Extensions{Intake: add, Space: add} }
	jt.Must(t, jt.Open(t, env).Close())
	jt.Must(t, wantValue(add.told, "[open close]", nil))
	jt.Must(t, wantValue(files, 0, nil))
}

// TestRollbackIsLikeARestart: a rollback resets the purge threshold, the time of the last write, and the record of which segment was opened
// last.
func TestRollbackIsLikeARestart(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo), j.PurgeLogsOlderThan(w.Info(), 4), j.DoRollback()))
	if s := j.Snapshot(); s.KeepFrom != 0 || !s.LastWrite.IsZero() {
		t.Errorf("KeepFrom = %d, LastWrite = %v; want both reset", s.KeepFrom, s.LastWrite)
	}
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 9))
	jt.Must(t, wantValue(j.Snapshot().Segments, "[]", nil))
}

// TestEventsOfAWriter: each segment and each batch is reported, with the time that the write and the sync have taken. An empty batch only
// moves the committed txid.
func TestEventsOfAWriter(t *testing.T) {
	clock := jt.NewClock()
	env := jt.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if op.Path == jt.InProgressPath {
			clock.Advance(map[string]time.Duration{"writeat": time.Second, "syncdata": time.Minute}[op.Kind])
		}
		return nil
	}), jt.NoFetch)
	env.Clock = clock
	started := jt.RecordEvents[journal.SegmentStarted](&env.Events)
	batches := jt.RecordEvents[journal.EditsWritten](&env.Events)
	finalized := jt.RecordEvents[journal.SegmentFinalized](&env.Events)
	j, w := jt.Written(t, env)
	*started, *batches = nil, nil
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 9, 10)))
	w.Committed = 10
	jt.Must(t, j.Write(w.Info(), journal.Batch{}))
	if s := j.Snapshot(); s.Committed != 10 || !s.LastWrite.Equal(clock.Now()) {
		t.Errorf("committed %d, last written at %v", s.Committed, s.LastWrite)
	}
	jt.Must(t, j.StartLogSegment(w.Info(), 11, jt.Layout))
	wantEvents(t, batches, journal.EditsWritten{First: 9, Txns: 2, Bytes: 2 * jt.FrameLen, Took: time.Minute + time.Second, Synced: time.Minute})
	wantEvents(t, started, journal.SegmentStarted{First: 11, LayoutVersion: jt.Layout, Epoch: 1, Client: "10.0.0.1"})
	wantEvents(t, finalized, journal.SegmentFinalized{First: 1, Last: 3})
}
