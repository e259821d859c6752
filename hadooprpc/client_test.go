package hadooprpc_test

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

// newPipeClient returns a client and the other end of its connection, on which the test acts as the server.
func newPipeClient(t *testing.T) (*hadooprpc.Client, net.Conn) {
	t.Helper()
	near, far := rpctest.Pipe()
	c, err := hadooprpc.NewClient(near, testClient)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = c.Close(), far.Close() })
	return c, far
}

// readRequests reads and discards the preamble, the connection context and n calls.
func readRequests(t *testing.T, r io.Reader, n int) {
	t.Helper()
	if _, err := io.ReadFull(r, make([]byte, 7)); err != nil {
		t.Fatal(err)
	}
	for range n + 1 {
		var size [4]byte
		if _, err := io.ReadFull(r, size[:]); err != nil {
			t.Fatal(err)
		}
		if _, err := io.CopyN(io.Discard, r, int64(binary.BigEndian.Uint32(size[:]))); err != nil {
			t.Fatal(err)
		}
	}
}

// TestClientWireFormat: the preamble, connection context and first call match the bytes that a Java client sends.
func TestClientWireFormat(t *testing.T) {
	c, far := newPipeClient(t)
	go func() { _, _ = call(c, "isFormatted", "ns1") }()
	id := hex.EncodeToString(testClient.ClientID)
	want := strings.ReplaceAll("6872706309 0000"+
		"0000002a 1a 08021000 1805 2210"+id+"2801 0e 12060a0468646673 1a0474657374"+ // context
		"00000037 1a 08021000 1800 2210"+id+ // call 0
		"2800 15 0a0b6973466f726d6174746564 120474657374 1801 05 0a036e7331", " ", "")
	got := make([]byte, len(want)/2)
	if _, err := io.ReadFull(far, got); err != nil {
		t.Fatal(err)
	}
	if hex.EncodeToString(got) != want {
		t.Errorf("sent\n%x, want\n%s", got, want)
	}
}

// TestClientRejectsMalformedResponses: as in Java, a malformed response closes the connection. A result of the wrong
// type fails only its own call.
func TestClientRejectsMalformedResponses(t *testing.T) {
	header := func(id uint32, status int32, clientID []byte) []byte {
		st := rpcpb.RpcResponseHeaderProto_RpcStatusProto(status)
		return delimited(&rpcpb.RpcResponseHeaderProto{CallId: &id, Status: &st, ClientId: clientID})
	}
	result := delimited(reply("x"))
	tests := map[string][]byte{
		"length 0":                     {0, 0, 0, 0},
		"negative length":              {0xFF, 0, 0, 0},
		"too long":                     {0x08, 0, 0, 1},
		"not a header":                 frame([]byte{5, 1}),
		"other client id":              frame(header(0, 0, []byte("fedcba9876543210")), result),
		"bytes after the result":       frame(header(0, 0, nil), result, []byte{0}),
		"no result":                    frame(header(0, 0, nil)),
		"bytes after an error":         frame(header(0, 1, nil), []byte{0}),
		"call that was never made":     frame(header(77, 0, nil), result),
		"result of another form":       frame(header(0, 0, nil), delimited(&request{})),
		"header without status":        frame(protowire.AppendBytes(nil, []byte{8, 0})),
		"connection closed in a frame": {0, 0, 0, 9, 1},
	}
	for name, b := range tests {
		t.Run(name, func(t *testing.T) {
			c, far := newPipeClient(t)
			done := make(chan error, 1)
			go func() { _, err := call(c, "m", "x"); done <- err }()
			// Wait for the request: call 0 must be there.
			readRequests(t, far, 1)
			if _, err := far.Write(b); err != nil {
				t.Fatal(err)
			}
			if len(b) < 8 && b[3] == 9 {
				_ = far.Close()
			}
			err := receive(t, done, "end of the call")
			var remote *hadooprpc.RemoteError
			if err == nil || errors.As(err, &remote) {
				t.Errorf("got %v", err)
			}
			if name == "result of another form" {
				return // only that call fails
			}
			receive(t, c.Done(), "loss of the connection")
			if _, err := call(c, "m", "x"); err == nil {
				t.Error("the connection is still used")
			}
		})
	}
}

// TestFatalFailsAllCalls: a FATAL response fails all pending calls, regardless of its call ID.
func TestFatalFailsAllCalls(t *testing.T) {
	c, far := newPipeClient(t)
	done := make(chan error, 3)
	for range 3 {
		go func() { _, err := call(c, "m", "x"); done <- err }()
	}
	readRequests(t, far, 3)
	id, st := uint32(0xFFFFFFFF), rpcpb.RpcResponseHeaderProto_FATAL
	code := rpcpb.RpcResponseHeaderProto_FATAL_UNAUTHORIZED
	if _, err := far.Write(frame(delimited(&rpcpb.RpcResponseHeaderProto{
		CallId: &id, Status: &st, ErrorMsg: new("no"), ErrorDetail: &code,
	}))); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		var remote *hadooprpc.RemoteError
		err := receive(t, done, "end of a call")
		if !errors.As(err, &remote) || !remote.Fatal || remote.Code != hadooprpc.CodeFatalUnauthorized ||
			remote.Class != "ServerDidNotSetExceptionClassName" {
			t.Errorf("got %v", err)
		}
	}
}

// TestAbandonedCall: a late response to a canceled call does not affect later calls.
func TestAbandonedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		c := rpctest.New(t, newTestServer(map[string]handler{"hang": g.handle, "echo": echo}), testClient)
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() { done <- c.Call(ctx, "hang", &request{Protocol: new("")}, &response{}) }()
		receive(t, g.entered, "call at the gate")
		synctest.Wait() // the server can have the request before the client's write returns, and until then cancel ends the connection
		cancel()
		if err := receive(t, done, "end of the call"); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		close(g.open)
		synctest.Wait()
		for range 3 {
			if _, err := call(c, "echo", "x"); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestClientSendsKeepAlivePings: the client sends a ping only when a pending call has had no response for PingInterval
// (ipc.ping.interval).
func TestClientSendsKeepAlivePings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := newPipeClient(t)
		time.Sleep(time.Hour) // no call: no ping
		go func() { _, _ = call(c, "m", "x") }()
		readRequests(t, far, 1)
		began := time.Now()
		b := make([]byte, 4+27)
		if _, err := io.ReadFull(far, b); err != nil {
			t.Fatal(err)
		}
		if d := time.Since(began); d < time.Second || d > 2*time.Minute {
			t.Errorf("ping after %v", d)
		}
		if n := binary.BigEndian.Uint32(b); n != 27 || hex.EncodeToString(b[4:13]) != "1a0802100018072210" {
			t.Errorf("ping is %x", b)
		}
	})
}

// TestClientClose: Close fails pending calls and may be called more than once.
func TestClientClose(t *testing.T) {
	c, _ := newPipeClient(t)
	done := make(chan error, 1)
	go func() { _, err := call(c, "m", "x"); done <- err }()
	_ = c.Close()
	_ = c.Close()
	if err := receive(t, done, "end of the call"); !errors.Is(err, hadooprpc.ErrClientClosed) {
		t.Errorf("got %v", err)
	}
}

// TestPing: Ping succeeds if the server responds or is at its connection limit. It fails if the server never accepts
// the connection or the port is closed.
func TestPing(t *testing.T) {
	ping := func(addr string, limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		return hadooprpc.Ping(ctx, addr)
	}
	for name, cfg := range map[string]hadooprpc.Config{
		"it answers":      {},
		"it has too many": {MaxConnections: 1},
	} {
		addr := serveTCP(t, &hadooprpc.Server{Config: cfg})
		other, err := net.Dial("tcp", addr) // takes the only place, if there is only one
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := ping(addr, time.Minute); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		_ = other.Close()
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := ping(l.Addr().String(), 50*time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a server that does not accept: %v", err)
	}
	_ = l.Close()
	if err := ping(l.Addr().String(), time.Minute); err == nil {
		t.Error("a closed port answers")
	}
}
