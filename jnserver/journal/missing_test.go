package journal_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestDropMissingWorksInBatches: DropMissing lists the directory without holding the journal's lock, and checks at most 500 files each time
// it takes the lock.
func TestDropMissingWorksInBatches(t *testing.T) {
	const segments, most = 1200, 500
	mem := memfs.New()
	file := func(i int) string {
		return fmt.Sprintf("%s/current/%s", jt.Root, storage.FinalizedName(storage.TxID(i), storage.TxID(i)))
	}
	j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.Format(jt.FormatRequest()))
	jt.Must(t, j.Close())
	for i := range segments {
		jt.WriteFile(t, mem, file(i+1), jt.SegmentFile(storage.TxID(i+1), storage.TxID(i+1)))
	}
	w := &jt.Writer{Epoch: 1}
	listed, looked, longest, missing, failing := 0, 0, 0, 0, false
	env := jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
		switch {
		case j == nil: // it is being opened
		case op.Kind == "readdir":
			listed++
			jt.Must(t, j.Heartbeat(w.Info())) // this would deadlock if DropMissing held the lock
		case failing && strings.HasSuffix(op.Path, "/VERSION"):
			failing = false
			return jt.ErrDisk
		case op.Kind == "stat" && strings.HasSuffix(op.Path, "/in_use.lock"): // this happens each time the journal's lock is taken
			looked = 0
		case op.Kind == "stat" && strings.Contains(op.Path, "/edits_"):
			looked++
			longest = max(longest, looked)
		}
		return nil
	}), jt.NoFetch)
	env.Events = func(_ string, e journal.Event) {
		if e, ok := e.(journal.SegmentsVanished); ok {
			missing += len(e.Segments)
		}
	}
	j = nil
	j = jt.Open(t, env)
	*w = *jt.NewWriter(t, j, 1)
	for i := range segments {
		jt.Must(t, mem.Rename(file(i+1), fmt.Sprint("/kept", i+1)))
	}
	failing = true
	if err := j.DropMissing(); !errors.Is(err, jt.ErrDisk) {
		t.Errorf("DropMissing = %v, want the first batch's disk error", err)
	}
	listed = 0
	jt.Must(t, j.DropMissing())
	if left := j.Snapshot().Segments; len(left) != 0 || missing != segments {
		t.Errorf("after removing all files, %d were reported missing and the journal still lists %v", missing, left)
	}
	if listed != 1 || longest != most {
		t.Errorf("listed the directory %d times, and checked up to %d files per batch", listed, longest)
	}
}

// TestCallFindsAMissingFile: a startLogSegment that finds the segment's file missing emits SegmentsVanished, as DropMissing does, and
// refuses to start the segment again. DropMissing itself fails if it cannot list the directory.
func TestCallFindsAMissingFile(t *testing.T) {
	f := failingOn("readdir", "/current")
	env := jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch)
	vanished := jt.RecordEvents[journal.SegmentsVanished](&env.Events)
	j, w := jt.Written(t, env)
	jt.Must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 4, 8), env.FS.Remove(jt.FinalizedPath)))
	f.Armed = true
	wantCause(t, j.DropMissing(), syscall.EIO)
	f.Armed = false
	jt.WantError(t, j.StartLogSegment(w.Info(), 4, jt.Layout), javaerr.IllegalState, "is gone but this node has acknowledged txid 8")
	if in := j.Snapshot().HighestIn; len(*vanished) != 1 || in != storage.InvalidTxID {
		t.Errorf("vanished segments = %v, HighestIn = %d; want one event and no segment", *vanished, in)
	}
}
