package restore

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func noProgress(int, int) {}

func txids(first, last storage.TxID) storage.Range { return storage.Range{First: first, Last: last} }

func memTarget(fs vfs.FS) *backup.Target { return backup.NewTargetInFS(fs, "/saved") }

// A fixture consists of a fake cluster and an in-memory target.
type fixture struct {
	*testing.T
	*backup.Target
	*backuptest.Cluster
	mem *memfs.Mem
	// changePoll, if not nil, changes what each poll returns.
	changePoll func(admin.Quorum) (admin.Quorum, error)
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

// twoImages returns a fixture whose backup contains segment 1-3, image 0, segments 4-6 and 7-9, and image 7.
func twoImages(t *testing.T) *fixture {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(7, ".1. .2. .3.").wantSave("ok")
	return w
}

func (w *fixture) source() backup.Source {
	poll := func() (admin.Quorum, error) {
		q, err := w.Poll()
		if w.changePoll != nil {
			return w.changePoll(q)
		}
		return q, err
	}
	return backup.Source{Cluster: w.Admin, Journal: w.Admin.Journals[0], Poll: poll, PollAgain: w.PollAgain, Timeout: time.Minute}
}

// wantSave runs a backup. Its problems, or "ok" if there are none, must begin with prefix.
func (w *fixture) wantSave(prefix string) {
	w.Helper()
	w.Unlock()
	defer w.Lock()
	saved, err := w.Save(w.Context(), w.source(), noProgress)
	if got := cmp.Or(strings.Join(saved.Problems, "; "), "ok"); err != nil || !strings.HasPrefix(got, prefix) {
		w.Errorf("backup: %s, %v\nwant %s", got, err, prefix)
	}
}

func (w *fixture) plan(to string) (*Plan, error) {
	point, err := ParsePoint(to)
	nodetest.Must(w.T, err)
	w.Unlock()
	defer w.Lock()
	live := func() (backup.Source, error) { return w.source(), nil }
	return NewPlan(w.Context(), w.Target, "ns1", point, w.TempDir()+"/name", live, noProgress)
}
