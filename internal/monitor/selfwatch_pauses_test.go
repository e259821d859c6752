package monitor

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
)

// TestPauses: a process pause of a second or more is logged with its duration, and shorter pauses are not logged.
func TestPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := nodetest.NewLog()
		var lost atomic.Int64
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go watchPauses(ctx, func() time.Time { return time.Now().Add(time.Duration(lost.Load())) }, func(time.Time) {}, logging.NewLogger(log))
		for _, pause := range []time.Duration{0, 900 * time.Millisecond, 2 * time.Second, 25 * time.Second} {
			lost.Add(int64(pause))
			time.Sleep(time.Minute + time.Millisecond)
		}
		logPause(logging.NewLogger(log), 0, time.Hour)
		if len(log.Matching("was paused")) != 3 || len(log.Matching("INFO", "paused_ms=2000")) != 1 ||
			len(log.Matching("WARN", "paused_ms=25000")) != 1 || len(log.Matching("its machine was suspended", "paused_ms=3600000")) != 1 {
			t.Error(log.Text())
		}
	})
}
