package peerwatch

import (
	"strings"
	"testing"
	"time"

	"gojn/internal/fault"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
)

// wantPromiseErrorFor checks throughout duration d that the journal's PromiseError contains want, or is empty if want
// is empty.
func (s *fixture) wantPromiseErrorFor(d time.Duration, want string) {
	s.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(tickInterval / 2) {
		f, _ := s.Health()[0].Faults.Find(fault.PromisedMore)
		if got := f.Text; !strings.Contains(got, want) || want == "" && got != "" {
			s.t.Fatalf("%q, want %q", got, want)
		}
	}
}

// TestPromiseError: a promise above the active NameNode's epoch is reported until a failover includes the node. Neither
// a roll nor a failover to an epoch that is still too low clears the error.
func TestPromiseError(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(quorum.Node{Writing: quorum.Yes, Promised: 1, Writer: 1, ReportedPromise: 1001})
		jt.NewWriter(s.t, s.journal, 1001)
		s.wantPromiseErrorFor(epochConflictGracePeriod, "")
		time.Sleep(openSegmentPollInterval)
		s.wantPromiseErrorFor(time.Minute,
			"has promised epoch 1001 and refuses the NameNode of epoch 1. Rolling the edits does not help, but a failover does")
		s.wantInQuorum(false, "but a failover does")
		s.setPeerResponse(unreachablePeer)
		s.wantPromiseErrorFor(time.Minute, "of epoch 1.")
		s.setPeerResponse(quorum.Node{Java: true, Promised: 2})
		s.wantPromiseErrorFor(openSegmentPollInterval+tickInterval, "has promised epoch 1001")
		s.wantPromiseErrorFor(time.Minute, "of epoch 2. Rolling the edits does not help. The other nodes do not report this epoch")
		s.setPeerResponse(quorum.Node{Writing: quorum.No, Promised: 2})
		time.Sleep(2 * openSegmentPollInterval)
		s.wantPromiseErrorFor(time.Minute, "")
		s.setPeerResponse(quorum.Node{Java: true, Promised: 3})
		time.Sleep(3 * openSegmentPollInterval)
		s.wantPromiseErrorFor(tickInterval, "of epoch 3")
		jt.NewWriter(s.t, s.journal, 1002)
		s.wantPromiseErrorFor(epochConflictGracePeriod, "")
	})
}

// TestPromiseError_Failover: being the first node to promise a new epoch is not a fault, even if one peer keeps the
// fenced NameNode's segment open.
func TestPromiseError_Failover(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(peerWritingAt(1))
		jt.NewWriter(s.t, s.journal, 2)
		s.wantPromiseErrorFor(epochConflictGracePeriod, "")
		s.locked(func() {
			s.others.Answers = []quorum.Node{s.others.Answers[0], {Name: "jn3", Promised: 2, Writing: quorum.No}}
		})
		s.wantPromiseErrorFor(5*time.Minute, "")
	})
}
