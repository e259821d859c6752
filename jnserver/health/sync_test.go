package health

import (
	"testing"
	"time"
)

// TestRoundIsPending: a gap waits for a round only after a start, or if it has appeared since the last round.
func TestRoundIsPending(t *testing.T) {
	opened := time.Unix(100, 0)
	before, after := new(opened.Add(-time.Second)), new(opened.Add(time.Second))
	for name, c := range map[string]struct {
		lastRound          *time.Time
		precedesOpen, want bool
	}{
		"after a start":              {nil, false, true},
		"a new gap":                  {before, true, true},
		"a round has not filled it":  {after, true, false},
		"a gap before the last roll": {before, false, false},
	} {
		j := Journal{Sync: &Sync{LastRound: c.lastRound}, WritingSince: opened}
		if got := j.RoundIsPending(c.precedesOpen); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
