package journal_test

import (
	"errors"
	"syscall"
	"testing"

	"gojn/internal/core/journal"
	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// TestDiscardShowsWhatIsLeft: a discard reports each file that it has set aside, and each fault. Also after a fault the highest and the
// committed txid are not beyond what is left, and the call can be repeated.
func TestDiscardShowsWhatIsLeft(t *testing.T) {
	first := storage.FinalizedName(1, 3)
	for name, c := range map[string]struct {
		fault                     *failing
		start, highest, committed storage.TxID
		aside                     int
	}{
		"nothing can be done":    {&failing{Match: func(op vfs.Op) bool { return op.Kind == "rename" || op.Path == inProgressPath }}, 4, 8, 3, 0},
		"one of two is renamed":  {failingOn("rename", first), 1, 3, 0, 1},
		"the new end is unknown": {failingOn("open", first), 4, 0, 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			env := newEnv(vfs.Inject(vfs.NewMem(), c.fault.Hook), noFetch)
			aside := coretest.RecordEvents[journal.SegmentSetAside](&env.Events)
			j, _ := written(t, env)
			newWriter(t, j, 2)
			c.fault.Armed = true
			wantCause(t, j.DiscardSegments(c.start), syscall.EIO)
			if s := j.Snapshot(); s.Highest != c.highest || s.Committed != c.committed || len(*aside) != c.aside {
				t.Errorf("highest txid %d, committed %d, set aside %v", s.Highest, s.Committed, *aside)
			}
			c.fault.Armed = false
			must(t, j.DiscardSegments(c.start))
			must(t, wantValue(j.Snapshot().Highest, c.start-1, nil))
		})
	}
}

// TestDiscardAfterTheOpenSegment: an open segment that begins before the discarded txids stays open, even if it is still empty.
func TestDiscardAfterTheOpenSegment(t *testing.T) {
	j, w := written(t, newEnv(vfs.NewMem(), noFetch))
	must(t, errors.Join(j.StartLogSegment(w.Info(), 9, layout), j.DiscardSegments(10)))
	w.Committed = 9
	must(t, errors.Join(j.Write(w.Info(), writes(9, 9, 10)), j.FinalizeLogSegment(w.Info(), 9, 10)))
}

// TestDiscardAfterADamagedSegment: the log ends where the name of its last finalized segment says, whatever can be read of the file.
func TestDiscardAfterADamagedSegment(t *testing.T) {
	mem := vfs.NewMem()
	j, _ := written(t, newEnv(mem, noFetch))
	cut(t, mem, currentDir+storage.FinalizedName(1, 3), 8+frameLen)
	must(t, j.DiscardSegments(4))
	must(t, wantValue(j.Snapshot().Highest, 3, nil))
}
