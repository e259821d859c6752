// Package longlock has the lock for what is held while a disk or another node is waited for.
package longlock

import "sync"

// Mutex is a sync.Mutex whose waiters wait for a channel. They get it in the order in which they came, and the clock of
// testing/synctest goes on while they wait, which it does not for a sync.Mutex. The zero value is unlocked.
type Mutex struct {
	once sync.Once
	held chan struct{}
}

func (m *Mutex) token() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Lock waits for the lock.
func (m *Mutex) Lock() { m.token() <- struct{}{} }

// TryLock takes the lock if it is free.
func (m *Mutex) TryLock() bool {
	select {
	case m.token() <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock panics if the lock is free.
func (m *Mutex) Unlock() {
	select {
	case <-m.token():
	default:
		panic("longlock: unlock of a free lock")
	}
}
