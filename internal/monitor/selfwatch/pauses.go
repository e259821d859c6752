package selfwatch

import (
	"context"
	"log/slog"
	"time"
)

const (
	// beat is how often the node looks at the clock, and in memory for calls that last.
	beat = 500 * time.Millisecond
	// shortPause and longPause are from when on a pause is logged, and as a warning (Java JvmPauseMonitor).
	shortPause, longPause = time.Second, 10 * time.Second
)

// watchPauses logs until ctx ends when the process has stood still: a NameNode leaves such a node out, or ends, and no other log
// has the cause. It calls look at each beat.
func watchPauses(ctx context.Context, now func() time.Time, look func(time.Time), log *slog.Logger) {
	for tick := time.Tick(beat); ; { // a ticker stays in step with those of the other loops, so that one wake-up serves all
		before := now()
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
		after := now()
		logPause(log, after.Sub(before)-beat, after.Round(0).Sub(before.Round(0))-beat)
		look(after)
	}
}

// logPause logs by how much a sleep was too long: by the monotonic clock, and by that of the wall. Only the latter goes on in a
// machine that is suspended.
func logPause(log *slog.Logger, monotonic, wall time.Duration) {
	const paused = "the node was paused: it was stopped by a signal, or its machine or container stood still"
	switch {
	case monotonic >= longPause:
		log.Warn(paused, "paused_ms", monotonic.Milliseconds())
	case wall >= longPause:
		log.Warn("the node was paused with its machine, or the clock was set forward", "paused_ms", wall.Milliseconds())
	case monotonic >= shortPause:
		log.Info(paused, "paused_ms", monotonic.Milliseconds())
	}
}
