package logging

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"strings"
	"sync"
)

// LevelFatal is log4j's FATAL.
const LevelFatal = slog.LevelError + 4

// levelNames lists log4j's levels from most to least verbose.
var levelNames = []struct {
	name  string
	level slog.Level
}{
	{"ALL", math.MinInt32},
	{"TRACE", slog.LevelDebug - 4},
	{"DEBUG", slog.LevelDebug},
	{"INFO", slog.LevelInfo},
	{"WARN", slog.LevelWarn},
	{"ERROR", slog.LevelError},
	{"FATAL", LevelFatal},
	{"OFF", math.MaxInt32},
}

// ParseLevel parses a log4j level name, ignoring case.
func ParseLevel(name string) (slog.Level, error) {
	for _, l := range levelNames {
		if strings.EqualFold(l.name, name) {
			return l.level, nil
		}
	}
	return 0, errors.New("no such level: the levels are ALL, TRACE, DEBUG, INFO, WARN, ERROR, FATAL and OFF")
}

// levelName returns the name of the highest log4j level that does not exceed level.
func levelName(level slog.Level) string {
	name := levelNames[0].name
	for _, l := range levelNames {
		if l.level <= level {
			name = l.name
		}
	}
	return name
}

const (
	rootLogger = "" // the name of the root logger
	// maxLoggers and maxNameLength limit how much memory clients of /logLevel can consume.
	maxLoggers    = 1000
	maxNameLength = 256
)

// loggerLevels stores the level of each logger. A logger with no explicit level inherits from its nearest ancestor in
// the hierarchy of dotted names.
type loggerLevels struct {
	mu       sync.Mutex
	explicit map[string]slog.Level
	vars     map[string]*slog.LevelVar // effective levels of the loggers in use
}

func newLoggerLevels(rootLevel slog.Level) loggerLevels {
	return loggerLevels{explicit: map[string]slog.Level{rootLogger: rootLevel}, vars: map[string]*slog.LevelVar{}}
}

// levelVar returns a variable that tracks the effective level of the named logger.
func (l *loggerLevels) levelVar(name string) *slog.LevelVar {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.vars[name] == nil {
		l.vars[name] = &slog.LevelVar{}
		l.vars[name].Set(l.effective(name))
	}
	return l.vars[name]
}

// effective returns the explicit or inherited level of the named logger. The caller must hold l.mu.
func (l *loggerLevels) effective(name string) slog.Level {
	for {
		if level, ok := l.explicit[name]; ok {
			return level
		}
		name = parentOf(name)
	}
}

func parentOf(logger string) string { return logger[:max(0, strings.LastIndexByte(logger, '.'))] }

func (l *loggerLevels) set(name string, level slog.Level) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, has := l.explicit[name]; !has && (len(l.explicit) >= maxLoggers || len(name) > maxNameLength) {
		return fmt.Errorf(
			"the logger name is longer than %d bytes, or %d loggers already have a level: restart the node to reset the levels",
			maxNameLength, maxLoggers)
	}
	l.explicit[name] = level
	for name, used := range l.vars {
		used.Set(l.effective(name))
	}
	return nil
}

// canonicalName maps the alias "root" to the root logger's internal name and returns other names unchanged.
func canonicalName(name string) string {
	if name == "root" {
		return rootLogger
	}
	return name
}

// Level returns the effective level of the named logger (Java Logger.getEffectiveLevel).
func (l *Log) Level(name string) string {
	l.levels.mu.Lock()
	defer l.levels.mu.Unlock()
	return levelName(l.levels.effective(canonicalName(name)))
}

// SetLevel sets the level of the named logger and of the descendants that inherit from it. The change lasts until the
// process exits. It is logged together with client, the host:port that requested it.
func (l *Log) SetLevel(name, level, client string) error {
	parsed, err := ParseLevel(level)
	if err != nil {
		return err
	}
	before := l.Level(name)
	if err := l.levels.set(canonicalName(name), parsed); err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(client)
	limitKey := host + " " + level + " " + name
	l.levelChanges.Log(slog.LevelInfo, limitKey, "the level of a logger was changed",
		"logger", name, "from", before, "to", levelName(parsed), "client", client)
	return nil
}
