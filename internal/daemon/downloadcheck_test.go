package daemon

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
)

// TestHealthReportsFailingPeerDownloads: /health reports the peers from which downloads fail, before a recovery depends
// on them.
func TestHealthReportsFailingPeerDownloads(t *testing.T) {
	full := startNodeWithSegment(t, 10)
	closed := startNodeWithSegment(t, 10)
	nodetest.Must(t, closed.http.Close()) // its RPC port answers, its HTTP port does not
	n, _ := startNode(t, "dfs.namenode.shared.edits.dir", "qjournal://"+full.addr()+";"+closed.addr()+"/j1")
	shown := func() map[string]string {
		_, text := nodetest.Get(t, n.webURL+"/health")
		var health struct{ Downloads []health.Download }
		nodetest.Must(t, json.Unmarshal([]byte(text), &health))
		found := map[string]string{}
		for _, d := range health.Downloads {
			found[d.Node] = d.Error
		}
		return found
	}
	if got := shown(); len(got) != 0 {
		t.Errorf("before it has tried: %v", got)
	}
	if n.peerWatch.TryDownloads(t.Context()) {
		t.Error("all went well")
	}
	got := shown()
	if reason, tried := got[full.addr()]; !tried || reason != "" {
		t.Errorf("from a good node: %q, %t", reason, tried)
	}
	if reason := got[closed.addr()]; !strings.Contains(reason, "connection refused") {
		t.Errorf("from a node without HTTP: %q", reason)
	}
	n.log.Await(t, nil, 1, "segments cannot be downloaded from another node", closed.addr())
	if _, page := nodetest.Get(t, n.webURL+"/metrics"); !strings.Contains(page, "gojn_downloads_failing 1") || len(n.reporter.Health("").Problems()) != 1 {
		t.Errorf("the node is not degraded: %q", n.reporter.Health("").Problems())
	}
	closed.shutdown()
	if !n.peerWatch.TryDownloads(t.Context()) || len(n.reporter.Health("").Problems()) != 0 {
		t.Errorf("a node that is down makes this one degraded: %q", n.reporter.Health("").Problems())
	}
}

// TestPeerConnectionsAreReused: repeated queries to a peer reuse one connection.
func TestPeerConnectionsAreReused(t *testing.T) {
	other := startNodeWithSegment(t, 10)
	list := "qjournal://" + other.addr() + "/j1"
	n, _ := startNode(t)
	settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.namenode.shared.edits.dir", list))
	dials := 0
	asks := n.newPeers(settings, nil, func(ctx context.Context, network, address string) (net.Conn, error) {
		dials++
		return new(net.Dialer).DialContext(ctx, network, address)
	}, slog.New(slog.DiscardHandler))
	defer asks.Close()
	for range 3 {
		_, err := asks.QuickPoll(t.Context(), "j1", time.Minute)
		nodetest.Must(t, err)
	}
	if dials != 1 {
		t.Errorf("%d connections", dials)
	}
}
