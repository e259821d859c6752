package vfs

import "time"

const (
	// maxConcurrentSyncs is enough for a disk to merge flushes. More threads only compete for the CPUs, which lengthens the slowest calls.
	maxConcurrentSyncs = 8
	// maxSyncWait keeps journals on a hanging disk from blocking the others.
	maxSyncWait = 10 * time.Millisecond
)

// A syncQueue lets a limited number of syncs run at a time, in the order of their arrival.
type syncQueue chan struct{}

var dataSyncs = make(syncQueue, maxConcurrentSyncs)

// run calls sync when it is its turn, or after maxSyncWait.
func (q syncQueue) run(sync func() error) error {
	select {
	case q <- struct{}{}: // The usual case needs no timer.
	default:
		select {
		case q <- struct{}{}:
		case <-time.After(maxSyncWait):
			return sync()
		}
	}
	defer func() { <-q }()
	return sync()
}
