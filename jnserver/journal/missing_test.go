package journal_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestDropMissingWorksInBatches: DropMissing lists the directory without holding the journal's lock, and checks at most 500 files each time
// it takes the lock.
func TestDropMissingWorksInBatches(t *testing.T) {
	const segments, most = 1200, 500
	mem := memfs.NewMem()
	file := func(i int) string {
		return fmt.Sprintf("%s/current/%s", journalRoot, storage.FinalizedName(storage.TxID(i), storage.TxID(i)))
	}
	j := openJournal(t, newEnv(mem, noFetch))
	must(t, j.Format(formatRequest()))
	must(t, j.Close())
	for i := range segments {
		writeTo(t, mem, file(i+1), segmentFile(storage.TxID(i+1), storage.TxID(i+1)))
	}
	w := &writer{Epoch: 1}
	listed, looked, longest, missing, failing := 0, 0, 0, 0, false
	env := newEnv(memfs.Inject(mem, func(op memfs.Op) error {
		switch {
		case j == nil: // it is being opened
		case op.Kind == "readdir":
			listed++
			must(t, j.Heartbeat(w.Info())) // this would deadlock if DropMissing held the lock
		case failing && strings.HasSuffix(op.Path, "/VERSION"):
			failing = false
			return errDisk
		case op.Kind == "stat" && strings.HasSuffix(op.Path, "/in_use.lock"): // this happens each time the journal's lock is taken
			looked = 0
		case op.Kind == "stat" && strings.Contains(op.Path, "/edits_"):
			looked++
			longest = max(longest, looked)
		}
		return nil
	}), noFetch)
	env.Events = func(_ string, e journal.Event) {
		if e, ok := e.(journal.SegmentsVanished); ok {
			missing += len(e.Segments)
		}
	}
	j = nil
	j = openJournal(t, env)
	*w = *newWriter(t, j, 1)
	for i := range segments {
		must(t, mem.Rename(file(i+1), fmt.Sprint("/kept", i+1)))
	}
	failing = true
	if err := j.DropMissing(); !errors.Is(err, errDisk) {
		t.Errorf("DropMissing = %v, want the first batch's disk error", err)
	}
	listed = 0
	must(t, j.DropMissing())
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
	env := newEnv(memfs.Inject(memfs.NewMem(), f.Hook), noFetch)
	vanished := journaltest.RecordEvents[journal.SegmentsVanished](&env.Events)
	j, w := written(t, env)
	must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 4, 8), env.FS.Remove(finalizedPath)))
	f.Armed = true
	wantCause(t, j.DropMissing(), syscall.EIO)
	f.Armed = false
	wantError(t, j.StartLogSegment(w.Info(), 4, layout), javaerr.IllegalState, "is gone but this node has acknowledged txid 8")
	if in := j.Snapshot().HighestIn; len(*vanished) != 1 || in != storage.InvalidTxID {
		t.Errorf("vanished segments = %v, HighestIn = %d; want one event and no segment", *vanished, in)
	}
}
