package jmxexporter

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
)

const (
	// scrapeTimeout limits the time spent applying the rules to all beans. requestTimeout limits a whole request,
	// including the wait behind other clients.
	scrapeTimeout  = 10 * time.Second
	requestTimeout = 30 * time.Second
	maxFileSize    = 4 << 20
)

// An Exporter is an http.Handler that serves the node's beans as Prometheus metrics. It has no background goroutines.
type Exporter struct {
	Agent
	// TLS is the TLS configuration that the listener must use, or nil for plain HTTP.
	TLS *tls.Config

	beans func() []jmx.Bean
	auth  *basicAuth // nil if no authentication is required
	log   *logging.Limited
	began time.Time

	// workLock is a lock that serializes CPU-intensive work. It guards the fields below.
	workLock               chan struct{}
	idleUntil              time.Time // earliest time at which runThrottled may start more work
	rules, initialRules    *rules
	fileInfo               os.FileInfo // the rules file at the last load attempt; nil if stat failed
	reloads, failedReloads float64
}

// New loads the agent's rules file and returns an Exporter. The system argument holds the Java system properties. If
// New fails, the caller must not open the port, because the file may require authentication or TLS.
func New(a Agent, system map[string]string, beans func() []jmx.Bean, log *slog.Logger) (e *Exporter, err error) {
	e = &Exporter{
		Agent:    a,
		beans:    beans,
		log:      logging.NewLimited(log, time.Hour, 16, time.Now),
		began:    time.Now(),
		workLock: make(chan struct{}, 1),
	}
	if err := e.load(); err != nil {
		return nil, err
	}
	e.initialRules = e.rules
	if e.auth, e.TLS, err = parseServer(&e.rules.Server, system, log); err != nil {
		return nil, fmt.Errorf("%s: %w", a.File, err)
	}
	for _, w := range e.rules.warnings() {
		log.Warn(a.File + ": " + w)
	}
	return e, nil
}

// load reads and parses the rules file. On error, the previous rules remain in effect.
func (e *Exporter) load() (err error) {
	if e.fileInfo, err = statRegularFile(e.File); err != nil {
		return err
	}
	if e.fileInfo.Size() > maxFileSize {
		return fmt.Errorf("%s is larger than %d bytes", e.File, maxFileSize)
	}
	text, err := os.ReadFile(e.File)
	if err != nil {
		return err
	}
	r, err := parseRules(text)
	if err != nil {
		return fmt.Errorf("%s: %w", e.File, err)
	}
	e.rules = r
	return nil
}

// reload loads the rules file again if its size or modification time has changed.
func (e *Exporter) reload() {
	now, _ := statRegularFile(e.File)
	if now == nil {
		return
	}
	if e.fileInfo != nil && now.ModTime().Equal(e.fileInfo.ModTime()) && now.Size() == e.fileInfo.Size() {
		return
	}
	if err := e.load(); err != nil {
		e.failedReloads++
		e.log.LogCause(slog.LevelWarn, "reload", err.Error(), "cannot reload the JMX exporter's rules: the old rules stay in use",
			"error", err)
		return
	}
	e.reloads++
	if !sameServerSection(e.initialRules, e.rules) {
		e.log.Log(slog.LevelWarn, "server", "the JMX exporter's httpServer section has changed: restart the node to apply it",
			"file", e.File)
	}
}

// runThrottled runs work once no other client's work is running, unless ctx is canceled first. Each job is followed by
// an idle period of the same length, so the jobs use at most half a CPU however many clients there are.
func (e *Exporter) runThrottled(ctx context.Context, work func()) {
	select {
	case e.workLock <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-e.workLock }()
	select {
	case <-time.After(time.Until(e.idleUntil)):
	case <-ctx.Done():
		return
	}
	began := time.Now()
	work()
	e.idleUntil = time.Now().Add(time.Since(began))
}

// ServeHTTP serves a health check at /-/healthy and the metrics at every other path.
func (e *Exporter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	control := http.NewResponseController(w)
	deadline := time.Now().Add(requestTimeout + time.Second)
	// Setting a deadline fails if the connection is already closed, which is harmless.
	_ = control.SetReadDeadline(deadline)
	_ = control.SetWriteDeadline(deadline)
	if e.auth != nil {
		throttle := func(work func()) { e.runThrottled(ctx, work) }
		user, password, ok := r.BasicAuth()
		if !ok || !e.auth.authenticate(user, password, throttle) {
			w.Header().Set("WWW-Authenticate", `Basic realm="/"`)
			http.Error(w, "Unauthorized", http.StatusUnauthorized)
			return
		}
	}
	if r.URL.Path == "/-/healthy" {
		fmt.Fprintln(w, "Exporter is healthy.")
		return
	}
	var all []*dto.MetricFamily
	e.runThrottled(ctx, func() { all = e.scrape(ctx) })
	if all == nil {
		http.Error(w, "too many scrapes are waiting", http.StatusServiceUnavailable)
		return
	}
	gather := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return all, nil })
	promhttp.HandlerFor(gather, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

var errSlowRules = fmt.Errorf("applying the rules timed out after %v", scrapeTimeout)

func (e *Exporter) scrape(request context.Context) []*dto.MetricFamily {
	ctx, cancel := context.WithTimeoutCause(request, scrapeTimeout, errSlowRules)
	defer cancel()
	e.reload()
	began := time.Now()
	beans := e.beans()
	samples, err := e.rules.samples(ctx, beans)
	failed := 0.0
	if err != nil && request.Err() == nil {
		e.log.Log(slog.LevelWarn, "scrape", "the JMX exporter omitted some metrics from a scrape", "file", e.File, "error", err)
	}
	if err != nil {
		failed = 1
	}
	f := newFamilies()
	f.addProcessMetrics(beans, e.isVersion0())
	addBuiltin := func(name, kind string, value float64, help string) {
		f.add(sample{name: name, kind: kind, value: value, help: help})
	}
	addBuiltin("jmx_scrape_duration_seconds", gauge, time.Since(began).Seconds(), "Time taken to apply the rules.")
	addBuiltin("jmx_scrape_error", gauge, failed, "1 if a rule failed; see the log for the reason.")
	addBuiltin("jmx_scrape_cached_beans", gauge, 0, "Always 0; beans are not cached.")
	addBuiltin("jmx_config_reload_success_total", counter, e.reloads, "Successful reloads of the rules file.")
	addBuiltin("jmx_config_reload_failure_total", counter, e.failedReloads, "Failed reloads of the rules file.")
	if e.isVersion0() {
		for _, name := range []string{"jmx_config_reload_success_created", "jmx_config_reload_failure_created"} {
			addBuiltin(name, gauge, float64(e.began.UnixMilli())/1e3, "When the counter was created, as Unix time.")
		}
	} else {
		renameFor1x(samples)
	}
	f.add(sample{name: "jmx_exporter_build_info", kind: gauge, value: 1, help: "Emulated jmx_exporter version.",
		labels: labels{"name": "gojn", "version": cmp.Or(e.Version, "1")}})
	for _, s := range samples {
		f.add(s)
	}
	return f.sorted()
}
