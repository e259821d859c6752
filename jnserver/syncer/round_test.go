package syncer_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/peers"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestFillsAllGaps: as soon as the journal is open, missing segments are downloaded, newest first, from any peer that
// has them. A segment is not downloaded until it is known to be committed.
func TestFillsAllGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(storage.InvalidTxID).add(1, 3, 4, 6)
		c.addPeer(12).add(4, 6, 10, 12, 13, 15)
		c.addPeer(0).down = true
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Downloads = 1 }).format().start()
		advanceTime(2 * time.Second)
		b.wantSegments("[[1,3] [4,6] [10,12]]")
		var order []string
		for _, f := range c.downloads() {
			_, first, _ := strings.Cut(f, " ")
			order = append(order, first)
		}
		if fmt.Sprint(order) != "[10 4 1]" {
			t.Errorf("order %v", order)
		}
		st := b.s.Status()[0]
		if st.Synced != 3 || st.Missing != 0 || st.Waiting != 1 || st.PeersAsked != 3 || st.PeersAnswered != 2 || st.LastRound.IsZero() {
			t.Errorf("%+v", st)
		}
		if s := b.j.Snapshot(); s.CommittedKnown || s.Promised != 0 {
			t.Error("a sync has changed what a writer decides")
		}
		b.heartbeat(1, 15) // a writer reports what is committed
		advanceTime(10 * time.Second)
		b.wantSegments("[[1,3] [4,6] [10,12] [13,15]]")
		if entries, err := b.mem.ReadDir("/data/jn/ns1/edits.sync"); err != nil || len(entries) != 0 {
			t.Errorf("edits.sync: %v, %v", entries, err)
		}
		b.stop()
		if _, err := b.mem.Stat("/data/jn/ns1/edits.sync"); err == nil {
			t.Error("edits.sync is there after the stop")
		}
	})
}

// TestRemovedSegmentIsFetchedAgain: a finalized segment whose file was removed is fetched in the next round, and a
// directory that cannot be read does not keep other segments from being fetched.
func TestRemovedSegmentIsFetchedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		up := c.addPeer(90).add(1, 3, 4, 6)
		b := newTestNode(t, c, nil).format()
		var unreadable atomic.Bool
		b.hook = func(op memfs.Op) error {
			if unreadable.Load() && op.Kind == "readdir" && strings.HasSuffix(op.Path, "/current") {
				return errors.New("input/output error")
			}
			return nil
		}
		b.start()
		advanceTime(time.Minute)
		b.wantSegments("[[1,3] [4,6]]")
		file := "/data/jn/ns1/current/" + storage.FinalizedName(1, 3)
		b.must(b.mem.Remove(file))
		unreadable.Store(true)
		c.change(func() { c.fetched = nil; up.add(7, 9) })
		advanceTime(10 * time.Minute)
		if got := fmt.Sprint(c.downloads()); got != "[jn2 7]" {
			t.Errorf("beside a directory that cannot be listed: fetched %s", got)
		}
		if n := b.log.count("the directory of the segments cannot be read"); n != 1 {
			t.Errorf("the directory was logged %d times", n)
		}
		unreadable.Store(false)
		advanceTime(3 * time.Minute)
		if got := fmt.Sprint(c.downloads()); got != "[jn2 7 jn2 1]" {
			t.Errorf("fetched %s", got)
		}
		if _, err := b.mem.Stat(file); err != nil {
			t.Error(err)
		}
		b.wantSegments("[[1,3] [4,6] [7,9]]")
	})
}

// TestConflictingSegmentsAreNotFetched: segments that contradict each other are not fetched, which is logged as an
// error.
func TestConflictingSegmentsAreNotFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).add(1, 3, 4, 9)
		c.addPeer(900).add(1, 3, 4, 8)
		b := newTestNode(t, c, nil).format().start()
		advanceTime(10 * time.Minute)
		b.wantSegments("[[1,3]]")
		if b.log.count("contradict each other") != 1 || b.s.Status()[0].Disputed != 2 {
			t.Errorf("%+v\n%s", b.s.Status(), b.log.text.String())
		}
	})
}

// TestRounds: a round runs every interval and logs nothing if nothing is missing. A peer that stays down is queried in
// every round but logged only once an hour.
func TestRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		up := c.addPeer(90).add(1, 3)
		down := c.addPeer(90)
		down.down = true
		b := newTestNode(t, c, nil).format().start()
		advanceTime(time.Minute)
		b.wantSegments("[[1,3]]")
		c.change(func() { up.add(4, 6) })
		advanceTime(30 * time.Second)
		b.wantSegments("[[1,3]]")
		advanceTime(time.Minute)
		b.wantSegments("[[1,3] [4,6]]")
		c.change(func() { c.manifestRequests = 0 })
		advanceTime(2 * time.Hour)
		c.change(func() {
			if c.manifestRequests < 2*59 || c.manifestRequests > 2*61 {
				t.Errorf("%d questions in two hours", c.manifestRequests)
			}
		})
		if n := b.log.count("cannot list the segments of another JournalNode"); n != 3 {
			t.Errorf("%d lines of a node that is down", n)
		}
		before := strings.Count(b.log.text.String(), "\n")
		c.change(func() { down.down = false })
		advanceTime(time.Hour)
		if n := strings.Count(b.log.text.String(), "\n") - before; n != 1 || b.log.count("a JournalNode is responding again") != 1 {
			t.Errorf("%d lines:\n%s", n, b.log.text.String())
		}
	})
}

// TestPeersThatRefuse: a round fails if no peer responds, or if all have shown that they are not this node although one should be.
func TestPeersThatRefuse(t *testing.T) {
	notFormatted := &hadooprpc.RemoteError{Class: string(javaerr.JournalNotFormatted)}
	for name, test := range map[string]struct {
		unlisted       bool
		refusals       []error
		segments, fail string
	}{
		"no peers":            {segments: "[]"},
		"all are down":        {refusals: []error{errDown}, segments: "[]", fail: "no other JournalNode"},
		"the last responds":   {refusals: []error{peers.ErrMyself, errDown, nil}, segments: "[[1,3]]"},
		"one may be this one": {unlisted: true, refusals: []error{&hadooprpc.RemoteError{Class: "Other"}, nil}, segments: "[[1,3]]"},
		"none is this one":    {unlisted: true, refusals: []error{notFormatted, nil}, segments: "[]", fail: "not among"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{unlisted: test.unlisted}
				for _, refusal := range test.refusals {
					c.addPeer(90).add(1, 3).refusal = refusal
				}
				b := newTestNode(t, c, nil).format().start()
				advanceTime(time.Minute)
				b.wantSegments(test.segments)
				if err := b.s.Status()[0].LastError; (err != nil) != (test.fail != "") || !strings.Contains(fmt.Sprint(err), test.fail) {
					t.Errorf("the round has ended with %v", err)
				}
			})
		})
	}
}

// TestNameserviceOfQueries: the peers are looked up by the nameservice that a client has given, or else by the journal's configured one.
func TestNameserviceOfQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{moreJournals: []peers.Journal{{ID: "other", Nameservice: "other"}}}
		b := newTestNode(t, c, nil).format().start()
		for _, want := range []string{"ns1", "given"} {
			advanceTime(3 * time.Minute)
			if c.nameservice != want {
				t.Errorf("%q, want %q", c.nameservice, want)
			}
			_, err := b.node.Journal("ns1", "given")
			b.must(err)
		}
	})
}
