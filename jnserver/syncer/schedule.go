package syncer

import (
	"cmp"
	"slices"
	"time"

	"gojn/jnserver/journal"
	"gojn/storage"
)

const (
	// initialRetryDelay is the initial delay after a failed round or format. The delay doubles with each failure, up to
	// Config.Interval.
	initialRetryDelay = 5 * time.Second
	// newGapDelay is the delay between noticing a new gap and the next round. It gives the NameNode time to finalize
	// the segment on the peers.
	newGapDelay = 5 * time.Second
)

// A schedule decides when a journal's next sync round is due. The zero value is due immediately.
type schedule struct {
	next    time.Time // when the next round is due
	backoff time.Duration
	// waitingFor is the last txid of the first segment that the previous round skipped because it was not known to be
	// committed, or InvalidTxID if there was no such segment.
	waitingFor storage.TxID
	// lastGap is the most recent nonzero result of gapBeforeOpenSegment.
	lastGap storage.TxID
}

// due reports whether it is time for a round. It brings the next round forward if a new gap has appeared or a skipped
// segment has been committed. It does no I/O.
func (s *schedule) due(now time.Time, journal *journal.Snapshot) bool {
	if !journal.Formatted() {
		return false
	}
	gap := gapBeforeOpenSegment(journal)
	committed := s.waitingFor > 0 && journal.CommittedKnown && journal.Committed >= s.waitingFor
	newGap := gap > 0 && gap != s.lastGap // a new gap can be at a lower txid after a rollback
	if newGap || committed {
		if soon := now.Add(newGapDelay); s.next.After(soon) {
			s.next = soon
		}
	}
	s.lastGap = cmp.Or(gap, s.lastGap)
	return !now.Before(s.next)
}

// scheduleNext schedules the round that follows the one just completed. After a failure it uses exponential backoff
// instead of the full interval.
func (s *schedule) scheduleNext(now time.Time, failed bool, waitingFor storage.TxID, interval time.Duration) {
	s.waitingFor = waitingFor
	if !failed {
		s.backoff = 0
		s.next = now.Add(interval)
		return
	}
	s.backoff = min(max(2*s.backoff, initialRetryDelay), interval)
	s.next = now.Add(s.backoff)
}

// gapBeforeOpenSegment returns the first txid of the open segment if the finalized segment that should precede it is
// missing and was not purged. Otherwise it returns 0.
func gapBeforeOpenSegment(s *journal.Snapshot) storage.TxID {
	if !s.IsWriting || s.Writing <= 1 || s.Writing <= s.KeepFrom {
		return 0
	}
	precedesOpen := func(seg storage.Segment) bool { return !seg.InProgress && seg.Last == s.Writing-1 }
	if slices.ContainsFunc(s.Segments, precedesOpen) {
		return 0
	}
	return s.Writing
}
