package admin_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A readerHarness consists of three running nodes with segment 1 in progress, and an OpenSegment that reads from them.
type readerHarness struct {
	*testing.T
	admin.OpenSegment
	nodes    []*nodetest.Client
	got      bytes.Buffer
	received atomic.Int64
}

type countedConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	return n, err
}

func newReaderHarness(t *testing.T) *readerHarness {
	f := &readerHarness{T: t}
	var addresses []string
	for range 3 {
		o := daemon.Options{Conf: hadoopconf.Options{ConfDir: nodetest.ConfDir(t, nodetest.Loopback(t.TempDir()))},
			OpenFileSystem: func(*slog.Logger) (vfs.FS, error) { return vfs.OS(), nil }, CheckFileSystem: func(vfs.FS, string, *slog.Logger) {}}
		address := nodetest.FreePort(t)
		o.Conf.Defines = []hadoopconf.KV{{Key: "dfs.journalnode.rpc-address", Value: address}}
		conf, err := hadoopconf.Load(o.Conf)
		nodetest.Must(t, err)
		settings, _, err := hadoopconf.ReadJournalNode(conf)
		nodetest.Must(t, err)
		stop, err := daemon.Start(o, settings, conf, slog.New(slog.DiscardHandler))
		nodetest.Must(t, err)
		t.Cleanup(stop)
		addresses, f.nodes = append(addresses, address), append(f.nodes, nodetest.Dial(t, address, "ns1"))
	}
	for _, n := range f.nodes {
		n.Write(1, 0)
	}
	dir := nodetest.ConfDir(t, map[string]string{"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(addresses, ";") + "/ns1"})
	c, err := admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout,
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return countedConn{conn, &f.received}, err
		}})
	nodetest.Must(t, err)
	f.OpenSegment = admin.OpenSegment{Cluster: c, First: 1}
	return f
}

func (f *readerHarness) write(first uint64, count, size int, nodes ...int) {
	for _, i := range nodes {
		nodetest.Must(f.T, f.nodes[i].Journal(1, first, count, size))
	}
}

func (f *readerHarness) read() error {
	q, err := f.Cluster.PollForReading(f.Context(), f.Cluster.Journals[0])
	nodetest.Must(f.T, err)
	return f.Read(f.Context(), q, &f.got)
}

func (f *readerHarness) want(last storage.TxID) {
	f.Helper()
	if err := f.read(); err != nil || f.Last != last || f.Size != int64(f.got.Len()) {
		f.Fatalf("txid %d, want %d; %d bytes, %d written; %v", f.Last, last, f.Size, f.got.Len(), err)
	}
}

// TestOpenSegment: a reader of the in-progress segment returns each byte stored by a majority exactly once, and does
// not download the whole segment again.
func TestOpenSegment(t *testing.T) {
	f := newReaderHarness(t)
	f.want(1)
	f.write(2, 1000, 1000, 0)
	f.want(1)
	f.write(2, 1000, 1000, 1)
	f.want(1001)
	f.want(1001)
	f.received.Store(0)
	f.write(1002, 2, 9, 0, 1)
	f.want(1003)
	if got := f.received.Load(); got > 200<<10 {
		t.Errorf("%d bytes were received for two edits", got)
	}
	want := bytes.Join([][]byte{editlog.AppendHeader(nil, nodetest.LayoutVersion), nodetest.Frames(1, 1, 0), nodetest.Frames(2, 1000, 1000),
		nodetest.Frames(1002, 2, 9)}, nil)
	if !bytes.Equal(f.got.Bytes(), want) {
		t.Error("other bytes were read than written")
	}
}

func TestOpenSegmentReadsNothingDuringFailover(t *testing.T) {
	f := newReaderHarness(t)
	f.want(1)
	f.write(2, 2, 9, 0, 1)
	f.Again = func(ctx context.Context, q admin.Quorum) (admin.Quorum, error) {
		f.nodes[1].NewEpoch()
		return f.Cluster.PollAgain(ctx, q)
	}
	f.want(1)
}

func TestOpenSegmentIgnoresFinalizedCopy(t *testing.T) {
	f := newReaderHarness(t)
	f.want(1)
	f.write(2, 2, 9, 0, 1)
	nodetest.Must(t, f.nodes[1].Finalize(1, 3))
	f.want(1)
}

func TestOpenSegmentRejectsConflictingCopies(t *testing.T) {
	f := newReaderHarness(t)
	f.write(2, 1, 8, 0)
	f.write(2, 1, 9, 1)
	if err := f.read(); err == nil || f.got.Len() > 0 {
		t.Errorf("%d bytes, %v", f.got.Len(), err)
	}
	f.write(2, 1, 9, 2)
	f.want(2)
	for _, n := range f.nodes {
		n.Must(n.ForceFormat())
		n.NewEpoch()
		n.Must(n.StartSegment(1))
		n.Must(n.Journal(1, 1, 5, 0))
	}
	if err := f.read(); !errors.Is(err, admin.ErrOtherHistory) {
		t.Errorf("after a format: %v", err)
	}
}

// TestRepeatedPollDistrustsNodes: like the first poll, a repeated poll distrusts an empty segment that only one node
// has started, and a node with overlapping segments.
func TestRepeatedPollDistrustsNodes(t *testing.T) {
	f := newReaderHarness(t)
	q, err := f.Cluster.PollForReading(t.Context(), f.Cluster.Journals[0])
	nodetest.Must(t, err)

	f.write(2, 2, 9, 0, 1)
	f.nodes[0].NewEpoch()
	nodetest.Must(t, f.nodes[0].StartSegment(4))
	q, err = f.Cluster.PollAgain(t.Context(), q)
	if err != nil || q.Committed() > 1 {
		t.Errorf("txid %d counts as committed because of one node's empty segment: %v", q.Committed(), err)
	}

	nodetest.Must(t, f.nodes[1].StartSegment(3))
	nodetest.Must(t, f.nodes[1].Journal(3, 3, 2, 9))
	nodetest.Must(t, f.nodes[1].Finalize(3, 4))
	nodetest.Must(t, f.nodes[1].Finalize(1, 3))
	q, err = f.Cluster.PollAgain(t.Context(), q)
	if n := q.Nodes[1]; err != nil || n.Overlap == nil || n.Error == "" {
		t.Errorf("the node with the overlap %v has the error %q: %v", n.Overlap, n.Error, err)
	}
}

// TestCorruptSegmentMayHideEdits: a corrupt segment may hide edits only if it is at the end of the node's log.
func TestCorruptSegmentMayHideEdits(t *testing.T) {
	for _, test := range []struct {
		open    storage.TxID
		damaged string
		want    bool
	}{
		{0, storage.FinalizedName(11, 15), true},
		{0, storage.FinalizedName(6, 10), false},
		{6, storage.InProgressName(6), true},
		{6, storage.InProgressName(1), false},
	} {
		health := &health.Journal{DamagedSegments: []health.DamagedSegment{{Name: test.damaged}}}
		if got := (admin.Node{Segment: test.open, Last: 10, Health: health}).MayHaveUnlistedEdits(); got != test.want {
			t.Errorf("%+v: %t", test, got)
		}
	}
}

// A servedCopy is a node's response to a request for its in-progress segment.
type servedCopy struct {
	status int
	file   []byte
}

func copyOf(frames ...[]byte) servedCopy {
	return servedCopy{http.StatusOK, append(editlog.AppendHeader(nil, nodetest.LayoutVersion), slices.Concat(frames...)...)}
}

func (c servedCopy) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if c.status == http.StatusOK {
		w.Header().Set("X-Image-Edits-Name", storage.InProgressName(1))
	}
	w.WriteHeader(c.status)
	_, _ = w.Write(c.file)
}

// readCopies makes o read from nodes that report the txid last and serve the given copies.
func readCopies(t *testing.T, o *admin.OpenSegment, w io.Writer, last storage.TxID, copies ...servedCopy) error {
	var q admin.Quorum
	for _, c := range copies {
		server := httptest.NewServer(c)
		t.Cleanup(server.Close)
		q.Nodes = append(q.Nodes, admin.Node{URL: server.URL, Formatted: true, Votes: true, Promised: 1, Writer: 1, Segment: 1, Last: last})
	}
	o.Again = func(context.Context, admin.Quorum) (admin.Quorum, error) { return q, nil }
	return o.Read(t.Context(), q, w)
}

// TestOpenSegmentWithUnequalCopies: a reader returns exactly what a majority serves. If it cannot advance, it reports
// the nodes' failures, but neither an empty nor an absent segment.
func TestOpenSegmentWithUnequalCopies(t *testing.T) {
	dir := nodetest.ConfDir(t, map[string]string{"dfs.namenode.shared.edits.dir": "qjournal://" + nodetest.FreePort(t) + "/ns1"})
	c := errtest.Value(admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout}))(t)
	upTo := func(last int) servedCopy { return copyOf(nodetest.Frames(1, last, 0)) }
	two, other := upTo(2), copyOf(nodetest.Frames(1, 5, 9))
	gap := copyOf(nodetest.Frames(1, 2, 0), nodetest.Frames(4, 2, 0))
	block := copyOf(nodetest.Frames(1, 1, 64<<10-len(upTo(1).file)))
	absent, fails := servedCopy{status: http.StatusNotFound}, servedCopy{status: http.StatusInternalServerError}
	for name, test := range map[string]struct {
		resumes  bool // txids 1 and 2 have been read before
		reported storage.TxID
		copies   []servedCopy
		want     servedCopy
		err      string
	}{
		"empty":                  {false, 5, []servedCopy{upTo(0), upTo(0), upTo(0)}, servedCopy{}, ""},
		"exactly 64 KiB":         {false, 1, []servedCopy{block, block, block}, block, ""},
		"one lags and one leads": {true, 5, []servedCopy{upTo(3), upTo(5), upTo(4)}, upTo(4), ""},
		"nothing to download":    {true, 2, []servedCopy{fails, fails, fails}, two, ""},
		"absent":                 {true, 5, []servedCopy{absent, absent, absent}, two, ""},
		"failure":                {true, 5, []servedCopy{two, two, fails}, two, "returned 500"},
		"a txid is skipped":      {true, 5, []servedCopy{gap, two, two}, two, "out of order"},
		"a majority is intact":   {true, 5, []servedCopy{gap, upTo(5), upTo(5)}, upTo(5), ""},
		"one was replaced":       {true, 5, []servedCopy{other, two, two}, two, "does not match"},
		"two were replaced":      {true, 5, []servedCopy{other, other, two}, two, admin.ErrOtherHistory.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			o := &admin.OpenSegment{Cluster: c, First: 1}
			var got bytes.Buffer
			if test.resumes {
				errtest.Must(t, readCopies(t, o, &got, 2, two, two, two))
				if !o.Continues(bytes.NewReader(upTo(5).file)) || o.Continues(bytes.NewReader(other.file)) {
					t.Error("Continues does not recognize the history that was read")
				}
			}
			err := readCopies(t, o, &got, test.reported, test.copies...)
			if !strings.Contains(fmt.Sprint(err), cmp.Or(test.err, "<nil>")) || !bytes.Equal(got.Bytes(), test.want.file) {
				t.Errorf("%d bytes, want %d; %v", got.Len(), len(test.want.file), err)
			}
		})
	}
}
