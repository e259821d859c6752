package journal_test

import (
	"syscall"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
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
					scan, err := jt.ReadSegment(t, j, first)
					if err == nil && scan.HasTxns() && scan.End > answered {
						t.Errorf("before %s a reader sees txid %d, but only %d is acknowledged", when, scan.End, answered)
					}
					if err == nil && scan.HasTxns() {
						looked++
					}
				}
			}
			fs := memfs.Inject(memfs.New(), func(op memfs.Op) error {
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
			env := jt.NewEnv(fs, jt.NoFetch)
			env.SyncedWrites = synced
			opened, w := jt.Written(t, env)
			answered = 8
			j = opened
			write := func(last storage.TxID) {
				t.Helper()
				jt.Must(t, j.Write(w.Info(), jt.Writes(4, answered+1, last)))
				answered = last
				if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != last {
					t.Errorf("txid %d is acknowledged, but a reader sees %d, %v", last, scan.End, err)
				}
			}
			write(9)
			w.Committed = 12
			write(12) // lagging: not synced, and visible
			write(13)
			fail = "writeat"
			if err := j.Write(w.Info(), jt.Writes(4, 14, 15)); err == nil {
				t.Fatal("a failed write was acknowledged")
			}
			fail = ""
			if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 13 {
				t.Errorf("after a failed write a reader sees %d, %v", scan.End, err)
			}
			w = jt.NewWriter(t, j, w.Epoch+1)
			if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 13 {
				t.Errorf("in the next epoch a reader sees %d, %v", scan.End, err)
			}
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 13))
			// Readers of a segment that is started again get nothing of the new file.
			jt.Must(t, j.StartLogSegment(w.Info(), 20, jt.Layout))
			jt.Must(t, j.Write(w.Info(), jt.Writes(20, 20, 20)))
			answered = 20
			jt.Must(t, j.StartLogSegment(w.Info(), 20, jt.Layout))
			answered = 13
			jt.Must(t, j.Write(w.Info(), jt.Writes(20, 20, 20)))
			answered = 20
			if looked < 20 {
				t.Errorf("only %d segments were read, too few for a meaningful test", looked)
			}
		})
	}
}

// TestClosedJournalReadsNoEpoch: an unreadable epoch is not read again after Close, when another process may have the directory.
func TestClosedJournalReadsNoEpoch(t *testing.T) {
	mem := jt.DiskAfterAccept(t)
	jt.WriteFile(t, mem, jt.CurrentDir+storage.PromisedName, []byte("bad"))
	j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.Close())
	_, err := j.LastPromisedEpoch()
	wantCause(t, err, journal.ErrClosed)
}

// TestDownloadIsUrgentInATakeover: a download is urgent from a NameNode's election until its first segment.
func TestDownloadIsUrgentInATakeover(t *testing.T) {
	j, w := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	want := func(urgent bool) {
		t.Helper()
		r, err := j.OpenSegment(1, false)
		jt.Must(t, err)
		if jt.Must(t, r.File.Close()); r.Urgent != urgent {
			t.Errorf("urgent: %t", r.Urgent)
		}
	}
	want(false)
	w = jt.NewWriter(t, j, w.Epoch+1)
	want(true)
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	want(false)
}
