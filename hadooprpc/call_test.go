package hadooprpc_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

// classError implements hadooprpc.JavaError.
type classError struct{}

func (classError) Error() string     { return "out of sync" }
func (classError) JavaClass() string { return "org.apache.hadoop.x.JournalOutOfSyncException" }

// TestHandlerErrors: a handler's error is sent with its Java class, or as java.io.IOException if it has none.
func TestHandlerErrors(t *testing.T) {
	tests := map[string]struct {
		err  error
		want hadooprpc.RemoteError
	}{
		"plain": {errors.New("disk"), hadooprpc.RemoteError{Class: "java.io.IOException", Message: "disk", Code: 1}},
		"wrapped class": {
			fmt.Errorf("ns1: %w", classError{}),
			hadooprpc.RemoteError{Class: classError{}.JavaClass(), Message: "ns1: out of sync", Code: 1},
		},
		"RPC error": {
			&hadooprpc.Error{Class: "a.B", Message: "m", Code: hadooprpc.CodeRPCServer},
			hadooprpc.RemoteError{Class: "a.B", Message: "m", Code: 4},
		},
		"RPC error without code": {
			&hadooprpc.Error{Class: "a.B", Message: "m"}, hadooprpc.RemoteError{Class: "a.B", Message: "m", Code: 1},
		},
		"fatal": {
			&hadooprpc.Error{Class: "a.B", Message: "m", Code: hadooprpc.CodeFatalUnknown, Fatal: true},
			hadooprpc.RemoteError{Class: "a.B", Message: "m", Code: 10, Fatal: true},
		},
		"text that is not UTF-8": {errors.New("a\xffb"), hadooprpc.RemoteError{Class: "java.io.IOException", Message: "a?b", Code: 1}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			c := rpctest.New(t, newTestServer(map[string]handler{
				"fail": func(context.Context, *hadooprpc.Call, *request) (*response, error) { return nil, tc.err },
				"echo": echo,
			}), testClient)
			_, err := call(c, "fail", "")
			var got *hadooprpc.RemoteError
			if !errors.As(err, &got) || *got != tc.want {
				t.Fatalf("got %#v, want %#v", err, tc.want)
			}
			_, err = call(c, "echo", "x")
			if (err != nil) != tc.want.Fatal {
				t.Errorf("next call: %v", err)
			}
		})
	}
}

// TestHandlerPanicFailsOnlyItsCall: a panic in a handler fails only that call, and the stack is logged.
func TestHandlerPanicFailsOnlyItsCall(t *testing.T) {
	var log strings.Builder
	var mu sync.Mutex
	s := newTestServer(map[string]handler{
		"panic": func(context.Context, *hadooprpc.Call, *request) (*response, error) { panic("boom") },
		"echo":  echo,
	})
	s.Logger = logTo(&log, &mu)
	c := rpctest.New(t, s, testClient)
	_, err := call(c, "panic", "ns1")
	var remote *hadooprpc.RemoteError
	if !errors.As(err, &remote) || remote.Class != "java.lang.RuntimeException" || remote.Fatal {
		t.Fatalf("got %v", err)
	}
	if _, err := call(c, "echo", "x"); err != nil {
		t.Fatalf("the server did not live on: %v", err)
	}
	mu.Lock()
	defer mu.Unlock()
	if !strings.Contains(log.String(), "boom") || !strings.Contains(log.String(), "call_test.go") {
		t.Errorf("no stack in the log: %s", log.String())
	}
}

// TestHandlerReceivesCallDetails: the Call passed to a handler describes the user, the client and the method.
func TestHandlerReceivesCallDetails(t *testing.T) {
	s := newTestServer(map[string]handler{
		"who": func(_ context.Context, c *hadooprpc.Call, _ *request) (*response, error) {
			return reply(fmt.Sprint(c.User(), " ", c.ShortUser(), " ", c.RealUser(), " ", c.RemoteAddr(), " ", c.Protocol, " ",
				c.Method, " ", len(c.ClientID), " ", c.RetryCount)), nil
		},
	})
	s.Authorize = allowAll
	cfg := testClient
	cfg.User, cfg.RealUser = "joe/h@R", "root"
	got, err := call(rpctest.New(t, s, cfg), "who", "")
	if want := "joe/h@R joe root client test who 16 0"; err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// TestNewerHeaderFieldsAreIgnored: the server ignores header fields sent by newer clients, namely the caller context
// and state IDs (3.x), the authorization header (3.5), and unknown fields.
func TestNewerHeaderFieldsAreIgnored(t *testing.T) {
	future := protowire.AppendBytes(protowire.AppendTag(nil, 99, protowire.BytesType), []byte("from 4.0"))
	for name, add := range map[string]func(h *rpcpb.RpcRequestHeaderProto){
		"caller context": func(h *rpcpb.RpcRequestHeaderProto) {
			h.CallerContext = &rpcpb.RPCCallerContextProto{Context: new("x"), Signature: []byte("y")}
		},
		"state ids":            func(h *rpcpb.RpcRequestHeaderProto) { h.StateId, h.RouterFederatedState = proto.Int64(7), []byte("z") },
		"authorization header": func(h *rpcpb.RpcRequestHeaderProto) { h.AuthorizationHeader = []byte("Bearer \x00\xff") },
		"unknown field":        func(h *rpcpb.RpcRequestHeaderProto) { h.ProtoReflect().SetUnknown(future) },
	} {
		t.Run(name, func(t *testing.T) {
			r := dialRaw(t, rpctest.Serve(t, newTestServer(map[string]handler{"echo": echo})))
			r.sendHandshake()
			h := rpcHeader(1)
			add(h)
			r.send(frame(delimited(h), delimited(methodHeader("echo")), delimited(&request{Protocol: new("ns1")})))
			answer, body := r.readResponse()
			message, n := protowire.ConsumeBytes(body)
			var got response
			if n < 0 || proto.Unmarshal(message, &got) != nil || got.GetProtocol() != "ns1" ||
				answer.GetStatus() != rpcpb.RpcResponseHeaderProto_SUCCESS || answer.GetCallId() != 1 {
				t.Errorf("%v %q", answer, body)
			}
		})
	}
}

// TestOutOfOrderResponses: calls on one connection run concurrently, and each response is sent when its call completes.
func TestOutOfOrderResponses(t *testing.T) {
	release := make(chan struct{})
	l := rpctest.Serve(t, newTestServer(map[string]handler{
		"slow": func(context.Context, *hadooprpc.Call, *request) (*response, error) {
			<-release
			return reply("slow"), nil
		},
		"echo": echo,
	}))
	r := dialRaw(t, l)
	r.sendHandshake()
	r.send(callFrame(1, "slow", "ns1"), callFrame(2, "echo", "ns1"))
	if h, _ := r.readResponse(); h.GetCallId() != 2 {
		t.Fatalf("first answer is to %d", h.GetCallId())
	}
	close(release)
	if h, _ := r.readResponse(); h.GetCallId() != 1 {
		t.Fatalf("second answer is to %d", h.GetCallId())
	}
}

// TestAliasedBytes: a bytes field reaches the handler intact, whether it is copied or large enough to alias the frame.
func TestAliasedBytes(t *testing.T) {
	s := &hadooprpc.Server{}
	s.Register(&hadooprpc.Protocol{Name: "test", Version: 1, Methods: map[string]hadooprpc.Method{
		"sum": hadooprpc.Unary(func(_ context.Context, _ *hadooprpc.Call, r *trace) (*trace, error) {
			sum := r.GetTraceId()
			for _, b := range r.GetSpanContext() {
				sum += int64(b)
			}
			return &trace{TraceId: &sum, ParentId: r.ParentId}, nil
		}, nil),
	}})
	c := rpctest.New(t, s, testClient)
	for _, n := range []int{0, 1, 4095, 4096, 16 << 10, 16<<10 + 1, 64 << 10, 1 << 20, 3 << 20} {
		records := make([]byte, n)
		want := int64(5)
		for i := range records {
			records[i] = byte(i)
			want += int64(byte(i))
		}
		var out trace
		in := &trace{TraceId: proto.Int64(5), ParentId: new(int64(n)), SpanContext: records}
		if err := c.Call(context.Background(), "sum", in, &out); err != nil {
			t.Fatal(err)
		}
		if out.GetTraceId() != want || out.GetParentId() != int64(n) {
			t.Errorf("%d bytes: got %v, want %d", n, &out, want)
		}
	}
	waitFor(t, func() bool { return s.Stats().RequestBytes == 0 })
}

// TestBackPressure: the server stops reading from a connection at MaxCallsPerConn and resumes as calls complete.
func TestBackPressure(t *testing.T) {
	g := newGate()
	s := newTestServer(map[string]handler{"hang": g.handle})
	s.MaxCallsPerConn = 3
	r := dialTCP(t, s)
	r.sendHandshake()
	for j := range 20 {
		r.send(callFrame(int32(j), "hang", "ns1"))
	}
	for range 3 {
		receive(t, g.entered, "call at the gate")
	}
	if st := s.Stats(); st.Running+st.Queued != 3 {
		t.Errorf("%+v, want 3 calls taken", st)
	}
	close(g.open)
	for range 20 {
		r.readResponse()
	}
}

// TestDisconnectDropsQueuedCalls: when a connection closes, its queued calls are dropped and its running calls
// complete.
func TestDisconnectDropsQueuedCalls(t *testing.T) {
	g := newGate()
	s := newTestServer(map[string]handler{"hang": g.handle})
	s.Handlers = 1
	var dropped, closed atomic.Int32
	s.Observer.CallDropped = func(string, string) { dropped.Add(1) }
	s.Observer.ConnClosed = func(net.Addr, error) { closed.Add(1) }
	r := dialTCP(t, s)
	r.sendHandshake()
	for j := range 3 {
		r.send(callFrame(int32(j), "hang", "ns1"))
	}
	receive(t, g.entered, "call at the gate")
	waitFor(t, func() bool { return s.Stats().Queued == 2 })
	_ = r.Close()
	waitFor(t, func() bool { return closed.Load() == 1 && dropped.Load() == 2 })
	close(g.open)
	waitFor(t, func() bool { return s.Stats().Running == 0 })
	if len(g.entered) != 0 || dropped.Load() != 2 {
		t.Errorf("%d ran, %d dropped; want 0 and 2", len(g.entered), dropped.Load())
	}
	waitFor(t, func() bool { return s.Stats().RequestBytes == 0 })
}
