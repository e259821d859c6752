package syncer_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// openJournals opens the journals ns1 to ns3, and formats those that are new.
func (b *testNode) openJournals() (all []*jnserver.Journal) {
	for _, jid := range []string{"ns1", "ns2", "ns3"} {
		b.must(b.mem.MkdirAll("/data/jn/"+jid, 0o755))
		j, err := b.node.Journal(jid, "")
		b.must(err)
		if !j.Snapshot().Formatted() {
			b.must(j.FormatLikePeer(info))
		}
		all = append(all, j)
	}
	return all
}

// restartedNode returns a node whose three journals have the segments of c, and have yet to compare them. Its syncer is not running.
func restartedNode(t *testing.T, c *fakeCluster) *testNode {
	b := newTestNode(t, c, nil)
	b.openJournals()
	b.start()
	advanceTime(time.Minute)
	b.stop()
	c.peakDownloads = 0
	b = newTestNodeOn(t, b.mem, c, func(cfg *syncer.Config) { cfg.NoFetch = true })
	b.openJournals()
	return b
}

// stillComparing returns the number of journals that have not matched every peer yet.
func (b *testNode) stillComparing() (n int) {
	for _, j := range b.node.Journals() {
		due, err := storage.Uncompared(j.View())
		b.must(err)
		n += len(due)
	}
	return n
}

// TestComparisonsTakeTurns: all journals together read one copy at a time, at 8 MiB a second. A copy that takes long to read keeps
// its turn.
func TestComparisonsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(100).add(1, 2).segments[1] = segmentOf(1, "body", strings.Repeat("x", 48<<20))
		b := restartedNode(t, c).start()
		const needed = 3 * 2 * 6 * time.Second // journals, copies, and the time for a copy
		if advanceTime(needed - time.Second); b.stillComparing() == 0 {
			t.Error("the comparisons were too fast")
		}
		if advanceTime(3 * time.Second); b.stillComparing() != 0 || c.peakDownloads != 1 {
			t.Errorf("%d journals are not done, and %d downloads ran concurrently", b.stillComparing(), c.peakDownloads)
		}
	})
}

// TestStuckComparison: a comparison that waits for a peer or for its journal's disk does not block the other journals.
func TestStuckComparison(t *testing.T) {
	for _, stuckOn := range []string{"peer", "open", "readat"} {
		t.Run(stuckOn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{}
				c.addPeer(100).add(1, 3)
				b := restartedNode(t, c)
				var stuck atomic.Bool
				healed := make(chan struct{})
				hangOnce := func(on string) {
					if on == stuckOn && !stuck.Swap(true) {
						<-healed
					}
				}
				c.onDownload = func(*fakePeer, storage.TxID) { hangOnce("peer") }
				b.hook = func(op memfs.Op) error {
					if strings.Contains(op.Path, "/current/edits_0") {
						hangOnce(op.Kind)
					}
					return nil
				}
				b.start()
				if advanceTime(10 * time.Second); b.stillComparing() != 1 {
					t.Errorf("%d journals are not done, want only the stuck one", b.stillComparing())
				}
				close(healed)
				if advanceTime(time.Second); b.stillComparing() != 0 {
					t.Error("the stuck comparison has not resumed")
				}
			})
		})
	}
}

// TestRollbackDuringComparison: a local segment that was discarded while its comparison waited for the peer's copy is no conflict.
func TestRollbackDuringComparison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(100).setLog("1-3 4-6")
		b := newTestNodeOn(t, stoppedNodeWith(t, "1-3 4-6x"), c, func(cfg *syncer.Config) { cfg.NoFetch = true })
		c.onDownload = func(*fakePeer, storage.TxID) { time.Sleep(2 * time.Second) }
		b.start()
		advanceTime(1500 * time.Millisecond)
		b.must(b.j.DiscardSegments(4))
		if advanceTime(10 * time.Second); b.conflicts() != "" || len(c.downloads()) == 0 {
			t.Errorf("conflicts %q after the downloads %q", b.conflicts(), c.downloads())
		}
	})
}

// TestFetchesTakeTurns: all journals together download one segment at a time from each peer.
func TestFetchesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).addMany(10)
		c.addPeer(900).addMany(10)
		c.onDownload = func(*fakePeer, storage.TxID) { time.Sleep(time.Second) }
		b := newTestNode(t, c, nil)
		all := b.openJournals()
		b.start()
		advanceTime(time.Minute)
		if got := segmentCounts(all); got != "[10 10 10]" || c.peakDownloads != 2 {
			t.Errorf("the journals have %s segments, and %d downloads ran concurrently", got, c.peakDownloads)
		}
	})
}

// TestFetchesPassHungPeer: downloads that hang until their timeout delay the other downloads, but do not time out one after another.
func TestFetchesPassHungPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		hung := c.addPeer(900).addMany(10)
		hung.downloadErr = errors.New("read timed out")
		c.addPeer(900).addMany(10)
		c.onDownload = func(from *fakePeer, _ storage.TxID) {
			if from == hung {
				time.Sleep(30 * time.Second)
			}
		}
		b := newTestNode(t, c, nil)
		all := b.openJournals()
		b.start()
		advanceTime(2 * time.Minute)
		if got := segmentCounts(all); got != "[10 10 10]" {
			t.Errorf("the journals have %s segments", got)
		}
	})
}

func segmentCounts(journals []*jnserver.Journal) string {
	var counts []int
	for _, j := range journals {
		counts = append(counts, len(j.Snapshot().Segments))
	}
	return fmt.Sprint(counts)
}
