package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestBackupUnit: gojn-backup.service has the same hardening options as the node's unit, and systemd accepts every
// line.
func TestBackupUnit(t *testing.T) {
	node, err := os.ReadFile(unitFile)
	nodetest.Must(t, err)
	text, err := os.ReadFile(filepath.Join(filepath.Dir(unitFile), "gojn-backup.service"))
	nodetest.Must(t, err)
	_, hardening, found := strings.Cut(string(node), "\nProtectSystem=full\n")
	for line := range strings.Lines(hardening) {
		if line[0] != '#' && !strings.Contains(string(text), "\n"+line) {
			t.Errorf("no line %s", line)
		}
	}
	if !found || exitNotOK != 1 || exitInterrupted != 130 {
		t.Error("the node's unit or the exit codes have changed: does this unit know?")
	}
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip(err) // with COMPAT=required, TestUnitFile reports the missing program
	}
	if out, err := systemdVerify(t, "gojn-backup.service", strings.ReplaceAll(string(text), "=/usr/bin/journalnode ", "="+executable+" ")); err != nil || out != "" {
		t.Errorf("%v\n%s", err, out)
	}
}
