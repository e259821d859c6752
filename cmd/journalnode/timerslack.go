package main

import (
	"os"
	"runtime"
	"syscall"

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
	program, err := os.Executable()
	if err == nil && unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0) == nil {
		_ = syscall.Exec(program, os.Args, append(os.Environ(), restartedVariable+"=yes")) // The node also works without the slack.
	}
}
