package metricsinks

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
	"gojn/internal/base/loglimit"
	"gojn/internal/config/hadoopconf"
)

const (
	// patience is how long a collector or a disk may take for the metrics of one period.
	patience = 10 * time.Second
	// complainEvery is the time between two warnings about one sink.
	complainEvery = 10 * time.Minute
)

// Sink is one sink of the file.
type Sink struct {
	// File is where a FileSink writes; "" for any other sink, and for standard output.
	File string

	name      string
	period    time.Duration
	selection selection
	output    output
	writer    io.WriteCloser // nil: not open
}

// laterTags are the tags that only later releases have. Graphite's names contain the tags.
var laterTags = map[string]compat.Trait{"serverName": compat.ServerNameTag, "JournalId": compat.JournalIDTag}

// lacksTag reports whether the release that conf names sends its sinks no tag of that name.
func lacksTag(conf *hadoopconf.Configuration, name string) bool {
	trait, later := laterTags[name]
	return later && !trait.In(conf.Version())
}

// SameNames reports whether sinks get the same names by the releases that two configurations name.
func SameNames(a, b *hadoopconf.Configuration) bool {
	for name := range laterTags {
		if lacksTag(a, name) != lacksTag(b, name) {
			return false
		}
	}
	return true
}

// Run sends the beans once in each period until ctx ends, with the tags of the release that conf names. It keeps nothing for later:
// what cannot be sent is lost. Do not wait for Run to return, as nothing interrupts a disk that hangs.
func (s *Sink) Run(ctx context.Context, beans func() []jmx.Bean, conf *hadoopconf.Configuration, log *slog.Logger) {
	log = log.With("sink", s.name, "to", s.output.to)
	log.Info("a sink gets metrics", "period", s.period)
	limited := loglimit.New(log, complainEvery, 1, time.Now)
	complain := func(err error) {
		if ctx.Err() == nil {
			limited.Log(slog.LevelWarn, "", "cannot send metrics to a sink; the node goes on trying", "error", err)
		}
	}
	defer s.close()
	for tick := time.Tick(s.period); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
		var texts []string
		now := time.Now()
		for _, r := range jmx.Records(beans()) {
			r.Tags = slices.DeleteFunc(r.Tags, func(t jmx.Tag) bool { return lacksTag(conf, t.Name) })
			if s.selection.apply(&r) {
				texts = append(texts, s.output.format(&r, now)...)
			}
		}
		hangs := time.AfterFunc(patience, func() { complain(fmt.Errorf("no answer for %v", patience)) })
		if err := s.send(ctx, texts); err != nil {
			complain(err)
			s.close()
		}
		hangs.Stop()
	}
}

func (s *Sink) send(ctx context.Context, texts []string) error {
	if s.writer == nil {
		w, err := s.output.open(ctx)
		if err != nil {
			return err
		}
		s.writer = w
	}
	if c, ok := s.writer.(net.Conn); ok {
		if err := c.SetWriteDeadline(time.Now().Add(patience)); err != nil {
			return err
		}
	}
	for _, text := range texts {
		if _, err := io.WriteString(s.writer, text); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sink) close() {
	if s.writer != nil {
		_ = s.writer.Close() // nothing is buffered
		s.writer = nil
	}
}
