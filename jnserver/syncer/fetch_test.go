package syncer_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/journal"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestBadCopy: a corrupt copy is rejected and logged once, and the next peer's copy is downloaded. A segment without a
// valid copy does not block other segments.
func TestBadCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		bad, good := c.addPeer(90).add(1, 3, 4, 6, 7, 9), c.addPeer(90).add(1, 3, 4, 6)
		bad.segments[1][20] ^= 1                       // a bit has changed
		bad.segments[4] = bad.segments[4][:30]         // cut off
		bad.segments[7] = segmentFile(1, 3)            // another one
		c.addPeer(90).add(4, 6).segments[4][60] ^= 0x8 // and one more that is bad
		b := newTestNode(t, c, nil).format().start()
		advanceTime(20 * time.Minute)
		b.wantSegments("[[1,3] [4,6]]")
		if n := b.log.count("another node's copy of a segment is corrupt"); n < 1 || n > 4 {
			t.Errorf("%d lines of bad copies:\n%s", n, b.log.text.String())
		}
		if st := b.s.Status()[0]; st.Missing != 1 || st.Failed == 0 || st.Fetching != 0 {
			t.Errorf("%+v", st)
		}
		only := fmt.Sprintf("%s %d", bad.Host, 7)
		tries := func() (n int) {
			for _, d := range c.downloads() {
				if d == only {
					n++
				}
			}
			return n
		}
		if n := tries(); n != 1 { // rounds go on, and leave it alone
			t.Errorf("the one copy, a bad one, was fetched %d times in 20 minutes", n)
		}
		advanceTime(time.Hour)
		if n := tries(); n != 2 {
			t.Errorf("it was fetched %d times in 80 minutes", n)
		}
		c.change(func() { good.add(7, 9) })
		advanceTime(2 * time.Minute)
		b.wantSegments("[[1,3] [4,6] [7,9]]")
	})
}

// TestFailingPeerIsSkipped: a peer whose downloads fail is skipped for the rest of the round, and the round is retried
// with backoff.
func TestFailingPeerIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		broken := c.addPeer(900)
		broken.downloadErr = errors.New("read timed out")
		broken.addMany(100)
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Downloads = 2 }).format().start()
		advanceTime(3 * time.Second)
		first := len(c.downloads())
		if first < 3 || first > 5 {
			t.Errorf("%d downloads of a node that sends nothing", first)
		}
		advanceTime(4 * time.Second)
		if again := len(c.downloads()); again <= first {
			t.Error("the round was not repeated")
		}
		advanceTime(time.Hour)
		if n := len(c.downloads()); n > 5*40 {
			t.Errorf("%d downloads in an hour", n)
		}
		if n := b.log.count("level=WARN"); n > 6 {
			t.Errorf("%d warnings:\n%s", n, b.log.text.String())
		}
		c.change(func() { broken.downloadErr = nil })
		advanceTime(3 * time.Minute)
		if st := b.s.Status()[0]; st.Synced != 100 || st.Missing != 0 {
			t.Errorf("%+v", st)
		}
	})
}

// TestDownloadLimits: a journal runs at most Config.Downloads concurrent downloads, which together stay within
// Config.Bandwidth.
func TestDownloadLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		full := c.addPeer(1 << 40)
		size := 0
		for first := storage.TxID(1); first < 20000; first += 1000 {
			full.add(first, first+999)
			size += len(full.segments[first])
		}
		for range 6 { // Each peer sends only one segment at a time.
			other := c.addPeer(1 << 40)
			other.segments, other.ends = full.segments, full.ends
		}
		c.onDownload = func(*fakePeer, storage.TxID) { time.Sleep(100 * time.Millisecond) }
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Bandwidth, cfg.Downloads = 10_000, 6 }).format()
		began := time.Now()
		b.start()
		for b.s.Status(); len(b.s.Status()) == 0 || b.s.Status()[0].Synced < 20; {
			advanceTime(time.Second)
			if time.Since(began) > time.Hour {
				t.Fatalf("%+v", b.s.Status())
			}
		}
		if took, least := time.Since(began), time.Duration(size-70_000)*time.Second/10_000; took < least || took > 2*least {
			t.Errorf("%d bytes took %v", size, took)
		}
		if c.peakDownloads != 6 {
			t.Errorf("%d downloads at once for one journal", c.peakDownloads)
		}
	})
}

// TestDownloadsDoNotBlockWrites: the active NameNode's calls never wait for a download.
func TestDownloadsDoNotBlockWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).addMany(100)
		c.onDownload = func(*fakePeer, storage.TxID) { time.Sleep(time.Minute) }
		b := newTestNode(t, c, nil).format()
		b.start()
		began := time.Now()
		b.must(b.j.StartLogSegment(b.info(1, 0), 1000, -67))
		for tx := storage.TxID(1000); tx < 1100; tx++ {
			b.must(b.j.Write(b.info(1, 999), journal.Batch{Segment: 1000, First: tx, Count: 1, Records: segmentFile(tx, tx)[8:]}))
			time.Sleep(5 * time.Second)
		}
		if waited := time.Since(began) - 500*time.Second; waited > time.Second {
			t.Errorf("the writer has waited %v", waited)
		}
		advanceTime(20 * time.Minute)
		if st := b.s.Status()[0]; st.Synced != 100 {
			t.Errorf("%+v", st)
		}
		if s := b.j.Snapshot(); s.Highest != 1099 || s.Writing != 1000 {
			t.Errorf("highest %d, writing %d", s.Highest, s.Writing)
		}
	})
}

// TestLocalErrorAbortsRound: a local disk error aborts the round, even while another download is in fsync, and the next
// round completes the work.
func TestLocalErrorAbortsRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).add(1, 3, 4, 6)
		b := newTestNode(t, c, nil).format()
		var broken atomic.Bool
		broken.Store(true)
		b.hook = func(op memfs.Op) error {
			name, syncing := strings.CutPrefix(op.Path, "/data/jn/ns1/edits.sync/edits_000000000000000000")
			switch {
			case !syncing || !broken.Load():
			case op.Kind == "sync" && strings.HasPrefix(name, "4"):
				time.Sleep(time.Second)
			case op.Kind == "writeat" && strings.HasPrefix(name, "1"):
				time.Sleep(500 * time.Millisecond)
				return errors.New("input/output error")
			}
			return nil
		}
		b.start()
		advanceTime(2 * time.Second)
		broken.Store(false)
		advanceTime(30 * time.Minute)
		b.wantSegments("[[1,3] [4,6]]")
		if n := b.log.count("because of an error on this node"); n != 1 {
			t.Errorf("%d rounds failed:\n%s", n, b.log.text.String())
		}
	})
}

// TestLowSpacePausesDownloads: nothing is downloaded while disk space is low, and this is logged once.
func TestLowSpacePausesDownloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).add(1, 3, 4, 6)
		b := newTestNode(t, c, nil).format()
		b.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 50 << 20, FreeInodes: 1 << 20})
		b.start()
		advanceTime(30 * time.Minute)
		b.wantSegments("[]")
		if n := b.log.count("too little space is left"); n != 1 {
			t.Errorf("%d lines:\n%s", n, b.log.text.String())
		}
		if len(c.downloads()) != 0 || b.j.Snapshot().Space.Problem != nil {
			t.Errorf("%v, %v", c.downloads(), b.j.Snapshot().Space.Problem)
		}
		b.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 60 << 20, FreeInodes: 1 << 20})
		advanceTime(3 * time.Minute)
		b.wantSegments("[[1,3] [4,6]]")
	})
}

// TestRoundReportsItsResult: the status and the log show what one round has installed, and what no peer could supply.
func TestRoundReportsItsResult(t *testing.T) {
	size := int64(len(segmentFile(1, 3)))
	for name, test := range map[string]struct {
		change                  func(*fakeCluster, *testNode)
		synced, missing, failed int64
		downloads               int
		logged                  string
	}{
		"all arrive": {func(*fakeCluster, *testNode) {}, 4, 0, 0, 4, "gaps are filled"},
		"one fails":  {func(c *fakeCluster, _ *testNode) { delete(c.others[0].segments, 4) }, 3, 1, 1, 4, "could not be fetched"},
		"all fail":   {func(c *fakeCluster, _ *testNode) { clear(c.others[0].segments) }, 0, 4, 4, 3, "could not be fetched"},
		"a rollback intervenes": {func(c *fakeCluster, b *testNode) {
			c.others[0].setLog("1-3")
			c.onDownload = func(*fakePeer, storage.TxID) { b.must(b.j.DiscardSegments(1)) }
		}, 0, 0, 0, 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{}
				c.addPeer(90).addMany(4)
				b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Downloads = 1 }).format()
				test.change(c, b)
				b.start()
				advanceTime(500 * time.Millisecond)
				st := b.s.Status()[0]
				if st.Synced != test.synced || st.SyncedBytes != test.synced*size || int64(st.Missing) != test.missing || st.Failed != test.failed ||
					len(c.downloads()) != test.downloads {
					t.Errorf("%+v after %q", st, c.downloads())
				}
				for _, text := range []string{"gaps are filled", "could not be fetched"} {
					if (b.log.count(text) > 0) != (text == test.logged) {
						t.Errorf("want %q in:\n%s", test.logged, b.log.text.String())
					}
				}
			})
		})
	}
}

// TestKnownBadCopyHidesNoOther: a peer whose copy was rejected does not keep the node from asking the next peer.
func TestKnownBadCopyHidesNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(90).setLog("4-6c")
		later := c.addPeer(90)
		b := newTestNode(t, c, nil).format().start()
		advanceTime(time.Minute)
		c.change(func() { later.add(4, 6) })
		advanceTime(5 * time.Minute)
		b.wantSegments("[[4,6]]")
	})
}
