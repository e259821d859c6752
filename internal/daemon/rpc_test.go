package daemon

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
)

// rpcBeansOf fetches the RpcActivity and RpcDetailedActivity beans from the node's /jmx.
func rpcBeansOf(t *testing.T, n *node) (activity, detailed map[string]any) {
	t.Helper()
	port := portOf(n.rpcAddr)
	return nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=RpcActivityForPort"+port),
		nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=RpcDetailedActivityForPort"+port)
}

func wantCounts(t *testing.T, bean map[string]any, want map[string]float64) {
	t.Helper()
	for name, n := range want {
		if bean[name] != n {
			t.Errorf("%s is %v, want %v", name, bean[name], n)
		}
	}
}

// TestRPCBeans: every call is counted under its method or exception class before the client receives the response.
func TestRPCBeans(t *testing.T) {
	n, _ := startNode(t)
	before, methods := rpcBeansOf(t, n)
	wantCounts(t, before, map[string]float64{"RpcProcessingTimeNumOps": 0, "ReceivedBytes": 0, "SentBytes": 0, "TotalRequests": 0})
	for _, p := range n.node.Protocols() { // as in Hadoop 3, methods that have not been called are listed too
		for name := range p.Methods {
			name = strings.ToUpper(name[:1]) + name[1:]
			for _, prefix := range []string{"", "Overall", "Deferred"} {
				if methods[prefix+name+"NumOps"] != 0.0 || methods[prefix+name+"AvgTime"] != 0.0 {
					t.Errorf("%s is not there", prefix+name)
				}
			}
		}
	}
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Must(t, c.Format())
	c.NewEpoch() // asks for the state first
	nodetest.Must(t, c.StartSegment(1))
	for tx := uint64(1); tx <= 3; tx++ {
		nodetest.Must(t, c.Journal(1, tx, 1, 100))
	}
	var remote *hadooprpc.RemoteError
	err := c.Journal(1, 9, 1, 100)
	if !errors.As(err, &remote) || !strings.HasSuffix(remote.Class, ".JournalOutOfSyncException") {
		t.Fatalf("edits with a gap: %v", err)
	}
	err = c.Call("noSuchMethod", &pb.IsFormattedRequestProto{Jid: c.ID()}, &pb.IsFormattedResponseProto{})
	if !errors.As(err, &remote) {
		t.Fatalf("an unknown method: %v", err)
	}
	after, detailed := rpcBeansOf(t, n)
	wantCounts(t, after, map[string]float64{"RpcProcessingTimeNumOps": 9, "RpcQueueTimeNumOps": 9, "TotalRequests": 9,
		"RpcCallSuccesses": 7, "RpcAuthorizationSuccesses": 1, "NumOpenConnections": 1, "NumDroppedConnections": 0,
		"CallQueueLength": 0, "RpcSlowCalls": 0})
	wantCounts(t, detailed, map[string]float64{"FormatNumOps": 1, "GetJournalStateNumOps": 1, "NewEpochNumOps": 1,
		"StartLogSegmentNumOps": 1, "JournalNumOps": 3, "OverallJournalNumOps": 3, "DeferredJournalNumOps": 0,
		"HeartbeatNumOps": 0, "JournalOutOfSyncExceptionNumOps": 1, "OverallJournalOutOfSyncExceptionNumOps": 1,
		"RpcNoSuchMethodExceptionNumOps": 1})
	if got := after["tag.NumOpenConnectionsPerUser"]; got != `{"hdfs":1}` {
		t.Errorf("connections per user: %v", got)
	}
	for _, name := range []string{"ReceivedBytes", "SentBytes"} {
		if bytes := after[name].(float64); bytes < 400 || bytes > 10000 {
			t.Errorf("%s is %v", name, bytes)
		}
	}
	c.Close()
	nodetest.Poll(t, "the connection is gone", func() bool {
		gone, _ := rpcBeansOf(t, n)
		return gone["NumOpenConnections"] == 0.0 && gone["tag.NumOpenConnectionsPerUser"] == "{}"
	})
}

// TestRPCBeansMatchHadoop27: with gojn.compat.release 2.7 the RPC beans have the attributes of 2.7.
func TestRPCBeansMatchHadoop27(t *testing.T) {
	n, _ := startNode(t, "gojn.compat.release", "2.7")
	if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err != nil {
		t.Fatal(err)
	}
	activity, detailed := rpcBeansOf(t, n)
	wantCounts(t, activity, map[string]float64{"RpcProcessingTimeNumOps": 1})
	for _, name := range []string{"tag.serverName", "TotalRequests", "RpcLockWaitTimeNumOps"} {
		if v, ok := activity[name]; ok {
			t.Errorf("%s is there: %v", name, v)
		}
	}
	want := []string{"IsFormattedAvgTime", "IsFormattedNumOps", "modelerType", "name", "tag.Context", "tag.Hostname", "tag.port"}
	if got := slices.Sorted(maps.Keys(detailed)); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestRPCBeansCountRejectedConnections: refused connections are counted as dropped or as authorization failures, not as
// calls.
func TestRPCBeansCountRejectedConnections(t *testing.T) {
	n, _ := startNode(t, "ipc.server.max.connections", "1")
	c := nodetest.Dial(t, n.addr(), "j1")
	if _, err := c.IsFormatted(); err != nil {
		t.Fatal(err)
	}
	if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err == nil {
		t.Error("there is room for a second connection")
	}
	activity, _ := rpcBeansOf(t, n)
	wantCounts(t, activity, map[string]float64{"NumDroppedConnections": 1, "NumOpenConnections": 1, "TotalRequests": 1})
	c.Close()
	nodetest.Poll(t, "there is room again", func() bool { return n.rpc.Stats().Connections == 0 })
	as, err := net.Dial("tcp", n.addr())
	nodetest.Must(t, err)
	defer func() { _ = as.Close() }()
	// Acting for another user is refused (Java ProxyUsers.authorize).
	user := &rpcpb.UserInformationProto{EffectiveUser: new("a"), RealUser: new("b")}
	_, err = as.Write(contextBytes(t, &rpcpb.IpcConnectionContextProto{UserInfo: user}))
	nodetest.Must(t, err)
	nodetest.Poll(t, "the refusal counts", func() bool {
		activity, _ = rpcBeansOf(t, n)
		return activity["RpcAuthorizationFailures"] == 1.0
	})
	wantCounts(t, activity, map[string]float64{"RpcAuthorizationSuccesses": 1, "TotalRequests": 1})
	if users := fmt.Sprint(activity["tag.NumOpenConnectionsPerUser"]); users != "{}" {
		t.Errorf("refused users are counted: %s", users)
	}
}

// contextBytes returns the first bytes that an RPC client sends: the preamble and a frame with the connection context
// m.
func contextBytes(t *testing.T, m *rpcpb.IpcConnectionContextProto) []byte {
	t.Helper()
	header := &rpcpb.RpcRequestHeaderProto{RpcKind: rpcpb.RpcKindProto_RPC_PROTOCOL_BUFFER.Enum(),
		RpcOp: rpcpb.RpcRequestHeaderProto_RPC_FINAL_PACKET.Enum(), CallId: proto.Int32(-3), ClientId: []byte{},
		RetryCount: proto.Int32(-1)}
	var body []byte
	for _, part := range []proto.Message{header, m} {
		text, err := proto.Marshal(part)
		nodetest.Must(t, err)
		body = append(append(body, byte(len(text))), text...) // all are shorter than 128 bytes
	}
	return append([]byte("hrpc\x09\x00\x00\x00\x00\x00"+string(rune(len(body)))), body...)
}
