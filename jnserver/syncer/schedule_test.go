package syncer_test

import (
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/syncer"
)

// TestNewGapTriggersEarlyRound: a segment that this node missed is downloaded soon after the NameNode starts the next
// segment, without waiting for the sync interval.
func TestNewGapTriggersEarlyRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		full := c.addPeer(900).add(1, 3)
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Interval = time.Hour }).format().start()
		advanceTime(time.Minute)
		c.change(func() { full.add(4, 6) })
		b.must(b.j.StartLogSegment(b.info(1, 6), 7, -67))
		advanceTime(10 * time.Second)
		b.wantSegments("[[1,3] [4,6]]")
	})
}
