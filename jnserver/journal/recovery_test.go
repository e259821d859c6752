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
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestAcceptOverUnreadableSegment: acceptRecovery refuses to discard committed transactions, even if the local segment is corrupt and its
// readable part ends before them.
func TestAcceptOverUnreadableSegment(t *testing.T) {
	for name, offset := range map[string]int64{"first frame": 8 + 13, "second frame": 8 + jt.FrameLen + 13} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.New()
			env := jt.NewEnv(mem, jt.FetchBytes(jt.SegmentFile(4, 5)))
			j, w := jt.Written(t, env)
			w.Committed = 8
			jt.Must(t, j.Heartbeat(w.Info()))
			jt.Must(t, j.Close())
			jt.Flip(t, mem, jt.InProgressPath, offset)
			j = jt.Open(t, env)
			err := j.AcceptRecovery(t.Context(), jt.NewWriter(t, j, 2).Info(), journal.SegmentState{Start: 4, End: 5, InProgress: true}, "x")
			jt.WantError(t, err, javaerr.Assertion, "would discard already-committed txn 8")
			jt.WantError(t, err, javaerr.Assertion, fmt.Sprint("Cannot replace segment startTxId: 4 endTxId: ", 3+offset/(8+jt.FrameLen)))
		})
	}
}

// TestPrepareCompletesAccept: if acceptRecovery fails at its last rename, the next prepareRecovery completes it. Recoveries and readers
// then get the accepted copy, even if it is shorter, but only once it is durable.
func TestPrepareCompletesAccept(t *testing.T) {
	for name, last := range map[string]storage.TxID{"shorter": 7, "longer": 12} {
		t.Run(name, func(t *testing.T) {
			mem, fails, renamed := memfs.New(), "rename", false
			j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
				if op.Kind == "rename" && strings.Contains(op.Path, ".epoch=2") && op.To == jt.InProgressPath {
					renamed = fails != "rename"
					if !renamed {
						return jt.ErrDisk
					}
				}
				if renamed && op.Kind == fails && strings.HasSuffix(op.Path, "/current") {
					return jt.ErrDisk
				}
				return nil
			}), jt.FetchBytes(jt.SegmentFile(4, last))))
			accept := journal.SegmentState{Start: 4, End: last, InProgress: true}
			err := j.AcceptRecovery(t.Context(), jt.NewWriter(t, j, 2).Info(), accept, "x")
			jt.WantError(t, err, javaerr.IOException, jt.ErrDisk.Error())
			if s := j.Snapshot(); s.Highest != 8 {
				t.Errorf("the highest txid is %d before the download was renamed, want 8", s.Highest)
			}
			w := jt.NewWriter(t, j, 3)
			wantCause(t, prepareError(j, w, 4), jt.ErrDisk)
			fails = "syncdir"
			_, err = j.PrepareRecovery(w.Info(), 4)
			jt.WantError(t, err, javaerr.IOException, jt.ErrDisk.Error())
			jt.CheckReadable(t, "after the rename, ", j)
			fails = ""
			jt.WantPrepared(t, j, w, accept)
			after := jt.Open(t, jt.NewEnv(mem.CrashClone(nil), jt.NoFetch))
			jt.WantPrepared(t, after, jt.NewWriter(t, after, 4), accept)
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, last))
		})
	}
}

func accept(t *testing.T, j *journal.Journal, w *jt.Writer, first, last storage.TxID) error {
	return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: first, End: last, InProgress: true}, "x")
}

// TestAcceptFailsIfRecordCannotBeWritten: if the recovery record cannot be written, acceptRecovery fails and leaves no downloaded file
// behind.
func TestAcceptFailsIfRecordCannotBeWritten(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == "writeat" && strings.Contains(op.Path, "/paxos/") }}
	j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(mem, f.Hook), jt.FetchBytes(jt.SegmentFile(4, 9))))
	w, before := jt.NewWriter(t, j, 2), jt.Names(t, mem, jt.CurrentDir)
	f.Armed = true
	for _, last := range []storage.TxID{8, 9} {
		if err := accept(t, j, w, 4, last); err == nil || !slices.Equal(jt.Names(t, mem, jt.CurrentDir), before) {
			t.Errorf("accept up to txid %d = %v, files %v; want an error and unchanged files", last, err, jt.Names(t, mem, jt.CurrentDir))
		}
	}
}

// TestAcceptOfAFinalizedRange: acceptRecovery of an already finalized segment writes no recovery record, and deletes an old one.
func TestAcceptOfAFinalizedRange(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, accept(t, j, w, 4, 8))
	record := jt.ReadFile(t, mem, jt.CurrentDir+"paxos/4")
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.WriteFile(t, mem, jt.CurrentDir+"paxos/4", record)
	jt.Must(t, accept(t, j, jt.NewWriter(t, j, 3), 4, 8))
	if left := jt.Names(t, mem, jt.CurrentDir+"paxos"); len(left) > 0 {
		t.Errorf("paxos/ contains %v, want it empty", left)
	}
}

// TestAcceptAgain: a later recovery replaces what an earlier one accepted, and the recovery record is ignored once the segment is
// finalized.
func TestAcceptAgain(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.FetchBytes(jt.SegmentFile(4, 9))))
	jt.Must(t, accept(t, j, jt.NewWriter(t, j, 2), 4, 8))
	w := jt.NewWriter(t, j, 3)
	jt.Must(t, accept(t, j, w, 4, 9))
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || !answer.HasAccepted || answer.AcceptedIn != 3 {
		t.Errorf("%+v, %v", answer, err)
	}
	record := jt.ReadFile(t, mem, jt.CurrentDir+"paxos/4")
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 9))
	jt.WriteFile(t, mem, jt.CurrentDir+"paxos/4", record)
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || answer.HasAccepted || answer.Segment.InProgress {
		t.Errorf("%+v, %v", answer, err)
	}

	jt.WriteFile(t, mem, jt.CurrentDir+"paxos/1", record)
	_, err := j.PrepareRecovery(w.Info(), 1)
	jt.WantError(t, err, javaerr.IllegalState, " ; journal id: ns1")
	jt.WriteFile(t, mem, jt.CurrentDir+"paxos/1", record[:3])
	if _, err := j.PrepareRecovery(w.Info(), 1); err == nil || javaerr.ClassOf(err) == javaerr.IllegalState {
		t.Errorf("prepareRecovery with a truncated record = %v, want a parse error", err)
	}
}

// TestAcceptOfAnEarlierSegment: the recovery of an earlier segment leaves the highest txid where it is, with a download or without.
func TestAcceptOfAnEarlierSegment(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.FetchBytes(jt.SegmentFile(4, 9))))
	jt.Must(t, j.StartLogSegment(w.Info(), 10, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(10, 10, 12)))
	w = jt.NewWriter(t, j, 2)
	for _, step := range []func() error{
		func() error { return accept(t, j, w, 4, 8) },
		func() error { return accept(t, j, w, 4, 9) },
		func() error { return j.FinalizeLogSegment(w.Info(), 4, 9) },
	} {
		jt.Must(t, step())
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
		j := jt.Open(t, jt.NewEnv(memfs.New(), jt.FetchBytes(jt.SegmentFile(4, 8))))
		jt.Must(t, j.Format(jt.FormatRequest()))
		w := &jt.Writer{Epoch: 1, Committed: c.committed}
		jt.Must(t, j.Heartbeat(w.Info()))
		if c.has {
			jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 4, jt.Layout), j.Write(w.Info(), jt.Writes(4, 4, 8))))
		}
		if c.started > 0 {
			jt.Must(t, j.StartLogSegment(w.Info(), c.started, jt.Layout))
		}
		if c.finalized {
			jt.Must(t, errors.Join(j.Write(w.Info(), jt.Writes(9, 9, 9)), j.FinalizeLogSegment(w.Info(), 9, 9)))
		}
		if err := accept(t, j, jt.NewWriter(t, j, 2), 4, 8); (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestAcceptReplacesDamagedRecord: if the binary and text parts of a recovery record disagree, prepareRecovery fails until acceptRecovery
// replaces the record.
func TestAcceptReplacesDamagedRecord(t *testing.T) {
	mem := jt.DiskAfterAccept(t)
	jt.ModifyFile(t, mem, jt.Root+"/current/paxos/4", func(b []byte) []byte {
		return []byte(strings.Replace(string(b), "endTxId: 8", "endTxId: 9", 1))
	})
	j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	w := jt.NewWriter(t, j, 13)
	if answer, err := j.PrepareRecovery(w.Info(), 4); err == nil {
		t.Errorf("prepareRecovery = %v, want an error", answer.Segment)
	}
	accept := journal.SegmentState{Start: 4, End: 8, InProgress: true}
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
	jt.WantPrepared(t, j, w, accept)
}

// urlCheckingFetcher refuses an empty address.
type urlCheckingFetcher struct{ jt.FetchFunc }

func (urlCheckingFetcher) CheckURL(url string) error {
	if url == "" {
		return fs.ErrInvalid
	}
	return nil
}

// TestAcceptRejectsInvalidRequests: acceptRecovery refuses a malformed URL, an invalid range, and an epoch lower than that of the existing
// recovery record.
func TestAcceptRejectsInvalidRequests(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, urlCheckingFetcher{jt.NoFetch}))
	wantCause(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8}, ""), fs.ErrInvalid)
	jt.WantError(t, accept(t, j, w, 4, 3), javaerr.IllegalArgument, "bad recovery state")
	jt.WriteFile(t, mem, jt.CurrentDir+"paxos/4", jt.ReadFile(t, jt.DiskAfterAccept(t), jt.CurrentDir+"paxos/4"))
	jt.WantError(t, accept(t, j, w, 4, 8), javaerr.Assertion, "out-of-order epochs")
}

// TestAcceptBeforeAnEmptySegment: an accepted copy holds the highest txid if the only later segment is empty.
func TestAcceptBeforeAnEmptySegment(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.FetchBytes(jt.SegmentFile(9, 12))))
	jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 13, jt.Layout), accept(t, j, w, 9, 12)))
	jt.Must(t, wantValue(j.Snapshot().Highest, 12, nil))
}

// TestPrepareDoesNotRereadOwnFinalizedSegment: prepareRecovery does not delay a failover by reading a segment that this process has
// finalized.
func TestPrepareDoesNotRereadOwnFinalizedSegment(t *testing.T) {
	f := failingOn("open", jt.FinalizedPath)
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch))
	finalizeSegment4(t, j, w)
	f.Armed = true
	jt.Must(t, prepareError(j, w, 4))
}

// TestPrepareOfAnEmptySegment: prepareRecovery fails with the latest I/O error while it cannot read or rename an empty segment. Once the
// disk works again, it sets the file aside and succeeds.
func TestPrepareOfAnEmptySegment(t *testing.T) {
	file := jt.CurrentDir + storage.InProgressName(9)
	f := &jt.Fault{}
	env := jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch)
	j, w := jt.Written(t, env)
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	for _, kind := range []string{"readat", "open", "rename"} {
		f.Armed, f.Match = true, failingOn(kind, file).Match
		jt.WantError(t, prepareError(j, w, 9), javaerr.IOException, kind+" "+file)
	}
	f.Armed = false
	jt.Must(t, prepareError(j, w, 9))
	if !jt.Exists(t, env.FS, file+storage.SuffixEmpty) {
		t.Error(jt.Names(t, env.FS, jt.CurrentDir))
	}
}
