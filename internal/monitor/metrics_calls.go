package monitor

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"gojn/hadooprpc"
	"gojn/jnserver/journal"
)

// callMetrics holds the per-journal metrics of the journal RPC, which writes a batch of edits. A journal gets its
// series only after its first successful write. Calls for other journal IDs are ignored, so that clients cannot create
// arbitrary labels.
type callMetrics struct {
	stages                       *prometheus.HistogramVec
	batches, transactions, bytes *prometheus.CounterVec

	mu   sync.Mutex // serializes updates of byID
	byID atomic.Pointer[map[string]*journalCallMetrics]
}

// journalCallMetrics caches the series of one journal, because looking them up by label allocates.
type journalCallMetrics struct {
	received, queued, written, synced, answered prometheus.Observer
	batches, transactions, bytes                prometheus.Counter
}

// stageBuckets are the histogram bounds in seconds. They range from a write to the page cache up to the NameNode's
// 20-second timeout.
var stageBuckets = []float64{
	.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 20,
}

func newCallMetrics() callMetrics {
	counter := func(name, help string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"journal"})
	}
	return callMetrics{
		stages: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "gojn_journal_call_seconds",
			Help: "Duration of journal calls by stage: received (first to last byte), queued, written, synced, " +
				"answered (until the response is written to the socket).",
			Buckets: stageBuckets,
		}, []string{"journal", "stage"}),
		batches:      counter("gojn_journal_batches_total", "Batches of edits written."),
		transactions: counter("gojn_journal_transactions_total", "Transactions written."),
		bytes:        counter("gojn_journal_written_bytes_total", "Bytes of edits written."),
	}
}

// lookup returns the journal's metrics, or nil if this process has not written to the journal yet.
func (c *callMetrics) lookup(jid string) *journalCallMetrics {
	if byID := c.byID.Load(); byID != nil {
		return (*byID)[jid]
	}
	return nil
}

// add returns the journal's metrics, creating them if necessary.
func (c *callMetrics) add(jid string) *journalCallMetrics {
	c.mu.Lock()
	defer c.mu.Unlock()
	if j := c.lookup(jid); j != nil {
		return j
	}
	name := labelValue(jid)
	stage := func(stage string) prometheus.Observer { return c.stages.WithLabelValues(name, stage) }
	j := &journalCallMetrics{
		received:     stage("received"),
		queued:       stage("queued"),
		written:      stage("written"),
		synced:       stage("synced"),
		answered:     stage("answered"),
		batches:      c.batches.WithLabelValues(name),
		transactions: c.transactions.WithLabelValues(name),
		bytes:        c.bytes.WithLabelValues(name),
	}
	byID := map[string]*journalCallMetrics{}
	if old := c.byID.Load(); old != nil {
		byID = maps.Clone(*old)
	}
	byID[jid] = j
	c.byID.Store(&byID)
	return j
}

// Listen is a journal.Listener that updates the metrics. It holds locks only briefly, and does not allocate for any
// batch of edits after a journal's first.
func (m *Metrics) Listen(jid string, event journal.Event) {
	switch e := event.(type) {
	case journal.EditsWritten:
		j := m.calls.lookup(jid)
		if j == nil {
			j = m.calls.add(jid)
		}
		j.batches.Inc()
		j.transactions.Add(float64(e.Txns))
		j.bytes.Add(float64(e.Bytes))
		j.written.Observe((e.Took - e.Synced).Seconds())
		if !e.Lagging {
			j.synced.Observe(e.Synced.Seconds())
		}
	case journal.SegmentStarted:
		m.writers.set(jid, e.Client)
	case journal.CallRefused:
		m.refused.WithLabelValues(refusalReason(e.Err)).Inc()
	}
}

// CallSent records the timings of a successful journal RPC after its response has been sent. It is a callback for
// hadooprpc.Observer.
func (m *Metrics) CallSent(c hadooprpc.CallInfo) {
	if c.Method != "journal" || c.Err != nil {
		return
	}
	if j := m.calls.lookup(c.Key); j != nil {
		j.received.Observe(c.Receive.Seconds())
		j.queued.Observe(c.Queue.Seconds())
		j.answered.Observe(c.Answer.Seconds())
	}
}
