package hadooprpc_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

func TestMain(m *testing.M) {
	if runChild() {
		return
	}
	goleak.VerifyTestMain(m)
}

const journalProtocol = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"

type (
	request  = rpcpb.GetProtocolVersionsRequestProto // one required string
	response = rpcpb.GetProtocolSignatureRequestProto
	trace    = rpcpb.RPCTraceInfoProto // ints and bytes, all optional
)

func reply(s string) *response {
	return &response{Protocol: new(s), RpcKind: new("")}
}

type handler = func(context.Context, *hadooprpc.Call, *request) (*response, error)

// newTestServer returns a server for the protocol "test", whose methods take and return a string. The request string is
// also the call's queue key.
func newTestServer(methods map[string]handler) *hadooprpc.Server {
	p := &hadooprpc.Protocol{Name: "test", Version: 1, Methods: map[string]hadooprpc.Method{}}
	for name, h := range methods {
		p.Methods[name] = hadooprpc.Unary(h, func(r *request) string { return r.GetProtocol() })
	}
	s := &hadooprpc.Server{}
	s.Register(p)
	return s
}

func echo(_ context.Context, _ *hadooprpc.Call, r *request) (*response, error) {
	return reply(r.GetProtocol()), nil
}

var testClient = hadooprpc.ClientConfig{Protocol: "test", User: "hdfs", ClientID: []byte("0123456789abcdef")}

func call(c *hadooprpc.Client, method, arg string) (string, error) {
	var out response
	err := c.Call(context.Background(), method, &request{Protocol: &arg}, &out)
	return out.GetProtocol(), err
}

// A gate provides a handler that sends its argument on entered and then blocks until open is closed.
type gate struct {
	entered chan string
	open    chan struct{}
}

func newGate() *gate { return &gate{make(chan string, 1000), make(chan struct{})} }

func (g *gate) handle(_ context.Context, _ *hadooprpc.Call, r *request) (*response, error) {
	g.entered <- r.GetProtocol()
	<-g.open
	return reply(""), nil
}

// newMarkWriterServer returns a server with the methods "echo" and "mark". The latter passes its argument to
// Call.MarkWriter.
func newMarkWriterServer() *hadooprpc.Server {
	return newTestServer(map[string]handler{
		"echo": echo,
		"mark": func(_ context.Context, c *hadooprpc.Call, r *request) (*response, error) {
			c.MarkWriter(r.GetProtocol())
			return reply(""), nil
		},
	})
}

// rawClient is a client connection on which a test sends hand-built frames.
type rawClient struct {
	net.Conn
	t *testing.T
}

const simplePreamble = "hrpc\x09\x00\x00"

func dialRaw(t *testing.T, l *rpctest.Listener) *rawClient {
	t.Helper()
	nc, err := l.Dial(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return &rawClient{nc, t}
}

func (r *rawClient) send(parts ...[]byte) {
	r.t.Helper()
	if _, err := r.Write(bytes.Join(parts, nil)); err != nil {
		r.t.Fatalf("write: %v", err)
	}
}

func (r *rawClient) sendHandshake() { r.send([]byte(simplePreamble), contextFrame("hdfs", "")) }

func (r *rawClient) markWriter(key string) {
	r.t.Helper()
	r.send(callFrame(1000, "mark", key))
	r.readResponse()
}

// readResponse reads one response frame and returns its header and the remaining bytes.
func (r *rawClient) readResponse() (*rpcpb.RpcResponseHeaderProto, []byte) {
	r.t.Helper()
	h, b, err := readResponse(r)
	if err != nil {
		r.t.Fatalf("answer: %v", err)
	}
	return h, b
}

func readResponse(r io.Reader) (*rpcpb.RpcResponseHeaderProto, []byte, error) {
	var n [4]byte
	if _, err := io.ReadFull(r, n[:]); err != nil {
		return nil, nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(n[:]))
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, nil, err
	}
	msg, k := protowire.ConsumeBytes(b)
	if k < 0 {
		return nil, nil, protowire.ParseError(k)
	}
	h := &rpcpb.RpcResponseHeaderProto{}
	return h, b[k:], proto.Unmarshal(msg, h)
}

// expectClosed waits for the server to close the connection, and fails the test if any data arrives first.
func (r *rawClient) expectClosed() {
	r.t.Helper()
	if b, err := io.ReadAll(r); len(b) > 0 || err != nil {
		r.t.Fatalf("want the end of the connection, got %x, %v", b, err)
	}
}

// isClosed reports, without blocking, whether the server has closed the connection and left nothing to read.
func (r *rawClient) isClosed() bool {
	r.t.Helper()
	if err := r.SetReadDeadline(time.Now()); err != nil {
		r.t.Fatal(err)
	}
	defer func() { _ = r.SetReadDeadline(time.Time{}) }()
	_, err := r.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}

func frame(parts ...[]byte) []byte {
	body := bytes.Join(parts, nil)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func delimited(m proto.Message) []byte {
	b, err := proto.MarshalOptions{AllowPartial: true}.Marshal(m)
	if err != nil {
		panic(err)
	}
	return protowire.AppendBytes(nil, b)
}

func rpcHeader(id int32) *rpcpb.RpcRequestHeaderProto {
	return &rpcpb.RpcRequestHeaderProto{
		RpcKind: rpcpb.RpcKindProto_RPC_PROTOCOL_BUFFER.Enum(),
		RpcOp:   rpcpb.RpcRequestHeaderProto_RPC_FINAL_PACKET.Enum(),
		CallId:  &id, ClientId: []byte("0123456789abcdef"), RetryCount: proto.Int32(0),
	}
}

func methodHeader(name string) *rpcpb.RequestHeaderProto {
	return &rpcpb.RequestHeaderProto{
		MethodName: &name, DeclaringClassProtocolName: new("test"), ClientProtocolVersion: proto.Uint64(1),
	}
}

func contextFrame(user, real string) []byte {
	m := &rpcpb.IpcConnectionContextProto{UserInfo: &rpcpb.UserInformationProto{EffectiveUser: &user}}
	m.Protocol = new("test")
	if real != "" {
		m.UserInfo.RealUser = &real
	}
	return frame(delimited(rpcHeader(-3)), delimited(m))
}

func callFrame(id int32, name, arg string) []byte {
	return frame(delimited(rpcHeader(id)), delimited(methodHeader(name)), delimited(&request{Protocol: &arg}))
}

func receive[T any](t *testing.T, ch <-chan T, what string) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(20 * time.Second):
		t.Fatalf("no %s", what)
		panic("unreachable")
	}
}

func waitFor(t *testing.T, ok func() bool) {
	t.Helper()
	for limit := time.Now().Add(20 * time.Second); !ok(); {
		if time.Now().After(limit) {
			t.Fatal("the awaited state did not come")
		}
		time.Sleep(100 * time.Microsecond)
	}
}

// lockedWriter lets a test read what a logger writes.
type lockedWriter struct {
	w  io.Writer
	mu *sync.Mutex
}

func (w lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.w.Write(p)
}

func logTo(w io.Writer, mu *sync.Mutex) *slog.Logger {
	return slog.New(slog.NewTextHandler(lockedWriter{w, mu}, nil))
}

// startServer serves on l in the background. The returned channel receives the result of Serve.
func startServer(s *hadooprpc.Server, l net.Listener) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	return ended
}

func serveTCP(t testing.TB, s *hadooprpc.Server) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
		if err := <-ended; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Errorf("Serve returned %v", err)
		}
	})
	return l.Addr().String()
}

// dialTCP serves s on loopback and connects to it.
func dialTCP(t *testing.T, s *hadooprpc.Server) *rawClient {
	t.Helper()
	nc, err := net.Dial("tcp", serveTCP(t, s))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return &rawClient{nc, t}
}
