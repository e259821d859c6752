package admin

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	pb "gojn/qjournalpb"
	"gojn/storage"
	"gojn/storage/editlog"
)

var (
	ns1        = peers.Journal{ID: "ns1"}
	ns1Version = storage.StorageInfo{NamespaceID: 7, ClusterID: "CID-1", CTime: 5, LayoutVersion: nodetest.LayoutVersion}
)

// runWithFakeClock runs a subtest in which time passes only while all goroutines wait. The subtest cannot use RPC.
func runWithFakeClock(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// errorMatches reports whether err contains the text want, or is nil if want is empty.
func errorMatches(err error, want string) bool {
	if want == "" {
		return err == nil
	}
	return err != nil && strings.Contains(err.Error(), want)
}

// segmentFile returns a segment with count transactions, starting at txid first.
func segmentFile(first uint64, count int) []byte {
	return append(editlog.AppendHeader(nil, nodetest.LayoutVersion), nodetest.Frames(first, count, 0)...)
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func respondJSON(w http.ResponseWriter, value any) {
	if err := json.NewEncoder(w).Encode(value); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// object is a JSON object, such as a JMX bean.
type object = map[string]any

// A fakeNode is a JournalNode with fixed responses. The zero value is an idle gojn node whose journal ns1 has the
// finalized segments 1-5 and 6-10.
type fakeNode struct {
	java           bool // a Java JournalNode older than Hadoop 3.5.0
	down, httpDown bool
	delay          time.Duration // before each HTTP response; only for tests with a fake clock

	version                 storage.StorageInfo // defaults to ns1Version
	inProgress              bool                // the node also lists txids 11-15 as in progress
	repairs                 bool                // the node also lists segment 11-15 once /health has been requested
	stateErr, inProgressErr error               // returned by getJournalState, and by a listing of the in-progress segment

	journals  string   // the attribute JournalsStatus
	published []string // the attribute StorageInfos
	batches   int
	health    health.Journal
	refusal   string                  // replaces the response to a request with the wrong namespace
	files     map[string][]byte       // segments by first txid
	beans     map[string][]object     // additional beans by name
	endpoints map[string]http.Handler // replaces the handlers of these paths

	promised                                   atomic.Uint64
	healthRequests, segmentsRequests, refusals atomic.Int64
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case <-time.After(n.delay):
	case <-r.Context().Done():
	}
	switch path := r.URL.Path; {
	case n.endpoints[path] != nil:
		n.endpoints[path].ServeHTTP(w, r)
	case path == "/jmx":
		beans := map[string][]object{
			"RpcActivityForPort8485": {{}},
			"java.lang:type=Runtime": {{}},
			"Journal-ns1":            {{"BatchesWritten": n.batches}},
			"JournalNodeInfo": {{"Version": "3.4.2", "ClusterIds": []string{n.version.ClusterID}, "StorageInfos": n.published,
				"JournalsStatus": cmp.Or(n.journals, formatted("ns1"))}},
		}
		maps.Copy(beans, n.beans)
		name := strings.TrimPrefix(r.FormValue("qry"), "Hadoop:service=JournalNode,name=")
		respondJSON(w, object{"beans": append([]object{}, beans[name]...)})
	case path == "/getJournal":
		n.getJournal(w, r)
	case path == "/health" && !n.java:
		n.healthRequests.Add(1)
		respondJSON(w, health.Node{Status: "ok", Ready: true, Journals: []health.Journal{n.health}})
	case path == "/segments" && !n.java:
		n.segmentsRequests.Add(1)
		_, _ = io.WriteString(w, `{"committed":10,"finalized":[[1,5],[6,10]]}`)
	default:
		http.NotFound(w, r)
	}
}

// formatted returns the attribute JournalsStatus of a node that has these journals.
func formatted(jids ...string) string {
	var entries []string
	for _, jid := range jids {
		entries = append(entries, fmt.Sprintf(`%q:{"Formatted":"true"}`, jid))
	}
	return "{" + strings.Join(entries, ",") + "}"
}

func (n *fakeNode) getJournal(w http.ResponseWriter, r *http.Request) {
	id, clusterID := fmt.Sprint(n.version.NamespaceID), n.version.ClusterID
	expected := strings.Split(r.FormValue("storageInfo"), ":")
	switch file, found := n.files[r.FormValue("segmentTxId")]; {
	case len(expected) == 4 && (expected[1] != id || expected[3] != clusterID):
		n.refusals.Add(1)
		http.Error(w, cmp.Or(n.refusal, refusalText(id, clusterID)), http.StatusForbidden)
	case found:
		_, _ = w.Write(file)
	default:
		http.NotFound(w, r)
	}
}

func refusalText(id, clusterID string) string {
	return "This node has namespaceId '" + id + " and clusterId '" + clusterID + "' but the requesting node expected another"
}

func (n *fakeNode) getState(context.Context, *hadooprpc.Call, *pb.GetJournalStateRequestProto) (*pb.GetJournalStateResponseProto, error) {
	resp := &pb.GetJournalStateResponseProto{LastPromisedEpoch: new(n.promised.Load()), HttpPort: new(uint32(8480))}
	if !n.java {
		pb.SetWriting(resp, n.health.Writing)
	}
	return resp, n.stateErr
}

func (n *fakeNode) getManifest(
	_ context.Context, _ *hadooprpc.Call, r *pb.GetEditLogManifestRequestProto,
) (*pb.GetEditLogManifestResponseProto, error) {
	if r.GetInProgressOk() && n.inProgressErr != nil {
		return nil, n.inProgressErr
	}
	m := &pb.RemoteEditLogManifestProto{}
	add := func(first, last uint64, inProgress bool) {
		m.Logs = append(m.Logs, &pb.RemoteEditLogProto{StartTxId: &first, EndTxId: &last, IsInProgress: &inProgress})
	}
	add(1, 5, false)
	add(6, 10, false)
	if n.inProgress || (n.repairs && n.healthRequests.Load() > 0) {
		add(11, 15, n.inProgress)
	}
	return &pb.GetEditLogManifestResponseProto{Manifest: m, HttpPort: new(uint32(8480))}, nil
}

func (n *fakeNode) getCTime(context.Context, *hadooprpc.Call, *pb.GetJournalCTimeRequestProto) (*pb.GetJournalCTimeResponseProto, error) {
	return &pb.GetJournalCTimeResponseProto{ResultCTime: &n.version.CTime}, nil
}

func (n *fakeNode) getStorageInfo(context.Context, *hadooprpc.Call, *pb.GetStorageInfoRequestProto) (*pb.StorageInfoProto, error) {
	v := n.version
	return &pb.StorageInfoProto{LayoutVersion: new(uint32(v.LayoutVersion)), NamespceID: new(uint32(v.NamespaceID)),
		ClusterID: &v.ClusterID, CTime: new(uint64(v.CTime))}, nil
}

// serveRPC starts the node's RPC server on a loopback port, and returns its address.
func (n *fakeNode) serveRPC(t *testing.T) string {
	const prefix = "org.apache.hadoop.hdfs.qjournal.protocol."
	server := &hadooprpc.Server{}
	server.Register(&hadooprpc.Protocol{Name: prefix + "QJournalProtocol", Version: 1, Methods: map[string]hadooprpc.Method{
		"getJournalState":    hadooprpc.Unary(n.getState, nil),
		"getEditLogManifest": hadooprpc.Unary(n.getManifest, nil),
		"getJournalCTime":    hadooprpc.Unary(n.getCTime, nil),
	}})
	if !n.java {
		server.Register(&hadooprpc.Protocol{Name: prefix + "InterQJournalProtocol", Version: 1,
			Methods: map[string]hadooprpc.Method{"getStorageInfo": hadooprpc.Unary(n.getStorageInfo, nil)}})
	}
	return startRPC(t, server)
}

// startRPC runs the server on a loopback port until the test ends, and returns its address.
func startRPC(t *testing.T, server *hadooprpc.Server) string {
	l := nodetest.Listen(t)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	t.Cleanup(func() {
		server.Close()
		if err := <-served; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// A fakeCluster describes the JournalNodes jn1, jn2 and so on, and the NameNode nn1. All other addresses refuse
// connections, without any use of the real network or DNS.
type fakeCluster struct {
	nodes    []*fakeNode
	nameNode http.Handler            // nil if the NameNode is down
	web      map[string]http.Handler // other HTTP servers by address
	noRPC    bool                    // as on a secure cluster without a JournalNode's keytab
	keys     []string                // alternating keys and values that override the configuration
}

func (f fakeCluster) open(t *testing.T) *Cluster {
	t.Helper()
	web := map[string]http.Handler{"nn1:9870": f.nameNode, "nn1:8020": f.nameNode}
	maps.Copy(web, f.web)
	rpc := map[string]string{}
	hosts := fakeDNS{}
	var names []string
	for i, n := range f.nodes {
		n.version = cmp.Or(n.version, ns1Version)
		n.health.JournalID = cmp.Or(n.health.JournalID, "ns1")
		host, ip := fmt.Sprint("jn", i+1), fmt.Sprint("127.0.0.", i+1)
		names = append(names, host+":8485")
		hosts[host] = []netip.Addr{netip.MustParseAddr(ip)}
		hosts["alias-"+host] = hosts[host]
		switch {
		case n.down:
			continue
		case f.noRPC:
			web[ip+":8485"] = http.NotFoundHandler() // the port only has to accept connections
		default:
			rpc[ip+":8485"] = n.serveRPC(t)
		}
		if !n.httpDown {
			web[host+":8480"] = n
		}
	}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		switch {
		case rpc[address] != "":
			return new(net.Dialer).DialContext(ctx, network, rpc[address])
		case web[address] == nil:
			return nil, syscall.ECONNREFUSED
		}
		client, server := net.Pipe()
		go serveOneRequest(t.Context(), server, web[address])
		return client, nil
	}
	dir := nodetest.ConfDir(t, nodetest.With(map[string]string{
		"dfs.nameservices":                  "ns1",
		"dfs.ha.namenodes.ns1":              "a",
		"dfs.namenode.rpc-address.ns1.a":    "nn1:8020",
		"dfs.namenode.shared.edits.dir.ns1": "qjournal://" + cmp.Or(strings.Join(names, ";"), "jn1:8485") + "/ns1",
	}, f.keys...))
	c := errtest.Value(Open(t.Context(), Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: time.Minute, Dial: dial}))(t)
	c.peers = peers.New(peers.Config{SharedEdits: c.Settings.SharedEdits, Timeout: time.Minute, StateTimeout: time.Minute,
		Dial: dial, Resolver: hosts})
	c.Settings.Security.Kerberos = f.noRPC
	return c
}

// pollFake returns a cluster that consists of one node, and that node's state.
func pollFake(t *testing.T, n *fakeNode) (*Cluster, Node) {
	t.Helper()
	c := fakeCluster{nodes: []*fakeNode{n}}.open(t)
	return c, errtest.Value(c.Poll(t.Context(), ns1))(t).Nodes[0]
}

func serveOneRequest(ctx context.Context, conn net.Conn, handler http.Handler) {
	defer func() { _ = conn.Close() }()
	req, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, req.WithContext(ctx))
	resp := http.Response{ProtoMajor: 1, ProtoMinor: 1, StatusCode: w.Code, Header: w.Header(),
		ContentLength: int64(w.Body.Len()), Body: io.NopCloser(w.Body)}
	_ = resp.Write(conn) // the client may have given up
}

type fakeDNS map[string][]netip.Addr

func (d fakeDNS) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	return d[host], nil
}

func jn(number int) peers.Peer { return peers.Peer{Host: fmt.Sprint("jn", number), Port: 8485} }
