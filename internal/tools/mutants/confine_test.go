package main

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

func requireConfinement(t *testing.T) {
	t.Helper()
	if _, err := runConfined(exec.Command("true"), nil); errors.Is(err, syscall.EPERM) {
		t.Skip(err)
	}
}

func TestConfinedCommandChangesOnlyItsOwnFiles(t *testing.T) {
	requireConfinement(t)
	own, other := t.TempDir(), t.TempDir()
	out, _ := runConfined(exec.Command("touch", own+"/file", other+"/file"), []string{own})
	if _, err := os.Stat(own + "/file"); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	if err := os.Mkdir(other+"/file", 0o755); err != nil {
		t.Errorf("the command has created a file elsewhere, or this process no longer can: %v", err)
	}
}
