package main

import (
	"fmt"
	"os"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestTimerSlack: each thread of a node has the timer slack, although its parent has none, and the node keeps its pid and its name.
func TestTimerSlack(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can read the timer slack of another process")
	}
	pid := launch(t, nil, nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady().cmd.Process.Pid
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	nodetest.Must(t, err)
	for _, thread := range threads {
		for file, want := range map[string]string{"timerslack_ns": "1000000\n", "comm": "journalnode\n"} {
			if got, err := os.ReadFile("/proc/" + thread.Name() + "/" + file); string(got) != want {
				t.Errorf("thread %s has the %s %q: %v", thread.Name(), file, got, err)
			}
		}
	}
}
