package daemon

import (
	"crypto/tls"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/testing/nodetest"
	"gojn/servlet"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestWebUI_ShowsJournalAndPeers: the web UI shows a journal's writer, its segments, and the progress of each node.
func TestWebUI_ShowsJournalAndPeers(t *testing.T) {
	q := newThreeNodeCluster(t)
	for _, c := range q.clients {
		nodetest.Must(t, c.ForceFormat())
	}
	q.newEpoch()
	q.startSegment(1)
	nodetest.Must(t, q.clients[0].Journal(1, 2, 3, 10)) // the others lag
	q.nodes[2].shutdown()
	n := q.nodes[0]
	var page servlet.Page
	var j servlet.PageJournal
	nodetest.Poll(t, "the answers of the others", func() bool { // an earlier poll may still deliver stale results
		nodetest.Get(t, n.webURL+"/")
		page = n.reporter.Page(false)
		j = page.Journals["ns1"]
		return len(j.Peers) == 2 && j.Peers[0].LastTxID == 1 && j.Peers[1].Error != ""
	})
	if j.Promised != int64(q.epoch) || j.WriterEpoch != int64(q.epoch) || j.Writer != "127.0.0.1" || j.LastTxID != 4 || j.Lag != 0 || j.LastWrite.IsZero() {
		t.Errorf("%+v", j)
	}
	if diff := cmp.Diff([]servlet.SegmentRange{{State: servlet.InProgress, First: 1, Last: 4, Segments: 1}}, j.Segments); diff != "" {
		t.Error(diff)
	}
	if p := j.Peers[0]; p.Node != q.nodes[1].addr() || !p.Formatted || p.Behind != 3 || p.Error != "" || p.Asked.IsZero() {
		t.Errorf("%+v", p)
	}
	if p := j.Peers[1]; p.Node != q.nodes[2].addr() {
		t.Errorf("%+v", p)
	}
	nodetest.Poll(t, "the headline", func() bool {
		_, body := nodetest.Get(t, n.webURL+"/")
		return strings.Contains(body, "Takes part in the quorum, ")
	})
	if p := n.reporter.Page(true); p.Journals != nil || p.Warnings != nil || len(p.Health.Journals) != 1 {
		t.Errorf("for all, although only administrators see /jmx: %+v", p)
	}
	if !page.InQuorum.InQuorum || !page.Health.OK() || page.Address == "" || page.Version != "under-test" || len(page.Health.Journals) != 1 {
		t.Errorf("%+v", page)
	}
}

// TestWebUI_DoesNotBlock: the web UI responds while a disk and a peer hang.
func TestWebUI_DoesNotBlock(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	defer func() { _ = silent.Close() }()
	var hangs atomic.Bool
	g := newDiskGate(func(memfs.Op) bool { return hangs.Load() })
	at := nodetest.FreePort(t)
	n := startNodeOn(t, g.wrap(vfs.OS()), nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", at,
		"dfs.namenode.shared.edits.dir", "qjournal://"+at+";"+silent.Addr().String()+"/ns1"))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(1, 10)
	hangs.Store(true)
	written := make(chan error, 1)
	go func() { written <- c.Journal(1, 2, 1, 10) }()
	<-g.waiting
	if resp, body := nodetest.Get(t, n.webURL+"/"); resp.StatusCode != 200 || !strings.Contains(body, "Takes part in the quorum") {
		t.Errorf("%s\n%s", resp.Status, body)
	}
	hangs.Store(false)
	g.release()
	nodetest.Must(t, <-written)
}

// TestWebUI_ShowsCertificateExpiry: the web UI shows when the HTTPS server's certificate expires.
func TestWebUI_ShowsCertificateExpiry(t *testing.T) {
	n := startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	shown := nodetest.MustGetTLS(t, n.webURL+"/", &tls.Config{RootCAs: nodetest.CAPool(t)}).TLS.PeerCertificates[0]
	nodetest.Poll(t, "the end of the certificate", func() bool { return n.reporter.Page(false).CertificateEnds.Equal(shown.NotAfter) })
	if n.reporter.Page(false).CertificateSoon {
		t.Error("a certificate until", shown.NotAfter, "ends soon")
	}
}
