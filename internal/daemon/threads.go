package daemon

import (
	"fmt"
	"os"
	"runtime"
	"sync"
)

// Spare threads keep the node running when another process exhausts a limit such as `ulimit -u`. Go's runtime creates
// threads on demand, and crashes if the kernel refuses one. The Java JournalNode is less exposed, because it starts its
// RPC threads in advance.

const (
	// syscallThreads is the number of threads reserved for blocking system calls, in addition to one per CPU for
	// running Go code.
	syscallThreads = 32
	// maxCPUThreads caps the threads reserved for running Go code. A container cannot see the limit of its pod, which
	// may be as low as 100 on a machine with as many CPUs.
	maxCPUThreads = 32
	// minRoom is the number of additional threads that every limit must allow, or else no threads are reserved.
	minRoom = 64
	// roomPerThread restricts the reserve to a quarter of the threads still allowed, because other processes may be
	// starting at the same time.
	roomPerThread = 4
)

// ReserveThreads starts spare threads. If a limit leaves too little room, it starts none and returns an error that names the
// limit.
func ReserveThreads() error {
	wanted := syscallThreads + min(runtime.GOMAXPROCS(0), maxCPUThreads)
	tightest := tightestLimit(os.DirFS("/"), os.Getuid(), wanted*roomPerThread)
	if tightest.room < minRoom {
		return fmt.Errorf("%s may allow only %d more threads", tightest.name, max(tightest.room, 0))
	}
	start(min(wanted, tightest.room/roomPerThread))
	return nil
}

// start occupies n threads and then releases them. The runtime never ends an idle thread, and reuses it before it
// creates another.
func start(n int) {
	locked := make(chan struct{})
	release := make(chan struct{})
	var running sync.WaitGroup
	for range n {
		running.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread() // a locked thread would exit with its goroutine
			locked <- struct{}{}
			<-release
		})
		<-locked
	}
	close(release)
	running.Wait()
}
