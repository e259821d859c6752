package journal_test

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestAcceptOverUnreadableSegment: acceptRecovery refuses to discard committed transactions, even if the local segment is corrupt and its
// readable part ends before them.
func TestAcceptOverUnreadableSegment(t *testing.T) {
	for name, offset := range map[string]int64{"first frame": 8 + 13, "second frame": 8 + frameLen + 13} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.NewMem()
			env := newEnv(mem, fetchBytes(segmentFile(4, 5)))
			j, w := written(t, env)
			w.Committed = 8
			must(t, j.Heartbeat(w.Info()))
			must(t, j.Close())
			flip(t, mem, inProgressPath, offset)
			j = openJournal(t, env)
			err := j.AcceptRecovery(t.Context(), newWriter(t, j, 2).Info(), journal.SegmentState{Start: 4, End: 5, InProgress: true}, "x")
			wantError(t, err, javaerr.Assertion, "would discard already-committed txn 8")
			wantError(t, err, javaerr.Assertion, fmt.Sprint("Cannot replace segment startTxId: 4 endTxId: ", 3+offset/(8+frameLen)))
		})
	}
}

// TestPrepareCompletesAccept: if acceptRecovery fails at its last rename, the next prepareRecovery completes it. Recoveries and readers
// then get the accepted copy, even if it is shorter, but only once it is durable.
func TestPrepareCompletesAccept(t *testing.T) {
	for name, last := range map[string]storage.TxID{"shorter": 7, "longer": 12} {
		t.Run(name, func(t *testing.T) {
			mem, fails, renamed := memfs.NewMem(), "rename", false
			j, _ := written(t, newEnv(memfs.Inject(mem, func(op memfs.Op) error {
				if op.Kind == "rename" && strings.Contains(op.Path, ".epoch=2") && op.To == inProgressPath {
					renamed = fails != "rename"
					if !renamed {
						return errDisk
					}
				}
				if renamed && op.Kind == fails && strings.HasSuffix(op.Path, "/current") {
					return errDisk
				}
				return nil
			}), fetchBytes(segmentFile(4, last))))
			accept := journal.SegmentState{Start: 4, End: last, InProgress: true}
			err := j.AcceptRecovery(t.Context(), newWriter(t, j, 2).Info(), accept, "x")
			wantError(t, err, javaerr.IOException, errDisk.Error())
			if s := j.Snapshot(); s.Highest != 8 {
				t.Errorf("the highest txid is %d before the download was renamed, want 8", s.Highest)
			}
			w := newWriter(t, j, 3)
			wantCause(t, prepareError(j, w, 4), errDisk)
			fails = "syncdir"
			_, err = j.PrepareRecovery(w.Info(), 4)
			wantError(t, err, javaerr.IOException, errDisk.Error())
			checkReadable(t, "after the rename, ", j)
			fails = ""
			wantPrepared(t, j, w, accept)
			after := openJournal(t, newEnv(mem.CrashClone(nil), noFetch))
			wantPrepared(t, after, newWriter(t, after, 4), accept)
			must(t, j.FinalizeLogSegment(w.Info(), 4, last))
		})
	}
}

func accept(t *testing.T, j *journal.Journal, w *writer, first, last storage.TxID) error {
	return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: first, End: last, InProgress: true}, "x")
}

// TestAcceptFailsIfRecordCannotBeWritten: if the recovery record cannot be written, acceptRecovery fails and leaves no downloaded file
// behind.
func TestAcceptFailsIfRecordCannotBeWritten(t *testing.T) {
	mem := memfs.NewMem()
	f := &failing{Match: func(op memfs.Op) bool { return op.Kind == "writeat" && strings.Contains(op.Path, "/paxos/") }}
	j, _ := written(t, newEnv(memfs.Inject(mem, f.Hook), fetchBytes(segmentFile(4, 9))))
	w, before := newWriter(t, j, 2), names(t, mem, currentDir)
	f.Armed = true
	for _, last := range []storage.TxID{8, 9} {
		if err := accept(t, j, w, 4, last); err == nil || !slices.Equal(names(t, mem, currentDir), before) {
			t.Errorf("accept up to txid %d = %v, files %v; want an error and unchanged files", last, err, names(t, mem, currentDir))
		}
	}
}

// TestAcceptOfAFinalizedRange: acceptRecovery of an already finalized segment writes no recovery record, and deletes an old one.
func TestAcceptOfAFinalizedRange(t *testing.T) {
	mem := memfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	w := newWriter(t, j, 2)
	must(t, accept(t, j, w, 4, 8))
	record := readFrom(t, mem, currentDir+"paxos/4")
	must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	writeTo(t, mem, currentDir+"paxos/4", record)
	must(t, accept(t, j, newWriter(t, j, 3), 4, 8))
	if left := names(t, mem, currentDir+"paxos"); len(left) > 0 {
		t.Errorf("paxos/ contains %v, want it empty", left)
	}
}

// TestAcceptAgain: a later recovery replaces what an earlier one accepted, and the recovery record is ignored once the segment is
// finalized.
func TestAcceptAgain(t *testing.T) {
	mem := memfs.NewMem()
	j, _ := written(t, newEnv(mem, fetchBytes(segmentFile(4, 9))))
	must(t, accept(t, j, newWriter(t, j, 2), 4, 8))
	w := newWriter(t, j, 3)
	must(t, accept(t, j, w, 4, 9))
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || !answer.HasAccepted || answer.AcceptedIn != 3 {
		t.Errorf("%+v, %v", answer, err)
	}
	record := readFrom(t, mem, currentDir+"paxos/4")
	must(t, j.FinalizeLogSegment(w.Info(), 4, 9))
	writeTo(t, mem, currentDir+"paxos/4", record)
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || answer.HasAccepted || answer.Segment.InProgress {
		t.Errorf("%+v, %v", answer, err)
	}

	writeTo(t, mem, currentDir+"paxos/1", record)
	_, err := j.PrepareRecovery(w.Info(), 1)
	wantError(t, err, javaerr.IllegalState, " ; journal id: ns1")
	writeTo(t, mem, currentDir+"paxos/1", record[:3])
	if _, err := j.PrepareRecovery(w.Info(), 1); err == nil || javaerr.ClassOf(err) == javaerr.IllegalState {
		t.Errorf("prepareRecovery with a truncated record = %v, want a parse error", err)
	}
}

// TestAcceptOfAnEarlierSegment: the recovery of an earlier segment leaves the highest txid where it is, with a download or without.
func TestAcceptOfAnEarlierSegment(t *testing.T) {
	j, w := written(t, newEnv(memfs.NewMem(), fetchBytes(segmentFile(4, 9))))
	must(t, j.StartLogSegment(w.Info(), 10, layout))
	must(t, j.Write(w.Info(), writes(10, 10, 12)))
	w = newWriter(t, j, 2)
	for _, step := range []func() error{
		func() error { return accept(t, j, w, 4, 8) },
		func() error { return accept(t, j, w, 4, 9) },
		func() error { return j.FinalizeLogSegment(w.Info(), 4, 9) },
	} {
		must(t, step())
		if s := j.Snapshot(); s.Highest != 12 || s.HighestIn != 10 {
			t.Fatalf("the highest txid is %d in segment %d, want 12 in segment 10", s.Highest, s.HighestIn)
		}
	}
}

// TestAcceptBeforeAStartedSegment: acceptRecovery refuses an in-progress copy only if the node lacks the segment, and a later segment was
// started on this node right after the committed txid and is not finalized.
func TestAcceptBeforeAStartedSegment(t *testing.T) {
	for name, c := range map[string]struct {
		committed, started      storage.TxID
		has, finalized, refused bool
	}{
		"next segment started":     {committed: 8, started: 9, refused: true},
		"the node has the segment": {committed: 8, started: 9, has: true},
		"next segment finalized":   {committed: 8, started: 9, finalized: true},
		"no segment started":       {committed: 8},
		"same segment started":     {committed: 3, started: 4},
	} {
		j := openJournal(t, newEnv(memfs.NewMem(), fetchBytes(segmentFile(4, 8))))
		must(t, j.Format(formatRequest()))
		w := &writer{Epoch: 1, Committed: c.committed}
		must(t, j.Heartbeat(w.Info()))
		if c.has {
			must(t, errors.Join(j.StartLogSegment(w.Info(), 4, layout), j.Write(w.Info(), writes(4, 4, 8))))
		}
		if c.started > 0 {
			must(t, j.StartLogSegment(w.Info(), c.started, layout))
		}
		if c.finalized {
			must(t, errors.Join(j.Write(w.Info(), writes(9, 9, 9)), j.FinalizeLogSegment(w.Info(), 9, 9)))
		}
		if err := accept(t, j, newWriter(t, j, 2), 4, 8); (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestAcceptReplacesDamagedRecord: if the binary and text parts of a recovery record disagree, prepareRecovery fails until acceptRecovery
// replaces the record.
func TestAcceptReplacesDamagedRecord(t *testing.T) {
	mem := diskAfterAccept(t)
	change(t, mem, journalRoot+"/current/paxos/4", func(b []byte) []byte {
		return []byte(strings.Replace(string(b), "endTxId: 8", "endTxId: 9", 1))
	})
	j := openJournal(t, newEnv(mem, noFetch))
	w := newWriter(t, j, 13)
	if answer, err := j.PrepareRecovery(w.Info(), 4); err == nil {
		t.Errorf("prepareRecovery = %v, want an error", answer.Segment)
	}
	accept := journal.SegmentState{Start: 4, End: 8, InProgress: true}
	must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
	wantPrepared(t, j, w, accept)
}

// urlCheckingFetcher refuses an empty address.
type urlCheckingFetcher struct{ fetchFunc }

func (urlCheckingFetcher) CheckURL(url string) error {
	if url == "" {
		return fs.ErrInvalid
	}
	return nil
}

// TestAcceptRejectsInvalidRequests: acceptRecovery refuses a malformed URL, an invalid range, and an epoch lower than that of the existing
// recovery record.
func TestAcceptRejectsInvalidRequests(t *testing.T) {
	mem := memfs.NewMem()
	j, w := written(t, newEnv(mem, urlCheckingFetcher{noFetch}))
	wantCause(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8}, ""), fs.ErrInvalid)
	wantError(t, accept(t, j, w, 4, 3), javaerr.IllegalArgument, "bad recovery state")
	writeTo(t, mem, currentDir+"paxos/4", readFrom(t, diskAfterAccept(t), currentDir+"paxos/4"))
	wantError(t, accept(t, j, w, 4, 8), javaerr.Assertion, "out-of-order epochs")
}

// TestAcceptBeforeAnEmptySegment: an accepted copy holds the highest txid if the only later segment is empty.
func TestAcceptBeforeAnEmptySegment(t *testing.T) {
	j, w := written(t, newEnv(memfs.NewMem(), fetchBytes(segmentFile(9, 12))))
	must(t, errors.Join(j.StartLogSegment(w.Info(), 13, layout), accept(t, j, w, 9, 12)))
	must(t, wantValue(j.Snapshot().Highest, 12, nil))
}

// TestPrepareDoesNotRereadOwnFinalizedSegment: prepareRecovery does not delay a failover by reading a segment that this process has
// finalized.
func TestPrepareDoesNotRereadOwnFinalizedSegment(t *testing.T) {
	f := failingOn("open", finalizedPath)
	j, w := written(t, newEnv(memfs.Inject(memfs.NewMem(), f.Hook), noFetch))
	finalizeSegment4(t, j, w)
	f.Armed = true
	must(t, prepareError(j, w, 4))
}

// TestPrepareOfAnEmptySegment: prepareRecovery fails with the latest I/O error while it cannot read or rename an empty segment. Once the
// disk works again, it sets the file aside and succeeds.
func TestPrepareOfAnEmptySegment(t *testing.T) {
	file := currentDir + storage.InProgressName(9)
	f := &failing{}
	env := newEnv(memfs.Inject(memfs.NewMem(), f.Hook), noFetch)
	j, w := written(t, env)
	must(t, j.StartLogSegment(w.Info(), 9, layout))
	for _, kind := range []string{"readat", "open", "rename"} {
		f.Armed, f.Match = true, failingOn(kind, file).Match
		wantError(t, prepareError(j, w, 9), javaerr.IOException, kind+" "+file)
	}
	f.Armed = false
	must(t, prepareError(j, w, 9))
	if !exists(t, env.FS, file+storage.SuffixEmpty) {
		t.Error(names(t, env.FS, currentDir))
	}
}
