package hadooprpc

import (
	"sync"
	"time"
)

// callTimer calls late, on a goroutine of its own, if a call takes longer than longCall. Its timer keeps running from one call to
// the next: starting one for each would wake the thread that polls the network each time.
type callTimer struct {
	late func()

	mu      sync.Mutex
	timer   *time.Timer
	running bool      // the timer
	began   time.Time // zero between calls, and once late is called
}

func (t *callTimer) start(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer == nil {
		t.timer = time.AfterFunc(longCall, t.expire)
	} else if !t.running {
		t.timer.Reset(longCall)
	}
	t.began, t.running = now, true
}

// stop reports whether the call has ended in time, so that late is not called for it.
func (t *callTimer) stop() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	inTime := !t.began.IsZero()
	t.began = time.Time{}
	return inTime
}

func (t *callTimer) expire() {
	if t.isLate() {
		t.late()
	}
}

func (t *callTimer) isLate() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	inCall := !t.began.IsZero()
	if left := longCall - time.Since(t.began); inCall && left > 0 { // a later call than the one that started the timer
		t.timer.Reset(left)
		return false
	}
	t.began, t.running = time.Time{}, false
	return inCall
}
