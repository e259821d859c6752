package monitor

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

var writerDesc = prometheus.NewDesc("gojn_journal_writer_info",
	"1 for the NameNode that is writing to the journal; the client label is its address.",
	[]string{"journal", "client"}, nil)

// writerAddresses records, for each journal, the address of the NameNode that started the latest segment.
type writerAddresses struct {
	mu   sync.Mutex // guards byID
	byID map[string]string
}

func (w *writerAddresses) set(jid, client string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byID == nil {
		w.byID = map[string]string{}
	}
	w.byID[jid] = client
}

func (w *writerAddresses) lookup(jid string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byID[jid]
}

// send emits the address of the NameNode that is writing to journal j. It emits nothing unless a segment is open on
// this node.
func (w *writerAddresses) send(out chan<- prometheus.Metric, j *ScrapedJournal) {
	if client := w.lookup(j.JournalID); client != "" && j.Writing {
		out <- prometheus.MustNewConstMetric(writerDesc, prometheus.GaugeValue, 1, labelValue(j.JournalID), client)
	}
}
