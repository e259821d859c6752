package main

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/internal/testing/nodetest"
)

// TestTimeSlice: the threads of a node have the short slice, and the niceness with which it was started.
func TestTimeSlice(t *testing.T) {
	own, err := unix.SchedGetAttr(0, 0)
	if err != nil || own.Runtime == 0 {
		t.Skip("Linux has a time slice for each thread only from 6.12 on")
	}
	args := append([]string{"-n", "19", executable}, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)
	pid := launchBy(t, []string{"NOTIFY_SOCKET="}, exec.Command("nice", args...)).up().cmd.Process.Pid
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	nodetest.Must(t, err)
	short := 0
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		attr, err := unix.SchedGetAttr(id, 0)
		nodetest.Must(t, err)
		if attr.Nice != 19 {
			t.Errorf("thread %d has the niceness %d", id, attr.Nice)
		}
		if attr.Runtime == uint64(timeSlice) {
			short++
		}
	}
	if short <= len(threads)/2 { // one that the runtime starts at that very moment can be missed
		t.Errorf("%d of %d threads have the short slice", short, len(threads))
	}
}

// TestTimeSlice_ForeignFilter: a node starts under a site's filter that ends a process for changing how it is scheduled.
func TestTimeSlice_ForeignFilter(t *testing.T) {
	all := callFilter{refusal: "EPERM", numbers: systemCallNumbers(t)}
	for name := range all.numbers {
		all.allowed = append(all.allowed, name)
	}
	launchFiltered(t, all.masked(t, "sched_setattr=kill"), nodetest.Defines(nodetest.Loopback(t.TempDir()))...).up()
}
