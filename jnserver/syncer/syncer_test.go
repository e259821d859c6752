package syncer_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestNoPeersConfigured: if no peers are configured, the syncer logs one line and sends no queries.
func TestNoPeersConfigured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{unconfigured: true}
		b := newTestNode(t, c, nil).format().start()
		advanceTime(time.Hour)
		if c.manifestRequests != 0 || b.log.count("\n") != 1 || b.log.count("no other JournalNodes are configured") != 1 {
			t.Error(b.log.text.String())
		}
	})
}

// TestStop: stopping the syncer cancels its downloads and removes edits.sync.
func TestStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).addMany(100)
		var count atomic.Int32
		c.onDownload = func(*fakePeer, storage.TxID) {
			count.Add(1)
			time.Sleep(time.Second)
		}
		b := newTestNode(t, c, nil).format().start()
		advanceTime(5500 * time.Millisecond)
		b.stop()
		n := count.Load()
		advanceTime(time.Minute)
		if after := count.Load(); after != n || n == 0 || n == 100 {
			t.Errorf("%d downloads, then %d", n, after)
		}
		if _, err := b.mem.Stat("/data/jn/ns1/edits.sync"); err == nil {
			t.Error("edits.sync is there after the stop")
		}
		if b.log.count("level=ERROR")+b.log.count("level=WARN") > 0 {
			t.Error(b.log.text.String())
		}
	})
}

// TestFetchedSegmentsSurviveCrash: segments that were installed before a crash are not downloaded again.
func TestFetchedSegmentsSurviveCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).addMany(100)
		c.onDownload = func(*fakePeer, storage.TxID) { time.Sleep(time.Second) }
		b := newTestNode(t, c, nil).format().start()
		advanceTime(30500 * time.Millisecond)
		left := b.mem.CrashClone(nil)
		b.stop()
		c.change(func() { c.fetched = nil })
		again := newTestNodeOn(t, left, c, nil)
		here := len(again.j.Snapshot().Segments)
		if here < 20 || here > 50 {
			t.Fatalf("%d segments survived", here)
		}
		again.start()
		advanceTime(2 * time.Minute)
		if n := len(c.downloads()); n != 100-here+1 { // one is for the comparison of the histories
			t.Errorf("%d downloads, %d segments were here", n, here)
		}
		if n := len(again.j.Snapshot().Segments); n != 100 {
			t.Errorf("%d segments", n)
		}
	})
}

// TestWatch: corruption is detected even if no peers are configured, and the journal reports why it cannot be repaired.
func TestWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestNode(t, &fakeCluster{unconfigured: true}, nil).format().start()
		b.must(b.j.StartLogSegment(b.info(1, 0), 1, -67))
		b.must(b.j.Write(b.info(1, 3), journal.Batch{Segment: 1, First: 1, Count: 3, Records: segmentFile(1, 3)[8:]}))
		b.must(b.j.FinalizeLogSegment(b.info(1, 3), 1, 3))
		b.corruptAndOpen(1, 3)
		advanceTime(30 * time.Minute)
		b.wantSegments("[[1,3]]")
		b.wantNotRepaired("list no JournalNodes")
	})
}

// TestHungDisks: journals on hung disks do not block another journal's downloads, and resume when their disks recover.
func TestHungDisks(t *testing.T) {
	for _, kind := range []string{"open", "writeat", "sync"} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{}
				c.addPeer(900).addMany(20)
				b := newTestNode(t, c, nil).format()
				healed := make(chan struct{})
				b.hook = func(op memfs.Op) error {
					if op.Kind == kind && strings.Contains(op.Path, "/edits.sync/") && !strings.Contains(op.Path, "/healthy/") {
						<-healed
					}
					return nil
				}
				add := func(jid string) *jnserver.Journal {
					b.must(b.mem.MkdirAll("/data/jn/"+jid, 0o755))
					j, err := b.node.Journal(jid, "")
					b.must(err)
					b.must(j.FormatLikePeer(info))
					return j
				}
				all := []*jnserver.Journal{b.j, add("ns2"), add("ns3")}
				b.start()
				advanceTime(time.Minute)
				healthy := add("healthy")
				advanceTime(time.Minute)
				if n := len(healthy.Snapshot().Segments); n != 20 {
					t.Errorf("the journal of a healthy disk has %d segments of 20", n)
				}
				fetching := 0
				for _, s := range b.s.Status() {
					fetching += s.Fetching
				}
				if fetching > 4*len(all) {
					t.Errorf("%d downloads are under way", fetching)
				}
				close(healed)
				advanceTime(10 * time.Minute)
				var has []string
				for _, j := range append(all, healthy) {
					has = append(has, fmt.Sprint(len(j.Snapshot().Segments)))
				}
				if got := strings.Join(has, " "); got != "20 20 20 20" {
					t.Errorf("segments afterwards: %s", got)
				}
			})
		})
	}
}
