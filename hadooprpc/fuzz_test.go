package hadooprpc_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

// addTranscriptSeeds seeds f with the client's bytes from each transcript that does not use a SASL mechanism.
func addTranscriptSeeds(f *testing.F) {
	for _, k := range readTranscripts(f) {
		if k.sasl {
			continue
		}
		var b []byte
		for _, l := range k.lines {
			if l.fromClient {
				b = append(b, l.bytes...)
			}
		}
		f.Add(b)
	}
}

// FuzzConnection sends arbitrary bytes to a server. The server must not panic, must send only well-formed responses and
// none after a FATAL, and must close the connection after the client does. It must stay within RequestMemory and
// release all resources.
func FuzzConnection(f *testing.F) {
	addTranscriptSeeds(f)
	f.Fuzz(func(t *testing.T, in []byte) {
		var panicked atomic.Bool
		s := newTranscriptServer(transcript{})
		s.MaxFrame = 1 << 20
		s.LingerTimeout = time.Millisecond
		budget := s.EnsureDefaults().RequestMemory
		s.Observer.Received = func(int) {
			if n := s.Stats().RequestBytes; n > budget {
				t.Errorf("%d bytes are held, the budget is %d", n, budget)
			}
		}
		s.Logger = logTo(panicWatch{&panicked}, &sync.Mutex{})
		l := rpctest.NewListener()
		ended := startServer(s, l)
		nc, err := l.Dial(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			_, _ = nc.Write(in)
			_ = nc.(interface{ CloseWrite() error }).CloseWrite()
		}()
		out, err := io.ReadAll(nc)
		if err != nil {
			t.Fatal(err)
		}
		_ = nc.Close()
		checkResponses(t, in, out)
		s.Close()
		if err := <-ended; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Fatal(err)
		}
		if err := s.Wait(context.Background()); err != nil {
			t.Fatal(err)
		}
		if st := s.Stats(); st != (hadooprpc.Stats{}) {
			t.Fatalf("left over: %+v", st)
		}
		if panicked.Load() {
			t.Fatal("a call panicked")
		}
	})
}

// checkResponses checks that the server's output consists of well-formed responses, with none after a FATAL.
func checkResponses(t *testing.T, in, out []byte) {
	if len(in) >= 7 && (string(in[:4]) != "hrpc" || in[4] != 9) {
		return // not IPC version 9; TestTranscripts checks these responses
	}
	r := bytes.NewReader(out)
	for r.Len() > 0 {
		h, _, err := readResponse(r)
		if err != nil {
			t.Fatalf("bad answer: %v in %x", err, out)
		}
		if h.GetServerIpcVersionNum() != 9 || h.Status == nil || h.CallId == nil {
			t.Fatalf("bad header %v", h)
		}
		if h.GetStatus() != rpcpb.RpcResponseHeaderProto_SUCCESS &&
			(h.ExceptionClassName == nil || h.ErrorMsg == nil || h.ErrorDetail == nil) {
			t.Fatalf("error without class, message or detail: %v", h)
		}
		if h.GetStatus() == rpcpb.RpcResponseHeaderProto_FATAL && r.Len() > 0 {
			t.Fatalf("%d bytes after FATAL", r.Len())
		}
	}
}

// FuzzResponse sends arbitrary bytes to a client as the response to a call. The client must not hang or panic, and the
// call may succeed only with a complete result.
func FuzzResponse(f *testing.F) {
	for _, k := range readTranscripts(f) {
		for _, l := range k.lines {
			if !l.fromClient && l.keyword == "" {
				f.Add(l.bytes)
			}
		}
	}
	id, st := uint32(0), rpcpb.RpcResponseHeaderProto_SUCCESS
	f.Add(frame(delimited(&rpcpb.RpcResponseHeaderProto{CallId: &id, Status: &st}), delimited(reply("x"))))
	f.Fuzz(func(t *testing.T, in []byte) {
		near, far := rpctest.Pipe()
		c, err := hadooprpc.NewClient(near, testClient)
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			_, _ = io.ReadFull(far, make([]byte, 60)) // the call is there
			_, _ = far.Write(in)
			_ = far.(interface{ CloseWrite() error }).CloseWrite()
			_, _ = io.Copy(io.Discard, far)
		}()
		var out response
		err = c.Call(context.Background(), "m", &request{Protocol: new("x")}, &out)
		if err == nil && (out.Protocol == nil || out.RpcKind == nil || len(in) < 8) {
			t.Fatalf("a result out of %x", in)
		}
		_, _ = c.Close(), far.Close()
	})
}

type panicWatch struct{ seen *atomic.Bool }

func (w panicWatch) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("panic")) {
		w.seen.Store(true)
	}
	return len(p), nil
}
