package jnserver_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestReadersNeverWait: while a call is blocked on the disk or on a download, the journal can still be read and other
// journals can still be written.
func TestReadersNeverWait(t *testing.T) {
	for name, hang := range map[string]func(t *testing.T, j *jnserver.Journal, w *jt.Writer) error{
		"write": func(_ *testing.T, j *jnserver.Journal, w *jt.Writer) error {
			return j.Write(w.Info(), jt.Writes(4, 9, 10))
		},
		"fetch": func(t *testing.T, j *jnserver.Journal, w *jt.Writer) error {
			return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 9, InProgress: true}, "x")
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := jt.NewGate()
			fetch := jt.FetchFunc(func(ctx context.Context, url string, dst io.Writer) (int64, error) {
				g.Pass()
				return jt.FetchBytes(jt.SegmentFile(4, 9))(ctx, url, dst)
			})
			fsys := memfs.Inject(memfs.New(), func(op memfs.Op) error {
				if name == "write" && op.Kind == "syncdata" && strings.HasPrefix(op.Path, jt.Root) {
					g.Pass()
				}
				return nil
			})
			n := newNode(t, newConfig(fsys, fetch))
			for _, jid := range []string{"ns1", "ns2"} {
				c := nameNode(t, newClient(t, n), jid)
				for _, answer := range []string{c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 3),
					c.finalize(1, 1, 3), c.start(1, 4), c.edits(c.info(1, 3), 4, 4, 8)} {
					if !strings.HasPrefix(answer, "OK") {
						t.Fatal(answer)
					}
				}
			}
			j, err := n.Journal("ns1", "")
			jt.Must(t, err)
			other, err := n.Journal("ns2", "")
			jt.Must(t, err)
			w := &jt.Writer{Epoch: 1, Serial: 100}
			before := *j.Snapshot()
			g.Armed.Store(true)
			done := make(chan error, 1)
			go func() { done <- hang(t, j, w) }()
			select {
			case <-g.Arrived:
			case err := <-done:
				g.Armed.Store(false)
				t.Fatalf("nothing was waited for: %v", err)
			}

			var readers sync.WaitGroup
			for range 4 {
				readers.Go(func() {
					epoch, err := j.LastPromisedEpoch()
					if err != nil || epoch != 1 {
						t.Errorf("state %d %v", epoch, err)
					}
					m, err := j.EditLogManifest(1, true)
					if err != nil || m.String() != "[[1,3], [4,8]] CommittedTxId: 3" {
						t.Errorf("manifest %s %v", m, err)
					}
					if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 8 {
						t.Errorf("segment 4 ends at %d, %v", scan.End, err)
					}
					if beans := n.Beans(jnserver.NodeInfo{}); len(beans) != 3 {
						t.Errorf("%d beans", len(beans))
					}
					if h := n.Health(); len(h) != 2 {
						t.Errorf("health %v", h)
					}
					if got := j.Snapshot(); got.Highest != before.Highest || got.Writing != before.Writing {
						t.Errorf("snapshot %+v", got)
					}
				})
			}
			readers.Wait()
			jt.Must(t, other.Write((&jt.Writer{Epoch: 1, Serial: 200}).Info(), jt.Writes(4, 9, 10)))
			jt.Must(t, other.Heartbeat((&jt.Writer{Epoch: 1, Serial: 300}).Info()))
			close(g.Open)
			jt.Must(t, <-done)
		})
	}
}

// TestManifestDuringWrites: during writes, a manifest lists only transactions that can be read from the segment file.
func TestManifestDuringWrites(t *testing.T) {
	j, w := jnservertest.Written(t, jnservertest.NewEnv(memfs.New(), jt.NoFetch))
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			last := storage.TxID(0)
			for {
				m, err := j.EditLogManifest(1, true)
				if err != nil || len(m.Logs) == 0 {
					t.Errorf("manifest %s %v", m, err)
					return
				}
				end := m.Logs[len(m.Logs)-1]
				if end.Last < last {
					t.Errorf("the manifest went back from %d to %d", last, end.Last)
				}
				last = end.Last
				if scan, err := jt.ReadSegment(t, j, end.First); err != nil || scan.End < end.Last {
					t.Errorf("the manifest promises %s, the segment ends at %d, %v", end, scan.End, err)
					return
				}
				select {
				case <-stop:
					return
				default:
				}
			}
		})
	}
	first := storage.TxID(4)
	for tx := storage.TxID(9); tx < 150; tx++ {
		jt.Must(t, j.Write(w.Info(), jt.Writes(first, tx, tx)))
		w.Committed = tx
		if tx%20 == 0 {
			jt.Must(t, j.FinalizeLogSegment(w.Info(), first, tx))
			first = tx + 1
			jt.Must(t, j.StartLogSegment(w.Info(), first, jt.Layout))
		}
	}
	close(stop)
	readers.Wait()
}

// TestNodeClose: Close closes all journals, including one that is being opened, releases the locks, and refuses later
// calls.
func TestNodeClose(t *testing.T) {
	mem := memfs.New()
	for _, jid := range []string{"ns1", "ns2", "ns3"} {
		jnservertest.CopyFixture(t, mem, "3.4.2", jt.EditsDir+"/"+jid+"/current")
	}
	g := jt.NewGate()
	n := newNode(t, newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "lock" && strings.Contains(op.Path, "ns3") {
			g.Pass()
		}
		return nil
	}), jt.NoFetch))
	for _, jid := range []string{"ns1", "ns2"} {
		if _, err := n.Journal(jid, ""); err != nil {
			t.Fatal(err)
		}
	}
	g.Armed.Store(true)
	late := make(chan error, 1)
	go func() {
		_, err := n.Journal("ns3", "")
		late <- err
	}()
	<-g.Arrived
	jt.Must(t, n.Close())
	close(g.Open)
	if err := <-late; err == nil {
		t.Error("a journal was opened after Close")
	}
	if _, err := n.Journal("ns1", ""); err == nil || !strings.Contains(err.Error(), "stopping") {
		t.Errorf("a journal after Close: %v", err)
	}
	jt.Must(t, n.Close())
	next := newNode(t, newConfig(mem, jt.NoFetch))
	for _, jid := range []string{"ns1", "ns2", "ns3"} {
		if _, err := next.Journal(jid, ""); err != nil {
			t.Errorf("the next process: %v", err)
		}
	}
}

// TestConcurrentJournals: several clients can use several journals concurrently.
func TestConcurrentJournals(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	client := newClient(t, n)
	var clients sync.WaitGroup
	for i := range 6 {
		clients.Go(func() {
			c := nameNode(t, client, fmt.Sprint("ns", i%3))
			_ = c.format(i%2 == 0, nil)
			epoch := uint64(i + 1)
			_ = c.newEpoch(epoch, nil)
			_ = c.start(epoch, 1)
			for tx := range uint64(20) {
				_ = c.edits(c.info(epoch, -1), 1, tx+1, tx+1)
				_ = c.manifest(1, true)
				_ = c.isFormatted()
				_ = n.Beans(jnserver.NodeInfo{})
				_ = n.Health()
			}
		})
	}
	clients.Wait()
	if got := len(n.Journals()); got != 3 {
		t.Errorf("%d journals", got)
	}
	for _, j := range n.Journals() {
		jt.CheckReadable(t, j.ID()+": ", j)
	}
}
