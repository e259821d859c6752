package monitor

import (
	"context"
	"log/slog"
	"time"
)

const (
	// pauseCheckInterval is how often the node checks for process pauses and long-running calls.
	pauseCheckInterval = 500 * time.Millisecond
	// A pause of at least shortPause is logged, and a pause of at least longPause is logged as a warning, as in
	// Hadoop's JvmPauseMonitor.
	shortPause = time.Second
	longPause  = 10 * time.Second
)

// watchPauses logs pauses of the whole process until ctx is canceled. A pause can make the NameNode drop this node or
// exit, and no other log would show the cause. watchPauses also calls onTick after each check.
func watchPauses(ctx context.Context, now func() time.Time, onTick func(time.Time), log *slog.Logger) {
	// Unlike a sleep, a ticker stays in step with the package's other tickers, so the process wakes once for them all.
	for tick := time.Tick(pauseCheckInterval); ; {
		before := now()
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
		after := now()
		logPause(log, after.Sub(before)-pauseCheckInterval, after.Round(0).Sub(before.Round(0))-pauseCheckInterval)
		onTick(after)
	}
}

// logPause logs a pause, given how far a sleep overran according to the monotonic clock and the wall clock. Only the
// wall clock advances while the machine is suspended.
func logPause(log *slog.Logger, monotonic, wall time.Duration) {
	const paused = "the node was paused: it was stopped by a signal, or its machine or container was frozen"
	switch {
	case monotonic >= longPause:
		log.Warn(paused, "paused_ms", monotonic.Milliseconds())
	case wall >= longPause:
		log.Warn("the node was paused: its machine was suspended, or the clock was set forward", "paused_ms", wall.Milliseconds())
	case monotonic >= shortPause:
		log.Info(paused, "paused_ms", monotonic.Milliseconds())
	}
}
