package health

import "time"

// Sync describes the progress of fetching a journal's missing segments from other nodes.
type Sync struct {
	MissingSegments  int        `json:"missingSegments"`  // being fetched or awaiting a retry
	WaitingSegments  int        `json:"waitingSegments"`  // not known to be committed
	DisputedSegments int        `json:"disputedSegments"` // segments on which the nodes disagree
	PeersAnswered    int        `json:"peersAnswered"`
	PeersAsked       int        `json:"peersAsked"`
	LastRound        *time.Time `json:"lastRound,omitempty"`
	LastError        string     `json:"lastError,omitempty"`
	// Fetched is the number of segments downloaded since startup, and Failures how often no peer could supply a valid copy.
	Fetched  int64 `json:"-"`
	Failures int64 `json:"-"`
}

// RoundIsPending reports whether a journal with a gap has yet to finish a sync round that could fill the gap. A gap that
// precedes the open segment appeared when that segment was opened, and a round follows within seconds. j.Sync must not be nil.
func (j Journal) RoundIsPending(precedesOpen bool) bool {
	last := j.Sync.LastRound
	return last == nil || (precedesOpen && last.Before(j.WritingSince))
}
