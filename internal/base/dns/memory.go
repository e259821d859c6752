package dns

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// grace is how long a look-up may take before the last answer is used. A DNS that works answers sooner, so that a changed record
	// counts at once.
	grace = 100 * time.Millisecond
	// maxAnswers bounds the memory: a client can name any host as the source of a recovery.
	maxAnswers = 4096
)

// memory has the last answers to questions of one kind.
type memory[Q comparable, A any] struct {
	mu      sync.Mutex
	last    map[Q]A
	running map[Q]*lookup[A]
}

// lookup is shared by all who have the same question. It goes on when they stop waiting, so that a caller with little time finds the answer
// at its next try.
type lookup[A any] struct {
	began  time.Time
	done   chan struct{} // closed when the fields below are set
	answer A
	err    error
}

// get returns the answer of ask, or else the last one. expected is as in Cache.NameOf.
func (m *memory[Q, A]) get(ctx context.Context, q Q, expected func(A) bool, ask func(context.Context) (A, error)) (none A, err error) {
	if expected == nil {
		expected = func(A) bool { return true }
	}
	m.mu.Lock()
	if m.last == nil {
		m.last, m.running = map[Q]A{}, map[Q]*lookup[A]{}
	}
	l := m.running[q]
	if l == nil {
		l = &lookup[A]{began: time.Now(), done: make(chan struct{})}
		m.running[q] = l
		go func() {
			l.answer, l.err = ask(context.WithoutCancel(ctx))
			m.finish(q, l, expected)
		}()
	}
	last, known := m.last[q]
	m.mu.Unlock()

	usable := known && expected(last)
	var late <-chan time.Time
	if usable {
		late = time.After(grace - time.Since(l.began))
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
		return none, &net.DNSError{Name: fmt.Sprint(q), Err: "DNS has not answered yet", UnwrapErr: ctx.Err(), IsTimeout: true}
	}
}

func (m *memory[Q, A]) finish(q Q, l *lookup[A], expected func(A) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, known := m.last[q]
	switch {
	case Failed(l.err):
	case l.err != nil:
		delete(m.last, q)
	case known || expected(l.answer) && len(m.last) < maxAnswers:
		m.last[q] = l.answer
	}
	delete(m.running, q)
	close(l.done)
}
