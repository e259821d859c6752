//go:build faultfs

package main

import (
	"log/slog"
	"os"
	"syscall"

	"gojn/internal/testing/faultfs"
	"gojn/storage/vfs"
)

// buildNote stands in the version, which every start logs.
const buildNote = ", TEST BUILD with faultfs: it loses edits on purpose"

// faultPlan is the plan for [faultfs.New]; the linker may set another.
var faultPlan = "forget=64"

// fileSystem returns a file system that loses edits, and logs that.
func fileSystem(log *slog.Logger) (vfs.FS, error) {
	kill := func() {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL) // cannot fail
		select {}                                      // until the signal arrives
	}
	fsys, words, err := faultfs.New(vfs.OS(), faultPlan, kill)
	if err != nil {
		return nil, err
	}
	log.Error("TEST BUILD with faultfs: this JournalNode loses edits on purpose; never run it with real data", "plan", faultPlan, "what", words)
	return fsys, nil
}
