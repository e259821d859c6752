package journal_test

import (
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs"
)

// TestAcceptOverUnreadableSegment: a recovery that would discard committed transactions is refused also where the damaged segment here
// ends before them.
func TestAcceptOverUnreadableSegment(t *testing.T) {
	for name, offset := range map[string]int64{"first frame": 8 + 13, "second frame": 8 + frameLen + 13} {
		t.Run(name, func(t *testing.T) {
			mem := vfs.NewMem()
			env := newEnv(mem, fetchBytes(segmentFile(4, 5)))
			j, w := written(t, env)
			w.Committed = 8
			must(t, j.Heartbeat(w.Info()))
			must(t, j.Close())
			flip(t, mem, inProgressPath, offset)
			j = openJournal(t, env)
			err := j.AcceptRecovery(t.Context(), newWriter(t, j, 2).Info(), journal.SegmentState{Start: 4, End: 5, InProgress: true}, "x")
			wantError(t, err, javaerr.Assertion, "would discard already-committed txn 8")
		})
	}
}

// TestPrepareCompletesAccept: an accept whose last rename failed is an error, and the next prepareRecovery completes it: recoveries
// and readers get the accepted copy, also if it is shorter, and only once it is durable.
func TestPrepareCompletesAccept(t *testing.T) {
	for name, last := range map[string]storage.TxID{"shorter": 7, "longer": 12} {
		t.Run(name, func(t *testing.T) {
			mem, fails, renamed := vfs.NewMem(), "rename", false
			j, _ := written(t, newEnv(vfs.Inject(mem, func(op vfs.Op) error {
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
				t.Errorf("the highest txid is %d although the copy is not in its place", s.Highest)
			}
			fails = "syncdir"
			w := newWriter(t, j, 3)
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
