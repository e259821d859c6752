package jnserver

import (
	"testing"
	"time"

	"gojn/jnserver/journal"
)

type fixedClock struct{ now time.Time }

func (c *fixedClock) Now() time.Time { return c.now }

// TestSyncHistory: the history contains exactly those minutes of the last hour in which batches were written, each with
// its own latencies.
func TestSyncHistory(t *testing.T) {
	start := time.Unix(1000, 0)
	clock := &fixedClock{start}
	n := NewNode(Config{Clock: clock})
	if got := n.SyncHistory("ns1"); got != nil {
		t.Errorf("without a batch: %v", got)
	}
	for minute := range 100 {
		if minute == 70 || minute == 71 {
			continue
		}
		clock.now = start.Add(time.Duration(minute) * time.Minute)
		for i := range 100 {
			took := time.Duration(minute+1) * time.Millisecond
			if i == 98 || i == 99 {
				took *= 10
			}
			n.cfg.Events("ns1", journal.EditsWritten{Txns: 1, Took: took})
		}
	}
	check := func(at time.Duration, first, last, count int) {
		t.Helper()
		clock.now = start.Add(at)
		got := n.SyncHistory("ns1")
		if len(got) != count {
			t.Fatalf("at %v: %d minutes, want %d", at, len(got), count)
		}
		for _, m := range got {
			minute := int(m.Ends.Sub(start)/time.Minute) - 1
			want := int64(minute+1) * 1000
			if minute < first || minute > last || m.Batches != 100 || !near(m.Median.Microseconds(), want) || !near(m.Most.Microseconds(), 10*want) {
				t.Errorf("at %v: %+v", at, m)
			}
		}
	}
	check(100*time.Minute-1, 39, 98, 58) // two were empty
	check(100*time.Minute, 40, 99, 58)
	check(130*time.Minute, 72, 99, 28)
	check(160*time.Minute, 0, 0, 0)
}
