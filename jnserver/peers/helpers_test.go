package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A fakeNode is a fake JournalNode behind a real RPC server on the loopback interface.
type fakeNode struct {
	addr netip.AddrPort
	srv  *hadooprpc.Server

	mu       sync.Mutex
	epoch    uint64
	refusal  error // returned by every method
	segments []storage.Range
	from     string
	port     uint32
	hang     chan struct{} // if not nil, calls block until it is closed

	// These fields are set for a gojn node, and are zero for a Java JournalNode.
	process []byte
	vote    pb.Vote
	writing bool

	inProgress bool // the manifest ends with an in-progress segment
	leftOver   bool // a stale in-progress segment precedes the last finalized one

	calls map[string]int
	users []string
	nsIDs []string
	info  *pb.StorageInfoProto
}

// features specifies the RPC methods that a fake node supports, and whether it uses service authorization.
type features struct{ inter, storageInfo, authorization bool }

var (
	hadoop27 = features{}
	hadoop34 = features{inter: true}
	hadoop35 = features{inter: true, storageInfo: true}
)

func serve(t *testing.T, k features) *fakeNode { return serveAt(t, k, "127.0.0.1:0") }

func serveAt(t *testing.T, k features, addr string) *fakeNode {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	n := &fakeNode{addr: l.Addr().(*net.TCPAddr).AddrPort(), calls: map[string]int{}, from: "http://0.0.0.0:8480", port: 8480}
	n.srv = &hadooprpc.Server{}
	n.srv.Authorize = func(_ context.Context, id hadooprpc.Identity) error {
		if !k.authorization || k.inter || id.Protocol != interQJournal {
			return nil
		}
		n.set(func() { n.calls["refused"]++ })
		return errors.New("Unknown protocol: " + id.Protocol)
	}
	n.srv.Register(&hadooprpc.Protocol{Name: qJournal, Version: 1, Methods: map[string]hadooprpc.Method{
		"getJournalState":    hadooprpc.Unary(n.getJournalState, nil),
		"getEditLogManifest": hadooprpc.Unary(n.getEditLogManifest, nil),
	}})
	if k.inter {
		p := &hadooprpc.Protocol{Name: interQJournal, Version: 1, Methods: map[string]hadooprpc.Method{
			"getEditLogManifestFromJournal": hadooprpc.Unary(n.getEditLogManifest, nil),
		}}
		if k.storageInfo {
			p.Methods["getStorageInfo"] = hadooprpc.Unary(n.getStorageInfo, nil)
		}
		n.srv.Register(p)
	}
	served := make(chan error, 1)
	go func() { served <- n.srv.Serve(l) }()
	t.Cleanup(func() {
		n.set(func() {
			if n.hang != nil {
				close(n.hang)
			}
		})
		n.srv.Close()
		if err := <-served; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Errorf("Serve: %v", err)
		}
	})
	return n
}

func (n *fakeNode) set(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *fakeNode) called(method string) (count int) {
	n.set(func() { count = n.calls[method] })
	return count
}

// enter records a call, blocks if the node is set to hang, and returns the error to respond with, if any.
func (n *fakeNode) enter(c *hadooprpc.Call, nsID string) error {
	var hang chan struct{}
	var err error
	n.set(func() {
		n.calls[c.Method]++
		n.users, n.nsIDs = append(n.users, c.User()), append(n.nsIDs, nsID)
		hang, err = n.hang, n.refusal
		if len(n.process) > 0 && bytes.Equal(c.ClientID, n.process) {
			err = javaerr.New(javaerr.SameNode, "this JournalNode asks itself")
		}
	})
	if hang != nil {
		<-hang
	}
	return err
}

func (n *fakeNode) getJournalState(_ context.Context, c *hadooprpc.Call, r *pb.GetJournalStateRequestProto) (*pb.GetJournalStateResponseProto, error) {
	if err := n.enter(c, r.GetNameServiceId()); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	resp := &pb.GetJournalStateResponseProto{LastPromisedEpoch: &n.epoch, HttpPort: &n.port}
	if n.from != "" {
		resp.FromURL = &n.from
	}
	if len(n.process) > 0 {
		pb.SetProcessID(resp, n.process)
		pb.SetWriting(resp, n.writing)
	}
	if n.vote != pb.VoteUnknown {
		pb.SetVote(resp, n.vote)
	}
	return proto.Clone(resp).(*pb.GetJournalStateResponseProto), nil
}

func (n *fakeNode) getEditLogManifest(_ context.Context, c *hadooprpc.Call, r *pb.GetEditLogManifestRequestProto) (*pb.GetEditLogManifestResponseProto, error) {
	if err := n.enter(c, r.GetNameServiceId()); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	m := &pb.RemoteEditLogManifestProto{CommittedTxnId: proto.Uint64(7)}
	next := uint64(1)
	for _, s := range n.segments {
		next = uint64(s.Last) + 1
		if next > r.GetSinceTxId() {
			m.Logs = append(m.Logs, manifestEntry(uint64(s.First), uint64(s.Last), false))
		}
	}
	if n.leftOver && r.GetInProgressOk() && next > r.GetSinceTxId() {
		return nil, javaerr.New(javaerr.IllegalState, "Invalid log manifest (log [1,3 (in-progress)] overlaps [1,3])") // as in Java
	}
	if n.inProgress && r.GetInProgressOk() {
		m.Logs = append(m.Logs, manifestEntry(next, next-1, true)) // how Java lists an empty open segment
	}
	resp := &pb.GetEditLogManifestResponseProto{Manifest: m, HttpPort: new(n.port)}
	if n.from != "" {
		resp.FromURL = new(n.from)
	}
	return resp, nil
}

func manifestEntry(first, last uint64, inProgress bool) *pb.RemoteEditLogProto {
	return &pb.RemoteEditLogProto{StartTxId: &first, EndTxId: &last, IsInProgress: &inProgress}
}

func (n *fakeNode) getStorageInfo(_ context.Context, c *hadooprpc.Call, r *pb.GetStorageInfoRequestProto) (*pb.StorageInfoProto, error) {
	if err := n.enter(c, r.GetNameServiceId()); err != nil {
		return nil, err
	}
	return n.info, nil
}

func (n *fakeNode) peer() Peer { return Peer{Host: n.addr.Addr().String(), Port: int(n.addr.Port())} }

// fakeResolver is a Resolver whose records a test can change.
type fakeResolver struct {
	mu    sync.Mutex
	addrs map[string][]netip.Addr
}

func newFakeResolver(pairs ...string) *fakeResolver {
	n := &fakeResolver{addrs: map[string][]netip.Addr{}}
	for i := 0; i < len(pairs); i += 2 {
		n.put(pairs[i], pairs[i+1])
	}
	return n
}

// put adds an address to a name. An empty addr removes all of the name's addresses.
func (n *fakeResolver) put(name, addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if addr == "" {
		delete(n.addrs, name)
		return
	}
	n.addrs[name] = append(n.addrs[name], netip.MustParseAddr(addr))
}

func (n *fakeResolver) LookupNetIP(ctx context.Context, _, host string) ([]netip.Addr, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if addrs := n.addrs[host]; len(addrs) > 0 {
		return slices.Clone(addrs), nil
	}
	if host == "hangs" {
		n.mu.Unlock()
		<-ctx.Done()
		n.mu.Lock()
		return nil, ctx.Err()
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

// newTestPeers returns a Peers with defaults suited to tests. Unless cfg has a base URI, nodes become the nodes of
// journal ns1.
func newTestPeers(t *testing.T, cfg Config, nodes ...Peer) *Peers {
	t.Helper()
	if cfg.SharedEdits.Base == "" && len(nodes) > 0 {
		cfg.SharedEdits.Base = uriOf("ns1", nodes...)
	}
	if cfg.VotePause == 0 {
		cfg.VotePause = -1
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = 10 * time.Second
	}
	if cfg.Interfaces == nil {
		cfg.Interfaces = func() ([]net.Addr, error) { return nil, nil }
	}
	cfg.KeepConnections = true
	p := New(cfg)
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func uriOf(jid string, nodes ...Peer) string {
	uri := scheme
	for i, n := range nodes {
		if i > 0 {
			uri += ";"
		}
		uri += n.String()
	}
	return uri + "/" + jid
}

// listening returns a Config.Listen function that reports addr.
func listening(addr string) func() net.Addr {
	ap := netip.MustParseAddrPort(addr)
	return func() net.Addr { return net.TCPAddrFromAddrPort(ap) }
}

// onInterfaces returns a Config.Interfaces function that reports the given CIDR addresses.
func onInterfaces(prefixes ...string) func() ([]net.Addr, error) {
	var list []net.Addr
	for _, s := range prefixes {
		ip, n, err := net.ParseCIDR(s)
		if err != nil {
			panic(err)
		}
		list = append(list, &net.IPNet{IP: ip, Mask: n.Mask})
	}
	return func() ([]net.Addr, error) { return list, nil }
}

// dialMapped returns a Config.Dial function that simulates a port mapping from the keys of m to its values.
func dialMapped(m map[string]netip.AddrPort) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		inner, ok := m[address]
		if !ok {
			return nil, fmt.Errorf("connect %s: connection refused", address)
		}
		return (&net.Dialer{}).DialContext(ctx, network, inner.String())
	}
}

var ctx, ns1 = context.Background(), Journal{ID: "ns1"}

var info = storage.StorageInfo{LayoutVersion: -67, NamespaceID: 5, CTime: 9, ClusterID: "CID-1"}

// serveVote starts a fake gojn node that reports the given voting state and a promise of epoch 5, which even a wiped
// node would learn from its peers.
func serveVote(t *testing.T, vote pb.Vote) Peer {
	t.Helper()
	n := serve(t, hadoop34)
	n.epoch, n.vote = 5, vote
	return n.peer()
}
