package main

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"

	"go.uber.org/goleak"
)

// executable is the path of the journalnode binary that TestMain builds.
var executable string

// TestMain builds the command once, and fails if a test leaves a goroutine behind.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "journalnode")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	executable = filepath.Join(dir, "journalnode")
	// The default directory is relative, so that a script can provide it and no test reads this machine's site files.
	const flags = "-s -w -X main.version=under-test -X main.defaultConfDir=etc/hadoop/conf"
	build := exec.Command("go", "build", "-trimpath", "-ldflags", flags, "-o", executable, ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "building the command: %v\n%s", err, out)
		_ = os.RemoveAll(dir)
		os.Exit(1)
	}
	// Under nohup or in a shell's background job, these signals are ignored, and child processes would inherit that.
	// Installing a handler here gives the children the default disposition.
	for _, sig := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		_ = os.RemoveAll(dir)
		os.Exit(code)
	}))
}
