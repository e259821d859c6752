package daemon

import (
	"crypto/tls"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestMetricsEndpoint: /metrics reports a journal's activity, and responds while the journal's disk hangs.
func TestMetricsEndpoint(t *testing.T) {
	var hanging atomic.Bool
	disk := newDiskGate(func(op memfs.Op) bool { return hanging.Load() && (op.Kind == "syncdata" || op.Kind == "statfs") })
	n := startNodeOn(t, disk.wrap(vfs.OS()), nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	scrape := func() string {
		answer, body := nodetest.Get(t, n.webURL+"/metrics")
		if answer.StatusCode != 200 {
			t.Fatal(answer.Status, body)
		}
		return body
	}
	want := func(lines ...string) {
		t.Helper()
		nodetest.Poll(t, strings.Join(lines, " and "), func() bool {
			body := "\n" + scrape()
			for _, line := range lines {
				if !strings.Contains(body, "\n"+line) {
					return false
				}
			}
			return true
		})
	}
	want(`gojn_journal_last_written_txid{journal="ns1"} 3`+"\n", `gojn_journal_transactions_total{journal="ns1"} 3`+"\n",
		`gojn_journal_batches_total{journal="ns1"} 1`+"\n", `gojn_journal_segments{journal="ns1",state="in_progress"} 1`+"\n",
		`gojn_journal_writing{journal="ns1"} 1`+"\n", `gojn_journal_healthy{journal="ns1"} 1`+"\n", `gojn_in_quorum 1`+"\n",
		`gojn_journal_writer_info{client="127.0.0.1",journal="ns1"} 1`+"\n",
		`gojn_build_info{goversion="`, `gojn_disk_free_bytes{directory="`)
	for _, stage := range []string{"received", "queued", "written", "synced", "answered"} {
		want(fmt.Sprintf("gojn_journal_call_seconds_count{journal=\"ns1\",stage=%q} 1\n", stage))
	}

	hanging.Store(true)
	done, began := make(chan error, 1), time.Now()
	go func() { done <- c.Journal(1, 4, 1, 10) }()
	for op := (memfs.Op{}); op.Kind != "syncdata"; {
		op = <-disk.waiting
	}
	nodetest.Poll(t, "for how long the call has run", func() bool {
		seconds := parseMetrics(t, scrape())["gojn_journal_running_call_seconds"].GetMetric()[0].GetGauge().GetValue()
		return seconds > 0 && seconds <= time.Since(began).Seconds()
	})
	n.log.Await(t, nil, 1, "a call has not ended yet", "jid=ns1", "op=journal")
	disk.release()
	nodetest.Must(t, <-done)
	n.log.Await(t, nil, 1, "the slow call has finished")
	want(`gojn_journal_running_call_seconds{journal="ns1"} 0` + "\n")
}

// TestMetricsLabels: requests for nonexistent journals create no time series, and journal IDs that are not valid UTF-8
// are escaped.
func TestMetricsLabels(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	for i := range 20 {
		c := nodetest.Dial(t, n.addr(), fmt.Sprintf("made-up-%d", i))
		_, _ = c.State()
		_ = c.StartSegment(1)
		_ = c.Journal(1, 1, 1, 1)
		c.Close()
	}
	odd := nodetest.Dial(t, n.addr(), "a\xffb") // invalid UTF-8, but a valid directory name
	odd.Write(1, 1)
	_, body := nodetest.Get(t, n.webURL+"/metrics")
	if strings.Contains(body, "made-up") {
		t.Error(body)
	}
	if !strings.Contains(body, `gojn_journal_last_written_txid{journal="\"a\\xffb\""} 1`) {
		t.Error("the journal whose name is not UTF-8 is not there:\n" + body)
	}
	if !strings.Contains(body, `gojn_refused_calls_total{reason="JournalNotFormattedException"} `) {
		t.Error("the refusals are not there:\n" + body)
	}
}

// TestCertificateExpiryMetrics: the metrics include the expiry times of the node's server and client certificates.
func TestCertificateExpiryMetrics(t *testing.T) {
	n := startSecure(t, nodetest.SecureSite(t, "hadoop.ssl.require.client.cert", "true"), nodetest.ServerKeys(t),
		nodetest.ClientKeys(t, "ssl.client.keystore.location", nodetest.StorePath(t, "chain.p12"), "ssl.client.keystore.type", "pkcs12",
			"ssl.client.keystore.password", "storepass"))
	seen := nodetest.MustGetTLS(t, n.webURL+"/livez", &tls.Config{InsecureSkipVerify: true}).TLS.PeerCertificates[0].NotAfter
	s := n.reporter.Metrics()
	if !s.ServerCertificateExpiry.Equal(seen) {
		t.Errorf("the server's ends at %s, want %s", s.ServerCertificateExpiry, seen)
	}
	if want := nodetest.Certificates(t, "chain.p12", "")[0].Leaf.NotAfter; !s.ClientCertificateExpiry.Equal(want) {
		t.Errorf("the client's ends at %s, want %s", s.ClientCertificateExpiry, want)
	}
}
