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
	Format  Format
	Pattern string // of the format Hadoop, as log4j's ConversionPattern; "": HadoopPattern
	File    File   // without a path the log goes to the console
	Stdout  bool   // the console is standard output

	Level     slog.Level            // of the root logger
	Levels    map[string]slog.Level // of other loggers, by their names
	Threshold slog.Leveler          // lines below it are left out, whatever the levels are; may be nil
}

// Log is the log of a process. Its methods may be called from any goroutine.
type Log struct {
	levels    levels
	threshold slog.Leveler
	counts    [4]atomic.Int64 // of lines, by countOf
	queue     *queue          // nil: lines are written at once
	logger    *slog.Logger
	// changes logs changes of levels, whatever the levels are, and once a minute for each client, logger and level.
	changes *loglimit.Logger
}

// New returns a Log that writes each line to w at once, as commands and tests need it.
func New(c Config, w io.Writer) *Log {
	l := &Log{levels: newLevels(c.Level), threshold: c.Threshold}
	maps.Copy(l.levels.own, c.Levels)
	l.logger = slog.New(&handler{Handler: newFormat(c, w), log: l, level: l.levels.of(JournalNode)})
	format := Named(l.logger, levelServlet).Handler().(*handler).Handler
	l.changes = loglimit.New(slog.New(&handler{Handler: format, log: l, level: &slog.LevelVar{}}), time.Minute, 100, time.Now)
	return l
}

// Start returns a Log that writes in the background until Close. If its file cannot be written, stderr has the reason.
func Start(c Config, stderr io.Writer) *Log {
	w, failed := stderr, func(error) {}
	if c.Stdout {
		w = os.Stdout
	}
	if c.File.Path != "" {
		w = &fileWriter{File: c.File}
		plain := slog.New(newFormat(c, stderr))
		failed = func(err error) { plain.Error("the log file cannot be written: lines wait in memory", "error", err) }
	}
	q := newQueue(w, failed, func(lines int) []byte {
		var text bytes.Buffer
		slog.New(newFormat(c, &text)).Error("log lines were dropped: the disk or the reader of the log was too slow", "lines", lines)
		return text.Bytes()
	})
	l := New(c, q)
	l.queue = q
	return l
}

// Close waits for the lines that were logged, for a moment if the disk does not take them.
func (l *Log) Close() {
	if l.queue != nil {
		l.queue.close()
	}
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

// handler is a logger in log4j's sense: it has a name, and lets through what the level of that name allows.
type handler struct {
	slog.Handler
	log   *Log
	level *slog.LevelVar
}

// Named returns the logger of a name, with the attributes of log. One that does not come from this package stays as it is.
func Named(log *slog.Logger, name string) *slog.Logger {
	h, ok := log.Handler().(*handler)
	if !ok {
		return log
	}
	format := h.Handler
	if l, ok := format.(*layout); ok {
		format = l.named(name)
	}
	return slog.New(&handler{Handler: format, log: h.log, level: h.log.levels.of(name)})
}

func (h *handler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= h.level.Level() && (h.log.threshold == nil || level >= h.log.threshold.Level())
}

func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	h.log.count(r.Level)
	return h.Handler.Handle(ctx, r)
}

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{h.Handler.WithAttrs(attrs), h.log, h.level}
}

func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{h.Handler.WithGroup(name), h.log, h.level}
}

// NewLogger returns the logger of the commands, which writes text to w.
func NewLogger(w io.Writer) *slog.Logger { return New(Config{}, w).Logger() }
