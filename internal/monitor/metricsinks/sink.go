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
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
)

const (
	// sendTimeout is the time allowed for connecting to a collector, and for writing one period's metrics. A file write
	// that takes longer is logged but cannot be interrupted.
	sendTimeout = 10 * time.Second
	// warningInterval is the minimum interval between warnings about the same sink.
	warningInterval = 10 * time.Minute
)

// A Sink is a destination for metrics, as configured in hadoop-metrics2.properties.
type Sink struct {
	// File is the path that a FileSink writes to. It is empty for standard output and for other kinds of sink.
	File string

	name      string
	period    time.Duration
	selection selection
	output    output
	writer    io.WriteCloser // nil while the output is not open
}

// versionedTags lists the tags that only newer Hadoop releases emit. They matter because Graphite metric names include
// the tags.
var versionedTags = map[string]compat.Trait{"serverName": compat.ServerNameTag, "JournalId": compat.JournalIDTag}

// lacksTag reports whether the Hadoop release that conf selects predates the named tag.
func lacksTag(conf *hadoopconf.Configuration, name string) bool {
	trait, later := versionedTags[name]
	return later && !trait.In(conf.Version())
}

// SameMetricNames reports whether the Hadoop releases that a and b select send the same metric names to sinks.
func SameMetricNames(a, b *hadoopconf.Configuration) bool {
	for name := range versionedTags {
		if lacksTag(a, name) != lacksTag(b, name) {
			return false
		}
	}
	return true
}

// Run sends the beans to the sink once per period until ctx is canceled, using the tags of the Hadoop release that conf
// selects. Metrics that cannot be sent are dropped. Callers should not wait for Run to return, because a write to a
// hung disk cannot be interrupted.
func (s *Sink) Run(ctx context.Context, beans func() []jmx.Bean, conf *hadoopconf.Configuration, log *slog.Logger) {
	log = log.With("sink", s.name, "to", s.output.destination)
	log.Info("sending metrics to a sink", "period", s.period)
	limited := logging.NewLimited(log, warningInterval, 1, time.Now)
	warn := func(err error) {
		if ctx.Err() == nil {
			limited.Log(slog.LevelWarn, "", "cannot send metrics to a sink; the node keeps retrying", "error", err)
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
		watchdog := time.AfterFunc(sendTimeout, func() { warn(fmt.Errorf("sending has been blocked for %v", sendTimeout)) })
		if err := s.send(ctx, texts); err != nil {
			warn(err)
			s.close()
		}
		watchdog.Stop()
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
		if err := c.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil {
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
		_ = s.writer.Close() // Writes are unbuffered, so a failed Close loses nothing.
		s.writer = nil
	}
}
