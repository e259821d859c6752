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
	// logDir contains the output of each part's most recent run.
	logDir = ".cache/long"
	// failedDir contains a directory for each failed run. The tests that run Hadoop also save their process logs there.
	failedDir = ".cache/failed"
)

// A repository is the path of the top directory of a git clone.
type repository string

func (repo repository) path(name string) string { return filepath.Join(string(repo), name) }

func (repo repository) git(args ...string) (string, error) {
	out, err := exec.Command("git", append([]string{"-C", string(repo)}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// withoutNameNodes matches the parts that start no NameNode. A new part is assumed to start one.
const withoutNameNodes = `go|mutants-.*|fuzz|sim|outages|worlds.*|systemd|packages-.*|power|judge|earlier|jdk`

// lockNameNodes returns a locked file, or an error if another part with NameNodes is running. NameNodes that compete
// for the CPUs miss their deadlines, even with Java JournalNodes.
func (repo repository) lockNameNodes() (*os.File, error) {
	lock, err := os.Create(repo.path(logDir + "/namenodes.lock"))
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errors.New("another part with NameNodes is running; try again when it has ended")
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// runPart runs the named part in a fresh clone. Failing tests are reported in the result. An error means that the result
// must not be recorded, for example because the run was interrupted.
func (repo repository) runPart(ctx context.Context, name string, out io.Writer) (r result, err error) {
	if !matches(withoutNameNodes, name) {
		lock, err := repo.lockNameNodes()
		if err != nil {
			return r, err
		}
		defer lock.Close()
	}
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
	// Signal the process group as Ctrl-C would, so that scripts clean up.
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = time.Minute
	err = cmd.Run()
	if exit := new(*exec.ExitError); ctx.Err() != nil || err != nil && !errors.As(err, exit) {
		return r, errors.Join(ctx.Err(), err)
	}
	r.date, r.minutes = began.UTC().Format(time.DateOnly), int(math.Ceil(time.Since(began).Minutes()))
	output, err := os.ReadFile(log.Name())
	r.outcome, r.remarks = parseOutcome(string(output), cmd.ProcessState.Success())
	if err == nil && r.outcome == failed {
		kept, err := repo.saveFailure(began.UTC().Format("20060102T150405")+"-long-"+name, output, repository(dir))
		if fmt.Fprintf(out, "=== the output of %s is kept in %s\n", name, kept); err != nil {
			fmt.Fprintln(out, "=== not all could be kept:", err)
		}
	}
	return r, err
}

// saveFailure saves a failed part's output and the untracked files in its clone, such as a failing fuzz input, where the next
// run does not overwrite them. It returns the new directory, relative to repo.
func (repo repository) saveFailure(name string, output []byte, clone repository) (kept string, err error) {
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

// cloneInto clones HEAD into the empty directory dir and returns the abbreviated commit hash. The clone shares repo's
// .cache directory.
func (repo repository) cloneInto(dir string) (string, error) {
	cache, err := filepath.Abs(repo.path(".cache"))
	if err != nil {
		return "", err
	}
	if _, err := repo.git("clone", "-q", ".", dir); err != nil {
		return "", err
	}
	// Make the clone world-readable, because some tests run as other users.
	if err := errors.Join(os.Chmod(dir, 0o755), os.Symlink(cache, dir+"/.cache")); err != nil {
		return "", err
	}
	return repository(dir).git("rev-parse", "--short=8", "HEAD")
}

// environment returns the environment for a part. It omits the variables that would select fewer tests or another
// binary, and disables the go test result cache.
func environment() []string {
	narrowing := strings.Fields("MAKEFLAGS TESTS CRASH CLASSES CORE MUTANTS FUZZTIME ROUNDS SEED CONTROL GOJN_JOURNALNODE ARCHES BENCH")
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(narrowing, name)
	})
	return append(env, "COMPAT=required", "GOFLAGS="+os.Getenv("GOFLAGS")+" -trimpath -count=1")
}

// These patterns match skipped and failed tests in the output of go test, testreport, the scripts and Hadoop's suites.
var (
	skipLine  = regexp.MustCompile(`(?m)^ *(--- SKIP: \S+|SKIPPED\b.*|testing: warning: no tests to run)`)
	failLine  = regexp.MustCompile(`(?m)^ *(--- FAIL: \S+)`)
	suiteLine = regexp.MustCompile(`(?m)^  (\d+\.[\d.]+ Test[\w#]+)`)
)

// parseOutcome returns the outcome of a part, and the lines of its output that name failed or skipped tests.
func parseOutcome(output string, success bool) (o outcome, remarks []string) {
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
