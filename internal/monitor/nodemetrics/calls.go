package nodemetrics

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"gojn/hadooprpc"
	"gojn/jnserver/journal"
)

// calls are the journal calls of each journal. A journal is added by its first batch, so that it is on the disk; what the RPC server
// reports of others is left out, as clients choose their names.
type calls struct {
	stages                       *prometheus.HistogramVec
	batches, transactions, bytes *prometheus.CounterVec

	mu   sync.Mutex // held to add a journal
	byID atomic.Pointer[map[string]*journalCalls]
}

// journalCalls are the children of one journal, which are kept because looking them up allocates.
type journalCalls struct {
	received, queued, written, synced, answered prometheus.Observer
	batches, transactions, bytes                prometheus.Counter
}

// stageBuckets go from a write into the page cache to a disk that hangs until the NameNode gives up, after 20 s.
var stageBuckets = []float64{
	.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 20,
}

func newCalls() calls {
	counter := func(name, help string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"journal"})
	}
	return calls{
		stages: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "gojn_journal_call_seconds",
			Help:    "Time of journal calls by stage: received (first to last byte), queued, written, synced, answered (until the kernel has the answer).",
			Buckets: stageBuckets,
		}, []string{"journal", "stage"}),
		batches:      counter("gojn_journal_batches_total", "Batches of edits written."),
		transactions: counter("gojn_journal_transactions_total", "Transactions written."),
		bytes:        counter("gojn_journal_written_bytes_total", "Bytes of edits written."),
	}
}

// of returns the metrics of a journal, nil if nothing was written to it yet.
func (c *calls) of(jid string) *journalCalls {
	if byID := c.byID.Load(); byID != nil {
		return (*byID)[jid]
	}
	return nil
}

// add adds a journal.
func (c *calls) add(jid string) *journalCalls {
	c.mu.Lock()
	defer c.mu.Unlock()
	if j := c.of(jid); j != nil {
		return j
	}
	name := label(jid)
	stage := func(stage string) prometheus.Observer { return c.stages.WithLabelValues(name, stage) }
	j := &journalCalls{
		received: stage("received"), queued: stage("queued"), written: stage("written"), synced: stage("synced"), answered: stage("answered"),
		batches: c.batches.WithLabelValues(name), transactions: c.transactions.WithLabelValues(name), bytes: c.bytes.WithLabelValues(name),
	}
	byID := map[string]*journalCalls{}
	if old := c.byID.Load(); old != nil {
		byID = maps.Clone(*old)
	}
	byID[jid] = j
	c.byID.Store(&byID)
	return j
}

// Listen is a journal.Listener. It takes no lock that another journal holds for long, and for a batch of edits no memory.
func (m *Metrics) Listen(jid string, event journal.Event) {
	switch e := event.(type) {
	case journal.EditsWritten:
		j := m.calls.of(jid)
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
		m.refused.WithLabelValues(reasonOf(e.Err)).Inc()
	}
}

// CallSent takes a call that has its answer, for hadooprpc.Observer.
func (m *Metrics) CallSent(c hadooprpc.CallInfo) {
	if c.Method != "journal" || c.Err != nil {
		return
	}
	if j := m.calls.of(c.Key); j != nil {
		j.received.Observe(c.Receive.Seconds())
		j.queued.Observe(c.Queue.Seconds())
		j.answered.Observe(c.Answer.Seconds())
	}
}
