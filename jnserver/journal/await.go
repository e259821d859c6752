package journal

import (
	"context"
	"slices"
	"sync"
)

// arrivals tracks the NameNodes' unfinished calls that change the journal, including calls that still wait for the journal's lock or for
// Intake.Look. Tracking a call allocates nothing unless a reader waits for it.
type arrivals struct {
	mu      sync.Mutex // never held during I/O
	last    uint64
	pending []uint64      // the numbers of the unfinished calls, ascending
	ended   chan struct{} // closed when the next call ends; nil if nobody waits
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

// AwaitChanges waits for the end of the NameNodes' calls that change the journal and have already arrived. If ctx ends first, it returns
// the error of ctx. Later calls do not delay it, and it delays no call.
//
// The server calls it before answering a NameNode from the snapshot, which has the effect of Java's synchronized getters. A NameNode goes
// on with the first majority that answers. Without the wait, a node whose disk hangs would always be in that majority, with an outdated
// state.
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
