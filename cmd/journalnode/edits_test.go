package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestEditsPathMatchesLiterally: a value of --path matches both literally and with its backslash escapes removed, but
// never as a glob.
func TestEditsPathMatchesLiterally(t *testing.T) {
	names := []string{"/in/report[1]", "/in/report1", "/logs/${date}", "/out/*", `/out/\*`, "/out/a", "/t/{a,b}", "/t/a?", `/t/a\b`, "/out"}
	segment := editlog.AppendHeader(nil, nodetest.LayoutVersion)
	for i, name := range names {
		const opDelete, timeAndNoCall = 2, "\x00\x00\x01\x80\x00\x00\x00\x07\x00\x00\xff\xff\xff\xfe"
		segment = frame.Append(segment, opDelete, i+1, append([]byte{0, byte(len(name))}, name+timeAndNoCall...))
	}
	for typed, want := range map[string]string{
		"/in/report[1]": "1", `/in/report\[1\]`: "1", `/in/report\[1]`: "1", "/logs/${date}": "3", `/logs/$\{date\}`: "3",
		"/out/*": "4 10", `/out/\*`: "4 5 10", "/t/{a,b}": "7", "/t/a?": "8", `/t/a\b`: "9",
		"/in/*": "hint", "/out/a*": "10 hint", "/none": "hint",
	} {
		var hint strings.Builder
		cmd := exec.Command(executable, "edits", "dump", "--path", typed, "-")
		cmd.Stdin, cmd.Stderr = bytes.NewReader(segment), &hint
		out, err := cmd.Output()
		var got []string
		for line := range strings.Lines(string(out)) {
			got = append(got, strings.Fields(line)[0])
		}
		if strings.HasPrefix(hint.String(), "note: --path "+typed+": no operation") {
			got = append(got, "hint")
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("--path %s: %v, want %s; %v %s", typed, got, want, err, &hint)
		}
	}
}

// TestEditsInterruptedOnStandardInput: Ctrl-C stops an edits command that is blocked reading standard input, and no
// files are left behind.
func TestEditsInterruptedOnStandardInput(t *testing.T) {
	for _, args := range []string{"ls -", "verify -", "dump -", "stats -", "diff - -", "cut --output . -"} {
		cmd := exec.Command(executable, strings.Fields("edits "+args)...)
		input, err := cmd.StdinPipe()
		nodetest.Must(t, err)
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			p := launchCmd(t, nil, cmd)
			_, err := io.WriteString(input, strings.Repeat("\xff", 2<<20)) // exceeds the pipe buffer, so the command must be reading
			nodetest.Must(t, err)
			nodetest.Must(t, cmd.Process.Signal(os.Interrupt))
			if code := p.awaitExit(); code != exitInterrupted {
				t.Errorf("exit code %d: %s", code, p.log.Text())
			}
			if left, _ := os.ReadDir(cmd.Dir); len(left) > 0 {
				t.Errorf("it has left %v", left)
			}
		})
	}
}
