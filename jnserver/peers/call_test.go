package peers

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestNamesAreResolvedOnEveryDial: a name that does not resolve is retried by the next query, and a node that moves is
// found at its new address.
func TestNamesAreResolvedOnEveryDial(t *testing.T) {
	first := serve(t, hadoop34)
	first.epoch = 1
	peer := Peer{"jn", int(first.addr.Port())}
	names := newFakeResolver()
	p := newTestPeers(t, Config{Resolver: names})
	var dns *net.DNSError
	for range 2 {
		if _, err := p.JournalState(ctx, peer, ns1); !errors.As(err, &dns) {
			t.Fatalf("%v", err)
		}
	}
	names.put("jn", "127.0.0.99") // refuses connections
	names.put("jn", "127.0.0.1")
	if s, err := p.JournalState(ctx, peer, ns1); err != nil || s.LastPromisedEpoch != 1 {
		t.Fatalf("%+v, %v", s, err)
	}
	second := serveAt(t, hadoop34, net.JoinHostPort("127.0.0.2", strconv.Itoa(peer.Port)))
	second.epoch = 2
	names.put("jn", "")
	names.put("jn", "127.0.0.2")
	if s, err := p.JournalState(ctx, peer, ns1); err != nil || s.LastPromisedEpoch != 2 {
		t.Fatalf("%+v, %v", s, err)
	}
	second.srv.Close()
	if _, err := p.JournalState(ctx, peer, ns1); err == nil {
		t.Fatal("no node answers, but there is no error")
	}
}

// TestUnresponsivePeer: a query to a hung peer returns when it times out, when its context is canceled, or when Close
// is called.
func TestUnresponsivePeer(t *testing.T) {
	n := serve(t, hadoop34)
	n.hang = make(chan struct{})
	if _, err := newTestPeers(t, Config{Timeout: 50 * time.Millisecond}).JournalState(ctx, n.peer(), ns1); err == nil ||
		!strings.Contains(err.Error(), "no answer within 50ms") {
		t.Errorf("%v", err)
	}
	p := newTestPeers(t, Config{Timeout: time.Minute})
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := p.JournalState(cancelled, n.peer(), ns1); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
	var asking sync.WaitGroup
	for range 3 {
		asking.Go(func() {
			if _, err := p.JournalState(ctx, n.peer(), ns1); !errors.Is(err, ErrClosed) {
				t.Errorf("%v", err)
			}
		})
	}
	time.Sleep(20 * time.Millisecond) // most of them wait for their answer; the outcome is the same for any other
	_ = p.Close()
	asking.Wait()
}
