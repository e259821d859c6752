package peerwatch

import (
	"testing"
	"time"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
	"gojn/servlet"
)

// visit simulates a view of the web UI and returns the progress shown for the first peer.
func (s *fixture) visit() servlet.PeerProgress {
	s.RefreshForPage("")
	list, _ := s.Progress("ns1")
	return list[0]
}

// TestPageViewShowsOnlyFreshResults: the web UI shows only poll results that are at most five seconds old and newer
// than the last format or failover. It waits only briefly for a hung peer.
func TestPageViewShowsOnlyFreshResults(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(peerWritingAt(1))
		time.Sleep(20 * time.Second)
		s.setPeerResponse(unreachablePeer)
		if p := s.visit(); p.Error == "" || time.Since(p.Asked) > 0 {
			s.t.Errorf("a dead node: %+v", p)
		}
		jt.NewWriter(s.t, s.journal, 2)
		if p := s.visit(); p != (servlet.PeerProgress{Node: "jn2"}) {
			s.t.Errorf("after an election: %+v", p)
		}
		time.Sleep(quickPollInterval)
		s.visit()
		s.locked(func() { s.delay = time.Hour })
		time.Sleep(quickPollTTL)
		began := time.Now()
		if p := s.visit(); !p.Asked.IsZero() || time.Since(began) > pageViewTimeout {
			s.t.Errorf("while a node hangs: %+v after %v", p, time.Since(began))
		}
		for range 100 { // as a browser
			time.Sleep(2*time.Second - pageViewTimeout)
			if p := s.visit(); p.Error == "" || time.Since(p.Asked) > quickPollTTL {
				s.t.Fatalf("%+v", p)
			}
		}
	})
}

// TestPageViewPollsAreRateLimited: a flood of page views causes at most one quick poll per quickPollInterval, and no
// full polls.
func TestPageViewPollsAreRateLimited(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(quorum.Node{Java: true, LacksProgress: true, Promised: 1})
		time.Sleep(tickInterval)
		s.locked(func() { s.fullPolls, s.quickPolls = 0, 0 })
		for range 600 {
			s.write()
			if p := s.visit(); p.LastTxID != -1 || p.Behind != 0 || p.Out != "" {
				s.t.Fatalf("%+v", p)
			}
			time.Sleep(quickPollInterval / 100)
		}
		s.locked(func() {
			if s.fullPolls > 0 || s.quickPolls > 6 {
				s.t.Errorf("%d looks, %d glances", s.fullPolls, s.quickPolls)
			}
		})
	})
}

// TestPageViewShowsLeftOutPeer: a peer is shown as left out if it persistently has no open segment or receives no
// edits, but not if it is merely rolling or lagging.
func TestPageViewShowsLeftOutPeer(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		next := func(n quorum.Node, want string) {
			s.t.Helper()
			s.setPeerResponse(n)
			time.Sleep(2 * time.Second)
			if p := s.visit(); p.Out != want {
				s.t.Errorf("%+v, want %q", p, want)
			}
		}
		closed := quorum.Node{Writing: quorum.No, Promised: 1, Last: 1}
		next(peerWritingAt(1), "")
		next(peerWritingAt(1), "")
		next(closed, "") // it may have finalized first
		next(closed, "has no segment open")
		for range 500 {
			s.write()
		}
		next(peerWritingAt(2), "")
		next(peerWritingAt(3), "")
		next(peerWritingAt(3), "receives no edits")
		next(closed, "has no segment open")
	})
}
