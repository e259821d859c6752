package journal_test

import (
	"syscall"
	"testing"

	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestReadersSeeOnlyAcknowledgedEdits: /getJournal sends only the acknowledged part of an open segment, which is either durable on this
// node or known to be committed (HDFS-17710).
func TestReadersSeeOnlyAcknowledgedEdits(t *testing.T) {
	for name, synced := range map[string]bool{"fdatasync": false, "O_DSYNC": true} {
		t.Run(name, func(t *testing.T) {
			var (
				j        *journal.Journal
				fail     string // the kind of operation that fails on the segment
				answered storage.TxID
				within   bool
				looked   int
			)
			look := func(when string) {
				for _, first := range []storage.TxID{4, 20} {
					scan, err := readSegment(t, j, first)
					if err == nil && scan.HasTxns() && scan.End > answered {
						t.Errorf("before %s a reader sees txid %d, but only %d is acknowledged", when, scan.End, answered)
					}
					if err == nil && scan.HasTxns() {
						looked++
					}
				}
			}
			fs := memfs.Inject(memfs.NewMem(), func(op memfs.Op) error {
				if j == nil || within {
					return nil
				}
				within = true
				look(op.Kind)
				within = false
				if op.Kind == fail {
					return syscall.EIO
				}
				return nil
			})
			env := newEnv(fs, noFetch)
			env.SyncedWrites = synced
			opened, w := written(t, env)
			answered = 8
			j = opened
			write := func(last storage.TxID) {
				t.Helper()
				must(t, j.Write(w.Info(), writes(4, answered+1, last)))
				answered = last
				if scan, err := readSegment(t, j, 4); err != nil || scan.End != last {
					t.Errorf("txid %d is acknowledged, but a reader sees %d, %v", last, scan.End, err)
				}
			}
			write(9)
			w.Committed = 12
			write(12) // lagging: not synced, and visible
			write(13)
			fail = "writeat"
			if err := j.Write(w.Info(), writes(4, 14, 15)); err == nil {
				t.Fatal("a failed write was acknowledged")
			}
			fail = ""
			if scan, err := readSegment(t, j, 4); err != nil || scan.End != 13 {
				t.Errorf("after a failed write a reader sees %d, %v", scan.End, err)
			}
			w = newWriter(t, j, w.Epoch+1)
			if scan, err := readSegment(t, j, 4); err != nil || scan.End != 13 {
				t.Errorf("in the next epoch a reader sees %d, %v", scan.End, err)
			}
			must(t, j.FinalizeLogSegment(w.Info(), 4, 13))
			// Readers of a segment that is started again get nothing of the new file.
			must(t, j.StartLogSegment(w.Info(), 20, layout))
			must(t, j.Write(w.Info(), writes(20, 20, 20)))
			answered = 20
			must(t, j.StartLogSegment(w.Info(), 20, layout))
			answered = 13
			must(t, j.Write(w.Info(), writes(20, 20, 20)))
			answered = 20
			if looked < 20 {
				t.Errorf("only %d segments were read, too few for a meaningful test", looked)
			}
		})
	}
}

// TestClosedJournalReadsNoEpoch: an unreadable epoch is not read again after Close, when another process may have the directory.
func TestClosedJournalReadsNoEpoch(t *testing.T) {
	mem := diskAfterAccept(t)
	writeTo(t, mem, currentDir+storage.PromisedName, []byte("bad"))
	j := openJournal(t, newEnv(mem, noFetch))
	must(t, j.Close())
	_, err := j.LastPromisedEpoch()
	wantCause(t, err, journal.ErrClosed)
}
