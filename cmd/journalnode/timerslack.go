package main

import (
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// timerSlack is by how many nanoseconds the kernel may delay the node's timers. Go's runtime has a monitor thread that sleeps for only 20
// microseconds at a time during each call. With this slack it wakes up less often, which saves an eighth of the node's CPU time.
const timerSlack = 1_000_000

// restartedVariable is set in the environment by restartWithTimerSlack, so that it can never loop.
const restartedVariable = "GOJN_TIMER_SLACK_SET"

// main must begin on the process's first thread: execve keeps only the settings of the calling thread, such as the signal for the death of
// its parent.
func init() { runtime.LockOSThread() }

// restartWithTimerSlack sets the timer slack and executes the program again, so that all its threads inherit the slack. It returns if that
// is unnecessary or impossible. syscall.AllThreadsSyscall is no alternative, because it hangs where no signal can be queued.
func restartWithTimerSlack() {
	if os.Getenv(restartedVariable) != "" {
		return
	}
	if slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err != nil || slack >= timerSlack {
		return
	}
	path := startedPath()
	if !isOwnProgram(path) {
		return
	}
	var openFiles syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &openFiles) != nil || unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0) != nil {
		return
	}
	_ = syscall.Exec(path, os.Args, append(os.Environ(), restartedVariable+"=yes")) // The node also works without the slack.

	// Exec has lowered the limit to what it was before Go's runtime raised it. The node warns if it remains low.
	_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &openFiles)
}

// startedPath returns the path that was passed to execve, or "" if it is unknown. The kernel names the process after that path, which may
// be a link, and may differ from os.Args[0].
func startedPath() string {
	const atExecFn = 31 // AT_EXECFN in getauxval(3), the address of a string

	vector, _ := unix.Auxv()
	for _, entry := range vector {
		if entry[0] == atExecFn {
			return unix.BytePtrToString(*(**byte)(unsafe.Pointer(&entry[1])))
		}
	}
	return ""
}

// isOwnProgram reports whether path still leads to the program that this process is running.
func isOwnProgram(path string) bool {
	found, errFound := os.Stat(path)
	running, errRunning := os.Stat("/proc/self/exe")
	return errFound == nil && errRunning == nil && os.SameFile(found, running)
}
