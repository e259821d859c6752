package nodemetrics

import (
	"math"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"gojn/hadooprpc"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/jnserver/journal"
)

// State is what a node has in memory at the time of a scrape.
type State struct {
	Ready, InQuorum bool
	Journals        []Journal
	Disks           []Disk
	RPC             hadooprpc.Stats
	// EditsCacheSize is the limit of the cache for getJournaledEdits, 0 without one.
	EditsCacheUsed, EditsCacheSize int64
	// ServerCertificateEnd, ClientCertificateEnd and TicketEnd are when this node's own certificates, and the ticket with which it
	// asks other nodes, end; zero for what it does not have.
	ServerCertificateEnd, ClientCertificateEnd, TicketEnd time.Time
	// LoginFails and DownloadsFail, a number of nodes, are as in /health. The first counts only with Kerberos.
	Kerberos, LoginFails bool
	DownloadsFail        int
}

// Journal is a journal that is on the disk or that the configuration names.
type Journal struct {
	ID string
	// Healthy and InQuorum are as in /health and /in-quorum. Writing: the writer's segment is open here.
	Healthy, InQuorum, Writing bool
	Snapshot                   *journal.Snapshot // nil: it is neither open nor Closed
	Running                    time.Duration     // how long the call has lasted that changes it now
	// Closed: Snapshot is what the directory shows without its lock. EndUnknown: that does not show where the edits end.
	Closed, EndUnknown bool
	// Absent: nothing of it is on the disk.
	Absent bool
	// Needed: the configuration names it, a NameNode has called for it, or a majority of the nodes has it.
	Needed bool
	// Nodes is how many JournalNodes the configuration names for it, 0 if none.
	Nodes int
	// OthersOut is how many of them besides this one are known to take no edits; negative if they were not asked.
	OthersOut int
	Faults    fault.List
	// These are as in /health; AskedForPurged is a number of NameNodes.
	DiskFails, PurgeOverdue bool
	OldestTxID              int64
	LastPurge               time.Time
	AskedForPurged          int
	// Missing, Waiting and Disputed segments are as in syncer.Status. Fetched and FetchFailed count since the start.
	Missing, Waiting, Disputed int
	Fetched, FetchFailed       int64
}

// Disk is the space below an edits directory.
type Disk struct {
	Directory                         string
	Known                             bool // it was measured; else only Silent counts
	FreeBytes, TotalBytes, FreeInodes uint64
	TotalInodes                       uint64 // 0 if the file system counts none
	// FullIn is how long the space lasts at the present rate, less than 0 if it does not shrink or that is not known. FullSoon is
	// what the log announces.
	FullIn   time.Duration
	FullSoon bool
	// Silent is for how long the disk has not answered.
	Silent time.Duration
}

// collector makes the metrics of a State.
type collector struct {
	state   func() State
	writers *writers
}

// Describe sends nothing, which the registry allows: which metrics there are depends on the node's journals.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) {
	s := c.state()
	for _, m := range nodeMetrics {
		m.send(out, &s, nil)
	}
	for _, j := range s.Journals {
		for _, m := range journalMetrics {
			m.send(out, &j, []string{label(j.ID)})
		}
		c.writers.send(out, &j)
		for _, f := range slices.CompactFunc(slices.Clone(j.Faults), func(a, b fault.Fault) bool { return a.Kind == b.Kind }) {
			out <- prometheus.MustNewConstMetric(faultDesc, prometheus.GaugeValue, 1, label(j.ID), string(f.Kind))
		}
		for _, gap := range newestGaps(j.Snapshot) {
			out <- prometheus.MustNewConstMetric(gapDesc, prometheus.GaugeValue, float64(gap.Last-gap.First+1), label(j.ID), gap.First.String())
		}
		for state, n := range segments(&j) {
			out <- prometheus.MustNewConstMetric(segmentsDesc, prometheus.GaugeValue, float64(n), label(j.ID), state)
		}
	}
	for _, d := range s.Disks {
		for _, m := range diskMetrics {
			m.send(out, &d, []string{label(d.Directory)})
		}
	}
}

// metric is how a value of a T is shown. One that is not a number is left out.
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

var unknown = math.NaN()

func is(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

func at(t time.Time) float64 {
	if t.IsZero() {
		return unknown
	}
	return float64(t.Unix())
}

// segments are the segments of a journal by state. What is not known is left out: of a closed journal only the files are counted.
func segments(j *Journal) map[string]int {
	if !j.Absent && (j.Snapshot == nil || !j.Snapshot.Formatted()) {
		return nil
	}
	n := map[string]int{"finalized": 0, "in_progress": 0}
	if !j.Closed {
		n["damaged"], n["missing"], n["waiting"], n["disputed"] = 0, j.Missing, j.Waiting, j.Disputed
	}
	if j.Snapshot == nil {
		return n
	}
	if len(j.Snapshot.Bad) > 0 {
		n["damaged"] = len(j.Snapshot.Bad)
	}
	for _, s := range j.Snapshot.Segments {
		switch {
		case slices.ContainsFunc(j.Snapshot.Bad, func(b journal.BadSegment) bool { return b.Name == s.Name }): // counted
		case s.InProgress:
			n["in_progress"]++
		default:
			n["finalized"]++
		}
	}
	return n
}

// maxGaps limits the number of series of a journal's gaps.
const maxGaps = 32

// newestGaps returns the ranges between a journal's oldest and newest segments that no finalized segment covers.
func newestGaps(s *journal.Snapshot) []storage.Range {
	if s == nil || len(s.Segments) == 0 {
		return nil
	}
	var gaps []storage.Range
	next := s.Segments[0].First
	for i, segment := range s.Segments {
		if segment.InProgress && i < len(s.Segments)-1 { // The node has missed the end of this segment.
			continue
		}
		if segment.First > next {
			gaps = append(gaps, storage.Range{First: next, Last: segment.First - 1})
		}
		next = max(next, segment.First, segment.Last+1)
	}
	return gaps[max(len(gaps)-maxGaps, 0):]
}
