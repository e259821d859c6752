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
	"gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// TestStartOverIsEmpty: starting a one-transaction segment again empties it, so the manifest and the highest txid no longer include that
// transaction.
func TestStartOverIsEmpty(t *testing.T) {
	j, w := written(t, newEnv(memfs.NewMem(), noFetch))
	must(t, j.StartLogSegment(w.Info(), 20, layout))
	must(t, j.Write(w.Info(), writes(20, 20, 20)))
	must(t, j.StartLogSegment(w.Info(), 20, layout))
	want := func(when string) {
		t.Helper()
		m, err := j.EditLogManifest(0, true)
		must(t, err)
		if m.String() != "[[1,3]] CommittedTxId: 6" || j.Snapshot().Highest != 19 {
			t.Errorf("%s: manifest %s, highest txid %d", when, m, j.Snapshot().Highest)
		}
	}
	want("started again")
	newWriter(t, j, 2)
	want("in the next epoch")
}

// TestStartOverThatFails: if starting a one-transaction segment again fails while writing the new file, the old transaction is gone, and
// the next writer can still start the segment.
func TestStartOverThatFails(t *testing.T) {
	began := false
	f := &failing{Match: func(op memfs.Op) bool {
		began = began || op.Kind == "writeat" && op.Path == inProgressPath
		return began && (op.Kind == "writeat" || op.Kind == "remove")
	}}
	j := openJournal(t, newEnv(memfs.Inject(memfs.NewMem(), f.Hook), noFetch))
	must(t, j.Format(formatRequest()))
	w := newWriter(t, j, 1)
	must(t, j.StartLogSegment(w.Info(), 4, layout))
	must(t, j.Write(w.Info(), writes(4, 4, 4)))
	f.Armed = true
	wantError(t, j.StartLogSegment(w.Info(), 4, layout), javaerr.IOException, "input/output error")
	if m, err := j.EditLogManifest(1, true); err != nil || len(m.Logs) != 0 || j.Snapshot().Highest != 3 {
		t.Errorf("manifest %v, %v, highest txid %d", m, err, j.Snapshot().Highest)
	}
	f.Armed = false
	w = newWriter(t, j, 2)
	must(t, j.StartLogSegment(w.Info(), 4, layout))
	must(t, j.Write(w.Info(), writes(4, 4, 8)))
	wantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8, InProgress: true})
}

// TestDeletedRecoveryRecordStaysDeleted: if a node is killed after startLogSegment deletes a recovery record but before it syncs the
// deletion, a power cut does not bring the record back once the next process has written the segment.
func TestDeletedRecoveryRecordStaysDeleted(t *testing.T) {
	mem := memfs.NewMem()
	f := &failing{}
	f.Match = func(op memfs.Op) bool { // simulate a kill: the sync of paxos/ and all later operations fail
		killed := op.Kind == "syncdir" && strings.HasSuffix(op.Path, "/paxos")
		if killed {
			f.Match = func(memfs.Op) bool { return true }
		}
		return killed
	}
	j := openJournal(t, newEnv(memfs.Inject(mem, f.Hook), noFetch))
	must(t, j.Format(formatRequest()))
	w := newWriter(t, j, 1)
	must(t, j.StartLogSegment(w.Info(), 4, layout))
	must(t, j.Write(w.Info(), writes(4, 4, 4)))
	w = newWriter(t, j, 2)
	must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 4, InProgress: true}, "x"))
	w = newWriter(t, j, 3)
	f.Armed = true
	wantError(t, j.StartLogSegment(w.Info(), 4, layout), javaerr.IOException, "input/output error")
	_ = j.Close()

	j = openJournal(t, newEnv(mem, noFetch))
	w = newWriter(t, j, 4)
	must(t, j.StartLogSegment(w.Info(), 4, layout))
	must(t, j.Write(w.Info(), writes(4, 4, 6)))
	j = openJournal(t, newEnv(mem.CrashClone(nil), noFetch))
	answer, err := j.PrepareRecovery(newWriter(t, j, 5).Info(), 4)
	must(t, err)
	if answer.HasAccepted || answer.Segment == nil || answer.Segment.End != 6 {
		t.Errorf("prepareRecovery = %+v with segment %v, want end 6 and no accepted recovery", answer, answer.Segment)
	}
}

// TestFinalizeEmptyRange: a segment without a transaction cannot be finalized, and stays open; Java would name it edits_4-3.
func TestFinalizeEmptyRange(t *testing.T) {
	j := openJournal(t, newEnv(memfs.NewMem(), noFetch))
	must(t, j.Format(formatRequest()))
	w := newWriter(t, j, 1)
	must(t, j.StartLogSegment(w.Info(), 4, layout))
	wantError(t, j.FinalizeLogSegment(w.Info(), 4, 3), javaerr.IllegalArgument, "Bad range to finalize: 4 to 3")
	must(t, j.Write(w.Info(), writes(4, 4, 5)))
}

// TestFinalizeShortenedFile: an open segment whose file was truncated is not finalized, because trimming the padding would extend the file
// to its expected length and fill the lost part with zeros.
func TestFinalizeShortenedFile(t *testing.T) {
	for _, size := range []int64{0, 3, editlog.HeaderLen, editlog.HeaderLen + frameLen/2, editlog.HeaderLen + 5*frameLen - 1} {
		mem := memfs.NewMem()
		j, w := written(t, newEnv(mem, noFetch))
		change(t, mem, inProgressPath, func(b []byte) []byte { return b[:size] })
		wantError(t, j.FinalizeLogSegment(w.Info(), 4, 8), javaerr.IOException, "bytes on disk but 113 were written")
		if got := len(readFrom(t, mem, inProgressPath)); got != int(size) {
			t.Errorf("the file's size changed from %d to %d bytes", size, got)
		}
		_, err := j.PrepareRecovery(newWriter(t, j, 2).Info(), 4)
		wantError(t, err, javaerr.IOException, "acknowledged txid 8")
	}
}

// TestFinalizeLostTransactions: a segment that has lost acknowledged transactions since the last newEpoch cannot be finalized, at either
// its remaining or its original end.
func TestFinalizeLostTransactions(t *testing.T) {
	mem := memfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	w := newWriter(t, j, 2)
	truncate(t, mem, inProgressPath, 8+3*frameLen)
	wantError(t, j.FinalizeLogSegment(w.Info(), 4, 6), javaerr.IOException, "acknowledged txid 8")
	wantError(t, j.FinalizeLogSegment(w.Info(), 4, 8), javaerr.IOException, "which is damaged here")
	if bad := j.Snapshot().Bad; len(bad) != 1 || !exists(t, mem, inProgressPath) {
		t.Errorf("bad segments %v, files %v", bad, names(t, mem, journalRoot+"/current"))
	}
}

// TestStartAfterUnreadableEnd: newEpoch fails while the journal cannot determine its last segment, and a segment that is started afterwards
// is not mistaken for an empty one.
func TestStartAfterUnreadableEnd(t *testing.T) {
	mem := memfs.NewMem()
	f := &failing{Match: func(op memfs.Op) bool { return op.Kind == "rename" && strings.HasSuffix(op.To, storage.SuffixEmpty) }}
	j, w := written(t, newEnv(memfs.Inject(mem, f.Hook), noFetch))
	must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	must(t, j.DoPreUpgrade())
	must(t, j.DoUpgrade(fixtureInfo))
	f.Armed = true
	if err := j.DoRollback(); err == nil {
		t.Fatal("rolled back although the empty segment cannot be set aside")
	}
	if _, _, err := j.NewEpoch(fixtureInfo, 2, "10.0.0.1"); err == nil {
		t.Fatal("an epoch was promised although the journal's end is unknown")
	}
	f.Armed = false
	w = &writer{Epoch: 2} // the other nodes elected this writer
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	must(t, j.Write(w.Info(), writes(9, 9, 12)))
	must(t, j.FinalizeLogSegment(w.Info(), 9, 12))
	if !exists(t, mem, journalRoot+"/current/"+storage.FinalizedName(9, 12)) {
		t.Error("the segment is gone")
	}
}

// TestInvalidWriterCallsAreRefused: calls that start, write or finalize a segment are validated against the journal's state on disk.
func TestInvalidWriterCallsAreRefused(t *testing.T) {
	j, w := written(t, newEnv(memfs.NewMem(), noFetch))
	wantError(t, j.Write(w.Info(), journal.Batch{Segment: 4, First: 9, Count: math.MaxInt64}), javaerr.IllegalArgument, "Bad number")
	w.Epoch++
	wantError(t, j.Write(w.Info(), writes(4, 9, 9)), javaerr.IOException, "is not the current writer epoch")
	wantError(t, j.FinalizeLogSegment(w.Info(), 4, 9), javaerr.JournalOutOfSync, "only written up to txid 8")
	wantError(t, j.FinalizeLogSegment(w.Info(), 4, 9), javaerr.JournalOutOfSync, "on disk only contains up to txid 8")
	wantError(t, j.FinalizeLogSegment(w.Info(), 1, 2), javaerr.IllegalArgument, "re-finalize")
	wantError(t, j.StartLogSegment(w.Info(), 1, layout), javaerr.IllegalState, "Already have a finalized segment")
	wantError(t, j.StartLogSegment(w.Info(), 4, layout), javaerr.IllegalState, "seems to contain valid transactions")
}

// TestSegmentZero: a segment may begin at txid 0, as on Java's node. Its header has the writer's layout version, or else that of VERSION.
func TestSegmentZero(t *testing.T) {
	for given, want := range map[int32]int32{0: layout, -64: -64} {
		mem := memfs.NewMem()
		env := newEnv(mem, noFetch)
		j := openJournal(t, env)
		must(t, j.Format(formatRequest()))
		w := newWriter(t, j, 1)
		must(t, j.Heartbeat(withCommitted(w.Info(), 0)))
		must(t, j.StartLogSegment(w.Info(), 0, given))
		must(t, j.Write(w.Info(), writes(0, 0, 0)))
		must(t, j.Close())
		if !bytes.HasPrefix(readFrom(t, mem, currentDir+storage.InProgressName(0)), editlog.AppendHeader(nil, want)) {
			t.Errorf("given layout version %d, the header is not that of %d", given, want)
		}
		if in := openJournal(t, env).Snapshot().HighestIn; in != 0 {
			t.Errorf("after a restart the highest txid is in segment %d", in)
		}
	}
}

// TestFinalizeAfterAStartOver: if the next segment was emptied by being started again, finalizing a segment makes it the one that holds the
// highest txid.
func TestFinalizeAfterAStartOver(t *testing.T) {
	j, w := written(t, newEnv(memfs.NewMem(), noFetch))
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	must(t, j.Write(w.Info(), writes(9, 9, 9)))
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	if s := j.Snapshot(); s.Highest != 8 || s.HighestIn != 4 {
		t.Errorf("the highest txid is %d in segment %d, want 8 in segment 4", s.Highest, s.HighestIn)
	}
}

// TestRefinalizeMissingSegmentDuringUpgrade: after doPreUpgrade, finalizing an already finalized segment fails if its file is gone, even
// though it is still in the segment list.
func TestRefinalizeMissingSegmentDuringUpgrade(t *testing.T) {
	mem := memfs.NewMem()
	j, w := written(t, newEnv(mem, noFetch))
	must(t, j.DoPreUpgrade())
	for _, dir := range []string{"/current/", "/previous.tmp/"} {
		_ = mem.Remove(journalRoot + dir + storage.FinalizedName(1, 3))
	}
	if err := j.FinalizeLogSegment(w.Info(), 1, 3); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// TestStartOverLostTransactions: a segment that has lost all acknowledged transactions but its first is not started again.
func TestStartOverLostTransactions(t *testing.T) {
	mem := memfs.NewMem()
	j, w := written(t, newEnv(mem, noFetch))
	truncate(t, mem, inProgressPath, 8+frameLen)
	wantError(t, j.StartLogSegment(w.Info(), 4, layout), javaerr.IllegalState, "acknowledged txid 8")
}

// TestCallsThatAbortOpenSegment: each call after which the writer must not append aborts the open segment, and emits an event with the
// reason.
func TestCallsThatAbortOpenSegment(t *testing.T) {
	var j *journal.Journal
	var w *writer
	for reason, call := range map[string]func() error{
		"the NameNode is starting segment 9": func() error { return j.StartLogSegment(w.Info(), 9, layout) },
		"recovery of segment 1":              func() error { return prepareError(j, w, 1) },
		"recovery of segment 4":              func() error { return accept(t, j, w, 4, 8) },
		"format":                             func() error { return j.Format(journal.FormatRequest{Info: fixtureInfo, Force: new(true)}) },
		"upgrade":                            func() error { return j.DoPreUpgrade() },
		"the node is stopping":               func() error { return j.Close() },
	} {
		env := newEnv(memfs.NewMem(), noFetch)
		aborted := journaltest.RecordEvents[journal.SegmentAborted](&env.Events)
		j, w = written(t, env)
		must(t, call())
		wantEvents(t, aborted, journal.SegmentAborted{First: 4, Last: 8, Reason: reason})
	}
}
