package packaging_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	st "gojn/storage/storagetest"
)

// commandBlocks matches Markdown code blocks that are fenced as sh or indented.
var commandBlocks = regexp.MustCompile("(?s:```sh\n(.*?)```)|\n\n((?:    +[^$ ].*\n)+)")

// stubPrograms is a shell preamble that stubs out every program with a function that prints the command line. Only
// safe-to-restart fails.
const stubPrograms = `command_not_found_handle() { echo "$*" >&3; echo word; [[ $* != *safe-to-restart* ]]; }; exec 3>&1 >&2; NODES='a b'
`

// TestManualStopsIfRestartIsUnsafe: no code block in the manual runs another command after safe-to-restart fails, even when
// pasted into a shell without set -e.
func TestManualStopsIfRestartIsUnsafe(t *testing.T) {
	pages, err := filepath.Glob("../docs/*.md")
	st.Must(t, err)
	blocks := 0
	for _, page := range append(pages, "../README.md") {
		for _, m := range commandBlocks.FindAllStringSubmatch(read(t, page), -1) {
			if !strings.Contains(m[0], "safe-to-restart") {
				continue
			}
			blocks++
			commands := m[1] + m[2]
			if strings.HasPrefix(commands, "with_node_stopped()") {
				commands += "NS=ns1 with_node_stopped repair"
			}
			shell := exec.Command("bash", "-c", stubPrograms+commands)
			shell.Dir, shell.Env = t.TempDir(), []string{"PATH=" + t.TempDir()}
			out, _ := shell.Output()
			if _, after, asked := strings.Cut(string(out), "safe-to-restart"); !asked || strings.Count(after, "\n") != 1 {
				t.Errorf("%s runs\n%s", page, out)
			}
		}
	}
	if blocks < 10 {
		t.Errorf("only %d blocks were found", blocks)
	}
}
