package nodeset

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// WantCheck runs journalnode check with the site files of j. Each pattern in lines must match the start of an output
// line; a pattern prefixed with "!" must not. The command must fail if and only if the first pattern starts with
// "failed".
func WantCheck(t *testing.T, ctx context.Context, j *hadoop.JournalNode, defines []string, lines ...string) {
	t.Helper()
	cmd := exec.CommandContext(ctx, harness.Binary(t), append([]string{"check", "--config", j.ConfDir()}, defines...)...)
	out, _ := cmd.CombinedOutput()
	t.Logf("%s", out)
	if cmd.ProcessState.Success() == strings.HasPrefix(lines[0], "failed") {
		t.Errorf("%v, want %q", cmd.ProcessState, lines[0])
	}
	for _, line := range lines {
		if pattern, missing := strings.CutPrefix(line, "!"); regexp.MustCompile("(?m)^"+pattern).Match(out) == missing {
			t.Errorf("want %q", line)
		}
	}
}
