package journal

import (
	"context"
	"slices"
	"sync"
)

// arrivals are the NameNodes' changing calls that have not ended, also those that wait for the journal's lock or for a look at the
// directory. A call costs no allocation unless a reader waits for it.
type arrivals struct {
	mu      sync.Mutex // held for no I/O
	last    uint64
	pending []uint64      // ascending
	ended   chan struct{} // closed at the next end; nil if nobody waits
}

func (a *arrivals) begin() (number uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last++
	a.pending = append(a.pending, a.last)
	return a.last
}

func (a *arrivals) end(number uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	i := slices.Index(a.pending, number)
	a.pending = slices.Delete(a.pending, i, i+1)
	if a.ended != nil {
		close(a.ended)
		a.ended = nil
	}
}

// AwaitChanges returns when the NameNodes' changing calls that have arrived so far have ended, or with the error of ctx. Later
// calls do not hold it up, and it holds up no call.
//
// It comes before each answer from the snapshot to a NameNode, as Java's synchronized getters do. A NameNode goes on with the first
// majority that answers. A node whose disk hangs would always be among the first, with a state that the others have left behind.
func (j *Journal) AwaitChanges(ctx context.Context) error {
	a := &j.arrivals
	a.mu.Lock()
	for upTo := a.last; len(a.pending) > 0 && a.pending[0] <= upTo; a.mu.Lock() {
		if a.ended == nil {
			a.ended = make(chan struct{})
		}
		ended := a.ended
		a.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	a.mu.Unlock()
	return nil
}
