package dns

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// fallbackDelay is how long a lookup may take before the cached answer is used. A healthy DNS server responds
	// sooner, so a changed record takes effect immediately.
	fallbackDelay = 100 * time.Millisecond
	// maxAnswers limits the size of the cache, because a client can trigger a lookup of any host through the URL in an
	// acceptRecovery request.
	maxAnswers = 4096
)

// An answerCache stores the most recent answer A to each DNS query Q, and tracks the lookups in progress.
type answerCache[Q comparable, A any] struct {
	mu      sync.Mutex
	answers map[Q]A
	running map[Q]*lookup[A]
}

// A lookup is a DNS query in progress, shared by all callers that need its answer. It continues after they stop
// waiting, so that a caller with a short deadline finds the answer in the cache on its next attempt.
type lookup[A any] struct {
	began  time.Time
	done   chan struct{} // closed when the fields below are set
	answer A
	err    error
}

// get calls resolve, or joins a running lookup of q, and returns the result. If the lookup is slow or fails, get
// returns the cached answer, if there is one. See Cache.NameOf for the meaning of expected.
func (c *answerCache[Q, A]) get(
	ctx context.Context, q Q, expected func(A) bool, resolve func(context.Context) (A, error),
) (zero A, err error) {
	if expected == nil {
		expected = func(A) bool { return true }
	}
	c.mu.Lock()
	if c.answers == nil {
		c.answers = map[Q]A{}
		c.running = map[Q]*lookup[A]{}
	}
	l := c.running[q]
	if l == nil {
		l = &lookup[A]{began: time.Now(), done: make(chan struct{})}
		c.running[q] = l
		go func() {
			l.answer, l.err = resolve(context.WithoutCancel(ctx))
			c.finish(q, l, expected)
		}()
	}
	last, known := c.answers[q]
	c.mu.Unlock()

	usable := known && expected(last)
	var late <-chan time.Time
	if usable {
		late = time.After(fallbackDelay - time.Since(l.began))
	}
	select {
	case <-l.done:
		if usable && Failed(l.err) {
			return last, nil
		}
		return l.answer, l.err
	case <-late:
		return last, nil
	case <-ctx.Done():
		return zero, &net.DNSError{Name: fmt.Sprint(q), Err: "DNS has not answered yet", UnwrapErr: ctx.Err(), IsTimeout: true}
	}
}

// finish updates the cache with the result of l and wakes the callers that are waiting for it.
func (c *answerCache[Q, A]) finish(q Q, l *lookup[A], expected func(A) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, known := c.answers[q]
	switch {
	case Failed(l.err):
	case l.err != nil:
		delete(c.answers, q)
	case known || (expected(l.answer) && len(c.answers) < maxAnswers):
		c.answers[q] = l.answer
	}
	delete(c.running, q)
	close(l.done)
}
