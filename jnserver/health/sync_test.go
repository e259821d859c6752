package health

import (
	"testing"
	"time"
)

// TestRoundIsPending: a gap waits for a round only soon after a start, or if it has just appeared.
func TestRoundIsPending(t *testing.T) {
	now := time.Unix(10_000, 0)
	const hour = 3600
	for name, c := range map[string]struct {
		started, opened, lastRound int // ages in seconds; a lastRound of 0 means none
		isNearEnd, want            bool
	}{
		"the first round":                   {hour, hour, 0, false, true},
		"the first round has failed":        {8, hour, 7, false, true},
		"a new gap":                         {hour, 40, 50, true, true},
		"a round has just missed a new gap": {hour, 3, 2, true, true},
		"a round has not filled it":         {hour, 40, 30, true, false},
		"an old gap":                        {hour, 3, 50, false, false},
	} {
		ago := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }
		j := Journal{Sync: &Sync{StartedAt: ago(c.started)}, WritingSince: ago(c.opened)}
		if c.lastRound > 0 {
			j.Sync.LastRound = new(ago(c.lastRound))
		}
		if got := j.RoundIsPending(c.isNearEnd, now); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
