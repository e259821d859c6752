package hadoop

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// ErrNoRuntime indicates that a program needed by the tests is not installed. Tests skip on this error unless
// COMPAT=required is set.
var ErrNoRuntime = errors.New("needs Java/Maven")

// Required reports whether a missing runtime is a failure rather than a reason to skip (COMPAT=required).
func Required() bool { return os.Getenv("COMPAT") == "required" }

// findTools looks for programs on the PATH. The error wraps [ErrNoRuntime] and names what is missing.
func findTools(names ...string) error {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("%w: %w", ErrNoRuntime, err)
		}
	}
	return nil
}

// The shell tests run this script too.
//
//go:embed jdk.sh
var jdkScript string

// FindJDK returns the directory of a JDK with the given major version. The error wraps [ErrNoRuntime].
func FindJDK(ctx context.Context, major int) (string, error) {
	cache, err := repositoryCache()
	if err != nil {
		return "", err
	}
	cached := filepath.Join(cache, fmt.Sprint("jdk", major)) // See scripts/setup-jdk8.sh.
	out, err := exec.CommandContext(ctx, "sh", "-c", jdkScript, "jdk.sh", strconv.Itoa(major), cached).CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrNoRuntime, text, err)
	}
	return text, nil
}

// RepositoryRoot returns the nearest directory at or above the working directory that contains cmd/journalnode.
func RepositoryRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "journalnode")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("find the repository: no cmd/journalnode above the working directory")
		}
		dir = parent
	}
}
