package peers

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A droppingConn is a connection that can be made to drop writes silently, as if its peer had vanished.
type droppingConn struct {
	net.Conn
	mute atomic.Bool
}

func (c *droppingConn) Write(b []byte) (int, error) {
	if c.mute.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// TestConnectionReuse: queries share one connection, even if the peer responds with an exception. No query fails
// because the peer has restarted, and only one fails when the connection stops responding.
func TestConnectionReuse(t *testing.T) {
	n := serve(t, hadoop34)
	var dials atomic.Int32
	var last atomic.Pointer[droppingConn]
	p := newTestPeers(t, Config{Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		nc, err := new(net.Dialer).DialContext(ctx, network, address)
		dials.Add(1)
		last.Store(&droppingConn{Conn: nc})
		return last.Load(), err
	}})
	ask := func(ctx context.Context, answers bool, connections int32) {
		if _, err := p.JournalState(ctx, n.peer(), ns1); (err == nil) != answers || dials.Load() != connections {
			t.Errorf("%v after %d connections; want an answer: %t, after %d", err, dials.Load(), answers, connections)
		}
	}
	ask(ctx, true, 1)
	var asking sync.WaitGroup
	for range 30 {
		asking.Go(func() { ask(ctx, true, 1) })
	}
	asking.Wait()
	n.set(func() { n.refusal = errors.New("not formatted") })
	ask(ctx, false, 1)

	n.srv.Close()
	n = serveAt(t, hadoop34, n.addr.String())
	ask(ctx, true, 2)

	last.Load().mute.Store(true)
	short, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	ask(short, false, 2)
	ask(ctx, true, 3)
}

// TestLookupCache: a successful lookup is cached for one second, and a failed lookup is not cached.
func TestLookupCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := newFakeResolver()
		r := &cachingResolver{Resolver: names}
		want := func(count int) {
			t.Helper()
			if found, err := r.LookupNetIP(t.Context(), "ip", "jn"); len(found) != count {
				t.Errorf("%v, %v", found, err)
			}
		}
		want(0)
		names.put("jn", "127.0.0.1")
		want(1)
		names.put("jn", "127.0.0.2")
		want(1)
		time.Sleep(lookupCacheTTL)
		want(2)
	})
}
