package syncer

import (
	"cmp"
	"slices"
	"time"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

const (
	// firstRetry is the pause after a round that failed; it doubles up to the interval.
	firstRetry = 5 * time.Second
	// newGapPause is how soon a round follows when something new is missing: the writer finalizes the segment elsewhere meanwhile.
	newGapPause = 5 * time.Second
)

// schedule decides when a journal's next round is due. The zero value: at once.
type schedule struct {
	at    time.Time // of the next round
	retry time.Duration
	// waitingFor is the end of the first segment that was not known to be committed in the last round, InvalidTxID if there was
	// none.
	waitingFor storage.TxID
	// gap is the last one that due has seen.
	gap storage.TxID
}

// due reports whether it is time for a round. All that it looks at is in memory.
func (s *schedule) due(now time.Time, journal *journal.Snapshot) bool {
	if !journal.Formatted() {
		return false
	}
	gap := gapBeforeOpen(journal)
	committed := s.waitingFor > 0 && journal.CommittedKnown && journal.Committed >= s.waitingFor
	if gap > 0 && gap != s.gap || committed { // txids go back in a rollback
		if soon := now.Add(newGapPause); s.at.After(soon) {
			s.at = soon
		}
	}
	s.gap = cmp.Or(gap, s.gap)
	return !now.Before(s.at)
}

// ended is called after each round.
func (s *schedule) ended(now time.Time, failed bool, waitingFor storage.TxID, interval time.Duration) {
	s.waitingFor = waitingFor
	if !failed {
		s.retry, s.at = 0, now.Add(interval)
		return
	}
	s.retry = min(max(2*s.retry, firstRetry), interval)
	s.at = now.Add(s.retry)
}

// gapBeforeOpen returns the first transaction of the segment that a writer has open here, if the segment before it is not finalized
// here, else 0.
func gapBeforeOpen(s *journal.Snapshot) storage.TxID {
	if !s.IsWriting || s.Writing <= 1 || s.Writing <= s.KeepFrom ||
		slices.ContainsFunc(s.Segments, func(seg storage.Segment) bool { return !seg.InProgress && seg.Last == s.Writing-1 }) {
		return 0
	}
	return s.Writing
}
