// Command mutants runs mutation tests on gojn's safety-critical packages. A mutant replaces one operator or, in the
// core and the access control packages, removes one statement. Each mutant must either be killed by a failing test or
// be listed in equivalent.txt with a reason.
//
//	go run -C internal/tools ./mutants
//
// It needs root.
//
// Typical mutation testers recompile a package and run all its tests for each mutant, which would take days. This
// command compiles all mutants into each test binary, and runs only the tests that reach the mutated statement, fastest
// first. It does not modify any source file.
//
// While writing tests for surviving mutants, use -resume, -only, and -tests or -within to shorten the run.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	listFile   = "internal/tools/mutants/equivalent.txt"
	exemptFile = "internal/tools/mutants/exempt.txt"
	recordFile = ".cache/mutants.json"
)

var (
	only       = flag.String("only", "", "run only the mutants whose names match this `regexp`")
	since      = flag.String("since", "", "run only the mutants of the files that have changed since this `commit`")
	onlyTests  = flag.String("tests", "", "run only the tests whose names match this `regexp`, so that more mutants may be left")
	maxTestCPU = flag.Duration("within", 0, "run only the tests that need at most this CPU `time`, so that more mutants may be left")
	resume     = flag.Bool("resume", false, "believe the last run: try only the mutants that it has left or not reached")
	workers    = flag.Int("p", 2*runtime.NumCPU(), "the number of tests that run at a time; many mostly wait")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run() error {
	began := time.Now()
	chosen, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	tests, err := regexp.Compile(*onlyTests)
	if err != nil {
		return err
	}
	if err := os.Chdir("../.."); err != nil {
		return err
	}
	all, listed, err := findAll()
	if err != nil {
		return err
	}
	changed, err := changedFiles(*since)
	if err != nil {
		return err
	}
	tmp, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	rec, err := loadRecord()
	if err != nil {
		return err
	}

	for _, m := range all {
		if last := rec.Outcomes[m.name]; chosen.MatchString(m.name) && changed(m.file.path) {
			m.outcome, m.killer = pending, rec.Killers[m.name]
			if last == killed && !m.listed || last == survived && m.listed {
				m.outcome = last
			}
		}
		if rec.Outcomes[m.name] == invalid {
			m.outcome = invalid
		}
	}
	if err := runMutants(all, tests, tmp, rec); err != nil {
		return err
	}
	err = report(os.Stdout, all, listed)
	fmt.Printf("It took %v.\n", time.Since(began).Round(time.Second))
	return err
}

// changedFiles returns a function that reports whether a file differs from the given commit. Without a commit, every file does.
func changedFiles(commit string) (func(file string) bool, error) {
	if commit == "" {
		return func(string) bool { return true }, nil
	}
	git := exec.Command("git", "diff", "--name-only", "--no-renames", commit, "--")
	git.Stderr = os.Stderr
	out, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("listing the files that have changed since %s: %w", commit, err)
	}
	files := strings.Fields(string(out))
	return func(file string) bool { return slices.Contains(files, file) }, nil
}

func readList(file string) (map[string]bool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parseList(file, string(text))
}

// parseList parses equivalent.txt or exempt.txt and returns the set of names in it. Each paragraph must begin with a
// comment that gives the reason for its entries.
func parseList(file, text string) (map[string]bool, error) {
	listed, explained := map[string]bool{}, false
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
			explained = line != ""
		case !explained:
			return nil, fmt.Errorf("%s has no reason for %s", file, line)
		default:
			listed[line] = true
		}
	}
	return listed, nil
}

// report prints the unlisted surviving mutants, the stale entries of equivalent.txt, and the totals for each package.
// It returns an error if there are any such mutants or entries.
func report(w io.Writer, all []*mutant, listed map[string]bool) error {
	gone, wrong := maps.Clone(listed), 0
	complain := func(format string, args ...any) {
		wrong++
		fmt.Fprintf(w, format+"\n", args...)
	}
	type counts struct{ all, notRun, invalid, killed, equivalent, left int }
	var dirs []string
	byDir := map[string]*counts{}
	for _, m := range all {
		delete(gone, m.name)
		c := byDir[m.part.dir]
		if c == nil {
			c = &counts{}
			byDir[m.part.dir], dirs = c, append(dirs, m.part.dir)
		}
		c.all++
		switch {
		case m.outcome == notRun:
			c.notRun++
		case m.outcome == invalid:
			c.invalid++
		case m.outcome == killed:
			c.killed++
		case m.listed:
			c.equivalent++
		default:
			c.left++
			complain("left, in line %d: %s", m.line, m.name)
		}
		if m.listed && (m.outcome == killed || m.outcome == invalid) {
			complain("listed as equivalent, but %s: %s", m.outcome, m.name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(gone)) {
		complain("listed as equivalent, but there is no such mutant: %s", name)
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "package\tmutants\tnot run\tdo not compile\tkilled\tequivalent\tleft")
	for _, dir := range dirs {
		c := byDir[dir]
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%d\t%d\n", dir, c.all, c.notRun, c.invalid, c.killed, c.equivalent, c.left)
	}
	if err := table.Flush(); err != nil || wrong == 0 {
		return err
	}
	return fmt.Errorf("%d need a test or a change of %s", wrong, listFile)
}

// A record is the state that is saved between runs, mainly for -resume.
type record struct {
	Outcomes map[string]outcome
	// Killers maps each mutant to the test that killed it, so that an outcome can be verified by hand. Every run tries
	// that test first, even without -resume.
	Killers map[string]string
}

func loadRecord() (*record, error) {
	rec := &record{Outcomes: map[string]outcome{}, Killers: map[string]string{}}
	data, err := os.ReadFile(recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return rec, nil
	}
	if err != nil {
		return nil, err
	}
	if err = json.Unmarshal(data, rec); !*resume {
		clear(rec.Outcomes)
	}
	return rec, err
}

func (r *record) save() error {
	data, err := json.Marshal(r)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(recordFile), 0o755)
	}
	tmp := fmt.Sprint(recordFile, ".", os.Getpid()) // Another run may save at the same time.
	if err == nil {
		err = os.WriteFile(tmp, data, 0o644)
	}
	if err != nil {
		return err
	}
	return os.Rename(tmp, recordFile)
}
