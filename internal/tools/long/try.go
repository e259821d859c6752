package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// logDir has the output of each part's last run.
	logDir = ".cache/long"
	// failedDir has a directory for each run that has failed. The tests with Hadoop keep the logs of their processes there too.
	failedDir = ".cache/failed"
)

// repository is the path of a clone's top directory.
type repository string

func (repo repository) path(name string) string { return filepath.Join(string(repo), name) }

func (repo repository) git(args ...string) (string, error) {
	out, err := exec.Command("git", append([]string{"-C", string(repo)}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// sameCode reports whether HEAD differs from a commit in nothing but the record. The manual counts as code, as tests type its commands.
func (repo repository) sameCode(commit string) bool {
	_, err := repo.git("diff", "--quiet", commit, "HEAD", "--", ".", ":!"+recordFile)
	return err == nil
}

// try runs a part. An error means that it has no result, as after an interrupt.
func (repo repository) try(ctx context.Context, name string, out io.Writer) (r result, err error) {
	dir, err := os.MkdirTemp("", "gojn-long-")
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if r.commit, err = repo.cloneInto(dir); err != nil {
		return r, err
	}
	log, err := os.Create(repo.path(logDir + "/" + name + ".log"))
	if err != nil {
		return r, err
	}
	defer log.Close()

	began := time.Now()
	cmd := exec.CommandContext(ctx, "make", "--no-print-directory", "long-"+name)
	cmd.Dir, cmd.Env, cmd.Stdout = dir, environment(), io.MultiWriter(log, out)
	cmd.Stderr, cmd.SysProcAttr = cmd.Stdout, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) } // as Ctrl-C, so that scripts clean up
	cmd.WaitDelay = time.Minute
	err = cmd.Run()
	if exit := new(*exec.ExitError); ctx.Err() != nil || err != nil && !errors.As(err, exit) {
		return r, errors.Join(ctx.Err(), err)
	}
	r.date, r.minutes = began.UTC().Format(time.DateOnly), int(math.Ceil(time.Since(began).Minutes()))
	output, err := os.ReadFile(log.Name())
	r.outcome, r.remarks = judge(string(output), cmd.ProcessState.Success())
	if err == nil && r.outcome == failed {
		kept, err := repo.keep(began.UTC().Format("20060102T150405")+"-long-"+name, output, repository(dir))
		if fmt.Fprintf(out, "=== the output of %s is kept in %s\n", name, kept); err != nil {
			fmt.Fprintln(out, "=== not all could be kept:", err)
		}
	}
	return r, err
}

// keep saves the output of a failed part from the next run, with the new files of its clone, such as the input that a fuzz target has found.
func (repo repository) keep(name string, output []byte, clone repository) (kept string, err error) {
	if err := os.MkdirAll(repo.path(failedDir), 0o755); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(repo.path(failedDir), name+"-*")
	if err != nil {
		return "", err
	}
	files, err := clone.git("ls-files", "-z", "--others", "--exclude-standard")
	for file := range strings.FieldsFuncSeq(files, func(r rune) bool { return r == 0 }) {
		data, readErr := os.ReadFile(clone.path(file))
		to := filepath.Join(dir, file)
		err = errors.Join(err, readErr, os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, data, 0o644))
	}
	return filepath.Join(failedDir, filepath.Base(dir)), errors.Join(err, os.WriteFile(filepath.Join(dir, "output.log"), output, 0o644))
}

// cloneInto checks HEAD out in an empty directory, which shares the repository's downloads, and returns that commit.
func (repo repository) cloneInto(dir string) (string, error) {
	cache, err := filepath.Abs(repo.path(".cache"))
	if err != nil {
		return "", err
	}
	if _, err := repo.git("clone", "-q", ".", dir); err != nil {
		return "", err
	}
	// Some tests run as other users.
	if err := errors.Join(os.Chmod(dir, 0o755), os.MkdirAll(repo.path(logDir), 0o755), os.Symlink(cache, dir+"/.cache")); err != nil {
		return "", err
	}
	return repository(dir).git("rev-parse", "--short=8", "HEAD")
}

// environment leaves out what would make a part run fewer tests or another binary, and lets go test take no result from its cache.
func environment() []string {
	narrowing := strings.Fields("MAKEFLAGS TESTS CRASH CLASSES CORE MUTANTS FUZZTIME ROUNDS SEED CONTROL GOJN_JOURNALNODE ARCHES BENCH")
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(narrowing, name)
	})
	return append(env, "COMPAT=required", "GOFLAGS="+os.Getenv("GOFLAGS")+" -trimpath -count=1")
}

// These are the lines of go test, of testreport, of the scripts and of Hadoop's suites.
var (
	skipLine  = regexp.MustCompile(`(?m)^ *(--- SKIP: \S+|SKIPPED\b.*|testing: warning: no tests to run)`)
	failLine  = regexp.MustCompile(`(?m)^ *(--- FAIL: \S+)`)
	suiteLine = regexp.MustCompile(`(?m)^  (\d+\.[\d.]+ Test[\w#]+)`)
)

// judge reads the output of a part.
func judge(output string, success bool) (o outcome, remarks []string) {
	for _, pattern := range []*regexp.Regexp{failLine, suiteLine, skipLine} {
		for _, m := range pattern.FindAllStringSubmatch(output, -1) {
			if remark := strings.ReplaceAll(m[1], "`", "'"); !slices.Contains(remarks, remark) {
				remarks = append(remarks, remark)
			}
		}
	}
	switch {
	case !success:
		return failed, remarks
	case skipLine.MatchString(output):
		return incomplete, remarks
	}
	return passed, remarks
}
