package monitor

import (
	"net/http"
	"runtime"
	"strconv"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Apart from the standard Go and process metrics, the names of the node's Prometheus metrics begin with gojn_. Values are in
// base units, such as seconds and bytes. The number of label values is bounded regardless of what clients send, and a hung
// disk does not block a scrape.

// Metrics counts events from the journals and the RPC server, and collects the node's current state on each scrape. Its
// methods are safe for concurrent use.
type Metrics struct {
	registry *prometheus.Registry
	calls    callMetrics
	refused  *prometheus.CounterVec
	writers  writerAddresses
}

// NewMetrics returns a Metrics with all counters at zero. The state function is called once per scrape, possibly concurrently,
// and must return promptly even if a disk, another node or a journal hangs.
func NewMetrics(version string, state func() Scrape) *Metrics {
	m := &Metrics{
		registry: prometheus.NewRegistry(),
		calls:    newCallMetrics(),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gojn_refused_calls_total",
			Help: "Number of rejected NameNode calls, by Java exception class."}, []string{"reason"}),
	}
	// Create the counters at zero, since Prometheus sees no increase in a series that first appears with the value 1.
	for _, reason := range refusalReasons {
		m.refused.WithLabelValues(reason)
	}
	build := prometheus.NewGauge(prometheus.GaugeOpts{Name: "gojn_build_info", Help: "Always 1, labeled by version.",
		ConstLabels: prometheus.Labels{"version": version, "goversion": runtime.Version()}})
	build.Set(1)
	m.registry.MustRegister(build, m.refused, m.calls.stages, m.calls.batches, m.calls.transactions, m.calls.bytes,
		collector{state, &m.writers},
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Handler returns the HTTP handler for /metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})
}

// labelValue converts a journal or directory name to a label value. It quotes a name that is not valid UTF-8, which
// Prometheus would reject.
func labelValue(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	return strconv.Quote(name)
}
