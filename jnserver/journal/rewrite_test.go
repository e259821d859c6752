package journal_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

const renewedPath = jt.CurrentDir + "gojn.renewed"

// slowStart is a journal that was restarted after journaltest.Fill. Its startup rewrite blocks in a sync until finish is called.
type slowStart struct {
	*journal.Journal
	journal.Repairs
	mem    *memfs.Mem
	w      *jt.Writer
	gate   *jt.Gate
	needed atomic.Bool
}

func (s *slowStart) NeededToFinalize(context.Context, storage.TxID) bool { return s.needed.Load() }

// withSlowStart runs test on a slowStart, with synctest's fake clock. If before is not nil, it runs just before the restart.
func withSlowStart(t *testing.T, before func(*testing.T, *journal.Journal, *jt.Writer), test func(*testing.T, *slowStart)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &slowStart{mem: memfs.New(), gate: jt.NewGate()}
		if s.Journal, s.w = jt.Written(t, jt.NewEnv(s.mem, jt.NoFetch)); before != nil {
			before(t, s.Journal, s.w)
		}
		jt.Must(t, s.Close())
		env := jt.NewEnv(memfs.Inject(s.mem, func(op memfs.Op) error {
			if op.Kind == "sync" && op.Path == renewedPath {
				s.gate.Pass()
			}
			return nil
		}), jt.NoFetch)
		env.Background, env.Within, env.Edits = func(task func()) { go task() }, context.WithTimeout, editscache.New(1<<20)
		env.Add = func(journal.Access) journal.Extensions { return journal.Extensions{Repairs: s} }
		s.gate.Armed.Store(true)
		s.Journal = jt.Open(t, env)
		<-s.gate.Arrived
		test(t, s)
	})
}

func (s *slowStart) finish() {
	close(s.gate.Open)
	synctest.Wait()
}

// startBlockedCall runs call in a goroutine, checks that it is still blocked a minute later, and returns a channel for its result.
func startBlockedCall(t *testing.T, call func() error) <-chan error {
	t.Helper()
	result := make(chan error, 1)
	go func() { result <- call() }()
	if time.Sleep(time.Minute); len(result) > 0 {
		t.Errorf("the call returned without waiting")
	}
	return result
}

func wantValue(got, want any, err error) error {
	if err == nil && fmt.Sprint(got) != fmt.Sprint(want) {
		return fmt.Errorf("got %v, want %v", got, want)
	}
	return err
}

func (s *slowStart) checkManifest(inProgress bool, want string) error {
	m, err := s.EditLogManifest(1, inProgress)
	return wantValue(m.Logs, want, err)
}

func finalizeSegment4(t *testing.T, j *journal.Journal, w *jt.Writer) {
	t.Helper()
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
}

// TestBackgroundRewrite_WriterGoesOn: the rewrite of the last segment at startup does not block writing, reading or recovering the next
// segment. Its temporary file is not named like a segment.
func TestBackgroundRewrite_WriterGoesOn(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		names := slices.DeleteFunc(jt.Names(t, s.mem, jt.Root+"/current"), func(name string) bool { return !strings.HasPrefix(name, "edits") })
		jt.Must(t, wantValue(names, []string{storage.FinalizedName(1, 3), storage.InProgressName(4)}, nil))
		jt.Must(t, s.checkManifest(false, "[[1,3]]"))
		opened := startBlockedCall(t, func() error { journal.AwaitOpen(s.Snapshot()); return nil })
		reader := startBlockedCall(t, func() error { return s.checkManifest(true, "[[1,3] [10,11]]") })
		jt.Must(t, s.Heartbeat(s.w.Info()))
		jt.Must(t, s.StartLogSegment(s.w.Info(), 10, jt.Layout))
		jt.Must(t, <-opened)
		jt.Must(t, s.Write(s.w.Info(), jt.Writes(10, 10, 11)))
		jt.Must(t, <-reader)
		w := jt.NewWriter(t, s, 2)
		answer, err := s.PrepareRecovery(w.Info(), 10)
		jt.Must(t, wantValue(answer.Segment, journal.SegmentState{Start: 10, End: 11, InProgress: true}, err))
		began := time.Now()
		jt.Must(t, s.FinalizeLogSegment(w.Info(), 10, 11))
		jt.Must(t, wantValue(time.Since(began), "0s", nil))
		s.finish()
		scan, err := jt.ReadSegment(t, s, 4)
		jt.Must(t, wantValue([]storage.TxID{scan.End, s.Snapshot().Highest}, "[8 11]", err))
	})
}

// TestBackgroundRewrite_NoShorterLog: a call that needs the segment being rewritten blocks until the rewrite finishes, and then sees the
// complete segment. If the journal is closed first, the call returns ErrClosed.
func TestBackgroundRewrite_NoShorterLog(t *testing.T) {
	whole := journal.SegmentState{Start: 4, End: 8, InProgress: true}
	for name, call := range map[string]func(*testing.T, *slowStart) error{
		"manifest": func(_ *testing.T, s *slowStart) error { return s.checkManifest(true, "[[1,3] [4,8]]") },
		"getJournalState": func(_ *testing.T, s *slowStart) error {
			_, err := s.LastPromisedEpoch()
			return wantValue(s.Snapshot().Highest, 8, err)
		},
		"getJournaledEdits": func(_ *testing.T, s *slowStart) error {
			_, err := s.JournaledEdits(9, 10)
			return err
		},
		"getJournal": func(t *testing.T, s *slowStart) error {
			scan, err := jt.ReadSegment(t, s, 4)
			return wantValue(scan.End, 8, err)
		},
		"the syncer": func(_ *testing.T, s *slowStart) error {
			_, err := journal.AccessOf(s.Journal).Verified()
			return err
		},
		"newEpoch": func(_ *testing.T, s *slowStart) error {
			last, _, err := s.NewEpoch(jt.Info, 2, "")
			return wantValue(last, 4, err)
		},
		"prepareRecovery": func(_ *testing.T, s *slowStart) error {
			answer, err := s.PrepareRecovery(s.w.Info(), 4)
			return wantValue(answer.Segment, whole, err)
		},
		"acceptRecovery": func(t *testing.T, s *slowStart) error { return s.AcceptRecovery(t.Context(), s.w.Info(), whole, "") },
		"finalizeLogSegment": func(_ *testing.T, s *slowStart) error {
			s.needed.Store(true)
			return s.FinalizeLogSegment(s.w.Info(), 4, 8)
		},
		"discardSegments": func(_ *testing.T, s *slowStart) error { return s.DiscardSegments(9) },
		"doPreUpgrade":    func(_ *testing.T, s *slowStart) error { return s.DoPreUpgrade() },
		"format": func(_ *testing.T, s *slowStart) error {
			return s.Format(journal.FormatRequest{Info: jt.Info, Force: new(true)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
				result := startBlockedCall(t, func() error { return call(t, s) })
				s.finish()
				jt.Must(t, <-result)
			})
			withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
				result := startBlockedCall(t, func() error { return call(t, s) })
				jt.Must(t, s.Close())
				if err := <-result; !errors.Is(err, journal.ErrClosed) || jt.Exists(t, s.mem, renewedPath) {
					t.Errorf("after Close: error %v, files %v", err, jt.Names(t, s.mem, jt.Root+"/current"))
				}
				s.finish()
				jt.Must(t, wantValue(s.Snapshot().Bad, "[]", nil))
			})
		})
	}
}

// TestBackgroundRewrite_IdleWriter: finalizeLogSegment waits for the rewrite only while the writer needs this node for a quorum. After that
// the call is refused, because the writer's next startLogSegment is queued behind it.
func TestBackgroundRewrite_IdleWriter(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		s.needed.Store(true)
		result := startBlockedCall(t, func() error { return s.FinalizeLogSegment(s.w.Info(), 4, 8) })
		reader := startBlockedCall(t, func() error { return s.AwaitChanges(t.Context()) })
		s.needed.Store(false)
		jt.Must(t, <-reader)
		jt.WantError(t, <-result, javaerr.JournalOutOfSync, "still being verified")
		jt.Must(t, s.StartLogSegment(s.w.Info(), 9, jt.Layout))
		s.finish()
		jt.WantPrepared(t, s, jt.NewWriter(t, s, 2), journal.SegmentState{Start: 4, End: 8, InProgress: true})
	})
}

// TestBackgroundRewrite_Finalized: readers do not wait for the rewrite of a finalized segment, and a later segment that is written in the
// meantime needs no rewrite afterwards.
func TestBackgroundRewrite_Finalized(t *testing.T) {
	withSlowStart(t, finalizeSegment4, func(t *testing.T, s *slowStart) {
		jt.Must(t, s.checkManifest(true, "[[1,3] [4,8]]"))
		jt.Must(t, wantValue(s.Snapshot().Highest, 8, nil))
		finalizeSegment4(t, s.Journal, s.w)
		jt.Must(t, s.StartLogSegment(s.w.Info(), 9, jt.Layout))
		jt.Must(t, s.Write(s.w.Info(), jt.Writes(9, 9, 9)))
		jt.Must(t, s.FinalizeLogSegment(s.w.Info(), 9, 9))
		s.finish()
		s.gate.Arrived = make(chan struct{})
		s.gate.Armed.Store(true)
		if jt.NewWriter(t, s, 2); !s.gate.Armed.Load() {
			t.Error("the segment that this process has written was written again")
		}
	})
}

// TestBackgroundRewrite_AfterDiscard: discardSegments does not wait for the rewrite of the segment that becomes the last one, because every
// node must respond within 60 seconds.
func TestBackgroundRewrite_AfterDiscard(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		s.finish()
		s.gate = jt.NewGate()
		s.gate.Armed.Store(true)
		jt.Must(t, s.DiscardSegments(4))
		<-s.gate.Arrived
		jt.Must(t, wantValue(s.Snapshot().Highest, 3, nil))
		s.finish()
	})
}

func TestBackgroundRewrite_EmptySegmentIsStartedAgain(t *testing.T) {
	withSlowStart(t, func(t *testing.T, j *journal.Journal, w *jt.Writer) {
		finalizeSegment4(t, j, w)
		jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	}, func(t *testing.T, s *slowStart) {
		result := startBlockedCall(t, func() error { return s.StartLogSegment(s.w.Info(), 9, jt.Layout) })
		s.finish()
		jt.Must(t, <-result)
		jt.Must(t, wantValue(s.Snapshot().Highest, 8, nil))
	})
}

// A later writer that calls during the rewrite makes the segment stale, as one that calls afterwards does.
func TestBackgroundRewrite_LaterWriter(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		jt.Must(t, s.Heartbeat((&jt.Writer{Epoch: 2, Committed: 8}).Info()))
		s.finish()
		m, err := s.EditLogManifest(4, true)
		jt.Must(t, err)
		jt.Must(t, wantValue(m.Logs[0].Stale, true, nil))
	})
}

// TestBackgroundRewrite_FileChanges: the rewritten copy replaces the segment's file only if that file has not changed in the meantime.
func TestBackgroundRewrite_FileChanges(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		jt.WriteFile(t, s.mem, jt.InProgressPath, jt.SegmentFile(4, 12))
		s.finish()
		jt.WantBad(t, s, jt.InProgressPath, journal.Unverified)
		jt.WantPrepared(t, s, jt.NewWriter(t, s, 2), journal.SegmentState{Start: 4, End: 12, InProgress: true})
	})
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		jt.Must(t, s.StartLogSegment(s.w.Info(), 10, jt.Layout))
		jt.Must(t, s.PurgeLogsOlderThan(s.w.Info(), 2))
		s.finish()
		jt.Must(t, wantValue(s.Snapshot().Highest, 3, nil))
		if jt.Exists(t, s.mem, jt.InProgressPath) || jt.Exists(t, s.mem, renewedPath) || len(s.Snapshot().Bad) > 0 {
			t.Errorf("after a purge: files %v, bad segments %v", jt.Names(t, s.mem, jt.Root+"/current"), s.Snapshot().Bad)
		}
	})
}

// TestBackgroundRewrite_SecondRewrite: if the recovery of a later segment starts a second rewrite while the first is running, each copy
// replaces the right segment.
func TestBackgroundRewrite_SecondRewrite(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		for _, first := range []storage.TxID{10, 11} {
			jt.Must(t, s.StartLogSegment(s.w.Info(), first, jt.Layout))
			jt.Must(t, s.Write(s.w.Info(), jt.Writes(first, first, first)))
			jt.Must(t, s.FinalizeLogSegment(s.w.Info(), first, first))
		}
		_, err := s.PrepareRecovery(s.w.Info(), 10)
		jt.Must(t, err)
		s.finish()
		for first, last := range map[storage.TxID]storage.TxID{4: 8, 10: 10} {
			scan, err := jt.ReadSegment(t, s, first)
			jt.Must(t, wantValue(scan.End, last, err))
		}
	})
}

// TestBackgroundRewrite_DroppedTail: if the rewritten segment ends with transactions that a recovery has dropped, the manifest lists the
// next writer's segment instead.
func TestBackgroundRewrite_DroppedTail(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		w := &jt.Writer{Epoch: 2}
		jt.Must(t, s.StartLogSegment(w.Info(), 7, jt.Layout))
		jt.Must(t, s.Write(w.Info(), jt.Writes(7, 7, 7)))
		s.finish()
		jt.Must(t, s.checkManifest(true, "[[1,3] [7,7]]"))
	})
}

// TestBackgroundRewrite_NotOfOwnSegments: a segment that this process wrote needs no rewrite when a discard makes it the last segment.
func TestBackgroundRewrite_NotOfOwnSegments(t *testing.T) {
	j := jt.Open(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 1)
	for first := range storage.TxID(2) {
		jt.Must(t, j.StartLogSegment(w.Info(), first, jt.Layout))
		jt.Must(t, j.Write(w.Info(), jt.Writes(first, first, first)))
	}
	jt.Must(t, j.DiscardSegments(1))
	jt.Must(t, wantValue(j.Snapshot().HighestIn, 0, nil))
}
