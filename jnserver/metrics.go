package jnserver

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/base/jmx"
	"gojn/jnserver/editscache"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
)

// metrics holds the counters of each journal (Java JournalMetrics). Most are updated from the journals' events.
type metrics struct {
	clock journal.Clock

	mu   sync.Mutex // guards byID and its values; held only briefly
	byID map[string]*journalMetrics
}

type journalMetrics struct {
	batches, batchesLagging, txns, bytes int64
	lastWriteMillis                      int64
	syncs                                [3]latencyWindow
	history                              latencyHistory
	syncedSegments                       int64 // NumEditLogsSynced

	// The following fields describe the responses to getJournaledEdits.
	servedTxns, servedBytes, emptyResponses, misses int64
	newMisses, newMissDistance                      int64 // count and total distance of the misses not yet in meanDistance
	meanDistance                                    float64
}

// syncWindows lists the intervals over which sync latency percentiles are computed. They are hard-coded in Java too.
var syncWindows = [3]time.Duration{60 * time.Second, 300 * time.Second, 3600 * time.Second}

func (m *metrics) handleEvent(jid string, e journal.Event) {
	now := m.clock.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	switch e := e.(type) {
	case journal.SegmentSynced, journal.SegmentRepaired:
		m.forJournal(jid, now).syncedSegments++
	case journal.EditsWritten:
		jm := m.forJournal(jid, now)
		jm.batches++
		jm.txns += e.Txns
		jm.bytes += int64(e.Bytes)
		if e.Lagging {
			jm.batchesLagging++
		}
		jm.lastWriteMillis = now.UnixMilli()
		jm.roll(now)
		for i := range jm.syncs {
			jm.syncs[i].current.add(e.Took)
		}
	}
}

// recordServedEdits updates the counters for one getJournaledEdits response.
func (m *metrics) recordServedEdits(jid string, e editscache.Edits, err error) {
	now := m.clock.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	jm := m.forJournal(jid, now)
	var miss *editscache.Miss
	switch {
	case errors.As(err, &miss):
		jm.misses++
		jm.newMisses++
		jm.newMissDistance += miss.Distance
	case err != nil && javaerr.ClassOf(err) == javaerr.NewerTxnID,
		err == nil && e.Parts == nil:
		jm.emptyResponses++
	case err == nil:
		jm.servedTxns += e.Count
		jm.servedBytes += e.Bytes
	}
}

// meanMissDistance returns the mean number of transactions by which requests have missed the cache since the previous
// call. If there were no new misses, it returns the previous mean, like Java's MutableStat.
func (jm *journalMetrics) meanMissDistance() float64 {
	if jm.newMisses > 0 {
		jm.meanDistance = float64(jm.newMissDistance) / float64(jm.newMisses)
		jm.newMisses, jm.newMissDistance = 0, 0
	}
	return jm.meanDistance
}

// forJournal returns the counters of a journal, creating them if necessary. m.mu must be held.
func (m *metrics) forJournal(jid string, now time.Time) *journalMetrics {
	jm := m.byID[jid]
	if jm == nil {
		jm = &journalMetrics{}
		for i, d := range syncWindows {
			jm.syncs[i] = latencyWindow{interval: d, ends: now.Add(d)}
		}
		m.byID[jid] = jm
	}
	return jm
}

// Beans returns the node's Hadoop-compatible MBeans: JournalNodeInfo, followed by Journal-<jid> for each open journal.
// It never blocks on disk I/O or on a running write.
func (n *Node) Beans(info NodeInfo) []jmx.Bean {
	journals := n.Journals()
	beans := []jmx.Bean{n.infoBean(info, journals)}
	for _, j := range journals {
		beans = append(beans, n.journalBean(info, j))
	}
	return beans
}

// Bean returns the bean with the given name, such as Journal-ns1, if it is one of Beans.
func (n *Node) Bean(info NodeInfo, name string) (_ jmx.Bean, found bool) {
	if name == "JournalNodeInfo" {
		return n.infoBean(info, n.Journals()), true
	}
	if jid, isJournal := strings.CutPrefix(name, "Journal-"); isJournal && jid != "" {
		if open := n.JournalsOf(Selection(jid)); len(open) == 1 {
			return n.journalBean(info, open[0]), true
		}
	}
	return jmx.Bean{}, false
}

// journalBean returns the bean Hadoop:service=JournalNode,name=Journal-<jid>, with its attributes in the same order as
// in Hadoop 3.4.
func (n *Node) journalBean(info NodeInfo, j *Journal) jmx.Bean {
	s := j.Snapshot()
	now := n.cfg.Clock.Now()
	attrs := []jmx.Attr{
		{Name: "tag.Context", Value: "dfs"},
		{Name: "tag.JournalId", Value: j.ID()},
		{Name: "tag.Hostname", Value: info.HostName},
	}
	n.metrics.mu.Lock()
	jm := n.metrics.forJournal(j.ID(), now)
	jm.roll(now)
	for i, d := range syncWindows {
		w := &jm.syncs[i]
		prefix := fmt.Sprintf("Syncs%ds", int(d.Seconds()))
		attrs = append(attrs, jmx.Attr{Name: prefix + "NumOps", Value: w.completed.count})
		for _, percent := range []int{50, 75, 90, 95, 99} {
			name := fmt.Sprintf("%s%dthPercentileLatencyMicros", prefix, percent)
			attrs = append(attrs, jmx.Attr{Name: name, Value: w.completed.quantile(float64(percent) / 100)})
		}
	}
	attrs = append(attrs,
		jmx.Attr{Name: "RpcRequestCacheMissAmountNumMisses", Value: jmx.Counter(jm.misses)},
		jmx.Attr{Name: "RpcRequestCacheMissAmountAvgTxns", Value: jm.meanMissDistance()},
		jmx.Attr{Name: "BatchesWritten", Value: jmx.Counter(jm.batches)},
		jmx.Attr{Name: "BatchesWrittenWhileLagging", Value: jmx.Counter(jm.batchesLagging)},
		jmx.Attr{Name: "BytesServedViaRpc", Value: jmx.Counter(jm.servedBytes)},
		jmx.Attr{Name: "BytesWritten", Value: jmx.Counter(jm.bytes)},
		jmx.Attr{Name: "NumEditLogsSynced", Value: jmx.Counter(jm.syncedSegments)},
		jmx.Attr{Name: "RpcEmptyResponses", Value: jmx.Counter(jm.emptyResponses)},
		jmx.Attr{Name: "TxnsServedViaRpc", Value: jmx.Counter(jm.servedTxns)},
		jmx.Attr{Name: "TxnsWritten", Value: jmx.Counter(jm.txns)},
	)
	lastWrite := jm.lastWriteMillis
	n.metrics.mu.Unlock()
	promised, writer := int64(s.Promised), int64(s.Writer)
	if !s.Formatted() || s.EpochErr != nil {
		promised, writer = -1, -1
	}
	attrs = append(attrs,
		jmx.Attr{Name: "LastWrittenTxId", Value: int64(s.Highest)},
		jmx.Attr{Name: "LastPromisedEpoch", Value: promised},
		jmx.Attr{Name: "LastWriterEpoch", Value: writer},
		jmx.Attr{Name: "LastJournalTimestamp", Value: lastWrite},
		jmx.Attr{Name: "CurrentLagTxns", Value: CurrentLagTxns(s)},
	)
	name := "Journal-" + j.ID()
	return jmx.Bean{Name: "Hadoop:service=JournalNode,name=" + name, ModelerType: name, Attrs: attrs}
}

// CurrentLagTxns returns the number of transactions by which the journal lags behind the committed txid (Java
// Journal.getCurrentLagTxns). It returns -1 if the committed-txid file cannot be read.
func CurrentLagTxns(s *journal.Snapshot) int64 {
	if s.CommittedErr != nil {
		return -1
	}
	return s.Lag()
}

// WriterBeans returns a bean Hadoop:service=JournalNode,name=JournalNodeWriter-<jid> for each journal. The Java
// JournalNode has no such beans.
func WriterBeans(journals []health.Journal) []jmx.Bean {
	var beans []jmx.Bean
	for _, h := range journals {
		var since int64
		if h.Writing {
			since = h.WritingSince.UnixMilli()
		}
		name := "JournalNodeWriter-" + h.JournalID
		beans = append(beans, jmx.Bean{
			Name: "Hadoop:service=JournalNode,name=" + name, ModelerType: name,
			Attrs: []jmx.Attr{
				{Name: "Writing", Value: h.Writing},
				{Name: "WritingSegment", Value: int64(h.OpenSegment())},
				{Name: "WritingSinceTimestamp", Value: since},
				{Name: "NotWriting", Value: h.NotWriting},
				{Name: "WriterError", Value: h.WriterError},
				{Name: "CallsRefused", Value: h.RefusedCalls},
				{Name: "Directory", Value: h.Directory},
			},
		})
	}
	return beans
}
