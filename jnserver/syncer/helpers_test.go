package syncer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

var info = storage.StorageInfo{LayoutVersion: -67, NamespaceID: 42, ClusterID: "CID-1", CTime: 1}

// segmentFile returns a valid segment with the transactions first through last.
func segmentFile(first, last storage.TxID) []byte {
	return segmentOf(first, slices.Repeat([]string{"body"}, int(last-first+1))...)
}

// segmentOf returns a valid segment with one transaction for each body.
func segmentOf(first storage.TxID, bodies ...string) []byte {
	out := editlog.AppendHeader(nil, -67)
	for i, body := range bodies {
		out = frame.Append(out, 3, first+storage.TxID(i), []byte(body))
	}
	return out
}

// fakePeer simulates another JournalNode.
type fakePeer struct {
	peers.Peer
	down          bool
	info          storage.StorageInfo
	noStorageInfo bool // getStorageInfo is unsupported, as before Hadoop 3.5
	committed     storage.TxID
	promised      storage.Epoch
	segments      map[storage.TxID][]byte // keyed by first txid
	ends          map[storage.TxID]storage.TxID
	refusal       error // if not nil, every RPC fails
	downloadErr   error // if not nil, every download fails
}

// add adds one segment for each pair of first and last txids in list.
func (o *fakePeer) add(list ...storage.TxID) *fakePeer {
	for pair := range slices.Chunk(list, 2) {
		o.segments[pair[0]], o.ends[pair[0]] = segmentFile(pair[0], pair[1]), pair[1]
	}
	return o
}

// addMany adds segments of three transactions each.
func (o *fakePeer) addMany(count storage.TxID) *fakePeer {
	for i := range count {
		o.add(1+3*i, 3+3*i)
	}
	return o
}

// fakeCluster simulates the other JournalNodes of the journal ns1. It serves as the syncer's Peers and Fetcher.
type fakeCluster struct {
	mu               sync.Mutex
	others           []*fakePeer
	moreJournals     []peers.Journal // configured before ns1
	unlisted         bool            // the node under test is not among the configured JournalNodes
	unconfigured     bool            // no other nodes are configured
	manifestRequests int             // number of manifest requests
	nameservice      string          // of the last request for the list of ns1
	fetched          []string
	onDownload       func(o *fakePeer, first storage.TxID) // called in each download
	activeDownloads  int
	peakDownloads    int
}

func (c *fakeCluster) addPeer(committed storage.TxID) *fakePeer {
	o := &fakePeer{
		Host: fmt.Sprintf("jn%d", len(c.others)+2), Port: 8485, info: info, committed: committed,
		segments: map[storage.TxID][]byte{}, ends: map[storage.TxID]storage.TxID{},
	}
	c.others = append(c.others, o)
	return o
}

func (c *fakeCluster) Journals() ([]peers.Journal, []error) {
	if c.unconfigured {
		return nil, nil
	}
	return append(slices.Clone(c.moreJournals), peers.Journal{ID: "ns1", Nameservice: "ns1"}), nil
}

func (c *fakeCluster) Of(_ context.Context, j peers.Journal) (peers.List, error) {
	if j.ID == "ns1" {
		c.change(func() { c.nameservice = j.Nameservice })
	}
	list := peers.List{Nodes: len(c.others) + 1}
	if c.unlisted {
		list.Nodes--
	}
	for _, o := range c.others {
		list.Peers = append(list.Peers, o.Peer)
	}
	return list, nil
}

var errDown = errors.New("connection refused")

func (c *fakeCluster) reachablePeer(p peers.Peer) (*fakePeer, error) {
	for _, o := range c.others {
		if o.Peer == p && !o.down {
			return o, o.refusal
		}
	}
	return nil, errDown
}

func (c *fakeCluster) Manifest(_ context.Context, p peers.Peer, _ peers.Journal, _ storage.TxID) (peers.Manifest, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.manifestRequests++
	o, err := c.reachablePeer(p)
	if err != nil {
		return peers.Manifest{}, err
	}
	m := peers.Manifest{Committed: o.committed, URL: "http://" + o.Host}
	for first, last := range o.ends {
		m.Segments = append(m.Segments, storage.Range{First: first, Last: last})
	}
	return m, nil
}

func (c *fakeCluster) JournalState(_ context.Context, p peers.Peer, _ peers.Journal) (peers.State, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	o, err := c.reachablePeer(p)
	if err != nil {
		return peers.State{}, err
	}
	return peers.State{LastPromisedEpoch: o.promised, URL: "http://" + o.Host}, nil
}

func (c *fakeCluster) StorageInfo(_ context.Context, p peers.Peer, _ peers.Journal) (storage.StorageInfo, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	o, err := c.reachablePeer(p)
	if err == nil && o.noStorageInfo {
		err = peers.ErrNoStorageInfo
	}
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return o.info, nil
}

func (c *fakeCluster) Holders(ctx context.Context, jid string, info storage.StorageInfo, first storage.TxID) (list []quorum.Holder, _ int, _ error) {
	if c.unconfigured {
		return nil, 0, peers.ErrNotConfigured
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range c.others {
		if last, has := o.ends[first]; has && !o.down {
			list = append(list, quorum.Holder{Node: o.Host, URL: "http://" + o.Host + peers.SegmentRequest{JournalID: jid, First: first, StorageInfo: &info, Want: peers.EvenDamaged}.Path(), Finalized: true, Last: last})
		}
	}
	return list, len(c.others) + 1, ctx.Err()
}

func (c *fakeCluster) Holder(context.Context, string, string, storage.TxID) (quorum.Holder, error) {
	return quorum.Holder{}, errors.New("a finalized copy does not change")
}

func (c *fakeCluster) CheckURL(string) error { return nil }

func (c *fakeCluster) Fetch(ctx context.Context, raw string, dst io.Writer) (int64, error) {
	u, err := url.Parse(raw)
	if err != nil {
		return 0, err
	}
	n, _ := strconv.ParseInt(u.Query().Get("segmentTxId"), 10, 64)
	first := storage.TxID(n)
	c.mu.Lock()
	var o *fakePeer
	for _, candidate := range c.others {
		if candidate.Host == u.Hostname() {
			o = candidate
		}
	}
	c.fetched = append(c.fetched, fmt.Sprintf("%s %d", o.Host, first))
	data, fails, during := o.segments[first], o.downloadErr, c.onDownload
	c.activeDownloads++
	c.peakDownloads = max(c.peakDownloads, c.activeDownloads)
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		c.activeDownloads--
		c.mu.Unlock()
	}()
	if during != nil {
		during(o, first)
	}
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if fails != nil || data == nil {
		return 0, javaerr.New(javaerr.HTTPGetFailed, "no such segment: %v", fails)
	}
	written, err := io.Copy(dst, bytes.NewReader(data))
	return written, err
}

// change calls do with c.mu held, so that a test can modify the cluster while the syncer runs.
func (c *fakeCluster) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *fakeCluster) downloads() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.fetched)
}

type realClock struct{}

func (realClock) Now() time.Time { return time.Now() } // fake time inside a synctest bubble

// testNode bundles the node under test, its journal ns1, and its syncer.
type testNode struct {
	t    testing.TB
	mem  *memfs.Mem
	node *jnserver.Node
	j    *jnserver.Journal
	s    *syncer.Syncer
	log  *logBuffer

	serial int64
	stop   func()
	hook   func(op memfs.Op) error // called for each file operation; must be set before calling start
}

type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) count(part string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), part)
}

// newTestNode returns a node with an unformatted journal and a syncer that is not yet running. If configure is not nil,
// it can adjust the syncer's configuration.
func newTestNode(t testing.TB, c *fakeCluster, configure func(*syncer.Config)) *testNode {
	t.Helper()
	return newTestNodeOn(t, memfs.New(), c, configure)
}

func newTestNodeOn(t testing.TB, mem *memfs.Mem, c *fakeCluster, configure func(*syncer.Config)) *testNode {
	t.Helper()
	b := &testNode{t: t, mem: mem, log: &logBuffer{}}
	operation := func(op memfs.Op) error {
		if b.hook == nil {
			return nil
		}
		return b.hook(op)
	}
	b.node = jnserver.NewNode(jnserver.Config{
		FS: memfs.Inject(b.mem, operation), Clock: realClock{}, Fetcher: c, Holders: c, CurrentPerm: 0o700, LockOwner: "1@here",
		EditsDir: "/data/jn",
	})
	b.must(b.mem.MkdirAll("/data/jn/ns1", 0o755))
	for _, dir := range []string{"/", "/data", "/data/jn"} {
		b.must(b.mem.SyncDir(dir))
	}
	j, err := b.node.Journal("ns1", "")
	b.must(err)
	b.j = j
	cfg := syncer.Config{
		Node: b.node, Peers: c, Fetcher: c, Interval: 2 * time.Minute,
		Logger: slog.New(slog.NewTextHandler(b.log, nil)),
	}
	if configure != nil {
		configure(&cfg)
	}
	b.s = syncer.New(cfg)
	return b
}

func (b *testNode) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// format formats the journal as on a node that has lost its disk. Such a journal trusts the committed txid that peers
// report.
func (b *testNode) format() *testNode {
	b.t.Helper()
	b.must(b.j.FormatLikePeer(info))
	return b
}

// start runs the syncer in the background until b.stop is called or the test ends.
func (b *testNode) start() *testNode {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.s.Run(ctx)
	}()
	b.stop = sync.OnceFunc(func() {
		cancel()
		<-done
		b.must(b.node.Close())
	})
	b.t.Cleanup(b.stop)
	return b
}

// heartbeat sends the journal a heartbeat with the given committed txid.
func (b *testNode) heartbeat(epoch storage.Epoch, committed storage.TxID) {
	b.t.Helper()
	b.must(b.j.Heartbeat(b.info(epoch, committed)))
}

func (b *testNode) info(epoch storage.Epoch, committed storage.TxID) journal.RequestInfo {
	b.serial++
	return journal.RequestInfo{JournalID: "ns1", Epoch: epoch, Serial: b.serial, Client: "10.0.0.1", Committed: committed, HasCommitted: committed > 0}
}

// wantSegments checks that the journal's list of finalized segments prints as want.
func (b *testNode) wantSegments(want string) {
	b.t.Helper()
	m, err := b.j.EditLogManifest(0, false)
	b.must(err)
	if got := fmt.Sprint(m.Logs); got != want {
		b.t.Errorf("here are %s, want %s\n%s", got, want, b.log.text.String())
	}
}

// advanceTime advances the synctest clock by d and waits until all other goroutines are blocked.
func advanceTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
