package backup

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func noProgress(int, int) {}

// encodeSegment returns an encoded segment with one operation for each character of operations. A digit is a delete
// whose timestamp is that many seconds after the Unix epoch, '.' is OP_START_LOG_SEGMENT, and 'c' is a chmod. Any other
// character is an operation that cannot be decoded.
func encodeSegment(first storage.TxID, operations string) []byte {
	b := editlog.AppendHeader(nil, nodetest.LayoutVersion)
	for i, c := range []byte(operations) {
		op, body := byte(200), []byte{c}
		switch {
		case c == '.':
			op, body = 24, nil
		case c == 'c':
			op, body = 7, []byte("\x00\x02/d\x01\xed")
		case '0' <= c && c <= '9':
			op, body = 2, append(binary.BigEndian.AppendUint64([]byte("\x00\x02/d"), uint64(c-'0')*1000), 0, 0, 0, 0, 0, 0)
		}
		b = frame.Append(b, op, first+storage.TxID(i), body)
	}
	return b
}

// A fixture consists of three fake JournalNodes, two fake NameNodes, and an in-memory target.
type fixture struct {
	*testing.T
	*Target
	mem     *memfs.Mem
	cluster *admin.Cluster

	mu        sync.Mutex // held by the test, except while it saves or plans a restore
	nodes     [3]fakeNode
	nameNodes [2]nodetest.NameNode // a NameNode without a block pool ID is down

	session   *Session
	nameDirs  []string
	saved     Saved                               // result of the last backup
	onRequest atomic.Pointer[func(*http.Request)] // called before each request is served, without holding mu
}

type fakeNode struct {
	url                     string
	segments                map[storage.Range][]byte
	down, unlisted, foreign bool

	open        storage.Range // txids of the in-progress segment, whose content is openContent
	openContent []byte
	fenced      bool
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if n.foreign && r.FormValue("storageInfo") != "" {
		http.Error(w, "This node has namespaceId '5 and clusterId 'other' but the requesting node", http.StatusForbidden)
		return
	}
	for s, data := range n.segments {
		if s.First.String() == r.FormValue("segmentTxId") {
			w.Header().Set("X-Image-Edits-Name", s.Segment().Name)
			_, _ = w.Write(data)
			return
		}
	}
	if n.openContent != nil && n.open.First.String() == r.FormValue("segmentTxId") {
		// Like the Java JournalNode, send the whole segment, including padding.
		w.Header().Set("X-Image-Edits-Name", storage.InProgressName(n.open.First))
		_, _ = w.Write(append(slices.Clone(n.openContent), 0xFF, 0xFF))
		return
	}
	w.WriteHeader(http.StatusNotFound)
}

func openCluster(t *testing.T, keys ...string) *admin.Cluster {
	dir := nodetest.ConfDir(t, nodetest.With(map[string]string{"dfs.nameservices": "ns1", "dfs.ha.namenodes.ns1": "a, b",
		"dfs.namenode.shared.edits.dir": "qjournal://" + nodetest.FreePort(t) + "/ns1"}, keys...))
	c, err := admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout})
	nodetest.Must(t, err)
	return c
}

func memTarget(fs vfs.FS) *Target { return NewTargetInFS(fs, "/saved") }

func newFixture(t *testing.T) *fixture {
	w := &fixture{T: t, mem: memfs.New()}
	w.Target = memTarget(w.mem)
	serve := func(h http.Handler) string {
		s := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if asked := w.onRequest.Load(); asked != nil {
				(*asked)(r)
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			h.ServeHTTP(out, r)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	for i := range w.nodes {
		w.nodes[i].url = serve(&w.nodes[i])
	}
	a, b := serve(&w.nameNodes[0]), serve(&w.nameNodes[1])
	w.cluster = openCluster(t, "dfs.namenode.rpc-address", a, "dfs.namenode.http-address.ns1.a", a, "dfs.namenode.http-address.ns1.b", b)
	w.cluster.Settings.Security.Kerberos = true // prevents queries by RPC
	w.mu.Lock()
	t.Cleanup(w.mu.Unlock)
	return w
}

// setCluster gives the NameNodes an image at the given txid, and gives the JournalNodes one segment for each word of
// log, in the notation of encodeSegment. A word of underscores is a purged segment, and a word that ends in + is in
// progress.
func (w *fixture) setCluster(image int64, log string) *fixture {
	for i := range w.nameNodes {
		w.nameNodes[i] = nodetest.NameNode{BlockPoolID: "BP-1", TxID: image, Image: fmt.Sprint("image ", image)}
	}
	for i := range w.nodes {
		w.nodes[i].segments, w.nodes[i].open, w.nodes[i].openContent = make(map[storage.Range][]byte), storage.Range{}, nil
		var r storage.Range
		for word := range strings.FieldsSeq(log) {
			word, open := strings.CutSuffix(word, "+")
			if r = txids(r.Last+1, r.Last+storage.TxID(len(word))); open {
				w.nodes[i].open, w.nodes[i].openContent = r, encodeSegment(r.First, word)
			} else if word[0] != '_' {
				w.nodes[i].segments[r] = encodeSegment(r.First, word)
			}
		}
	}
	return w
}

func txids(first, last storage.TxID) storage.Range { return storage.Range{First: first, Last: last} }

func (w *fixture) poll() (q admin.Quorum, err error) {
	for i, fake := range w.nodes {
		n := admin.Node{Address: fmt.Sprint("jn", i), URL: fake.url, Formatted: true, Votes: true, Writer: 1, Listed: !fake.unlisted,
			Promised: 1, Last: fake.open.Last}
		if n.Listed {
			n.Segment = fake.open.First
		}
		if fake.fenced {
			n.Promised++
		}
		for r := range fake.segments {
			if n.Last = max(n.Last, r.Last); n.Listed {
				at, _ := searchSegments(n.Segments, r.First)
				n.Segments = slices.Insert(n.Segments, at, r)
			}
		}
		if fake.down {
			n = admin.Node{Address: n.Address, Error: "down"}
		}
		q.Nodes = append(q.Nodes, n)
	}
	return q, nil
}

func (w *fixture) source() Source {
	return Source{Cluster: w.cluster, Journal: w.cluster.Journals[0], Poll: w.poll, Timeout: time.Minute, Session: w.session, NameDirs: w.nameDirs,
		pollAgain: func(context.Context, admin.Quorum) (admin.Quorum, error) { return w.poll() }}
}

// save runs a backup and returns "ok", or a description of its error or problems.
func (w *fixture) save() string {
	w.mu.Unlock()
	defer w.mu.Lock()
	saved, err := w.Save(w.Context(), w.source(), noProgress)
	switch w.saved = saved; {
	case filestore.Refused(err):
		return "refused: " + err.Error()
	case err != nil:
		return "failed: " + err.Error()
	case len(saved.Problems) > 0:
		return strings.Join(saved.Problems, "; ")
	}
	return "ok"
}

func (w *fixture) wantSave(prefix string) {
	w.Helper()
	if got := w.save(); !strings.HasPrefix(got, prefix) {
		w.Errorf("backup: %s\nwant %s", got, prefix)
	}
}

func verify(t *testing.T, target *Target) Contents {
	c, err := target.Verify(t.Context(), "ns1", noProgress)
	nodetest.Must(t, err)
	return c
}

func (w *fixture) wantSpans(want string) {
	w.Helper()
	if c := verify(w.T, w.Target); fmt.Sprint(c.Spans) != want {
		w.Errorf("restorable: %v, want %s; problems %q", c.Spans, want, c.Problems)
	}
}

func (w *fixture) plan(to string) (*Plan, error) {
	point, err := ParsePoint(to)
	nodetest.Must(w.T, err)
	w.mu.Unlock()
	defer w.mu.Lock()
	live := func() (Source, error) {
		return w.source(), nil
	}
	return w.Plan(w.Context(), "ns1", point, w.TempDir()+"/name", live, noProgress)
}
