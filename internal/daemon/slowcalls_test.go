package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

// TestSlowCallsForgetUnknownMethods: method names that a client has made up are not kept in memory.
func TestSlowCallsForgetUnknownMethods(t *testing.T) {
	n := startHere(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "ipc.server.log.slow.rpc", "true"))
	server := newRPCServer(settings, n.node, n.metrics, NewLogger(io.Discard))
	slow := newSlowCalls(0, NewLogger(io.Discard))
	server.Observer.CallDone = func(c hadooprpc.CallInfo) { slow.callDone(c) }
	l, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	defer func() {
		server.Close()
		if err := <-served; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Error(err)
		}
	}()
	addr := l.Addr().String()
	good := hadooprpc.ClientConfig{Protocol: "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol", User: "hdfs"}
	version, protocol := good, good
	version.Version = 7
	protocol.Protocol = "a.b.C"
	for _, config := range []hadooprpc.ClientConfig{good, version, protocol} {
		c, err := hadooprpc.Dial(context.Background(), addr, config)
		nodetest.Must(t, err)
		for i := range 50 {
			err := c.Call(context.Background(), fmt.Sprintf("m%d", i), &rpcpb.RPCTraceInfoProto{}, &rpcpb.RPCTraceInfoProto{})
			if err == nil {
				t.Error("a method that does not exist was called")
			}
		}
		nodetest.Must(t, c.Close())
	}
	c, err := hadooprpc.Dial(context.Background(), addr, good)
	nodetest.Must(t, err)
	nodetest.Must(t, c.Call(context.Background(), "isFormatted",
		&pb.IsFormattedRequestProto{Jid: &pb.JournalIdProto{Identifier: proto.String("j1")}}, &pb.IsFormattedResponseProto{}))
	nodetest.Must(t, c.Close())
	slow.mu.Lock()
	defer slow.mu.Unlock()
	if len(slow.methods) != 1 || slow.methods["isFormatted"] == nil {
		t.Errorf("%d methods are kept", len(slow.methods))
	}
}
