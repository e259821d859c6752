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

// levelNames are log4j's levels, the most talkative one first.
var levelNames = []struct {
	name  string
	level slog.Level
}{
	{"ALL", math.MinInt32}, {"TRACE", slog.LevelDebug - 4}, {"DEBUG", slog.LevelDebug}, {"INFO", slog.LevelInfo}, {"WARN", slog.LevelWarn},
	{"ERROR", slog.LevelError}, {"FATAL", LevelFatal}, {"OFF", math.MaxInt32},
}

// ParseLevel reads log4j's name of a level, in any case.
func ParseLevel(name string) (slog.Level, error) {
	for _, l := range levelNames {
		if strings.EqualFold(l.name, name) {
			return l.level, nil
		}
	}
	return 0, errors.New("no such level: there are ALL, TRACE, DEBUG, INFO, WARN, ERROR, FATAL and OFF")
}

// nameOf returns log4j's name of a level.
func nameOf(level slog.Level) string {
	name := levelNames[0].name
	for _, l := range levelNames {
		if l.level <= level {
			name = l.name
		}
	}
	return name
}

const (
	root = "" // the name of the root logger
	// maxLoggers and maxName bound what clients of /logLevel can make the node remember.
	maxLoggers = 1000
	maxName    = 256
)

// levels are the levels of loggers. One without a level of its own has that of the nearest name above it.
type levels struct {
	mu   sync.Mutex
	own  map[string]slog.Level
	used map[string]*slog.LevelVar // what holds for the names that the process logs with
}

func newLevels(ofRoot slog.Level) levels {
	return levels{own: map[string]slog.Level{root: ofRoot}, used: map[string]*slog.LevelVar{}}
}

// of returns the level of a name, which follows later changes.
func (l *levels) of(name string) *slog.LevelVar {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.used[name] == nil {
		l.used[name] = &slog.LevelVar{}
		l.used[name].Set(l.effective(name))
	}
	return l.used[name]
}

// effective needs mu.
func (l *levels) effective(name string) slog.Level {
	for {
		if level, ok := l.own[name]; ok {
			return level
		}
		name = parentOf(name)
	}
}

func parentOf(logger string) string { return logger[:max(0, strings.LastIndexByte(logger, '.'))] }

func (l *levels) set(name string, level slog.Level) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, has := l.own[name]; !has && (len(l.own) >= maxLoggers || len(name) > maxName) {
		return fmt.Errorf("the name is longer than %d bytes, or %d loggers have a level: restart the node to forget them", maxName, maxLoggers)
	}
	l.own[name] = level
	for name, used := range l.used {
		used.Set(l.effective(name))
	}
	return nil
}

// canonical is the name of a logger as this package has it: the root logger may be called root.
func canonical(name string) string {
	if name == "root" {
		return root
	}
	return name
}

// Level returns the level that holds for a name (Java Logger.getEffectiveLevel).
func (l *Log) Level(name string) string {
	l.levels.mu.Lock()
	defer l.levels.mu.Unlock()
	return nameOf(l.levels.effective(canonical(name)))
}

// SetLevel sets the level of a name, and of those below it that have none, until the process ends. It is logged with the client, an
// address with its port.
func (l *Log) SetLevel(name, level, client string) error {
	parsed, err := ParseLevel(level)
	if err != nil {
		return err
	}
	before := l.Level(name)
	if err := l.levels.set(canonical(name), parsed); err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(client)
	l.changes.Log(slog.LevelInfo, host+" "+level+" "+name, "the level of a logger was changed", "logger", name, "from", before,
		"to", nameOf(parsed), "client", client)
	return nil
}
