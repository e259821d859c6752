package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func noProgress(int, int) {}

// A fixture consists of a fake cluster and an in-memory target.
type fixture struct {
	*testing.T
	*Target
	*backuptest.Cluster
	mem *memfs.Mem

	session  *Session
	nameDirs []string
	saved    Saved // result of the last backup
}

func newFixture(t *testing.T) *fixture {
	mem := memfs.New()
	return &fixture{T: t, Target: memTarget(mem), Cluster: backuptest.NewCluster(t), mem: mem}
}

// setCluster calls [backuptest.Cluster.Set], and returns w.
func (w *fixture) setCluster(image int64, log string) *fixture {
	w.Set(image, log)
	return w
}

func memTarget(fs vfs.FS) *Target { return NewTargetInFS(fs, "/saved") }

func txids(first, last storage.TxID) storage.Range { return storage.Range{First: first, Last: last} }

func (w *fixture) source() Source {
	return Source{Cluster: w.Admin, Journal: w.Admin.Journals[0], Poll: w.Poll, Timeout: time.Minute,
		PollAgain: w.PollAgain, Session: w.session, NameDirs: w.nameDirs}
}

// save runs a backup and returns "ok", or a description of its error or problems.
func (w *fixture) save() string {
	w.Unlock()
	defer w.Lock()
	saved, err := w.Save(w.Context(), w.source(), noProgress)
	switch w.saved = saved; {
	case filestore.Refused(err):
		return "refused: " + err.Error()
	case err != nil:
		return "failed: " + err.Error()
	case len(saved.Problems) > 0:
		return strings.Join(saved.Problems, "; ")
	}
	return "ok"
}

func (w *fixture) wantSave(prefix string) {
	w.Helper()
	if got := w.save(); !strings.HasPrefix(got, prefix) {
		w.Errorf("backup: %s\nwant %s", got, prefix)
	}
}

func verify(t *testing.T, target *Target) Contents {
	c, err := target.Verify(t.Context(), "ns1", noProgress)
	nodetest.Must(t, err)
	return c
}

func (w *fixture) wantSpans(want string) {
	w.Helper()
	if c := verify(w.T, w.Target); fmt.Sprint(c.Spans) != want {
		w.Errorf("restorable: %v, want %s; problems %q", c.Spans, want, c.Problems)
	}
}

// readToRestore reads the files that a restore to txid needs, and returns the txid of the image among them.
func (w *fixture) readToRestore(txid storage.TxID) (storage.TxID, error) {
	c, err := w.Catalog(w.Context(), "ns1")
	if err != nil {
		return 0, err
	}
	for {
		entries := c.EntriesToRestore(txid)
		if entries == nil {
			return 0, fmt.Errorf("txid %d cannot be restored: %q", txid, c.Problems)
		}
		if intact, err := c.VerifyEntries(w.Context(), entries, noProgress); intact || err != nil {
			return entries[0].Last, err
		}
	}
}

func (w *fixture) wantRestorable(txid storage.TxID) {
	w.Helper()
	if _, err := w.readToRestore(txid); err != nil {
		w.Error(err)
	}
}
