// Package nodemetrics has the metrics of a node in Prometheus's form: names that begin with gojn_, base units, counters and
// histograms. Labels are bounded whatever clients send, and a scrape is answered from memory.
package nodemetrics

import (
	"net/http"
	"runtime"
	"strconv"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Metrics counts what journals and the RPC server report, and collects the rest when it is scraped. Its methods may be called from
// any goroutine.
type Metrics struct {
	registry *prometheus.Registry
	calls    calls
	refused  *prometheus.CounterVec
	writers  writers
}

// New returns a Metrics that has counted nothing. state is called once for each scrape, by many goroutines at once, and must wait
// for no disk, no other node and no journal.
func New(version string, state func() State) *Metrics {
	m := &Metrics{
		registry: prometheus.NewRegistry(),
		calls:    newCalls(),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gojn_refused_calls_total",
			Help: "Calls of NameNodes that were refused, by the Java class of the error."}, []string{"reason"}),
	}
	for _, reason := range reasons { // a counter that begins with its first event shows no rise
		m.refused.WithLabelValues(reason)
	}
	build := prometheus.NewGauge(prometheus.GaugeOpts{Name: "gojn_build_info", Help: "1; the labels tell the version.",
		ConstLabels: prometheus.Labels{"version": version, "goversion": runtime.Version()}})
	build.Set(1)
	m.registry.MustRegister(build, m.refused, m.calls.stages, m.calls.batches, m.calls.transactions, m.calls.bytes, collector{state, &m.writers},
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Handler answers /metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})
}

// label is the name of a journal or a directory as a label, which must be UTF-8. Names on a disk need not be.
func label(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	return strconv.Quote(name)
}
