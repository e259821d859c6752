package hadoop

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// ErrNoHistory is returned by BuildEarlier and UnpackEarlier in a tarball or a shallow clone.
var ErrNoHistory = errors.New("earlier versions are built from the history, which this tree lacks: use a full clone, or git fetch --unshallow")

// ReleasedCommits returns the abbreviated commits of the gojn releases that the changelog lists, newest first.
func ReleasedCommits(ctx context.Context) ([]string, error) {
	root, err := RepositoryRoot()
	if err != nil {
		return nil, err
	}
	var stderr strings.Builder
	list := exec.CommandContext(ctx, filepath.Join(root, "scripts", "releases.sh"))
	list.Stderr = &stderr
	output, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the releases: %w: %s", err, &stderr)
	}
	var commits []string
	for commit := range strings.FieldsSeq(string(output)) {
		commits = append(commits, commit[:7])
	}
	return commits, nil
}

// BuildEarlier compiles ./cmd/journalnode as it was at a commit, to the absolute path out.
func BuildEarlier(ctx context.Context, commit, out string) error {
	dir, err := os.MkdirTemp("", "gojn-"+commit+"-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := UnpackEarlier(ctx, commit, dir); err != nil {
		return err
	}
	build := exec.CommandContext(ctx, "go", "build", "-C", dir, "-trimpath", "-buildvcs=false", "-o", out, "./cmd/journalnode")
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", commit, err, output)
	}
	return nil
}

// UnpackEarlier writes the files of a commit into a directory.
func UnpackEarlier(ctx context.Context, commit, dir string) error {
	root, err := RepositoryRoot()
	if err != nil {
		return err
	}
	if !exists(filepath.Join(root, ".git")) {
		return ErrNoHistory
	}
	shallow, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--is-shallow-repository").CombinedOutput()
	if err != nil {
		return fmt.Errorf("git: %w: %s", err, shallow)
	}
	if strings.TrimSpace(string(shallow)) != "false" {
		return ErrNoHistory
	}
	const script = `git -C "$0" archive "$1" | tar -x -C "$2"`
	if output, err := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script, root, commit, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("unpack %s: %w\n%s", commit, err, output)
	}
	return nil
}
