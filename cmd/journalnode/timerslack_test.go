package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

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

// TestStartThroughLink: the node has the name of the link through which it was started, runs the program that was started, and raises its
// open file limit, whatever happens to the link and the program during the start.
func TestStartThroughLink(t *testing.T) {
	replaceByScript := func(path string) error {
		return errors.Join(os.Remove(path), os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755))
	}
	for name, change := range map[string]func(link, program string) error{
		"unchanged":        func(_, _ string) error { return nil },
		"link removed":     func(link, _ string) error { return os.Remove(link) },
		"link replaced":    func(link, _ string) error { return replaceByScript(link) },
		"program removed":  func(_, program string) error { return os.Remove(program) },
		"program replaced": func(_, program string) error { return replaceByScript(program) },
		"not executable":   func(_, program string) error { return os.Chmod(program, 0o644) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			link, program := filepath.Join(dir, "journalnode"), filepath.Join(dir, "gojn-2.0.0")
			nodetest.Must(t, exec.Command("cp", executable, program).Run())
			nodetest.Must(t, os.Symlink(program, link))
			cmd := exec.Command(link, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)
			cmd.Args[0] = "another-name" // The kernel names a process after its path, not after this argument.

			// A traced process stops before its first instruction. Only the thread that has started it can release it.
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}
			p := launchCmd(t, nil, cmd)
			pid := cmd.Process.Pid
			_, err := unix.Wait4(pid, nil, 0, nil)
			nodetest.Must(t, err)
			limit := unix.Rlimit{Cur: 1024, Max: 4096}
			nodetest.Must(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &limit, nil))
			nodetest.Must(t, change(link, program))
			nodetest.Must(t, unix.PtraceDetach(pid))
			p.awaitReady()

			if got, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(got) != "journalnode\n" {
				t.Errorf("the process has the name %q: %v", got, err)
			}
			nodetest.Must(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &limit))
			if limit.Cur < limit.Max-1 {
				t.Errorf("the open file limit is %d of %d", limit.Cur, limit.Max)
			}
		})
	}
}
