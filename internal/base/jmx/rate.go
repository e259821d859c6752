package jmx

import (
	"sync"
	"time"
)

// Rate counts operations and their time (Java MutableRate). The zero value has counted nothing. Its methods may be called from any
// goroutine.
type Rate struct {
	mu    sync.Mutex
	ops   int64
	fresh int64         // operations since the mean was last computed
	took  time.Duration // of these
	mean  float64       // milliseconds
}

// Add counts an operation.
func (r *Rate) Add(took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ops++
	r.fresh++
	r.took += took
}

// Read returns how many operations there were, and the mean time in milliseconds of those since the last call; without any it is
// what it was then.
func (r *Rate) Read() (ops int64, mean float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fresh > 0 {
		r.mean = float64(r.took) / float64(r.fresh) / float64(time.Millisecond)
		r.fresh, r.took = 0, 0
	}
	return r.ops, r.mean
}

// Attrs are the attributes of the rate.
func (r *Rate) Attrs(name string) []Attr {
	ops, mean := r.Read()
	return Ops(name, ops, mean)
}

// Ops are the attributes of a rate: the number of operations and their mean time in milliseconds.
func Ops(name string, ops int64, mean float64) []Attr {
	return []Attr{{name + "NumOps", Counter(ops)}, {name + "AvgTime", mean}}
}
