package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

// slowThreshold is the CPU time at or above which a test is considered slow.
const slowThreshold = 250 * time.Millisecond

// omittedTests matches the tests that mount file systems, which a mutant that crashed them would leave behind, and the test whose browser
// does not start in confinement.
var omittedTests = regexp.MustCompile(`^(TestBlockDeviceThatRefusesWrites|TestPromisesOnFullFileSystems|TestPage_Browser)$`)

// A test identifies a test function and holds its measurements from a run without a mutant.
type test struct {
	Dir, Name string
	CPU       time.Duration
	Reaches   []uint32 // the sorted IDs of the mutants that the test reaches
}

func (t test) String() string { return t.Dir + " " + t.Name }

// runMutants determines the outcome of each pending mutant, using the tests that match names, and saves the outcomes in rec.
func runMutants(all []*mutant, names *regexp.Regexp, tmp string, rec *record) error {
	todo := slices.DeleteFunc(slices.Clone(all), func(m *mutant) bool { return m.outcome != pending })
	var tested []string
	for _, m := range todo {
		tested = append(tested, m.part.testedIn...)
	}
	tested = slices.Compact(slices.Sorted(slices.Values(tested)))
	if err := buildAll(tested, all, tmp); err != nil {
		return err
	}
	tests, err := measure(tested, names, tmp)
	if err != nil {
		return err
	}
	fmt.Printf("Trying %d mutants with %d tests.\n", len(todo), len(tests))
	var mu sync.Mutex
	var failure error
	var saved time.Time
	var running sync.WaitGroup
	queue := make(chan *mutant)
	for range max(1, *workers) {
		running.Go(func() {
			tests := slices.Clone(tests)
			for m := range queue {
				var err error
				if m.outcome == pending {
					m.outcome, err = m.runTests(tests, tmp)
				}
				mu.Lock()
				rec.Outcomes[m.name], rec.Killers[m.name] = m.outcome, m.killer
				if failure = cmp.Or(failure, err); time.Since(saved) > 10*time.Second {
					failure, saved = cmp.Or(failure, rec.save()), time.Now()
				}
				mu.Unlock()
			}
		})
	}
	for _, m := range todo {
		queue <- m
	}
	close(queue)
	running.Wait()
	return cmp.Or(failure, rec.save())
}

// measure runs the matching tests of the tested packages without a mutant, and returns them in order of increasing CPU
// time.
func measure(tested []string, names *regexp.Regexp, bin string) ([]test, error) {
	var tests []test
	for _, dir := range tested {
		listed, err := exec.Command(testBinary(bin, dir), "-test.list", "^(Test|Fuzz|Example)").Output()
		if err != nil {
			return nil, fmt.Errorf("listing the tests of %s: %w", dir, err)
		}
		for name := range strings.FieldsSeq(string(listed)) {
			if omittedTests.MatchString(name) || !names.MatchString(name) {
				continue
			}
			tests = append(tests, test{Dir: dir, Name: name, CPU: time.Minute})
		}
	}
	var measuring errgroup.Group
	measuring.SetLimit(max(1, *workers))
	for i := range tests {
		measuring.Go(func() error { return tests[i].measure(bin) })
	}
	if err := measuring.Wait(); err != nil {
		return nil, err
	}
	slices.SortFunc(tests, func(a, b test) int { return cmp.Compare(a.CPU, b.CPU) })
	return tests, nil
}

func (t *test) measure(bin string) (err error) {
	file := testBinary(bin, t.Dir) + "." + t.Name
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		return err
	}
	if t.CPU, err = t.run(bin, "MUTANTS_REACHED="+file, file); err != nil {
		return fmt.Errorf("%s fails without a mutant: %w", t, err)
	}
	reached, err := os.ReadFile(file)
	for line := range strings.FieldsSeq(string(reached)) {
		id, _ := strconv.ParseUint(line, 10, 32) // the file contains only numbers
		t.Reaches = append(t.Reaches, uint32(id))
	}
	slices.Sort(t.Reaches)
	return err
}

// runTests runs tests with m active until one of them fails twice in a row or times out. If that test is fast, runTests moves it
// to the front of tests, because the next mutant is probably in nearby code.
func (m *mutant) runTests(tests []test, bin string) (outcome, error) {
	// A mutant outside a function cannot be switched at run time, so it needs its own binaries.
	if m.fn == nil {
		var err error
		if bin, err = os.MkdirTemp(bin, ""); err != nil {
			return pending, err
		}
		defer func() { _ = os.RemoveAll(bin) }()
	}
	for _, t := range m.selectTests(tests) {
		if _, err := os.Stat(testBinary(bin, t.Dir)); err != nil && m.fn == nil {
			out, err := build(t.Dir, map[string]string{m.file.path: m.mutated(m.file.syntax.FileStart, m.file.syntax.FileEnd)}, bin)
			if err != nil && strings.Contains(out, ".go:") {
				return invalid, nil
			}
			if err != nil {
				return pending, fmt.Errorf("building %s: %w\n%s", m.name, err, out)
			}
		}
		_, err := t.run(bin, "MUTANT="+m.name)
		if err != nil && !errors.Is(err, errTimedOut) {
			_, err = t.run(bin, "MUTANT="+m.name)
		}
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			if m.killer = t.String(); t.CPU < slowThreshold {
				moveToFront(tests, m.killer)
			}
			return killed, nil
		}
		if err != nil {
			return pending, err
		}
	}
	m.killer = ""
	return survived, nil
}

// selectTests returns the tests that might detect m, starting with the test that killed m in an earlier run. It omits slow
// tests if m is listed as equivalent.
func (m *mutant) selectTests(tests []test) []test {
	id := m.id()
	tests = slices.DeleteFunc(slices.Clone(tests), func(t test) bool {
		_, reaches := slices.BinarySearch(t.Reaches, id)
		return !slices.Contains(m.part.testedIn, t.Dir) || m.fn != nil && !reaches || t.CPU >= slowThreshold && m.listed || *maxTestCPU > 0 && t.CPU > *maxTestCPU
	})
	if m.fn == nil { // Group the tests by package, because each package needs another build.
		slices.SortStableFunc(tests, func(a, b test) int {
			return slices.Index(m.part.testedIn, a.Dir) - slices.Index(m.part.testedIn, b.Dir)
		})
	}
	moveToFront(tests, m.killer)
	return tests
}

func moveToFront(tests []test, name string) {
	if i := slices.IndexFunc(tests, func(t test) bool { return t.String() == name }); i > 0 {
		t := tests[i]
		copy(tests[1:i+1], tests)
		tests[0] = t
	}
}

// limits bounds the memory of a test at 4 GB and each of its files at 2 GB.
const limits = "ulimit -d 4000000 && ulimit -f 4000000 && "

var errTimedOut = errors.New("it does not end")

// run runs the test in a separate process and returns its CPU time. A CPU time limit, which is independent of the
// machine's load, stops infinite loops. A much longer wall-clock timeout stops tests that block. The test
// can change only its temporary directory and the given paths.
func (t test) run(bin, env string, writable ...string) (time.Duration, error) {
	tmp, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	if err := os.Chmod(tmp, 0o755); err != nil { // Some tests switch to another user.
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute+100*t.CPU)
	defer cancel()
	limit := (2*time.Second + 10*t.CPU).Round(time.Second)
	cmd := exec.CommandContext(ctx, "sh", "-c", fmt.Sprintf(limits+`ulimit -t %d && exec "$@"`, limit/time.Second), "sh",
		testBinary(bin, t.Dir), "-test.short", "-test.failfast", "-test.run", "^"+t.Name+"$")
	cmd.Dir, cmd.Env, cmd.WaitDelay = t.Dir, append(os.Environ(), env, "TMPDIR="+tmp, "GOMAXPROCS=1"), time.Second
	out, err := runConfined(cmd, append(writable, tmp))
	if cmd.ProcessState == nil {
		return 0, err
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 0, fmt.Errorf("%w: %w", errTimedOut, err)
	}
	if err != nil {
		return 0, fmt.Errorf("%w\n%s", err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

func testBinary(bin, dir string) string {
	return filepath.Join(bin, strings.ReplaceAll(dir, "/", "-")+".test")
}
