package journal_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// TestJournaledEdits: getJournaledEdits returns the right edits or error for each starting txid and maximum count, within one segment and
// across two (Java Journal.getJournaledEdits).
func TestJournaledEdits(t *testing.T) {
	j, w := jt.Written(t, withEdits(jt.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	jt.Must(t, j.Heartbeat(withCommitted(w.Info(), 8)))
	for since := storage.TxID(1); since <= 8; since++ {
		for most := int32(1); most < 12; most++ {
			jt.WantEdits(t, j, since, most, min(since+storage.TxID(most)-1, 8))
		}
	}
	jt.WantEdits(t, j, 1, 1<<31-1, 8)
	if e, err := j.JournaledEdits(9, 5); err != nil || e.Parts != nil || e.Count != 0 {
		t.Errorf("got %+v, %v; want no new edits", e, err)
	}
	jt.WantNoEdits(t, j, 10, javaerr.NewerTxnID, "Highest txn ID available in the journal is 8, but requested txns starting at 10.")
	jt.WantNoEdits(t, j, 0, javaerr.CacheMiss, "Cache started at txn ID 1 but requested txns starting at 0.")
	jt.WantNoEdits(t, j, storage.InvalidTxID, javaerr.CacheMiss, "Cache started at txn ID 1")
	for _, most := range []int32{0, -1, -1 << 31} {
		_, err := j.JournaledEdits(3, most)
		jt.WantError(t, err, javaerr.IOException, "at least one transaction")
		_, err = j.JournaledEdits(0, most) // Java checks the maximum last
		jt.WantError(t, err, javaerr.CacheMiss, "Cache started")
	}
	off, _ := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.WantNoEdits(t, off, 100, javaerr.IOException, "The journal edits cache is not enabled, which is a requirement to fetch "+
		"journaled edits via RPC. Please enable it via dfs.ha.tail-edits.in-progress")
	// A node that knows it is lagging must not report that there are no new edits, because another node has txid 9.
	w.Committed = 9
	jt.Must(t, j.Heartbeat(w.Info()))
	jt.WantNoEdits(t, j, 9, javaerr.NewerTxnID, "Highest txn ID available in the journal is 8, but requested txns starting at 9.")
	jt.WantEdits(t, j, 8, 5, 8)
}

// TestFailedWriteIsNotTailed: getJournaledEdits never serves a batch whose write or sync failed, but does serve earlier batches and those
// of the next segment (HDFS-17710).
func TestFailedWriteIsNotTailed(t *testing.T) {
	for _, kind := range []string{"writeat", "syncdata"} {
		t.Run(kind, func(t *testing.T) {
			f := &jt.Fault{Match: func(op memfs.Op) bool {
				return op.Kind == kind && strings.HasSuffix(op.Path, storage.InProgressName(4))
			}}
			j, w := jt.Written(t, withEdits(jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch), 1<<20))
			f.Armed = true
			if err := j.Write(w.Info(), jt.Writes(4, 9, 12)); err == nil {
				t.Fatal("the write did not fail")
			}
			jt.WantEdits(t, j, 4, 100, 8)
			if e, err := j.JournaledEdits(9, 100); err != nil || e.Count != 0 {
				t.Errorf("served %d transactions of the failed batch, error %v", e.Count, err)
			}
			jt.WantNoEdits(t, j, 10, javaerr.NewerTxnID, "")
			f.Armed = false
			jt.Must(t, j.StartLogSegment(w.Info(), 13, jt.Layout))
			jt.Must(t, j.Write(w.Info(), jt.Writes(13, 13, 14)))
			jt.WantEdits(t, j, 13, 100, 14)
			jt.WantNoEdits(t, j, 8, javaerr.CacheMiss, "Cache started at txn ID 13 but requested txns starting at 8.")
		})
	}
}

// TestUnansweredIsNotTailed: a batch that is being synced is not served.
func TestUnansweredIsNotTailed(t *testing.T) {
	g := jt.NewGate()
	fsys := memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if op.Kind == "syncdata" {
			g.Pass()
		}
		return nil
	})
	j, w := jt.Written(t, withEdits(jt.NewEnv(fsys, jt.NoFetch), 1<<20))
	g.Armed.Store(true)
	done := make(chan error, 1)
	go func() { done <- j.Write(w.Info(), jt.Writes(4, 9, 10)) }()
	<-g.Arrived
	jt.WantEdits(t, j, 4, 100, 8)
	jt.WantNoEdits(t, j, 10, javaerr.NewerTxnID, "")
	close(g.Open)
	jt.Must(t, <-done)
	jt.WantEdits(t, j, 4, 100, 10)
	w.Committed = 12
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 11, 12)))
	jt.WantEdits(t, j, 4, 100, 12)
}

// TestCacheServesOnlyEditsStillInLog: after each call that may remove edits from the log, getJournaledEdits serves only those that are
// still part of it.
func TestCacheServesOnlyEditsStillInLog(t *testing.T) {
	accept := func(last storage.TxID) func(t *testing.T, j *journal.Journal, w *jt.Writer) {
		return func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			w := jt.NewWriter(t, j, 2)
			_, err := j.PrepareRecovery(w.Info(), 4)
			jt.Must(t, err)
			jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: last, InProgress: true}, "x"))
		}
	}
	commit := func(last storage.TxID) func(t *testing.T, j *journal.Journal, w *jt.Writer) {
		return func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			w.Committed = last
			jt.Must(t, j.Heartbeat(w.Info()))
		}
	}
	type change = func(t *testing.T, j *journal.Journal, w *jt.Writer)
	for name, tc := range map[string]struct {
		changes []change
		last    storage.TxID // the last txid served when reading from txid 1, or 0 if none is served
	}{
		"nothing":                    {nil, 8},
		"a new epoch":                {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) { jt.NewWriter(t, j, 2) }}, 8},
		"a new epoch, all committed": {[]change{commit(8), func(t *testing.T, j *journal.Journal, _ *jt.Writer) { jt.NewWriter(t, j, 2) }}, 8},
		"heartbeat with a higher epoch": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, j.Heartbeat((&jt.Writer{Epoch: 5}).Info()))
		}}, 8},
		"a later writer's committed txid": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, j.Heartbeat((&jt.Writer{Epoch: 5, Committed: 8}).Info()))
		}}, 6},
		"a later writer's segment": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, j.StartLogSegment((&jt.Writer{Epoch: 5}).Info(), 9, jt.Layout))
		}}, 6},
		"recovery truncates the segment": {[]change{accept(7)}, 3},
		"recovery extends the segment":   {[]change{accept(12)}, 3},
		"recovery without a download":    {[]change{accept(8)}, 8},
		"all committed, no download":     {[]change{commit(8), accept(8)}, 8},
		"the segment finalized": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
		}}, 8},
		"the next segment": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
		}}, 8},
		"new segment overlaps the cache": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.StartLogSegment(w.Info(), 7, jt.Layout))
		}}, 6},
		"purged": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4))
		}}, 8},
		"discarded": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, j.DiscardSegments(4))
		}}, 0},
		"formatted": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			r, force := jt.FormatRequest(), true
			r.Force = &force
			jt.Must(t, j.Format(r))
		}}, 0},
		"upgraded": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.Info)))
		}}, 8},
		"rolled back": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) {
			jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.Info), j.DoRollback()))
		}}, 0},
		"superseded": {[]change{func(_ *testing.T, j *journal.Journal, _ *jt.Writer) {
			a := journal.AccessOf(j)
			a.Hold(func() { a.Superseded(j.Snapshot().Segments[1:]) })
		}}, 3},
		"a recovery of an earlier segment": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 9, jt.Layout), j.Write(w.Info(), jt.Writes(9, 9, 9))))
		}, accept(8)}, 8},
		"a miscounted batch": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.Write(w.Info(), journal.Batch{Segment: 4, First: 9, Count: 2, Records: jt.Frames(9, 9)}))
		}}, 0},
		"a torn batch": {[]change{func(t *testing.T, j *journal.Journal, w *jt.Writer) {
			jt.Must(t, j.Write(w.Info(), journal.Batch{Segment: 4, First: 9, Count: 1, Records: jt.Frames(9, 9)[:20]}))
		}}, 0},
		"closed": {[]change{func(t *testing.T, j *journal.Journal, _ *jt.Writer) { jt.Must(t, j.Close()) }}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			copied := storage.TxID(7)
			if name == "recovery extends the segment" {
				copied = 12
			}
			env := withEdits(jt.NewEnv(memfs.New(), jt.FetchBytes(jt.SegmentFile(4, copied))), 1<<20)
			lost := jt.RecordEvents[journal.EditsCacheLost](&env.Events)
			j, w := jt.Written(t, env)
			for _, change := range tc.changes {
				change(t, j, w)
			}
			if tc.last > 0 {
				jt.WantEdits(t, j, 1, 100, tc.last)
			} else if e, err := j.JournaledEdits(1, 100); err == nil && e.Count > 0 {
				t.Errorf("%d transactions were served, want none", e.Count)
			}
			if (len(*lost) > 0) != strings.HasSuffix(name, " batch") {
				t.Errorf("unexpected EditsCacheLost events: %v", *lost)
			}
			if used := env.Edits.Used(); (used > 0) != (tc.last > 0) {
				t.Errorf("unexpected cache usage of %d bytes", used)
			}
		})
	}
}

// TestFailoverCausesNoCacheMiss: a node that takes part in a failover serves every edit at every step, as Java's node does. That includes
// any part of the last batch before it is known to be committed, and the next writer's first batch. A NameNode treats a CacheMissException
// like a dead node.
func TestFailoverCausesNoCacheMiss(t *testing.T) {
	j, _ := jt.Written(t, withEdits(jt.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	wantAll := func(last storage.TxID) {
		t.Helper()
		for since := storage.TxID(1); since <= last; since++ {
			jt.WantEdits(t, j, since, 100, last)
			jt.WantEdits(t, j, since, 1, since)
		}
	}
	wantAll(8)
	w := jt.NewWriter(t, j, 2)
	wantAll(8)
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8, InProgress: true}, "x"))
	wantAll(8)
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 9)))
	wantAll(9)
	w.Committed = 9
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 10, 10)))
	wantAll(10)
}

func withCommitted(r journal.RequestInfo, txid storage.TxID) journal.RequestInfo {
	r.Committed, r.HasCommitted = txid, true
	return r
}

// TestStaleBatchIsWithheld: a node that missed a later writer's recovery does not serve the old writer's uncommitted batch, even though the
// later writer's committed txid covers it.
func TestStaleBatchIsWithheld(t *testing.T) {
	j, _ := jt.Written(t, withEdits(jt.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	jt.Must(t, j.Heartbeat(withCommitted(journal.RequestInfo{Epoch: 2}, 8)))
	jt.WantEdits(t, j, 5, 100, 6)
	jt.WantNoEdits(t, j, 7, javaerr.CacheMiss, "Newest txn ID available in the cache is 6")
	jt.WantNoEdits(t, j, 8, javaerr.CacheMiss, "Newest txn ID available in the cache is 6")
}

// TestAcceptedBatchIsServed: a node that accepted a recovery and missed only the finalizeLogSegment keeps serving the last batch, unless
// acceptRecovery failed or a later writer has recovered the segment again.
func TestAcceptedBatchIsServed(t *testing.T) {
	for name, tt := range map[string]struct {
		recordFails bool
		writer      storage.Epoch
		last        storage.TxID
	}{
		"accepted":              {false, 2, 8},
		"acceptRecovery failed": {true, 2, 6},
		"a later writer":        {false, 3, 6},
	} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.New()
			j, _ := jt.Written(t, withEdits(jt.NewEnv(mem, jt.NoFetch), 1<<20))
			w := jt.NewWriter(t, j, 2)
			if tt.recordFails {
				jt.Must(t, mem.RemoveAll(jt.CurrentDir+"paxos"))
				jt.WriteFile(t, mem, jt.CurrentDir+"paxos", nil)
			}
			err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8, InProgress: true}, "x")
			if (err != nil) != tt.recordFails {
				t.Fatalf("acceptRecovery: %v", err)
			}
			jt.Must(t, j.Heartbeat(withCommitted(journal.RequestInfo{Epoch: tt.writer, Serial: 100}, 9)))
			jt.WantEdits(t, j, 5, 100, tt.last)
		})
	}
}

// TestStaleSegment: the manifest marks an in-progress segment as stale only if a writer has continued without it, not after a mere new
// epoch or restart. The manifest's committed txid is the same as in Java.
func TestStaleSegment(t *testing.T) {
	beat := func(epoch storage.Epoch, committed storage.TxID) journal.RequestInfo {
		return journal.RequestInfo{Epoch: epoch, Serial: 100, Committed: committed, HasCommitted: committed > 0}
	}
	for name, tt := range map[string]struct {
		restart bool // after the heartbeat
		call    journal.RequestInfo
		stale   bool
	}{
		"the same writer continues":              {false, beat(1, 20), false},
		"a restart":                              {true, beat(1, 8), false},
		"a new epoch without commits":            {false, beat(2, 0), false},
		"a later writer has committed its txids": {false, beat(2, 7), true},
		"more is committed after a restart":      {true, beat(1, 9), true},
	} {
		mem := memfs.New()
		j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
		jt.Must(t, j.Heartbeat(tt.call))
		if tt.restart {
			j = jt.Open(t, jt.NewEnv(jt.Everything(mem), jt.NoFetch))
		}
		m, err := j.EditLogManifest(4, true)
		want := []journal.ManifestLog{{First: 4, Last: 8, InProgress: true, Stale: tt.stale}}
		if err != nil || !slices.Equal(m.Logs, want) || m.Committed != max(tt.call.Committed, 6) {
			t.Errorf("%s: %#v, %v", name, m, err)
		}
	}
}

// TestCacheMissIfLaterEditsMayExist: getJournaledEdits returns a CacheMissException if the cache ends before a later segment, or if the
// node was wiped or cannot open its journal. A NameNode would mistake a short or empty response for the end of the log.
func TestCacheMissIfLaterEditsMayExist(t *testing.T) {
	j, _ := jt.Written(t, withEdits(jt.NewEnv(memfs.New(), jt.FetchBytes(jt.SegmentFile(20, 21))), 1<<20))
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 20, End: 21, InProgress: true}, "x"))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 20, 21))
	jt.WantNoEdits(t, j, 1, javaerr.CacheMiss, "Newest txn ID available in the cache is 8")

	wiped := jt.Open(t, withEdits(jt.NewEnv(memfs.New(), jt.NoFetch), 1<<20))
	jt.Must(t, wiped.FormatLikePeer(j.Snapshot().Info))
	jt.WantNoEdits(t, wiped, 1, javaerr.CacheMiss, "may have lost later ones")

	for _, spoil := range []func(*memfs.Mem){
		func(mem *memfs.Mem) { jt.Must(t, mem.Remove(jt.CurrentDir+"VERSION")) },
		func(mem *memfs.Mem) { jt.Must(t, mem.RemoveAll(jt.Root)); jt.WriteFile(t, mem, jt.Root, nil) },
	} {
		mem := memfs.New()
		jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
		mem = jt.Everything(mem)
		spoil(mem)
		jt.WantNoEdits(t, jt.Open(t, withEdits(jt.NewEnv(mem, jt.NoFetch), 1<<20)), 1, javaerr.CacheMiss, "may have lost later ones")
	}
}

// TestEditsAfterARestart: after a restart the cache is empty, and getJournaledEdits reports that there are no new edits only if it knows
// where the last segment ends.
func TestEditsAfterARestart(t *testing.T) {
	mem := memfs.New()
	_, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	j := jt.Open(t, withEdits(jt.NewEnv(jt.Everything(mem), jt.NoFetch), 1<<20))
	jt.WantNoEdits(t, j, 8, javaerr.CacheMiss, "Cache is empty")
	if e, err := j.JournaledEdits(9, 5); err != nil || e.Parts != nil {
		t.Errorf("got %d transactions, %v; want none", e.Count, err)
	}
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	if e, err := j.JournaledEdits(9, 5); err != nil || e.Parts != nil {
		t.Errorf("got %d transactions, %v; want none", e.Count, err)
	}
	jt.WantError(t, j.Write(w.Info(), jt.Writes(4, 9, 9)), javaerr.JournalOutOfSync, "Writer out of sync")
	jt.WantNoEdits(t, j, 9, javaerr.CacheMiss, "it is not known what edits_inprogress_0000000000000000009 holds after it")
}

// TestCachedEditsMatchSegmentFiles: in random sequences of writes, disk failures and recoveries, getJournaledEdits serves the same bytes as
// /getJournal, and nothing beyond the snapshot's highest txid.
func TestCachedEditsMatchSegmentFiles(t *testing.T) {
	served := 0
	for seed := range uint64(15 / jt.Sampled) {
		r := rand.New(rand.NewPCG(seed, 7))
		var fails string
		fsys := memfs.Inject(memfs.New(), func(op memfs.Op) error {
			if fails != "" && op.Kind == fails && strings.Contains(op.Path, "edits_inprogress") {
				return syscall.EIO
			}
			return nil
		})
		var copied []byte
		fetch := jt.FetchFunc(func(ctx context.Context, url string, dst io.Writer) (int64, error) {
			return jt.FetchBytes(copied)(ctx, url, dst)
		})
		env := withEdits(jt.NewEnv(fsys, fetch), []int64{300, 2000, 100_000}[seed%3])
		type side struct {
			j           *journal.Journal
			w           *jt.Writer
			epoch       storage.Epoch
			start, next storage.TxID
			kind        byte
		}
		var sides []*side
		for _, jid := range []string{"ns1", "ns2"} {
			j, err := jt.OpenJournal(env, jid, jt.EditsDir+"/"+jid)
			jt.Must(t, err)
			t.Cleanup(func() { _ = j.Close() })
			jt.Must(t, j.Format(jt.FormatRequest()))
			sides = append(sides, &side{j: j, next: 1})
		}
		batch := func(s *side, first, last storage.TxID) []byte {
			s.kind++
			var all []byte
			for tx := first; tx <= last; tx++ {
				all = append(all, jt.FrameWith(tx, fmt.Sprintf("%d by epoch %d", s.kind, s.epoch))...)
			}
			return all
		}
		for range 250 {
			s := sides[r.IntN(2)]
			fails = ""
			switch dice := r.IntN(20); {
			case s.w == nil || dice == 0: // a new writer recovers the open segment to a random end near the last acknowledged txid
				s.epoch++
				s.w = jt.NewWriter(t, s.j, s.epoch)
				if s.start > 0 {
					end := s.next - 1 + storage.TxID(r.IntN(3)) - 1
					end = max(end, s.start)
					// The node's file may hold unacknowledged edits, in which case it also downloads this copy.
					copied = append(editlog.AppendHeader(nil, jt.Layout), batch(s, s.start, end)...)
					state := journal.SegmentState{Start: s.start, End: end, InProgress: true}
					if s.j.AcceptRecovery(t.Context(), s.w.Info(), state, "x") == nil && s.j.FinalizeLogSegment(s.w.Info(), s.start, end) == nil {
						s.next = end + 1
					}
				}
				s.start = 0
			case s.start == 0 || dice == 1:
				if s.start > 0 && s.j.FinalizeLogSegment(s.w.Info(), s.start, s.next-1) != nil {
					s.w = nil
					continue
				}
				jt.Must(t, s.j.StartLogSegment(s.w.Info(), s.next, jt.Layout))
				s.start = s.next
				jt.Must(t, s.j.Write(s.w.Info(), journal.Batch{Segment: s.start, First: s.next, Count: 1, Records: batch(s, s.next, s.next)}))
				s.next++
			case dice < 4:
				fails = []string{"writeat", "syncdata"}[dice-2]
				fallthrough
			default:
				last := s.next + storage.TxID(r.IntN(4))
				if fails == "" && r.IntN(3) == 0 && s.next-1 > s.w.Committed {
					s.w.Committed = s.next - 1
				}
				err := s.j.Write(s.w.Info(), journal.Batch{Segment: s.start, First: s.next, Count: int64(last-s.next) + 1, Records: batch(s, s.next, last)})
				fails = ""
				if err != nil {
					s.w = nil // the next writer recovers the segment
					continue
				}
				s.next = last + 1
			}
			for _, s := range sides {
				served += checkEdits(t, seed, s.j, r)
			}
		}
	}
	if served < 1000/jt.Sampled {
		t.Errorf("only %d reads were served, too few for a meaningful test", served)
	}
}

// checkEdits compares the response of getJournaledEdits for a random txid with the segment files. It returns 1 if there was a response to
// compare, and 0 otherwise.
func checkEdits(t *testing.T, seed uint64, j *journal.Journal, r *rand.Rand) int {
	t.Helper()
	s := j.Snapshot()
	since := max(1, s.Highest-storage.TxID(r.IntN(12)))
	e, err := j.JournaledEdits(since, int32(1+r.IntN(20)))
	if err != nil || e.Count == 0 {
		return 0
	}
	last := since + storage.TxID(e.Count) - 1
	if last > s.Highest {
		t.Fatalf("seed %d: served up to txid %d, beyond the highest txid %d", seed, last, s.Highest)
	}
	want := editlog.AppendHeader(nil, jt.Layout)
	for _, seg := range s.Segments {
		if seg.First > last || !seg.InProgress && seg.Last < since {
			continue
		}
		file, err := j.OpenSegment(seg.First, true)
		if err != nil && strings.Contains(err.Error(), "cannot be trusted") {
			return 0 // a later sync of it failed
		}
		jt.Must(t, err)
		data, err := io.ReadAll(io.NewSectionReader(file.File, editlog.HeaderLen, file.Visible-editlog.HeaderLen))
		jt.Must(t, errors.Join(err, file.File.Close()))
		for tx := seg.First; len(data) > 0 && data[0] != editlog.OpInvalid && tx <= last; tx++ {
			f, err := editlog.ParseFrame(data)
			jt.Must(t, err)
			if tx >= since {
				want = append(want, data[:f.Length]...)
			}
			data = data[f.Length:]
		}
	}
	if got := bytes.Join(e.Parts, nil); !bytes.Equal(got, want) {
		t.Fatalf("seed %d: txids %d to %d are not those of the log:\n%q\n%q", seed, since, last, got, want)
	}
	return 1
}

// TestStaleSegmentAfterAnEmptyOne: if a node missed a new writer's recovery but received its startLogSegment, the previous in-progress
// segment stays stale across restarts, even though last-writer-epoch already holds the new epoch.
func TestStaleSegmentAfterAnEmptyOne(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, j.StartLogSegment(w.Info(), 7, jt.Layout))
	for range 2 {
		mem = jt.Everything(mem)
		j = jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
		jt.Must(t, j.Heartbeat(withCommitted(w.Info(), 8)))
		if m, err := j.EditLogManifest(7, true); err != nil || len(m.Logs) != 1 || !m.Logs[0].Stale {
			t.Errorf("manifest = %#v, %v; want one stale segment", m, err)
		}
	}
}
