package main

import (
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// timeSlice is for how long a thread asks to run at a time; Linux's default is 0.7 to 3 ms. From 6.12 on, a thread with a shorter slice
// gets a busy CPU sooner, but no greater share of it. A thread sleeps more than once in fdatasync, and waits for a CPU each time.
const timeSlice = 400 * time.Microsecond

// shortenTimeSlice gives timeSlice to all threads, which later ones inherit. It leaves their policy and niceness as they are.
//
// A site's unit for Java's node may end a process that makes these calls (SystemCallFilter=~@resources). Under a filter they are
// therefore made only in a unit of Type=notify, which is gojn's own, and that one answers with an error.
func shortenTimeSlice(lookupEnv func(string) (string, bool)) {
	_, ownUnit := lookupEnv("NOTIFY_SOCKET")
	if filter, _ := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0); filter > 0 && !ownUnit {
		return
	}
	// syscall.AllThreadsSyscall would end the process if the results differed, as they can after a renice of the first thread.
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if attr, err := unix.SchedGetAttr(id, 0); err == nil && attr.Policy == unix.SCHED_NORMAL {
			attr.Runtime = uint64(timeSlice)
			_ = unix.SchedSetAttr(id, attr, 0)
		}
	}
}
