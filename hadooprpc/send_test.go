package hadooprpc_test

import (
	"context"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
)

// TestUnreadResponses: a client that does not read its responses is disconnected when they exceed AnswerMemory or when
// PurgeInterval elapses.
func TestUnreadResponses(t *testing.T) {
	answer := strings.Repeat("z", 100<<10)
	big := func(context.Context, *hadooprpc.Call, *request) (*response, error) { return reply(answer), nil }
	tests := map[string]struct {
		set   func(*hadooprpc.Server)
		calls int
		after time.Duration
	}{
		"by memory": {func(s *hadooprpc.Server) { s.AnswerMemory = 1 << 20 }, 30, 0},
		"by time":   {func(s *hadooprpc.Server) { s.PurgeInterval = time.Minute }, 3, time.Minute},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(map[string]handler{"big": big, "echo": echo})
				s.StallTimeout = -1
				tc.set(s)
				closed := make(chan error, 1)
				s.Observer.ConnClosed = func(_ net.Addr, cause error) { closed <- cause }
				l := rpctest.Serve(t, s)
				r := dialRaw(t, l)
				r.sendHandshake()
				began := time.Now()
				for i := range tc.calls {
					if _, err := r.Write(callFrame(int32(i), "big", "")); err != nil {
						break
					}
				}
				cause := <-closed
				if !strings.Contains(cause.Error(), "does not read its responses") {
					t.Errorf("closed because: %v", cause)
				}
				if d := time.Since(began); d < tc.after || d > tc.after+5*time.Second {
					t.Errorf("cut after %v, want %v", d, tc.after)
				}
				synctest.Wait()
				if st := s.Stats(); st.AnswerBytes != 0 || st.RequestBytes != 0 {
					t.Errorf("still held: %+v", st)
				}
				if _, err := call(rpctest.Dial(t, l, testClient), "echo", "x"); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// TestUnreadResponsesHoldNoHandlerSlot: a handler slot is released before the response is written.
func TestUnreadResponsesHoldNoHandlerSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := strings.Repeat("z", 200<<10)
		s := newTestServer(map[string]handler{
			"big": func(context.Context, *hadooprpc.Call, *request) (*response, error) { return reply(answer), nil },
		})
		l := rpctest.Serve(t, s)
		for i := range 10 {
			r := dialRaw(t, l)
			r.sendHandshake()
			r.send(callFrame(int32(i), "big", "ns1"))
		}
		synctest.Wait()
		if st := s.Stats(); st.Running != 0 || st.Queued != 0 || st.AnswerBytes < 10*200<<10 {
			t.Errorf("%+v, want 10 answers waiting and nothing running", st)
		}
	})
}

// TestLinger: after a FATAL response, the server ignores further calls and waits up to LingerTimeout for the client to
// disconnect.
func TestLinger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ran atomic.Int32
		s := newTestServer(map[string]handler{
			"echo": func(context.Context, *hadooprpc.Call, *request) (*response, error) { ran.Add(1); return reply(""), nil },
		})
		closed := make(chan error, 1)
		s.Observer.ConnClosed = func(_ net.Addr, cause error) { closed <- cause }
		r := dialRaw(t, rpctest.Serve(t, s))
		r.send([]byte(simplePreamble), callFrame(1, "echo", "x"), contextFrame("hdfs", ""), callFrame(2, "echo", "x"))
		if h, _ := r.readResponse(); h.GetErrorDetail() != 12 {
			t.Fatalf("got %v", h)
		}
		began := time.Now()
		if b, err := io.ReadAll(r); len(b) > 0 || err != nil {
			t.Fatalf("after FATAL: %x, %v", b, err)
		}
		if cause := <-closed; cause == nil {
			t.Error("closed without a cause")
		}
		if d := time.Since(began); d > 3*time.Second || d < time.Second {
			t.Errorf("lingered %v, want LingerTimeout = 1s and a tick at most", d)
		}
		if ran.Load() != 0 {
			t.Error("a call after FATAL ran")
		}
	})
}

// TestFatalResponseReachesWritingClient: a client that keeps writing after an error receives the FATAL response instead
// of a TCP reset.
func TestFatalResponseReachesWritingClient(t *testing.T) {
	s := newTestServer(nil)
	s.Mechanisms = []hadooprpc.Mechanism{fakeMechanism{}}
	s.LingerTimeout = 30 * time.Second // the client closes
	addr := serveTCP(t, s)
	for range 20 {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		r := &rawClient{nc, t}
		r.send([]byte(simplePreamble), contextFrame("hdfs", ""), make([]byte, 300<<10))
		if h, _ := r.readResponse(); h.GetErrorDetail() != 15 {
			t.Errorf("got %v", h)
		}
		r.expectClosed()
		_ = nc.Close()
	}
}
