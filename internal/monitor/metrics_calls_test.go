package monitor

import (
	"errors"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
)

var (
	batch journal.Event = journal.EditsWritten{First: 1, Txns: 1, Bytes: 150, Took: time.Millisecond, Synced: time.Millisecond}
	sent                = hadooprpc.CallInfo{Method: "journal", Key: "ns1", Queue: time.Microsecond}
)

// TestCallsOfUnknownJournals: calls that name a journal create no series until edits have been written to that journal.
func TestCallsOfUnknownJournals(t *testing.T) {
	m := NewMetrics("", func() Scrape { return Scrape{} })
	m.CallSent(sent)
	if n := testutil.CollectAndCount(m.calls.stages); n != 0 {
		t.Errorf("%d series before the first batch", n)
	}
	m.Listen("ns1", batch)
	m.CallSent(sent)
	m.CallSent(hadooprpc.CallInfo{Method: "journal", Key: "other"})
	if n := testutil.CollectAndCount(m.calls.stages); n != 5 {
		t.Errorf("%d series, want one for each stage", n)
	}
}

// TestRefusalReasons: rejected calls are labeled with their exception class if it is a known one, and with "other"
// otherwise.
func TestRefusalReasons(t *testing.T) {
	for want, err := range map[string]error{
		"IOException":               errors.New("disk"),
		"JournalOutOfSyncException": javaerr.New(javaerr.JournalOutOfSync, "x"),
		"other":                     javaerr.New("org.example.MadeUp", "x"),
	} {
		if got := refusalReason(err); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}

// TestCallMetricsDoNotAllocate: counting a journal call allocates nothing.
func TestCallMetricsDoNotAllocate(t *testing.T) {
	m := NewMetrics("", func() Scrape { return Scrape{} })
	m.Listen("ns1", batch)
	if n := testing.AllocsPerRun(100, func() {
		m.Listen("ns1", batch)
		m.CallSent(sent)
	}); n != 0 {
		t.Errorf("%g allocations", n)
	}
}

// BenchmarkCall measures the overhead that the metrics add to a journal call.
func BenchmarkCall(b *testing.B) {
	m := NewMetrics("", func() Scrape { return Scrape{} })
	b.ReportAllocs()
	for b.Loop() {
		m.Listen("ns1", batch)
		m.CallSent(sent)
	}
}
