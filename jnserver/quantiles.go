package jnserver

import (
	"math"
	"time"
)

// latencies counts durations in buckets that grow by 1/16 of a doubling, so that a quantile is right to 3 % in fixed memory. Java's
// SampleQuantiles estimates too.
type latencies struct {
	count   int64
	buckets [16 * 40]uint32 // of microseconds, up to 12 days
}

func (l *latencies) add(d time.Duration) {
	micros := max(d.Microseconds(), 0)
	l.count++
	l.buckets[min(int(16*math.Log2(float64(micros+1))), len(l.buckets)-1)]++
}

// quantile returns the microseconds at or below which the share q (0 to 1) of the durations is; 0 if there are none.
func (l *latencies) quantile(q float64) int64 {
	rank := max(int64(q*float64(l.count)), 1)
	for i, n := range l.buckets {
		if rank -= int64(n); rank <= 0 {
			return int64(math.Round(math.Exp2((float64(i)+0.5)/16) - 1)) // the middle of the bucket
		}
	}
	return 0
}

// window is Java's MutableQuantiles: it shows the last complete interval, and nothing until the first one has ended or if it was
// empty.
type window struct {
	interval       time.Duration
	ends           time.Time
	current, shown latencies
}

// roll moves on to the interval that contains now.
func (w *window) roll(now time.Time) {
	if now.Before(w.ends) {
		return
	}
	w.shown, w.current = w.current, latencies{}
	if passed := now.Sub(w.ends); passed >= w.interval { // a whole interval without a roll was empty
		w.shown = latencies{}
		w.ends = w.ends.Add(passed.Truncate(w.interval))
	}
	w.ends = w.ends.Add(w.interval)
}
