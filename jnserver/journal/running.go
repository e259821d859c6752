package journal

import "sync/atomic"

// running records which call is changing the journal. Monitoring reads it to detect a disk that hangs, and so must be able to read it
// without the journal's lock.
type running struct {
	number atomic.Uint64 // incremented when a call begins and when it ends, so odd during a call
	op     atomic.Pointer[string]
	names  map[string]*string // what op points to, so that a call allocates nothing; guarded by Journal.mu
}

func (r *running) begin(op string) {
	name := r.names[op]
	if name == nil {
		own := op
		name = &own
		if r.names == nil {
			r.names = make(map[string]*string)
		}
		r.names[op] = name
	}
	r.op.Store(name)
	r.number.Add(1)
}

func (r *running) end() { r.number.Add(1) }

// Running returns the name of the call that is changing the journal, and a number that no other call of this journal has. The number is 0
// if no call is running. Running never waits. A caller that gets the same number twice knows that the call has run for all the time in
// between, so the call itself need not read a clock.
func (j *Journal) Running() (op string, number uint64) {
	number = j.running.number.Load()
	if number%2 == 0 {
		return "", 0
	}
	op = *j.running.op.Load()
	if number != j.running.number.Load() { // op may already be the name of the next call
		return "", 0
	}
	return op, number
}
