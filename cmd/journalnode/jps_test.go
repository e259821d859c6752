package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

// TestJpsEntry: the node appears in jps only if Hadoop's scripts started it and no -XX option hides it. If an option is
// repeated, the last occurrence wins.
func TestJpsEntry(t *testing.T) {
	for line, want := range map[string]bool{
		"":                              false,
		"--config /c":                   false,
		"CLASS":                         false,
		"-Dproc_journalnode":            false,
		"CLASS -Dproc_journalnode":      false,
		"-Dproc_journalnode -XX: CLASS": true,
		"-Dproc_journalnode -XX:-UsePerfData CLASS":                                    false,
		"-Dproc_journalnode -XX:-UsePerfData -XX:+UsePerfData CLASS":                   true,
		"-Dproc_journalnode -XX:+PerfDisableSharedMem -XX:+UsePerfData CLASS":          false,
		"-Dproc_journalnode -XX:+PerfDisableSharedMem -XX:-PerfDisableSharedMem CLASS": true,
	} {
		if _, got := jpsEntry(strings.Fields(strings.ReplaceAll(line, "CLASS", javaMainClass))); got != want {
			t.Errorf("%q: listed is %t", line, got)
		}
	}
}

// TestJVMAttachCausesNoThreadDump: the SIGQUIT that a JVM tool sends in order to attach causes no thread dump, but a
// stale .attach_pid file does not suppress later dumps.
func TestJVMAttachCausesNoThreadDump(t *testing.T) {
	p := launch(t, nil, nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady()
	file := fmt.Sprintf("%s/.attach_pid%d", p.cmd.Dir, p.cmd.Process.Pid)
	nodetest.WriteFile(t, file, "")
	for range 20 {
		nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGQUIT))
		nodetest.Get(t, p.web+"/livez")
	}
	if got := p.log.Matching("Full thread dump"); len(got) > 0 {
		t.Errorf("%d dumps", len(got))
	}
	old := time.Now().Add(-time.Hour)
	nodetest.Must(t, errors.Join(os.Chtimes(file, old, old), p.cmd.Process.Signal(syscall.SIGQUIT)))
	p.log.Await(t, p.done, 1, "Full thread dump")
}

// TestJpsWarnsOfUnknownUser: a node that cannot look up its user name starts anyway, and warns that jps will not list
// it. It does not fall back to $USER.
func TestJpsWarnsOfUnknownUser(t *testing.T) {
	args := append(nodetest.Defines(nodetest.Loopback(t.TempDir())), "-Dproc_journalnode", javaMainClass)
	p := launch(t, []string{"USER=another", "PATH=" + t.TempDir()}, args...).awaitReady()
	p.log.Await(t, p.done, 1, "level=WARN", "jps will not list this node", "cannot find a user name")
}
