// Package loglimit keeps lines that come again and again from filling a log.
package loglimit

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"
)

// Logger logs one line for each key in an interval and counts those in between, which the next line has as "suppressed". It may be
// used from any goroutine.
type Logger struct {
	log      *slog.Logger
	interval time.Duration
	maxKeys  int
	now      func() time.Time

	mu   sync.Mutex
	last map[string]*line
}

type line struct {
	at         time.Time
	cause      string
	suppressed int
}

// New returns a Logger that keeps up to maxKeys keys, which bounds its memory when clients choose them; all others share one.
func New(log *slog.Logger, interval time.Duration, maxKeys int, now func() time.Time) *Logger {
	return &Logger{log: log, interval: interval, maxKeys: maxKeys, now: now, last: make(map[string]*line)}
}

// Log logs a line, unless one with the same key was logged within the interval. It reports whether it did.
func (l *Logger) Log(level slog.Level, key, message string, args ...any) bool {
	return l.LogCause(level, key, "", message, args...)
}

// LogCause is Log for a problem that lasts: it also logs a line when the cause differs from that of the last line with this key.
func (l *Logger) LogCause(level slog.Level, key, cause, message string, args ...any) bool {
	suppressed, ok := l.take(key, cause)
	if ok {
		if suppressed > 0 {
			args = append(args, "suppressed", suppressed)
		}
		l.log.Log(context.Background(), level, message, args...)
	}
	return ok
}

// Solved forgets a key and reports whether a line with it was logged, so that the end of a problem is logged if its beginning was.
func (l *Logger) Solved(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, logged := l.last[key]
	delete(l.last, key)
	return logged
}

// take reports whether a line may be logged now, and how many were not since the last one.
func (l *Logger) take(key, cause string) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if l.last[key] == nil && len(l.last) >= l.maxKeys {
		maps.DeleteFunc(l.last, func(_ string, last *line) bool { return now.Sub(last.at) >= l.interval })
		if len(l.last) >= l.maxKeys {
			key = ""
		}
	}
	last := l.last[key]
	if last != nil && last.cause == cause && now.Sub(last.at) < l.interval {
		last.suppressed++
		return 0, false
	}
	if last != nil {
		suppressed = last.suppressed
	}
	l.last[key] = &line{at: now, cause: cause}
	return suppressed, true
}
