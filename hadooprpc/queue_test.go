package hadooprpc_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
)

// TestOneKeyCannotStarveOthers: calls to a journal with a hung disk do not delay calls to other journals.
func TestOneKeyCannotStarveOthers(t *testing.T) {
	g := newGate()
	s := newTestServer(map[string]handler{"hang": g.handle, "echo": echo})
	l := rpctest.Serve(t, s)
	defer close(g.open)
	for range 4 { // four clients with ten calls each on a journal whose disk hangs
		r := dialRaw(t, l)
		r.sendHandshake()
		for j := range 10 {
			r.send(callFrame(int32(j), "hang", "stuck"))
		}
	}
	for range 5 {
		receive(t, g.entered, "call at the gate")
	}
	c := rpctest.Dial(t, l, testClient)
	if _, err := call(c, "echo", "ns1"); err != nil {
		t.Fatal(err)
	}
	waitFor(t, func() bool { return s.Stats().Queued == 35 })
	if st := s.Stats(); st.Running != 5 {
		t.Errorf("%d calls of one key run, want Handlers = 5", st.Running)
	}
}

// TestOneConnectionCannotStarveOthersOfItsKey: however many calls one client makes, a handler slot remains for the
// journal's other clients.
func TestOneConnectionCannotStarveOthersOfItsKey(t *testing.T) {
	g := newGate()
	s := newTestServer(map[string]handler{"hang": g.handle, "echo": echo})
	l := rpctest.Serve(t, s)
	defer close(g.open)
	r := dialRaw(t, l)
	r.sendHandshake()
	for j := range 50 {
		r.send(callFrame(int32(j), "hang", "ns1"))
	}
	for range 4 {
		receive(t, g.entered, "call at the gate")
	}
	waitFor(t, func() bool { return s.Stats().Queued == 46 })
	if _, err := call(rpctest.Dial(t, l, testClient), "echo", "ns1"); err != nil {
		t.Fatal(err)
	}
	if st := s.Stats(); st.Running != 4 {
		t.Errorf("%d calls of one connection run, want Handlers-1 = 4", st.Running)
	}
}

// TestWriterBypassesBusyHandlerSlots: when all handler slots of a key are in use, the writer's calls still run, while
// those of other connections wait.
func TestWriterBypassesBusyHandlerSlots(t *testing.T) {
	g := newGate()
	s := newTestServer(map[string]handler{
		"hang": g.handle, "echo": echo,
		"write": func(_ context.Context, c *hadooprpc.Call, r *request) (*response, error) {
			c.MarkWriter(r.GetProtocol())
			return reply(""), nil
		},
	})
	l := rpctest.Serve(t, s)
	defer close(g.open)
	writer := rpctest.Dial(t, l, testClient)
	if _, err := call(writer, "write", "ns1"); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		r := dialRaw(t, l)
		r.sendHandshake()
		for j := range 5 {
			r.send(callFrame(int32(j), "hang", "ns1"))
		}
	}
	for range 5 {
		receive(t, g.entered, "call at the gate")
	}
	for range 3 {
		if _, err := call(writer, "write", "ns1"); err != nil {
			t.Fatal(err)
		}
	}
	// The same call from another connection must wait for a slot.
	other := rpctest.Dial(t, l, testClient)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- other.Call(ctx, "write", &request{Protocol: new("ns1")}, &response{})
	}()
	waitFor(t, func() bool { return s.Stats().Queued == 6 }) // 5 of the hanging and this one
	cancel()
	if err := receive(t, done, "end of the call"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// TestMaxRunning: when MaxRunning calls are running, new calls are refused immediately unless they come from the key's
// writer.
func TestMaxRunning(t *testing.T) {
	g := newGate()
	s := newMarkWriterServer()
	s.Register(&hadooprpc.Protocol{Name: "slow", Version: 1, Methods: map[string]hadooprpc.Method{
		"hang": hadooprpc.Unary(g.handle, func(r *request) string { return r.GetProtocol() }),
	}})
	s.Handlers, s.MaxRunning = 2, 3
	l := rpctest.Serve(t, s)
	writer := rpctest.Dial(t, l, testClient)
	if _, err := call(writer, "mark", "ns1"); err != nil {
		t.Fatal(err)
	}
	defer close(g.open)
	slow := rpctest.Dial(t, l, hadooprpc.ClientConfig{Protocol: "slow", User: "hdfs"})
	for k := range 3 {
		go func() { _, _ = call(slow, "hang", fmt.Sprint("k", k)) }()
		receive(t, g.entered, "call at the gate")
	}
	var remote *hadooprpc.RemoteError
	if _, err := call(rpctest.Dial(t, l, testClient), "echo", "k4"); !errors.As(err, &remote) || remote.Class != hadooprpc.ClassRetriable {
		t.Errorf("another's call: %v", err)
	}
	if _, err := call(writer, "echo", "ns1"); err != nil {
		t.Errorf("the writer's call: %v", err)
	}
}

// TestHangingKeyCannotFillTheMemory: a journal with 1,024 outstanding calls refuses further calls, and other journals
// are still served.
func TestHangingKeyCannotFillTheMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		s := newTestServer(map[string]handler{"hang": g.handle, "echo": echo})
		l := rpctest.Serve(t, s)
		var conns []*rawClient
		for range 16 {
			r := dialRaw(t, l)
			conns = append(conns, r)
			r.sendHandshake()
			for i := range 100 {
				r.send(frame(delimited(rpcHeader(int32(i))), delimited(methodHeader("hang")),
					delimited(&request{Protocol: new("stuck")}),
					make([]byte, 15<<10)))
			}
			synctest.Wait()
		}
		if st := s.Stats(); st.Queued+st.Running != 1024 || st.RequestBytes > 21<<20 {
			t.Errorf("the key has %+v, want 1024 calls in a third of 64 MiB", st)
		}
		last := conns[len(conns)-1]
		h, _ := last.readResponse()
		if h.GetExceptionClassName() != hadooprpc.ClassRetriable || h.GetErrorDetail() != 4 {
			t.Errorf("got %v", h)
		}
		if _, err := call(rpctest.Dial(t, l, testClient), "echo", "ns1"); err != nil {
			t.Error(err)
		}
		close(g.open)
		for _, r := range conns {
			_ = r.Close()
		}
		synctest.Wait()
		if st := s.Stats(); st.RequestBytes != 0 || st.Queued != 0 || st.Running != 0 {
			t.Errorf("left over: %+v", st)
		}
	})
}
