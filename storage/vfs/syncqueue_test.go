package vfs

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestSyncQueue: a sync beyond the limit waits for another to end, but hanging syncs delay it only briefly.
func TestSyncQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := make(syncQueue, 2)
		end := make(chan struct{})
		defer close(end)
		var started atomic.Int32
		for range 5 {
			go q.run(func() error { started.Add(1); <-end; return nil }) //nolint:errcheck // It returns nil.
		}
		wantStarted := func(when string, want int32) {
			t.Helper()
			synctest.Wait()
			if got := started.Load(); got != want {
				t.Errorf("%s, %d syncs have started, want %d", when, got, want)
			}
		}
		wantStarted("at first", 2)
		end <- struct{}{}
		wantStarted("after one has ended", 3)
		time.Sleep(maxSyncWait)
		wantStarted("beside hanging syncs", 5)

		failure := errors.New("input/output error")
		if err := q.run(func() error { return failure }); !errors.Is(err, failure) {
			t.Errorf("a failed sync returns %v", err)
		}
	})
}
