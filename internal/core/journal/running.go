package journal

import "sync/atomic"

// running is the call that changes the journal just now, for those who watch for a disk that hangs: they must not wait for the
// journal's lock.
type running struct {
	number atomic.Uint64 // odd while a call is under way; it rises with the begin and the end of each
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

// Running returns the call that changes the journal, and a number that no other call of this journal has; 0 if there is none. It
// never waits. Who gets the same number twice knows that the call has lasted as long: the call itself reads no clock for that.
func (j *Journal) Running() (op string, number uint64) {
	number = j.running.number.Load()
	if number%2 == 0 {
		return "", 0
	}
	op = *j.running.op.Load()
	if number != j.running.number.Load() { // op may be that of the next one
		return "", 0
	}
	return op, number
}
