// Package logging writes the node's log: log/slog with the layout that log4j has in Hadoop, its names of loggers, their levels, and its
// log files. Nothing that logs waits for a disk.
package logging

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/base/loglimit"
)

// Format is what the lines of a log look like.
type Format string

// The formats.
const (
	Text   Format = "text"   // key=value, of slog.TextHandler
	JSON   Format = "json"   // an object on each line
	Hadoop Format = "hadoop" // by a pattern of log4j
)

// Config is how a node logs. The zero value is Text at INFO to standard error.
type Config struct {
	Appender            // the root logger's first
	More     []Appender // further ones of the root logger, and those of other loggers
	// NotAdditive are the loggers whose lines do not go on to the appenders of the loggers above them.
	NotAdditive []string

	Level  slog.Level            // of the root logger
	Levels map[string]slog.Level // of other loggers, by their names
}

// Appender is a place for lines, as in log4j.
type Appender struct {
	Format    Format
	Pattern   string       // of the format Hadoop, as log4j's ConversionPattern; "": HadoopPattern
	File      File         // without a path the lines go to the console
	Stdout    bool         // the console is standard output
	Threshold slog.Leveler // lines below it are left out, whatever the levels are; may be nil
	Loggers   []string     // that have this appender, with "" for the root logger; nil: only that
}

// OfRoot reports whether the root logger has the appender.
func (a Appender) OfRoot() bool { return a.Loggers == nil || slices.Contains(a.Loggers, root) }

// Appenders returns all, the root logger's first one first.
func (c Config) Appenders() []Appender { return append([]Appender{c.Appender}, c.More...) }

// reaches reports whether the lines of a logger go to an appender.
func (c Config) reaches(logger string, a Appender) bool {
	for ; !slices.Contains(a.Loggers, logger); logger = parentOf(logger) {
		if logger == root || slices.Contains(c.NotAdditive, logger) {
			return logger == root && a.OfRoot()
		}
	}
	return true
}

// Log is the log of a process. Its methods may be called from any goroutine.
type Log struct {
	config Config
	levels levels
	counts [4]atomic.Int64 // of lines, by countOf
	queues []*queue        // none: lines are written at once
	logger *slog.Logger
	// changes logs changes of levels, whatever the levels are, and once a minute for each client, logger and level.
	changes *loglimit.Logger
}

// New returns a Log that writes each line to w at once, as commands and tests need it.
func New(c Config, w io.Writer) *Log { return newLog(c, func(Appender) io.Writer { return w }) }

func newLog(c Config, open func(Appender) io.Writer) *Log {
	l := &Log{config: c, levels: newLevels(c.Level)}
	maps.Copy(l.levels.own, c.Levels)
	all := &handler{log: l}
	for _, a := range c.Appenders() {
		all.outputs = append(all.outputs, output{appender: &a, format: newFormat(a, open(a))})
	}
	l.logger = slog.New(all.named(JournalNode))
	changes := all.named(levelServlet)
	changes.level = &slog.LevelVar{}
	l.changes = loglimit.New(slog.New(changes), time.Minute, 100, time.Now)
	return l
}

// Start returns a Log that writes in the background until Close. Each appender has its own queue, so that a disk that hangs does not
// silence the console. If a file cannot be written, stderr has the reason.
func Start(c Config, stderr io.Writer) *Log {
	var queues []*queue
	l := newLog(c, func(a Appender) io.Writer {
		q := startQueue(a, stderr)
		queues = append(queues, q)
		return q
	})
	l.queues = queues
	return l
}

func startQueue(a Appender, stderr io.Writer) *queue {
	w, failed := stderr, func(error) {}
	if a.Stdout {
		w = os.Stdout
	}
	if a.File.Path != "" {
		w = &fileWriter{File: a.File}
		plain := slog.New(newFormat(a, stderr))
		failed = func(err error) { plain.Error("the log file cannot be written: lines wait in memory", "error", err) }
	}
	return newQueue(w, failed, func(lines int) []byte {
		var text bytes.Buffer
		slog.New(newFormat(a, &text)).Error("log lines were dropped: the disk or the reader of the log was too slow", "lines", lines)
		return text.Bytes()
	})
}

// Close waits for the lines that were logged, for a moment if the disk does not take them.
func (l *Log) Close() {
	var closing sync.WaitGroup
	for _, q := range l.queues {
		closing.Go(q.close)
	}
	closing.Wait()
}

// Logger returns the logger JournalNode. Named gives others.
func (l *Log) Logger() *slog.Logger { return l.logger }

// Of returns the Log that a logger belongs to. One of another package has an empty one.
func Of(log *slog.Logger) *Log {
	if h, ok := log.Handler().(*handler); ok {
		return h.log
	}
	return New(Config{}, io.Discard)
}

// Fatal logs why the process ends.
func (l *Log) Fatal(message string, args ...any) {
	l.logger.Log(context.Background(), LevelFatal, message, args...)
}

// Counts are how many lines were logged since the start, as JvmMetrics has them (Java EventCounter).
type Counts struct{ Fatal, Error, Warn, Info int64 }

// Counts returns the numbers of lines so far.
func (l *Log) Counts() Counts {
	return Counts{Info: l.counts[0].Load(), Warn: l.counts[1].Load(), Error: l.counts[2].Load(), Fatal: l.counts[3].Load()}
}

func (l *Log) count(level slog.Level) {
	if level >= slog.LevelInfo {
		l.counts[min(int(level-slog.LevelInfo)/4, len(l.counts)-1)].Add(1)
	}
}

// NewLogger returns the logger of the commands, which writes text to w.
func NewLogger(w io.Writer) *slog.Logger { return New(Config{}, w).Logger() }
