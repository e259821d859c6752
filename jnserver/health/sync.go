package health

import "time"

// Sync describes the progress of fetching a journal's missing segments from other nodes.
type Sync struct {
	MissingSegments  int        `json:"missingSegments"`  // being fetched or awaiting a retry
	WaitingSegments  int        `json:"waitingSegments"`  // not known to be committed
	DisputedSegments int        `json:"disputedSegments"` // segments on which the nodes disagree
	PeersAnswered    int        `json:"peersAnswered"`
	PeersAsked       int        `json:"peersAsked"`
	StartedAt        time.Time  `json:"startedAt,omitzero"`
	LastRound        *time.Time `json:"lastRound,omitempty"`
	LastError        string     `json:"lastError,omitempty"`
	// Fetched is the number of segments downloaded since startup, and Failures how often no peer could supply a valid copy.
	Fetched  int64 `json:"-"`
	Failures int64 `json:"-"`
}

// RoundIsPending reports whether a journal with a gap is about to have a sync round that could fill the gap. It is if the node has
// just started, or the gap has just appeared. isNearEnd is set if the gap is among the last segments, and now is the time
// on the node's clock. j.Sync must not be nil.
func (j Journal) RoundIsPending(isNearEnd bool, now time.Time) bool {
	const grace = 30 * time.Second // The first round and its first two retries end within that time.
	isRecent := func(t time.Time) bool { return !now.IsZero() && now.Sub(t) < grace }
	last := j.Sync.LastRound
	if last == nil || isRecent(j.Sync.StartedAt) {
		return true
	}
	return isNearEnd && (last.Before(j.WritingSince) || isRecent(j.WritingSince))
}
