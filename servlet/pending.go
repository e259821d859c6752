package servlet

import "time"

// RoundIsPending reports whether a node with a gap has yet to finish a sync round that could fill the gap. Its last round ended
// at lastRound, which is nil after a start. A gap that precedes the open segment has appeared when that segment was opened, at
// writingSince, and a round follows within seconds.
func RoundIsPending(lastRound *time.Time, writingSince time.Time, precedesOpen bool) bool {
	return lastRound == nil || (precedesOpen && lastRound.Before(writingSince))
}
