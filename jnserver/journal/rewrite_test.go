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
	ct "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

const renewedPath = ct.CurrentDir + "gojn.renewed"

// slowStart is a journal that was restarted after coretest.Fill. Its startup rewrite blocks in a sync until finish is called.
type slowStart struct {
	*journal.Journal
	journal.Repairs
	mem    *memfs.Mem
	w      *ct.Writer
	gate   *ct.Gate
	needed atomic.Bool
}

func (s *slowStart) NeededToFinalize(context.Context, storage.TxID) bool { return s.needed.Load() }

// withSlowStart runs test on a slowStart, with synctest's fake clock. If before is not nil, it runs just before the restart.
func withSlowStart(t *testing.T, before func(*testing.T, *journal.Journal, *ct.Writer), test func(*testing.T, *slowStart)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &slowStart{mem: memfs.NewMem(), gate: ct.NewGate()}
		if s.Journal, s.w = written(t, newEnv(s.mem, noFetch)); before != nil {
			before(t, s.Journal, s.w)
		}
		must(t, s.Close())
		env := newEnv(memfs.Inject(s.mem, func(op memfs.Op) error {
			if op.Kind == "sync" && op.Path == renewedPath {
				s.gate.Pass()
			}
			return nil
		}), noFetch)
		env.Background, env.Within, env.Edits = func(task func()) { go task() }, context.WithTimeout, editscache.New(1<<20)
		env.Add = func(journal.Access) journal.Extensions { return journal.Extensions{Repairs: s} }
		s.gate.Armed.Store(true)
		s.Journal = openJournal(t, env)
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

func finalizeSegment4(t *testing.T, j *journal.Journal, w *ct.Writer) {
	t.Helper()
	must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
}

// TestBackgroundRewrite_WriterGoesOn: the rewrite of the last segment at startup does not block writing, reading or recovering the next
// segment. Its temporary file is not named like a segment.
func TestBackgroundRewrite_WriterGoesOn(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		names := slices.DeleteFunc(ct.Names(t, s.mem, ct.Root+"/current"), func(name string) bool { return !strings.HasPrefix(name, "edits") })
		must(t, wantValue(names, []string{storage.FinalizedName(1, 3), storage.InProgressName(4)}, nil))
		must(t, s.checkManifest(false, "[[1,3]]"))
		opened := startBlockedCall(t, func() error { journal.AwaitOpen(s.Snapshot()); return nil })
		reader := startBlockedCall(t, func() error { return s.checkManifest(true, "[[1,3] [10,11]]") })
		must(t, s.Heartbeat(s.w.Info()))
		must(t, s.StartLogSegment(s.w.Info(), 10, ct.Layout))
		must(t, <-opened)
		must(t, s.Write(s.w.Info(), writes(10, 10, 11)))
		must(t, <-reader)
		w := ct.NewWriter(t, s, 2)
		answer, err := s.PrepareRecovery(w.Info(), 10)
		must(t, wantValue(answer.Segment, journal.SegmentState{Start: 10, End: 11, InProgress: true}, err))
		began := time.Now()
		must(t, s.FinalizeLogSegment(w.Info(), 10, 11))
		must(t, wantValue(time.Since(began), "0s", nil))
		s.finish()
		scan, err := ct.ReadSegment(t, s, 4)
		must(t, wantValue([]storage.TxID{scan.End, s.Snapshot().Highest}, "[8 11]", err))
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
			scan, err := ct.ReadSegment(t, s, 4)
			return wantValue(scan.End, 8, err)
		},
		"the syncer": func(_ *testing.T, s *slowStart) error {
			_, err := journal.AccessOf(s.Journal).Verified()
			return err
		},
		"newEpoch": func(_ *testing.T, s *slowStart) error {
			last, _, err := s.NewEpoch(ct.Info, 2, "")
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
			return s.Format(journal.FormatRequest{Info: ct.Info, Force: new(true)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
				result := startBlockedCall(t, func() error { return call(t, s) })
				s.finish()
				must(t, <-result)
			})
			withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
				result := startBlockedCall(t, func() error { return call(t, s) })
				must(t, s.Close())
				if err := <-result; !errors.Is(err, journal.ErrClosed) || ct.Exists(t, s.mem, renewedPath) {
					t.Errorf("after Close: error %v, files %v", err, ct.Names(t, s.mem, ct.Root+"/current"))
				}
				s.finish()
				must(t, wantValue(s.Snapshot().Bad, "[]", nil))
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
		must(t, <-reader)
		ct.WantError(t, <-result, javaerr.JournalOutOfSync, "still being verified")
		must(t, s.StartLogSegment(s.w.Info(), 9, ct.Layout))
		s.finish()
		ct.WantPrepared(t, s, ct.NewWriter(t, s, 2), journal.SegmentState{Start: 4, End: 8, InProgress: true})
	})
}

// TestBackgroundRewrite_Finalized: readers do not wait for the rewrite of a finalized segment, and a later segment that is written in the
// meantime needs no rewrite afterwards.
func TestBackgroundRewrite_Finalized(t *testing.T) {
	withSlowStart(t, finalizeSegment4, func(t *testing.T, s *slowStart) {
		must(t, s.checkManifest(true, "[[1,3] [4,8]]"))
		must(t, wantValue(s.Snapshot().Highest, 8, nil))
		finalizeSegment4(t, s.Journal, s.w)
		must(t, s.StartLogSegment(s.w.Info(), 9, ct.Layout))
		must(t, s.Write(s.w.Info(), writes(9, 9, 9)))
		must(t, s.FinalizeLogSegment(s.w.Info(), 9, 9))
		s.finish()
		s.gate.Arrived = make(chan struct{})
		s.gate.Armed.Store(true)
		if ct.NewWriter(t, s, 2); !s.gate.Armed.Load() {
			t.Error("the segment that this process has written was written again")
		}
	})
}

// TestBackgroundRewrite_AfterDiscard: discardSegments does not wait for the rewrite of the segment that becomes the last one, because every
// node must respond within 60 seconds.
func TestBackgroundRewrite_AfterDiscard(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		s.finish()
		s.gate = ct.NewGate()
		s.gate.Armed.Store(true)
		must(t, s.DiscardSegments(4))
		<-s.gate.Arrived
		must(t, wantValue(s.Snapshot().Highest, 3, nil))
		s.finish()
	})
}

func TestBackgroundRewrite_EmptySegmentIsStartedAgain(t *testing.T) {
	withSlowStart(t, func(t *testing.T, j *journal.Journal, w *ct.Writer) {
		finalizeSegment4(t, j, w)
		must(t, j.StartLogSegment(w.Info(), 9, ct.Layout))
	}, func(t *testing.T, s *slowStart) {
		result := startBlockedCall(t, func() error { return s.StartLogSegment(s.w.Info(), 9, ct.Layout) })
		s.finish()
		must(t, <-result)
		must(t, wantValue(s.Snapshot().Highest, 8, nil))
	})
}

// A later writer that calls during the rewrite makes the segment stale, as one that calls afterwards does.
func TestBackgroundRewrite_LaterWriter(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		must(t, s.Heartbeat((&ct.Writer{Epoch: 2, Committed: 8}).Info()))
		s.finish()
		m, err := s.EditLogManifest(4, true)
		must(t, err)
		must(t, wantValue(m.Logs[0].Stale, true, nil))
	})
}

// TestBackgroundRewrite_FileChanges: the rewritten copy replaces the segment's file only if that file has not changed in the meantime.
func TestBackgroundRewrite_FileChanges(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		ct.WriteFile(t, s.mem, ct.InProgressPath, ct.SegmentFile(4, 12))
		s.finish()
		ct.WantBad(t, s, ct.InProgressPath, journal.Unverified)
		ct.WantPrepared(t, s, ct.NewWriter(t, s, 2), journal.SegmentState{Start: 4, End: 12, InProgress: true})
	})
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		must(t, s.StartLogSegment(s.w.Info(), 10, ct.Layout))
		must(t, s.PurgeLogsOlderThan(s.w.Info(), 2))
		s.finish()
		must(t, wantValue(s.Snapshot().Highest, 3, nil))
		if ct.Exists(t, s.mem, ct.InProgressPath) || ct.Exists(t, s.mem, renewedPath) || len(s.Snapshot().Bad) > 0 {
			t.Errorf("after a purge: files %v, bad segments %v", ct.Names(t, s.mem, ct.Root+"/current"), s.Snapshot().Bad)
		}
	})
}

// TestBackgroundRewrite_SecondRewrite: if the recovery of a later segment starts a second rewrite while the first is running, each copy
// replaces the right segment.
func TestBackgroundRewrite_SecondRewrite(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		for _, first := range []storage.TxID{10, 11} {
			must(t, s.StartLogSegment(s.w.Info(), first, ct.Layout))
			must(t, s.Write(s.w.Info(), writes(first, first, first)))
			must(t, s.FinalizeLogSegment(s.w.Info(), first, first))
		}
		_, err := s.PrepareRecovery(s.w.Info(), 10)
		must(t, err)
		s.finish()
		for first, last := range map[storage.TxID]storage.TxID{4: 8, 10: 10} {
			scan, err := ct.ReadSegment(t, s, first)
			must(t, wantValue(scan.End, last, err))
		}
	})
}

// TestBackgroundRewrite_DroppedTail: if the rewritten segment ends with transactions that a recovery has dropped, the manifest lists the
// next writer's segment instead.
func TestBackgroundRewrite_DroppedTail(t *testing.T) {
	withSlowStart(t, nil, func(t *testing.T, s *slowStart) {
		w := &ct.Writer{Epoch: 2}
		must(t, s.StartLogSegment(w.Info(), 7, ct.Layout))
		must(t, s.Write(w.Info(), writes(7, 7, 7)))
		s.finish()
		must(t, s.checkManifest(true, "[[1,3] [7,7]]"))
	})
}

// TestBackgroundRewrite_NotOfOwnSegments: a segment that this process wrote needs no rewrite when a discard makes it the last segment.
func TestBackgroundRewrite_NotOfOwnSegments(t *testing.T) {
	j := openJournal(t, newEnv(memfs.NewMem(), noFetch))
	must(t, j.Format(ct.FormatRequest()))
	w := ct.NewWriter(t, j, 1)
	for first := range storage.TxID(2) {
		must(t, j.StartLogSegment(w.Info(), first, ct.Layout))
		must(t, j.Write(w.Info(), writes(first, first, first)))
	}
	must(t, j.DiscardSegments(1))
	must(t, wantValue(j.Snapshot().HighestIn, 0, nil))
}
