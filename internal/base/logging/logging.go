// Package logging writes the JournalNode's log. It builds on log/slog and reproduces Hadoop's log4j setup: the line
// layout, logger names, levels and rotated files. A Log created by Start never blocks its callers on disk I/O.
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
)

// A Format selects how log lines are formatted.
type Format string

// The supported log formats.
const (
	Text   Format = "text"   // key=value pairs, as written by slog.TextHandler
	JSON   Format = "json"   // one JSON object per line
	Hadoop Format = "hadoop" // formatted with a log4j pattern
)

// A Config configures a Log. The zero value logs at level INFO to standard error in the Text format.
type Config struct {
	Appender                  // the root logger's first appender
	OtherAppenders []Appender // all other appenders, of any logger
	// NotAdditive lists the loggers whose lines are not passed to their ancestors' appenders (additivity=false in
	// log4j).
	NotAdditive []string

	Level  slog.Level            // level of the root logger
	Levels map[string]slog.Level // levels of other loggers, by name
}

// An Appender is a destination for log lines, as in log4j.
type Appender struct {
	Format    Format
	Pattern   string       // log4j ConversionPattern for the Hadoop format; defaults to HadoopPattern
	File      File         // if File.Path is empty, lines go to the console
	Stdout    bool         // use standard output as the console instead of standard error
	Threshold slog.Leveler // if not nil, lines below this level are dropped, whatever the logger's level
	Loggers   []string     // loggers that use this appender ("" is the root); nil means only the root
}

// AttachedToRoot reports whether the appender is attached to the root logger.
func (a Appender) AttachedToRoot() bool {
	return a.Loggers == nil || slices.Contains(a.Loggers, rootLogger)
}

// Appenders returns all appenders, starting with c.Appender.
func (c Config) Appenders() []Appender { return append([]Appender{c.Appender}, c.OtherAppenders...) }

// writesTo reports whether the named logger writes to a, either directly or through an ancestor.
func (c Config) writesTo(logger string, a Appender) bool {
	for !slices.Contains(a.Loggers, logger) {
		if logger == rootLogger {
			return a.AttachedToRoot()
		}
		if slices.Contains(c.NotAdditive, logger) {
			return false
		}
		logger = parentOf(logger)
	}
	return true
}

// A Log holds the loggers, levels and appenders of a process. It is safe for concurrent use.
type Log struct {
	config Config
	levels loggerLevels
	counts [4]atomic.Int64 // number of lines logged at INFO, WARN, ERROR and FATAL
	queues []*queue        // empty if lines are written synchronously
	logger *slog.Logger
	// levelChanges logs calls of SetLevel regardless of the loggers' levels, at most once a minute for each combination
	// of client, logger and level.
	levelChanges *Limited
}

// New returns a Log that writes each line to w synchronously. It is meant for commands and tests.
func New(c Config, w io.Writer) *Log { return newLog(c, func(Appender) io.Writer { return w }) }

func newLog(c Config, open func(Appender) io.Writer) *Log {
	l := &Log{config: c, levels: newLoggerLevels(c.Level)}
	maps.Copy(l.levels.explicit, c.Levels)
	all := &handler{log: l}
	for _, a := range c.Appenders() {
		all.outputs = append(all.outputs, output{appender: &a, formatter: newFormatHandler(a, open(a))})
	}
	l.logger = slog.New(all.named(JournalNode))
	changes := all.named(levelServlet)
	changes.level = &slog.LevelVar{}
	l.levelChanges = NewLimited(slog.New(changes), time.Minute, 100, time.Now)
	return l
}

// Start returns a Log that writes in the background until Close is called. Each appender has its own queue, so that a
// hung disk does not block console output. Errors in writing a log file are reported to stderr.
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
	w := stderr
	onError := func(error) {}
	if a.Stdout {
		w = os.Stdout
	}
	if a.File.Path != "" {
		w = &fileWriter{File: a.File}
		plain := slog.New(newFormatHandler(a, stderr))
		onError = func(err error) {
			plain.Error("the log file cannot be written: log lines are buffered in memory", "error", err)
		}
	}
	return newQueue(w, onError, func(lines int) []byte {
		var text bytes.Buffer
		log := slog.New(newFormatHandler(a, &text))
		log.Error("log lines were dropped: the log's disk or the process that reads the log was too slow", "lines", lines)
		return text.Bytes()
	})
}

// Close flushes the queued lines. It gives up after closeTimeout if they cannot be written.
func (l *Log) Close() {
	var closing sync.WaitGroup
	for _, q := range l.queues {
		closing.Go(q.close)
	}
	closing.Wait()
}

// Logger returns the logger named [JournalNode]. Use [Named] to derive other loggers from it.
func (l *Log) Logger() *slog.Logger { return l.logger }

// FromLogger returns the Log that log belongs to. If log was not created by this package, it returns a new Log that discards
// its output.
func FromLogger(log *slog.Logger) *Log {
	if h, ok := log.Handler().(*handler); ok {
		return h.log
	}
	return New(Config{}, io.Discard)
}

// Fatal logs a message at level FATAL. It does not exit the process.
func (l *Log) Fatal(message string, args ...any) {
	l.logger.Log(context.Background(), LevelFatal, message, args...)
}

// Counts holds the number of lines logged at each level since startup, as reported in JvmMetrics (Java EventCounter).
type Counts struct{ Fatal, Error, Warn, Info int64 }

// Counts returns the number of lines logged so far at each level.
func (l *Log) Counts() Counts {
	return Counts{Info: l.counts[0].Load(), Warn: l.counts[1].Load(), Error: l.counts[2].Load(), Fatal: l.counts[3].Load()}
}

func (l *Log) count(level slog.Level) {
	if level >= slog.LevelInfo {
		i := min(int(level-slog.LevelInfo)/4, len(l.counts)-1) // slog's levels are 4 apart
		l.counts[i].Add(1)
	}
}

// NewLogger returns a logger that writes to w synchronously in the Text format. It is meant for commands.
func NewLogger(w io.Writer) *slog.Logger { return New(Config{}, w).Logger() }
