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
	"strings"
	"sync"
	"syscall"
	"time"
)

// slow is the CPU time from which a test is slow.
const slow = 250 * time.Millisecond

// mounts matches the tests that mount file systems, which would stay mounted if a mutant ended them.
var mounts = regexp.MustCompile(`^(TestBlockDeviceThatRefusesWrites|TestPromisesOnFullFileSystems)$`)

// test is a test function, and what it does without a mutant.
type test struct {
	Dir, Name string
	CPU       time.Duration
	Calls     []string
}

// try gives each mutant of todo its outcome.
func try(p part, all, todo []*mutant, tmp string, rec *record) error {
	if err := buildAll(p, all, todo, tmp); err != nil {
		return err
	}
	tests, err := measure(p, tmp, rec)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	var failure error
	var running sync.WaitGroup
	queue := make(chan *mutant)
	for range max(1, *workers) {
		running.Go(func() {
			tests := slices.Clone(tests)
			for m := range queue {
				var err error
				if m.outcome == pending {
					m.outcome, err = m.try(tests, tmp)
				}
				mu.Lock()
				rec.Outcomes[m.name], rec.Killers[m.name] = m.outcome, m.killer
				failure = cmp.Or(failure, err, rec.save())
				mu.Unlock()
			}
		})
	}
	for _, m := range todo {
		queue <- m
	}
	close(queue)
	running.Wait()
	return failure
}

// measure runs each test of a part without a mutant, and returns them, the cheapest first.
func measure(p part, bin string, rec *record) ([]test, error) {
	var tests []test
	calls := filepath.Join(bin, "calls")
	for _, dir := range p.testedIn {
		names, err := exec.Command(testBinary(bin, dir), "-test.list", "^(Test|Fuzz|Example)").Output()
		if err != nil {
			return nil, fmt.Errorf("listing the tests of %s: %w", dir, err)
		}
		for _, name := range slices.DeleteFunc(strings.Fields(string(names)), mounts.MatchString) {
			t, known := rec.Slow[dir+" "+name]
			if !known {
				if err := os.WriteFile(calls, nil, 0o644); err != nil {
					return nil, err
				}
				t = test{Dir: dir, Name: name, CPU: time.Minute}
				if t.CPU, err = t.run(bin, "MUTANT_CALLS="+calls); err != nil {
					return nil, fmt.Errorf("%s of %s fails without a mutant: %w", name, dir, err)
				}
				called, err := os.ReadFile(calls)
				if err != nil {
					return nil, err
				}
				if t.Calls = strings.Split(string(called), "\n"); t.CPU >= slow {
					rec.Slow[dir+" "+name] = t
				}
			}
			tests = append(tests, t)
		}
	}
	slices.SortFunc(tests, func(a, b test) int { return cmp.Compare(a.CPU, b.CPU) })
	return tests, nil
}

// try runs tests until one fails twice in a row. A mutant that is listed as equivalent gets only the quick ones.
// A quick test that kills moves to the front, as the next mutant is close to this one.
func (m *mutant) try(tests []test, bin string) (outcome, error) {
	if m.fn == nil { // a constant cannot be switched, so it needs binaries of its own
		var err error
		if bin, err = os.MkdirTemp(bin, ""); err != nil {
			return pending, err
		}
		defer func() { _ = os.RemoveAll(bin) }()
		out, err := build(m.part, map[string]string{m.file.path: m.mutated(m.file.syntax.FileStart, m.file.syntax.FileEnd)}, bin)
		if err != nil && strings.Contains(out, ".go:") {
			return invalid, nil
		}
		if err != nil {
			return pending, fmt.Errorf("building %s: %w\n%s", m.name, err, out)
		}
	}
	for i, t := range tests {
		if t.CPU >= slow && (*quick || m.listed) || m.fn != nil && !slices.Contains(t.Calls, m.file.function(m.fn)) {
			continue
		}
		_, err := t.run(bin, "MUTANT="+m.name)
		if err != nil && !errors.Is(err, errEndless) {
			_, err = t.run(bin, "MUTANT="+m.name)
		}
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			if t.CPU < slow {
				copy(tests[1:i+1], tests)
				tests[0] = t
			}
			m.killer = t.Name
			return killed, nil
		}
		if err != nil {
			return pending, err
		}
	}
	return survived, nil
}

var errEndless = errors.New("it does not end")

// run runs the test in a process of its own, and returns its CPU time. A loop is ended by a limit on that time, which a busy machine
// does not change, and a wait by a far higher one on the clock.
func (t test) run(bin, env string) (time.Duration, error) {
	tmp, err := os.MkdirTemp(bin, "")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute+100*t.CPU)
	defer cancel()
	limit := (2*time.Second + 10*t.CPU).Round(time.Second)
	cmd := exec.CommandContext(ctx, "sh", "-c", fmt.Sprintf(`ulimit -t %d && ulimit -d 4000000 && exec "$@"`, limit/time.Second), "sh",
		testBinary(bin, t.Dir), "-test.short", "-test.failfast", "-test.run", "^"+t.Name+"$")
	cmd.Dir, cmd.Env, cmd.WaitDelay = t.Dir, append(os.Environ(), env, "TMPDIR="+tmp, "GOMAXPROCS=1"), time.Second
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return 0, err
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 0, fmt.Errorf("%w: %w", errEndless, err)
	}
	if err != nil {
		return 0, fmt.Errorf("%w\n%s", err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

func testBinary(bin, dir string) string {
	return filepath.Join(bin, strings.ReplaceAll(dir, "/", "-")+".test")
}
