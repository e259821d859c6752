package jnserver_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// newFormattedNode returns a node with one formatted journal, for use in a synctest bubble.
func newFormattedNode(t *testing.T, fsys vfs.FS) (*jnserver.Node, *jnserver.Journal) {
	env := jnservertest.NewEnv(fsys, jt.NoFetch)
	env.Clock = bubbleClock{}
	n := newNode(t, jnserver.Config{Env: env, EditsDir: jt.EditsDir})
	jt.Must(t, n.FormatLikePeer("ns1", "", jt.Info))
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	return n, j
}

func healthAfterInspection(n *jnserver.Node, j *jnserver.Journal, d time.Duration) health.Journal {
	n.Inspect(j, func(task func()) { go task() })
	time.Sleep(d)
	synctest.Wait()
	return n.Health()[0]
}

func startFirstSegment(j *jnserver.Journal) error {
	return j.StartLogSegment(journal.RequestInfo{Epoch: 1, Serial: time.Now().UnixNano()}, 1, 0)
}

// TestInspect_DiskHangs: a hung disk is reported after 4 seconds, or after 20 if it blocks only a call that may be slow
// anyway. The report clears when the disk responds.
func TestInspect_DiskHangs(t *testing.T) {
	newEpoch := func(j *jnserver.Journal) error { _, _, err := j.NewEpoch(jt.Info, 9, ""); return err }
	for _, c := range []struct {
		hangs string
		call  func(*jnserver.Journal) error
		after time.Duration
	}{
		{"remove", nil, 4 * time.Second}, {"syncdata", startFirstSegment, 4 * time.Second},
		{"remove sync", newEpoch, 4 * time.Second}, {"sync", newEpoch, 20 * time.Second}, // it may read a long segment
	} {
		hangs := c.hangs
		synctest.Test(t, func(t *testing.T) {
			var frozen atomic.Bool
			thawed := make(chan struct{})
			n, j := newFormattedNode(t, memfs.Inject(memfs.New(), func(op memfs.Op) error {
				if frozen.Load() && slices.Contains(strings.Fields(hangs), op.Kind) {
					<-thawed
				}
				return nil
			}))
			format := jt.FormatRequest() // so that it votes
			format.Force = new(true)
			jt.Must(t, j.Format(format))
			frozen.Store(true)
			if c.call != nil {
				go func() { _ = c.call(j) }()
				synctest.Wait()
			}
			if text := healthAfterInspection(n, j, c.after-time.Second).DiskError; text != "" {
				t.Errorf("%s is slow: %v", hangs, text)
			}
			if text := healthAfterInspection(n, j, time.Second).DiskError; !strings.Contains(text, jt.EditsDir+"/ns1 hangs") {
				t.Errorf("%s hangs: %v", hangs, text)
			}
			close(thawed)
			if text := healthAfterInspection(n, j, 0).DiskError; text != "" {
				t.Errorf("%s has ended: %v", hangs, text)
			}
		})
	}
}

// TestInspect_Quota: an exceeded quota, which the free space does not reveal, is reported until a test write succeeds.
// The test write leaves no file behind.
func TestInspect_Quota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var quota atomic.Bool
		mem := memfs.New()
		n, j := newFormattedNode(t, memfs.Inject(mem, func(op memfs.Op) error {
			if quota.Load() && op.Kind == "writeat" {
				return syscall.EDQUOT
			}
			return nil
		}))
		quota.Store(true)
		staysFull := func() bool {
			_, full := healthAfterInspection(n, j, time.Minute).Faults.Find(fault.DiskFull)
			return full
		}
		if startFirstSegment(j) == nil || !staysFull() || !staysFull() {
			t.Fatal("not full")
		}
		quota.Store(false)
		if text := healthAfterInspection(n, j, 0).SpaceError; text != "" {
			t.Error(text)
		}
		if _, err := mem.Stat(jt.EditsDir + "/ns1/current/gojn.trial"); err == nil {
			t.Error("the trial's file is left")
		}
	})
}

// TestInspect_PurgeOverdue: a purge is overdue two days after a journal has grown beyond what NameNodes retain, even if
// the node has just restarted. A smaller journal is never overdue.
func TestInspect_PurgeOverdue(t *testing.T) {
	for _, c := range []struct {
		segments, txns storage.TxID
		overdue        bool
	}{{10_100, 2, false}, {10_600, 2, true}, {4, 900_000, false}, {7, 900_000, true}, {1, 9_000_000, false}} {
		synctest.Test(t, func(t *testing.T) {
			mem := memfs.New()
			mem.SetClock(time.Now)
			n, _ := newFormattedNode(t, mem)
			jt.Must(t, n.Close())
			for i := range c.segments {
				f, err := mem.OpenFile(jt.EditsDir+"/ns1/current/"+storage.FinalizedName(1+i*c.txns, (i+1)*c.txns), syscall.O_CREAT|syscall.O_RDWR, 0o666)
				jt.Must(t, err)
				jt.Must(t, f.Close())
			}
			for day, want := range []bool{false, false, c.overdue} {
				env := jnservertest.NewEnv(mem, jt.NoFetch)
				env.Clock = bubbleClock{}
				n := jnserver.NewNode(jnserver.Config{Env: env, EditsDir: jt.EditsDir})
				j, err := n.Journal("ns1", "")
				jt.Must(t, err)
				if got := healthAfterInspection(n, j, time.Second).PurgeOverdue; got != want {
					t.Errorf("%+v, day %d: %t", c, day, got)
				}
				jt.Must(t, n.Close())
				time.Sleep(24 * time.Hour)
			}
		})
	}
}
