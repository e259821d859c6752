package syncer

import (
	"context"
	"sync"
	"time"

	"gojn/jnserver/peers"
)

// A node that has just started is out of the quorum, so the writer needs the very peers from which that node reads. Each transfer
// keeps a disk's read-ahead busy, and the writer's syncs wait behind all of them. Transfers that are not urgent therefore take turns.

// A transfer loses its turn if it needs longer than stallTimeout for stallBytes. It continues, but puts little load on a disk, and
// a hung peer or disk must not block the other journals.
const (
	stallTimeout = 5 * time.Second
	stallBytes   = 256 << 10
)

// A queue admits one transfer at a time, in the order of arrival.
type queue chan struct{}

func newQueue() queue { return make(queue, 1) }

// fetchQueue returns the queue that all journals share for fetching from a peer.
func (s *Syncer) fetchQueue(from peers.Peer) queue {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fetchQueues[from] == nil {
		s.fetchQueues[from] = newQueue()
	}
	return s.fetchQueues[from]
}

// wait blocks until it is the caller's turn, which the caller must end. Call it before connecting to a peer, so that the wait does
// not count towards either node's timeouts.
func (q queue) wait(ctx context.Context) (*turn, error) {
	select {
	case q <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	t := &turn{release: sync.OnceFunc(func() { <-q })}
	t.stalled = time.AfterFunc(stallTimeout, t.release)
	return t, nil
}

// A turn is a transfer's admission by a queue. The transfer shows its progress by writing a copy of its bytes to the turn.
type turn struct {
	release func()
	stalled *time.Timer
	bytes   int // written since the timer was last set
}

func (t *turn) Write(p []byte) (int, error) {
	t.bytes += len(p)
	if t.bytes >= stallBytes {
		t.bytes = 0
		t.stalled.Reset(stallTimeout)
	}
	return len(p), nil
}

// end admits the next transfer, unless the turn has already been lost.
func (t *turn) end() {
	t.stalled.Stop()
	t.release()
}
