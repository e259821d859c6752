package crashtests

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/internal/base/jmx"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A hangingDisk blocks all file operations under one directory, from a chosen operation on, until free is closed.
type hangingDisk struct {
	dir string

	mu      sync.Mutex
	seen    int // number of operations in the directory since arm was called
	hangAt  int // 1-based index of the first operation to block, or 0 for none
	blocked int // number of operations blocked so far
	hung    memfs.Op
	arrived chan struct{} // closed when the first operation blocks
	free    chan struct{} // closed to end the hang
}

func newHangingDisk(under string) *hangingDisk {
	return &hangingDisk{dir: under, arrived: make(chan struct{}), free: make(chan struct{})}
}

// arm makes the disk hang from the nth operation on. If n is 0, no further operation hangs.
func (d *hangingDisk) arm(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.seen, d.hangAt = 0, n
}

func (d *hangingDisk) hook(op memfs.Op) error {
	if !strings.HasPrefix(op.Path, d.dir) {
		return nil
	}
	d.mu.Lock()
	d.seen++
	hangs := d.hangAt > 0 && d.seen >= d.hangAt
	if hangs {
		d.blocked++
	}
	if hangs && d.seen == d.hangAt {
		d.hung = op
		close(d.arrived)
	}
	d.mu.Unlock()
	if hangs {
		<-d.free
	}
	return nil
}

// first returns the first operation that blocked.
func (d *hangingDisk) first() memfs.Op {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hung
}

// waiting returns the number of operations blocked so far.
func (d *hangingDisk) waiting() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.blocked
}

// A wiredNode is a node with an RPC server and an HTTP handler, assembled as in the daemon but without sockets.
type wiredNode struct {
	node   *jnserver.Node
	server *rpctest.Listener
	web    http.Handler
	watch  *stopwatch // records response times; may be nil
}

func newWiredNode(t testing.TB, fsys vfs.FS) *wiredNode {
	t.Helper()
	node := jnserver.NewNode(jnserver.Config{
		FS: fsys, Clock: fixedClock{}, Fetcher: otherNode{}, CurrentPerm: 0o700, LockOwner: "4711@jn1.example.com",
		EditsCache: 1 << 20,
		EditsDir:   editsDir, HTTPURL: "http://jn1.example.com:8480", HTTPPort: 8480,
	})
	n := &wiredNode{node: node}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	server := &hadooprpc.Server{}
	for _, p := range node.Protocols() {
		server.Register(p)
	}
	n.server = rpctest.Serve(t, server)
	info := jnserver.NodeInfo{HostName: "jn1.example.com", HostAndPort: "jn1.example.com:8485"}
	n.web = servlet.NewHandler(servlet.Config{
		Journals: nodeJournals{node},
		Beans:    func() []jmx.Bean { return node.Beans(info) },
		Health:   func(string) health.Node { return nodeHealth(node) },
	})
	return n
}

// nodeJournals adapts a Node for the HTTP handler. Like nodeHealth, it stands in for the daemon's own adapter.
type nodeJournals struct{ node *jnserver.Node }

func (j nodeJournals) Identity(_ context.Context, jid string) (storage.StorageInfo, error) {
	journal, err := j.node.Journal(jid, "")
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return journal.Snapshot().Info, nil
}

func (j nodeJournals) OpenSegment(
	_ context.Context, jid string, first storage.TxID, inProgressOK bool,
) (*storage.SegmentReader, error) {
	journal, err := j.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenSegment(first, inProgressOK)
}

func nodeHealth(node *jnserver.Node) health.Node {
	return health.Node{Ready: true, Journals: node.Health()}
}

// otherNode is a fake peer that serves a segment with transactions 4 to 10.
type otherNode struct{}

func (otherNode) CheckURL(string) error { return nil }

func (otherNode) Fetch(_ context.Context, _ string, dst io.Writer) (int64, error) {
	n, err := dst.Write(segmentBytes(4, 10, 4))
	return int64(n), err
}

// get sends a GET request to the node's HTTP handler and returns an error unless the status is 200.
func (n *wiredNode) get(path string) error {
	return n.watch.measure("GET "+strings.SplitN(path, "?", 2)[0], func() error {
		w := httptest.NewRecorder()
		n.web.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Code != http.StatusOK {
			return fmt.Errorf("GET %s: %d %s", path, w.Code, w.Body)
		}
		return nil
	})
}

func (n *wiredNode) getSegment(jid string, first int) error {
	return n.get(fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d&inProgressOk=true&storageInfo=%s", jid, first,
		url.QueryEscape(fmt.Sprintf("%d:%d:%d:%s", layout, nsInfo.NamespaceID, nsInfo.CTime, nsInfo.ClusterID))))
}
