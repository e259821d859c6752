package hadooprpc_test

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
)

// The tests in this file run in synctest bubbles, where time advances only when all goroutines are blocked.

// bigCall returns a frame of slightly less than size bytes that calls "echo" with a long string.
func bigCall(id int32, size int) []byte {
	head := bytes.Join([][]byte{delimited(rpcHeader(id)), delimited(methodHeader("echo"))}, nil)
	arg := size - len(head) - 20
	return frame(head, delimited(&request{Protocol: new(strings.Repeat("x", arg))}))
}

// withSmallMemory lowers s.MaxFrame to 2 MiB, so that the shared request memory holds only one frame of that size.
func withSmallMemory(s *hadooprpc.Server) *hadooprpc.Server {
	s.MaxFrame = 2 << 20
	return s
}

// TestHalfReadFrameDoesNotBlockOthers: if two clients start frames that do not fit in memory together and the first
// stalls, it is disconnected and the second proceeds. Small frames are served in the meantime.
func TestHalfReadFrameDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withSmallMemory(newTestServer(map[string]handler{"echo": echo}))
		s.AnswerMemory = -1
		l := rpctest.Serve(t, s)
		a, b := dialRaw(t, l), dialRaw(t, l)
		a.sendHandshake()
		b.sendHandshake()
		size := 2<<20 - 100
		a.send(bigCall(1, size)[:100<<10])
		synctest.Wait()
		b.send(bigCall(2, size)[:20<<10])
		synctest.Wait()
		held := s.Stats().RequestBytes
		if held < int64(size) || held > int64(size)+100<<10 {
			t.Fatalf("%d bytes are held, want one whole frame and a first part", held)
		}
		if got, err := call(rpctest.Dial(t, l, testClient), "echo", "small"); got != "small" || err != nil {
			t.Fatalf("small frame: %v", err)
		}
		began := time.Now()
		a.expectClosed()
		if d := time.Since(began); d > 10*time.Second {
			t.Errorf("the staller was cut after %v", d)
		}
		go func() { _, _ = b.Write(bigCall(2, size)[20<<10:]) }()
		if h, _ := b.readResponse(); h.GetCallId() != 2 {
			t.Errorf("answer to %d", h.GetCallId())
		}
		_ = b.Close()
		synctest.Wait()
		if n := s.Stats().RequestBytes; n != 0 {
			t.Errorf("%d bytes are still held", n)
		}
	})
}

// TestStalledFrame: a client is disconnected unless it sends 64 KiB, or the rest of its frame, within each
// StallTimeout.
func TestStalledFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(map[string]handler{"echo": echo})
		l := rpctest.Serve(t, s)
		slow, stalled, tiny, dripping := dialRaw(t, l), dialRaw(t, l), dialRaw(t, l), dialRaw(t, l)
		began := time.Now()
		for _, r := range []*rawClient{slow, stalled, tiny, dripping} {
			r.sendHandshake()
		}
		b := bigCall(1, 300<<10)
		stalled.send(b[:70<<10])
		tiny.send(callFrame(1, "echo", "x")[:10])
		dripping.send(b[:10])
		for len(b) > 0 {
			_, _ = dripping.Write([]byte{0})
			n := min(len(b), 66<<10)
			slow.send(b[:n])
			b = b[n:]
			time.Sleep(8 * time.Second)
		}
		slow.readResponse()
		for _, r := range []*rawClient{stalled, tiny, dripping} {
			r.expectClosed()
		}
		if d := time.Since(began); d > time.Minute {
			t.Errorf("cut after %v", d)
		}
		time.Sleep(time.Hour) // the limit ends with the frame
		slow.send(callFrame(2, "echo", "x"))
		slow.readResponse()
	})
}

// TestLengthPrefixAloneDoesNotTimeOut: a client that has sent only a frame's length holds no memory and is not
// disconnected.
func TestLengthPrefixAloneDoesNotTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(map[string]handler{"echo": echo})
		r := dialRaw(t, rpctest.Serve(t, s))
		r.sendHandshake()
		f := callFrame(1, "echo", "x")
		r.send(f[:4])
		time.Sleep(time.Hour)
		if n := s.Stats().RequestBytes; n != 0 {
			t.Errorf("%d bytes held", n)
		}
		r.send(f[4:])
		r.readResponse()
	})
}

// TestOversizedFrameIsRejected: a length above MaxFrame closes the connection before any of the body is sent, while a
// frame of exactly MaxFrame is served.
func TestOversizedFrameIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(map[string]handler{"echo": echo})
		s.MaxFrame = 1000
		l := rpctest.Serve(t, s)
		r := dialRaw(t, l)
		r.sendHandshake()
		r.send(bigCall(1, 1000)[:0], binary.BigEndian.AppendUint32(nil, 1001))
		r.expectClosed()
		exact := dialRaw(t, l)
		exact.sendHandshake()
		f := bigCall(1, 1000)
		f = append(f, bytes.Repeat([]byte{0xFF}, 1004-len(f))...) // what follows the parameter is ignored
		binary.BigEndian.PutUint32(f, 1000)
		exact.send(f)
		exact.readResponse()
	})
}

// TestStallingWriter: a writer that stalls within a frame, like a NameNode in a long garbage collection, keeps its
// connection for PurgeInterval, even if other clients are waiting for its memory. A second writer is not delayed.
func TestStallingWriter(t *testing.T) {
	const size = 2<<20 - 100
	for name, crowded := range map[string]bool{"alone": false, "while others wait": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := withSmallMemory(newMarkWriterServer())
				s.AnswerMemory = -1
				s.PurgeInterval = 5 * time.Minute
				l := rpctest.Serve(t, s)
				writer := dialRaw(t, l)
				writer.sendHandshake()
				writer.markWriter("ns1")
				f := bigCall(1, size)
				writer.send(f[:100<<10])
				synctest.Wait()
				if crowded {
					other := dialRaw(t, l)
					other.sendHandshake()
					go func() { _, _ = other.Write(bigCall(2, size)) }()
				}
				time.Sleep(5*time.Minute - 10*time.Second)
				second := rpctest.Dial(t, l, testClient)
				if _, err := call(second, "mark", "ns2"); err != nil {
					t.Fatal(err)
				}
				arg := strings.Repeat("y", size-200)
				if got, err := call(second, "echo", arg); got != arg || err != nil {
					t.Errorf("the second writer: %v", err)
				}
				go func() { _, _ = writer.Write(f[100<<10:]) }()
				if h, _, err := readResponse(writer); err != nil || h.GetCallId() != 1 {
					t.Fatalf("the writer went on after nearly five minutes: %v, %v", h, err)
				}
				writer.send(f[:100<<10])
				began := time.Now()
				writer.expectClosed()
				if d := time.Since(began); d < 5*time.Minute || d > 5*time.Minute+5*time.Second {
					t.Errorf("cut after %v, want PurgeInterval", d)
				}
			})
		})
	}
}
