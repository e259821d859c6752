package journal_test

import (
	"bytes"
	"errors"
	"io/fs"
	"math"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// TestStartOverIsEmpty: starting a one-transaction segment again empties it, so the manifest and the highest txid no longer include that
// transaction.
func TestStartOverIsEmpty(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, j.StartLogSegment(w.Info(), 20, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(20, 20, 20)))
	jt.Must(t, j.StartLogSegment(w.Info(), 20, jt.Layout))
	want := func(when string) {
		t.Helper()
		m, err := j.EditLogManifest(0, true)
		jt.Must(t, err)
		if m.String() != "[[1,3]] CommittedTxId: 6" || j.Snapshot().Highest != 19 {
			t.Errorf("%s: manifest %s, highest txid %d", when, m, j.Snapshot().Highest)
		}
	}
	want("started again")
	jt.NewWriter(t, j, 2)
	want("in the next epoch")
}

// TestStartOverThatFails: if starting a one-transaction segment again fails while writing the new file, the old transaction is gone, and
// the next writer can still start the segment.
func TestStartOverThatFails(t *testing.T) {
	began := false
	f := &jt.Fault{Match: func(op memfs.Op) bool {
		began = began || op.Kind == "writeat" && op.Path == jt.InProgressPath
		return began && (op.Kind == "writeat" || op.Kind == "remove")
	}}
	j := jt.Open(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 1)
	jt.Must(t, j.StartLogSegment(w.Info(), 4, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 4, 4)))
	f.Armed = true
	jt.WantError(t, j.StartLogSegment(w.Info(), 4, jt.Layout), javaerr.IOException, "input/output error")
	if m, err := j.EditLogManifest(1, true); err != nil || len(m.Logs) != 0 || j.Snapshot().Highest != 3 {
		t.Errorf("manifest %v, %v, highest txid %d", m, err, j.Snapshot().Highest)
	}
	f.Armed = false
	w = jt.NewWriter(t, j, 2)
	jt.Must(t, j.StartLogSegment(w.Info(), 4, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 4, 8)))
	jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8, InProgress: true})
}

// TestDeletedRecoveryRecordStaysDeleted: if a node is killed after startLogSegment deletes a recovery record but before it syncs the
// deletion, a power cut does not bring the record back once the next process has written the segment.
func TestDeletedRecoveryRecordStaysDeleted(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{}
	f.Match = func(op memfs.Op) bool { // simulate a kill: the sync of paxos/ and all later operations fail
		killed := op.Kind == "syncdir" && strings.HasSuffix(op.Path, "/paxos")
		if killed {
			f.Match = func(memfs.Op) bool { return true }
		}
		return killed
	}
	j := jt.Open(t, jt.NewEnv(memfs.Inject(mem, f.Hook), jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 1)
	jt.Must(t, j.StartLogSegment(w.Info(), 4, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 4, 4)))
	w = jt.NewWriter(t, j, 2)
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 4, InProgress: true}, "x"))
	w = jt.NewWriter(t, j, 3)
	f.Armed = true
	jt.WantError(t, j.StartLogSegment(w.Info(), 4, jt.Layout), javaerr.IOException, "input/output error")
	_ = j.Close()

	j = jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	w = jt.NewWriter(t, j, 4)
	jt.Must(t, j.StartLogSegment(w.Info(), 4, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 4, 6)))
	j = jt.Open(t, jt.NewEnv(mem.CrashClone(nil), jt.NoFetch))
	answer, err := j.PrepareRecovery(jt.NewWriter(t, j, 5).Info(), 4)
	jt.Must(t, err)
	if answer.HasAccepted || answer.Segment == nil || answer.Segment.End != 6 {
		t.Errorf("prepareRecovery = %+v with segment %v, want end 6 and no accepted recovery", answer, answer.Segment)
	}
}

// TestFinalizeEmptyRange: a segment without a transaction cannot be finalized, and stays open; Java would name it edits_4-3.
func TestFinalizeEmptyRange(t *testing.T) {
	j := jt.Open(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 1)
	jt.Must(t, j.StartLogSegment(w.Info(), 4, jt.Layout))
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 3), javaerr.IllegalArgument, "Bad range to finalize: 4 to 3")
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 4, 5)))
}

// TestFinalizeShortenedFile: an open segment whose file was truncated is not finalized, because trimming the padding would extend the file
// to its expected length and fill the lost part with zeros.
func TestFinalizeShortenedFile(t *testing.T) {
	for _, size := range []int64{0, 3, editlog.HeaderLen, editlog.HeaderLen + jt.FrameLen/2, editlog.HeaderLen + 5*jt.FrameLen - 1} {
		mem := memfs.New()
		j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
		jt.ModifyFile(t, mem, jt.InProgressPath, func(b []byte) []byte { return b[:size] })
		jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 8), javaerr.IOException, "bytes on disk but 113 were written")
		if got := len(jt.ReadFile(t, mem, jt.InProgressPath)); got != int(size) {
			t.Errorf("the file's size changed from %d to %d bytes", size, got)
		}
		_, err := j.PrepareRecovery(jt.NewWriter(t, j, 2).Info(), 4)
		jt.WantError(t, err, javaerr.IOException, "acknowledged txid 8")
	}
}

// TestFinalizeLostTransactions: a segment that has lost acknowledged transactions since the last newEpoch cannot be finalized, at either
// its remaining or its original end.
func TestFinalizeLostTransactions(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	w := jt.NewWriter(t, j, 2)
	jt.Truncate(t, mem, jt.InProgressPath, 8+3*jt.FrameLen)
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 6), javaerr.IOException, "acknowledged txid 8")
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 8), javaerr.IOException, "which is damaged here")
	if bad := j.Snapshot().Bad; len(bad) != 1 || !jt.Exists(t, mem, jt.InProgressPath) {
		t.Errorf("bad segments %v, files %v", bad, jt.Names(t, mem, jt.Root+"/current"))
	}
}

// TestStartAfterUnreadableEnd: newEpoch fails while the journal cannot determine its last segment, and a segment that is started afterwards
// is not mistaken for an empty one.
func TestStartAfterUnreadableEnd(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == "rename" && strings.HasSuffix(op.To, storage.SuffixEmpty) }}
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(mem, f.Hook), jt.NoFetch))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.DoPreUpgrade())
	jt.Must(t, j.DoUpgrade(jt.Info))
	f.Armed = true
	if err := j.DoRollback(); err == nil {
		t.Fatal("rolled back although the empty segment cannot be set aside")
	}
	if _, _, err := j.NewEpoch(jt.Info, 2, "10.0.0.1"); err == nil {
		t.Fatal("an epoch was promised although the journal's end is unknown")
	}
	f.Armed = false
	w = &jt.Writer{Epoch: 2} // the other nodes elected this writer
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 12)))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
	if !jt.Exists(t, mem, jt.Root+"/current/"+storage.FinalizedName(9, 12)) {
		t.Error("the segment is gone")
	}
}

// TestInvalidWriterCallsAreRefused: calls that start, write or finalize a segment are validated against the journal's state on disk.
func TestInvalidWriterCallsAreRefused(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.WantError(t, j.Write(w.Info(), journal.Batch{Segment: 4, First: 9, Count: math.MaxInt64}), javaerr.IllegalArgument, "Bad number")
	w.Epoch++
	jt.WantError(t, j.Write(w.Info(), jt.Writes(4, 9, 9)), javaerr.IOException, "is not the current writer epoch")
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 9), javaerr.JournalOutOfSync, "only written up to txid 8")
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 4, 9), javaerr.JournalOutOfSync, "on disk only contains up to txid 8")
	jt.WantError(t, j.FinalizeLogSegment(w.Info(), 1, 2), javaerr.IllegalArgument, "re-finalize")
	jt.WantError(t, j.StartLogSegment(w.Info(), 1, jt.Layout), javaerr.IllegalState, "Already have a finalized segment")
	jt.WantError(t, j.StartLogSegment(w.Info(), 4, jt.Layout), javaerr.IllegalState, "seems to contain valid transactions")
}

// TestSegmentZero: a segment may begin at txid 0, as on Java's node. Its header has the writer's layout version, or else that of VERSION.
func TestSegmentZero(t *testing.T) {
	for given, want := range map[int32]int32{0: jt.Layout, -64: -64} {
		mem := memfs.New()
		env := jt.NewEnv(mem, jt.NoFetch)
		j := jt.Open(t, env)
		jt.Must(t, j.Format(jt.FormatRequest()))
		w := jt.NewWriter(t, j, 1)
		jt.Must(t, j.Heartbeat(withCommitted(w.Info(), 0)))
		jt.Must(t, j.StartLogSegment(w.Info(), 0, given))
		jt.Must(t, j.Write(w.Info(), jt.Writes(0, 0, 0)))
		jt.Must(t, j.Close())
		if !bytes.HasPrefix(jt.ReadFile(t, mem, jt.CurrentDir+storage.InProgressName(0)), editlog.AppendHeader(nil, want)) {
			t.Errorf("given layout version %d, the header is not that of %d", given, want)
		}
		if in := jt.Open(t, env).Snapshot().HighestIn; in != 0 {
			t.Errorf("after a restart the highest txid is in segment %d", in)
		}
	}
}

// TestFinalizeAfterAStartOver: if the next segment was emptied by being started again, finalizing a segment makes it the one that holds the
// highest txid.
func TestFinalizeAfterAStartOver(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 9)))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	if s := j.Snapshot(); s.Highest != 8 || s.HighestIn != 4 {
		t.Errorf("the highest txid is %d in segment %d, want 8 in segment 4", s.Highest, s.HighestIn)
	}
}

// TestRefinalizeMissingSegmentDuringUpgrade: after doPreUpgrade, finalizing an already finalized segment fails if its file is gone, even
// though it is still in the segment list.
func TestRefinalizeMissingSegmentDuringUpgrade(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.DoPreUpgrade())
	for _, dir := range []string{"/current/", "/previous.tmp/"} {
		_ = mem.Remove(jt.Root + dir + storage.FinalizedName(1, 3))
	}
	if err := j.FinalizeLogSegment(w.Info(), 1, 3); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// TestStartOverLostTransactions: a segment that has lost all acknowledged transactions but its first is not started again.
func TestStartOverLostTransactions(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Truncate(t, mem, jt.InProgressPath, 8+jt.FrameLen)
	jt.WantError(t, j.StartLogSegment(w.Info(), 4, jt.Layout), javaerr.IllegalState, "acknowledged txid 8")
}

// TestCallsThatAbortOpenSegment: each call after which the writer must not append aborts the open segment, and emits an event with the
// reason.
func TestCallsThatAbortOpenSegment(t *testing.T) {
	var j *journal.Journal
	var w *jt.Writer
	for reason, call := range map[string]func() error{
		"the NameNode is starting segment 9": func() error { return j.StartLogSegment(w.Info(), 9, jt.Layout) },
		"recovery of segment 1":              func() error { return prepareError(j, w, 1) },
		"recovery of segment 4":              func() error { return accept(t, j, w, 4, 8) },
		"format":                             func() error { return j.Format(journal.FormatRequest{Info: jt.Info, Force: new(true)}) },
		"upgrade":                            func() error { return j.DoPreUpgrade() },
		"the node is stopping":               func() error { return j.Close() },
	} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		aborted := jt.RecordEvents[journal.SegmentAborted](&env.Events)
		j, w = jt.Written(t, env)
		jt.Must(t, call())
		wantEvents(t, aborted, journal.SegmentAborted{First: 4, Last: 8, Reason: reason})
	}
}
