// Package backuptest provides a fake cluster and a failing file system for the tests of backup and restore. It does not import
// package backup, whose own tests could not use it otherwise.
package backuptest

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

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// A Cluster consists of three fake JournalNodes and two fake NameNodes.
type Cluster struct {
	// The test holds the mutex, except while the code under test queries the cluster.
	sync.Mutex
	Nodes     [3]JournalNode
	NameNodes [2]nodetest.NameNode // a NameNode without a block pool ID is down

	Admin     *admin.Cluster                      // is configured with the NameNodes' addresses
	OnRequest atomic.Pointer[func(*http.Request)] // called before each request is served, without holding the mutex
}

// NewCluster starts the servers of a cluster, and returns it locked.
func NewCluster(t *testing.T) *Cluster {
	c := new(Cluster)
	serve := func(h http.Handler) string {
		s := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if asked := c.OnRequest.Load(); asked != nil {
				(*asked)(r)
			}
			c.Lock()
			defer c.Unlock()
			h.ServeHTTP(out, r)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	for i := range c.Nodes {
		c.Nodes[i].url = serve(&c.Nodes[i])
	}
	a, b := serve(&c.NameNodes[0]), serve(&c.NameNodes[1])
	c.Admin = OpenAdmin(t, "dfs.namenode.rpc-address", a, "dfs.namenode.http-address.ns1.a", a, "dfs.namenode.http-address.ns1.b", b)
	c.Admin.Settings.Security.Kerberos = true // prevents queries by RPC
	c.Lock()
	t.Cleanup(c.Unlock)
	return c
}

// Set gives the NameNodes an image at the given txid, and gives the JournalNodes one segment for each word of
// log, in the notation of EncodeSegment. A word of underscores is a purged segment, and a word that ends in + is in
// progress.
func (c *Cluster) Set(image int64, log string) {
	for i := range c.NameNodes {
		c.NameNodes[i] = nodetest.NameNode{BlockPoolID: "BP-1", TxID: image, Image: fmt.Sprint("image ", image)}
	}
	for i := range c.Nodes {
		c.Nodes[i].Segments, c.Nodes[i].Open, c.Nodes[i].OpenContent = make(map[storage.Range][]byte), storage.Range{}, nil
		var r storage.Range
		for word := range strings.FieldsSeq(log) {
			word, open := strings.CutSuffix(word, "+")
			r = storage.Range{First: r.Last + 1, Last: r.Last + storage.TxID(len(word))}
			if open {
				c.Nodes[i].Open, c.Nodes[i].OpenContent = r, EncodeSegment(r.First, word)
			} else if word[0] != '_' {
				c.Nodes[i].Segments[r] = EncodeSegment(r.First, word)
			}
		}
	}
}

// Poll returns what a poll of the JournalNodes would report.
func (c *Cluster) Poll() (q admin.Quorum, err error) {
	for i, fake := range c.Nodes {
		n := admin.Node{Address: fmt.Sprint("jn", i), URL: fake.url, Formatted: true, Votes: true, Writer: 1, Listed: !fake.Unlisted,
			Promised: 1, Last: fake.Open.Last}
		if n.Listed {
			n.Segment = fake.Open.First
		}
		if fake.Fenced {
			n.Promised++
		}
		for r := range fake.Segments {
			if n.Last = max(n.Last, r.Last); n.Listed {
				at, _ := slices.BinarySearchFunc(n.Segments, r, storage.CompareRanges)
				n.Segments = slices.Insert(n.Segments, at, r)
			}
		}
		if fake.Down {
			n = admin.Node{Address: n.Address, Error: "down"}
		}
		q.Nodes = append(q.Nodes, n)
	}
	return q, nil
}

// PollAgain is like Poll, and replaces [admin.Cluster.PollAgain].
func (c *Cluster) PollAgain(context.Context, admin.Quorum) (admin.Quorum, error) { return c.Poll() }

// A JournalNode serves segments over HTTP.
type JournalNode struct {
	Segments    map[storage.Range][]byte // the finalized segments
	Open        storage.Range            // txids of the in-progress segment
	OpenContent []byte

	Down     bool
	Unlisted bool // the node does not list its segments, so they must be probed
	Foreign  bool // the node belongs to another namespace
	Fenced   bool // the node has promised an epoch that is higher than the writer's

	url string
}

func (n *JournalNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if n.Foreign && r.FormValue("storageInfo") != "" {
		http.Error(w, "This node has namespaceId '5 and clusterId 'other' but the requesting node", http.StatusForbidden)
		return
	}
	for s, data := range n.Segments {
		if s.First.String() == r.FormValue("segmentTxId") {
			w.Header().Set("X-Image-Edits-Name", s.Segment().Name)
			w.Header().Set("Content-Length", fmt.Sprint(len(data)))
			_, _ = w.Write(data)
			return
		}
	}
	if n.OpenContent != nil && n.Open.First.String() == r.FormValue("segmentTxId") {
		// Like the Java JournalNode, send the whole segment, including padding.
		w.Header().Set("X-Image-Edits-Name", storage.InProgressName(n.Open.First))
		_, _ = w.Write(append(slices.Clone(n.OpenContent), 0xFF, 0xFF))
		return
	}
	w.WriteHeader(http.StatusNotFound)
}

// OpenAdmin opens a cluster with the journal ns1, the NameNodes a and b, and the given keys and values.
func OpenAdmin(t *testing.T, keys ...string) *admin.Cluster {
	dir := nodetest.ConfDir(t, nodetest.With(map[string]string{"dfs.nameservices": "ns1", "dfs.ha.namenodes.ns1": "a, b",
		"dfs.namenode.shared.edits.dir": "qjournal://" + nodetest.FreePort(t) + "/ns1"}, keys...))
	c, err := admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout})
	nodetest.Must(t, err)
	return c
}

// EncodeSegment returns an encoded segment with one operation for each character of operations. A digit is a delete
// whose timestamp is that many seconds after the Unix epoch, '.' is OP_START_LOG_SEGMENT, and 'c' is a chmod. Any other
// character is an operation that cannot be decoded.
func EncodeSegment(first storage.TxID, operations string) []byte {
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
