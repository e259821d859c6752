package logging

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"
)

// A Limited logs one line per key in each interval. It counts the lines that it drops and reports the count in the
// "suppressed" attribute of the next line with that key. A Logger is safe for concurrent use.
type Limited struct {
	log      *slog.Logger
	interval time.Duration
	maxKeys  int
	now      func() time.Time

	mu   sync.Mutex
	last map[string]*loggedLine
}

type loggedLine struct {
	at         time.Time
	cause      string
	suppressed int
}

// NewLimited returns a Logger that tracks up to maxKeys keys, which bounds its memory use when clients control the keys. Any
// further keys share a single rate limit.
func NewLimited(log *slog.Logger, interval time.Duration, maxKeys int, now func() time.Time) *Limited {
	return &Limited{log: log, interval: interval, maxKeys: maxKeys, now: now, last: make(map[string]*loggedLine)}
}

// Log logs a line, unless one with the same key was logged within the interval. It reports whether it did.
func (l *Limited) Log(level slog.Level, key, message string, args ...any) bool {
	return l.LogCause(level, key, "", message, args...)
}

// LogCause is like Log but also logs the line if cause differs from the cause last logged for key. It is meant for
// persistent problems.
func (l *Limited) LogCause(level slog.Level, key, cause, message string, args ...any) bool {
	suppressed, ok := l.allow(key, cause)
	if !ok {
		return false
	}
	if suppressed > 0 {
		args = append(args, "suppressed", suppressed)
	}
	l.log.Log(context.Background(), level, message, args...)
	return true
}

// Forget clears the state of key and reports whether the Logger still had a record of a line logged for it. A caller
// can use the result to avoid announcing the end of a problem that it never logged.
func (l *Limited) Forget(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, logged := l.last[key]
	delete(l.last, key)
	return logged
}

// allow records an attempt to log a line and reports whether the line may be logged. If so, it also returns the number
// of lines suppressed since the previous line for key.
func (l *Limited) allow(key, cause string) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if l.last[key] == nil && len(l.last) >= l.maxKeys {
		maps.DeleteFunc(l.last, func(_ string, last *loggedLine) bool { return now.Sub(last.at) >= l.interval })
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
	l.last[key] = &loggedLine{at: now, cause: cause}
	return suppressed, true
}
