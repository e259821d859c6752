package main

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// Nothing else would end these commands: their input stays open.
func TestEditsInterruptedOnStandardInput(t *testing.T) {
	for _, args := range []string{"ls -", "verify -", "dump -", "stats -", "diff - -", "cut --output . -"} {
		cmd := exec.Command(executable, strings.Fields("edits "+args)...)
		input, err := cmd.StdinPipe()
		nodetest.Must(t, err)
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			p := launchBy(t, nil, cmd)
			_, err := io.WriteString(input, strings.Repeat("\xff", 2<<20)) // more than a pipe holds: it has begun to read
			nodetest.Must(t, err)
			nodetest.Must(t, cmd.Process.Signal(os.Interrupt))
			if code := p.exit(); code != exitInterrupted {
				t.Errorf("exit code %d: %s", code, p.log.Text())
			}
			if left, _ := os.ReadDir(cmd.Dir); len(left) > 0 {
				t.Errorf("it has left %v", left)
			}
		})
	}
}
