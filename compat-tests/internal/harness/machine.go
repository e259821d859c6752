package harness

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/hadooprpc"
)

// CopyTree copies a directory tree, preserving permissions.
func CopyTree(to, from string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(from, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, name)
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		return os.Chmod(filepath.Join(to, rel), info.Mode().Perm())
	})
}

// FaultyBinary builds gojn with the given internal/testing/faultfs plan and returns the binary's path. It checks that
// --version marks this binary, but not the regular one, as a test build.
func FaultyBinary(t *testing.T, site *hadoop.Site, plan string) string {
	t.Helper()
	path := filepath.Join(site.Dir, "faulty-journalnode")
	check(t, hadoop.BuildFaulty(t.Context(), path, plan))
	for binary, want := range map[string]bool{path: true, Binary(t): false} {
		version := must(exec.CommandContext(t.Context(), binary, "--version").Output())(t)
		if got := strings.Contains(string(version), "TEST BUILD"); got != want {
			t.Errorf("%s says %q", binary, version)
		}
	}
	return path
}

// FirstLine describes an error, without the stack trace of a remote exception.
func FirstLine(err error) string {
	if remote, ok := errors.AsType[*hadooprpc.RemoteError](err); ok {
		text, _, _ := strings.Cut(remote.Message, "\n")
		return remote.Class + ": " + text
	}
	return fmt.Sprint(err)
}

// Sleep sleeps for d, and fails the test if ctx is done first.
func Sleep(t *testing.T, ctx context.Context, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-ctx.Done():
		t.Fatal(context.Cause(ctx))
	}
}

// Exec runs a program, and fails the test if the program fails.
func Exec(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
}

// maxShown bounds how many problems of one check are printed.
const maxShown = 10

// Report fails the test if there are any problems, and prints the first few.
func Report(t *testing.T, what string, problems []string) {
	t.Helper()
	if len(problems) > 0 {
		t.Errorf("%s: %d problems, the first: %q", what, len(problems), problems[:min(maxShown, len(problems))])
	}
}

// SkipIfMissing skips the test if lack reports a missing prerequisite. With COMPAT=required, it fails the test instead.
func SkipIfMissing(t *testing.T, lack error) {
	t.Helper()
	if lack != nil && !hadoop.Required() {
		t.Skip(lack)
	}
	check(t, lack)
}

// ReadRepositoryFile returns a file's text, given its path from the top of the repository.
func ReadRepositoryFile(t *testing.T, name string) string {
	return string(must(os.ReadFile(filepath.Join(must(hadoop.RepositoryRoot())(t), name)))(t))
}

// WrapperScript returns a script that runs gojn, adding a --url flag for each node where needed. In a real cluster all
// nodes use the configured HTTP port, but here they share a host.
func WrapperScript(t *testing.T, nodes []*hadoop.JournalNode) []byte {
	t.Helper()
	urls := ""
	for _, j := range nodes {
		urls += " --url http://" + j.HTTP
	}
	return fmt.Appendf(nil, "#!/bin/sh\ncase $1 in status | safe-to-restart | join | fsck) set -- \"$@\"%s ;; esac\nexec '%s' \"$@\"\n",
		urls, Binary(t))
}

// IsRunning reports whether p was started and has not exited.
func IsRunning(p *hadoop.Process) bool { return p != nil && p.Running() }
