package daemon

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// nonBlockingEndpoints lists HTTP endpoints that must respond without waiting for a disk or a peer.
var nonBlockingEndpoints = []string{"/", "/index.html", "/journalnode.html", "/journalnode.jsp", "/health", "/in-quorum", "/livez", "/readyz", "/jmx",
	"/prom", "/metrics", "/conf", "/stacks", "/logLevel?log=root", "/robots.txt"}

// checkEndpointsRespond requests each endpoint in nonBlockingEndpoints. An endpoint that blocks fails the test when the
// HTTP client times out.
func checkEndpointsRespond(t *testing.T, web, during string) {
	t.Helper()
	slowest, longest := "", time.Duration(0)
	for _, page := range nonBlockingEndpoints {
		start := time.Now()
		resp, _ := nodetest.Get(t, web+page)
		if took := time.Since(start); took > longest {
			slowest, longest = page, took
		}
		if resp.StatusCode >= http.StatusInternalServerError && page != "/health" && page != "/in-quorum" {
			t.Errorf("%s %s: %s", page, during, resp.Status)
		}
	}
	t.Logf("%s: the slowest page was %s with %v", during, slowest, longest.Round(time.Millisecond))
}

// TestEndpointsRespondWhileDiskHangs: the endpoints in nonBlockingEndpoints respond no matter which disk operation
// hangs.
func TestEndpointsRespondWhileDiskHangs(t *testing.T) {
	for _, kind := range []string{"open", "mkdir", "rename", "remove", "removeall", "stat", "readdir", "syncdir", "statfs",
		"readat", "writeat", "close", "fstat", "truncate", "sync", "syncdata", "lock"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			var hang sync.Map // the set of operation kinds that hang
			g := newDiskGate(func(op memfs.Op) bool { _, hangs := hang.Load(op.Kind); return hangs })
			n := startNodeOn(t, g.wrap(vfs.OS()), nodetest.Loopback(t.TempDir()))
			calls := prepareDiskCalls(t, n)
			hang.Store(kind, true)
			var running sync.WaitGroup
			for _, call := range calls {
				running.Go(call)
			}
			ended := make(chan struct{})
			go func() { running.Wait(); close(ended) }()
			select {
			case op := <-g.waiting:
				checkEndpointsRespond(t, n.webURL, fmt.Sprintf("while %s of %s hangs", op.Kind, op.Path))
			case <-ended:
				t.Error("no call needs this operation: nothing was tested")
			}
			g.release()
			<-ended
		})
	}
}

// prepareDiskCalls prepares several journals and returns RPC calls that together use every kind of file operation under
// test.
func prepareDiskCalls(t *testing.T, n *node) []func() {
	writer := func(jid string) *nodetest.Client {
		c := nodetest.Dial(t, n.addr(), jid)
		c.Write(3, 10)
		return c
	}
	writes, rolls, purges, recovers, upgrades := writer("writes"), writer("rolls"), writer("purges"), writer("recovers"), writer("upgrades")
	nodetest.Must(t, purges.Finalize(1, 3))
	nodetest.Must(t, purges.StartSegment(4))
	nodetest.Must(t, upgrades.Finalize(1, 3))
	formats := nodetest.Dial(t, n.addr(), "formats")
	return []func(){
		func() { _ = formats.Format() },
		func() { _ = writes.Journal(1, 4, 1, 10) },
		func() { _ = rolls.Finalize(1, 3); _ = rolls.StartSegment(4) },
		func() { _ = purges.Purge(4) },
		func() { _, _ = recovers.Prepare(1) },
		func() { _ = upgrades.UpgradeAndRollBack() },
	}
}

// TestEndpointsRespondWhilePeersHang: the endpoints in nonBlockingEndpoints respond while peers accept connections but
// never reply.
func TestEndpointsRespondWhilePeersHang(t *testing.T) {
	var others []string
	asked := make(chan net.Conn, 100)
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		nodetest.Must(t, err)
		t.Cleanup(func() { _ = l.Close() })
		others = append(others, l.Addr().String())
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				asked <- c // it stays open
			}
		}()
	}
	keys := nodetest.Loopback(t.TempDir())
	keys["dfs.namenode.shared.edits.dir"] = "qjournal://" + strings.Join(others, ";") + "/ns1"
	n := startNodeOn(t, vfs.OS(), keys)
	<-asked // the node is asking its peers whether there is a writer
	checkEndpointsRespond(t, n.webURL, "while the other nodes hang")
}
