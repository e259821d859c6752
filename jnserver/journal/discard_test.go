package journal_test

import (
	"errors"
	"syscall"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestFailedDiscardLeavesConsistentState: a discardSegments that fails partway returns the I/O error and reports each file that it set
// aside. The highest and committed txids do not exceed the remaining edits, and the call can be retried.
func TestFailedDiscardLeavesConsistentState(t *testing.T) {
	first := storage.FinalizedName(1, 3)
	for name, c := range map[string]struct {
		fault                     *jt.Fault
		start, highest, committed storage.TxID
		aside                     int
	}{
		"every rename fails": {&jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == "rename" || op.Path == jt.InProgressPath }},
			4, 8, 3, 0},
		"second rename fails":     {failingOn("rename", first), 1, 3, 0, 1},
		"last segment unreadable": {failingOn("open", first), 4, 0, 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			env := jt.NewEnv(memfs.Inject(memfs.New(), c.fault.Hook), jt.NoFetch)
			aside := jt.RecordEvents[journal.SegmentSetAside](&env.Events)
			j, _ := jt.Written(t, env)
			jt.NewWriter(t, j, 2)
			c.fault.Armed = true
			wantCause(t, j.DiscardSegments(c.start), syscall.EIO)
			if s := j.Snapshot(); s.Highest != c.highest || s.Committed != c.committed || len(*aside) != c.aside {
				t.Errorf("highest txid %d, committed %d, set aside %v", s.Highest, s.Committed, *aside)
			}
			c.fault.Armed = false
			jt.Must(t, j.DiscardSegments(c.start))
			jt.Must(t, wantValue(j.Snapshot().Highest, c.start-1, nil))
		})
	}
}

// TestDiscardAfterTheOpenSegment: an open segment that begins before the discarded txids stays open, even if it is still empty.
func TestDiscardAfterTheOpenSegment(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 9, jt.Layout), j.DiscardSegments(10)))
	w.Committed = 9
	jt.Must(t, errors.Join(j.Write(w.Info(), jt.Writes(9, 9, 10)), j.FinalizeLogSegment(w.Info(), 9, 10)))
}

// TestDiscardAfterADamagedSegment: if a discard leaves a truncated finalized segment as the last one, the highest txid comes from the
// file's name, not from its contents.
func TestDiscardAfterADamagedSegment(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Truncate(t, mem, jt.CurrentDir+storage.FinalizedName(1, 3), 8+jt.FrameLen)
	jt.Must(t, j.DiscardSegments(4))
	jt.Must(t, wantValue(j.Snapshot().Highest, 3, nil))
}
