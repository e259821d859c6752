package monitor

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"gojn/hadooprpc"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// Scrape is a snapshot of the node at the time of a scrape.
type Scrape struct {
	Ready, InQuorum bool
	Journals        []ScrapedJournal
	Disks           []DiskState
	RPC             hadooprpc.Stats
	// EditsCacheUsed and EditsCacheSize are the usage and capacity in bytes of the getJournaledEdits cache. The
	// capacity is 0 if the cache is disabled.
	EditsCacheUsed, EditsCacheSize int64
	// These are the expiry times of the node's TLS certificates and of the Kerberos ticket that it uses to call other
	// nodes. A time is zero if the node has no such credential.
	ServerCertificateExpiry, ClientCertificateExpiry, TicketExpiry time.Time
	// LoginFails is set if /health reports a login error. It is ignored unless Kerberos is set.
	Kerberos, LoginFails bool
	HTTPKeyIsStale       bool
	// FailingDownloads is the number of reachable nodes from which segments cannot be downloaded.
	FailingDownloads int
}

// ScrapedJournal is the state of a journal that exists on disk or is named in the configuration.
type ScrapedJournal struct {
	// Journal matches /health, except that its Faults also include an overlap.
	health.Journal
	InQuorum            bool              // as in /in-quorum
	Snapshot            *journal.Snapshot // nil unless the journal is open or Closed is set
	RunningCallDuration time.Duration     // running time of the call that is modifying the journal, if any
	// Closed is set if the node leaves the journal closed because the configuration does not name it. Snapshot then
	// comes from a scan of the unlocked directory, and LastTxIDUnknown is set if that scan could not determine the last
	// txid.
	Closed, LastTxIDUnknown bool
	// UsedByNameNode is set if the configuration names the journal, a NameNode has made a call to it, or it exists on a
	// majority of the nodes.
	UsedByNameNode bool
	// Nodes is the number of JournalNodes configured for the journal, or 0 if unknown.
	Nodes int
	// UnavailablePeers is the number of other nodes that are unreachable or not accepting edits. It is negative if they
	// have not been polled recently.
	UnavailablePeers int
}

// unformatted reports whether the journal is unformatted, as opposed to unreadable.
func (j *ScrapedJournal) unformatted() bool { return !j.Formatted && j.OpenError == "" }

// sync returns the progress of the journal's downloads, which is zero if they are disabled.
func (j *ScrapedJournal) sync() *health.Sync { return cmp.Or(j.Sync, &health.Sync{}) }

// DiskState is the state of the file system that contains an edits directory.
type DiskState struct {
	Directory                         string
	Measured                          bool // whether the byte and inode counts below are valid
	FreeBytes, TotalBytes, FreeInodes uint64
	TotalInodes                       uint64 // 0 if the file system reports no inode counts
	// FullIn is the estimated time until the disk is full. It is negative if unknown or if the disk is not filling up.
	// FullSoon is set while a low-space warning is in effect.
	FullIn   time.Duration
	FullSoon bool
	// UnresponsiveFor is how long the pending measurement has been waiting for the disk, or 0 if none is pending.
	UnresponsiveFor time.Duration
}

// A collector is a prometheus.Collector that converts a Scrape to metrics.
type collector struct {
	state   func() Scrape
	writers *writerAddresses
}

// Describe sends no descriptors, which makes this an unchecked collector. The set of metrics depends on the node's
// journals.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) {
	s := c.state()
	for _, m := range nodeMetrics {
		m.send(out, &s, nil)
	}
	for _, j := range s.Journals {
		for _, m := range journalMetrics {
			m.send(out, &j, []string{labelValue(j.JournalID)})
		}
		c.writers.send(out, &j)
		for _, f := range slices.CompactFunc(slices.Clone(j.Faults), func(a, b fault.Fault) bool { return a.Kind == b.Kind }) {
			out <- prometheus.MustNewConstMetric(faultDesc, prometheus.GaugeValue, 1, labelValue(j.JournalID), string(f.Kind))
		}
		for _, gap := range newestGaps(j.Snapshot) {
			size := float64(gap.Last - gap.First + 1)
			out <- prometheus.MustNewConstMetric(gapDesc, prometheus.GaugeValue, size, labelValue(j.JournalID), gap.First.String())
		}
		for state, n := range countSegments(&j) {
			out <- prometheus.MustNewConstMetric(segmentsDesc, prometheus.GaugeValue, float64(n), labelValue(j.JournalID), state)
		}
	}
	for _, d := range s.Disks {
		for _, m := range diskMetrics {
			m.send(out, &d, []string{labelValue(d.Directory)})
		}
	}
}

// A metric defines a Prometheus metric whose value is computed from a T. The sample is omitted if the value is NaN.
type metric[T any] struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*T) float64
}

func (m metric[T]) send(out chan<- prometheus.Metric, of *T, labels []string) {
	if v := m.value(of); !math.IsNaN(v) {
		out <- prometheus.MustNewConstMetric(m.desc, m.kind, v, labels...)
	}
}

// unknown is the metric value that causes a sample to be omitted.
var unknown = math.NaN()

func boolValue(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

func timestampValue(t time.Time) float64 {
	if t.IsZero() {
		return unknown
	}
	return float64(t.Unix())
}

// countSegments counts a journal's segments by state, omitting counts that are unknown. For a closed journal, only the
// numbers of finalized and in-progress segments are known.
func countSegments(j *ScrapedJournal) map[string]int {
	if !j.unformatted() && (j.Snapshot == nil || !j.Snapshot.Formatted()) {
		return nil
	}
	n := map[string]int{"finalized": 0, "in_progress": 0}
	if !j.Closed {
		n["damaged"] = 0
		n["missing"] = j.sync().MissingSegments
		n["waiting"] = j.sync().WaitingSegments
		n["disputed"] = j.sync().DisputedSegments
	}
	if j.Snapshot == nil {
		return n
	}
	if len(j.Snapshot.Bad) > 0 {
		n["damaged"] = len(j.Snapshot.Bad)
	}
	for _, s := range j.Snapshot.Segments {
		switch {
		case slices.ContainsFunc(j.Snapshot.Bad, func(b journal.BadSegment) bool { return b.Name == s.Name }):
		// The segment was already counted as damaged.
		case s.InProgress:
			n["in_progress"]++
		default:
			n["finalized"]++
		}
	}
	return n
}

// maxGaps is the maximum number of gaps reported per journal. Each gap is a separate series.
const maxGaps = 32

// newestGaps returns the txid ranges between a journal's oldest and newest segments that no finalized segment covers.
// It returns only the newest maxGaps ranges.
func newestGaps(s *journal.Snapshot) []storage.Range {
	if s == nil || len(s.Segments) == 0 {
		return nil
	}
	var gaps []storage.Range
	next := s.Segments[0].First
	for i, segment := range s.Segments {
		if segment.InProgress && i < len(s.Segments)-1 { // The node missed the end of this segment.
			continue
		}
		if segment.First > next {
			gaps = append(gaps, storage.Range{First: next, Last: segment.First - 1})
		}
		next = max(next, segment.First, segment.Last+1)
	}
	return gaps[max(len(gaps)-maxGaps, 0):]
}
