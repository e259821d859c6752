// Command mutants shows that the tests notice small changes of the rules. The mutation tester gremlins chooses the mutants, each of
// which has one other operator. A mutant must make a test fail, or be listed in equivalent.txt with the reason why none can.
//
//	go run -C internal/tools ./mutants -gremlins github.com/go-gremlins/gremlins/cmd/gremlins@VERSION
//
// Gremlins itself would compile a package and run all its tests for each mutant, which takes hours. This command compiles all mutants
// into one binary, and runs only the tests that call the mutant's function, the cheapest first. It changes no file of the repository.
//
// While writing tests for the survivors, use -resume, -quick and -only.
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
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// part is a package with rules.
type part struct {
	dir string
	// files are those that decide something of docs/internals/durability.md; nil means all.
	files []string
	// testedIn are the packages whose tests count.
	testedIn []string
}

const (
	quorum, fsck     = "internal/cluster/quorum", "internal/admin/fsck"
	journal, storage = "internal/core/journal", "internal/core/storage"
	fetch, putin     = "internal/addition/fetch", "internal/addition/putin"
	stopped          = "internal/addition/stopped"
	// additions and whole have the tests of a directory and of a journal with all additions.
	additions, whole = "internal/addition", "jnserver/journal"
)

var parts = []part{
	{dir: quorum, testedIn: []string{quorum}},
	{dir: "internal/cluster/copyset", testedIn: []string{whole}},
	{dir: journal, testedIn: []string{journal, whole}, files: strings.Fields(`access await edits epochs manifest missing read recovery
		prepare recoverydownload segments trust verify vote write`)},
	{dir: storage, testedIn: []string{storage, journal, fetch, putin, additions, whole}, files: strings.Fields(`alter draft durable epochs
		paxos prepared recoverydownload rewrite segmentwriter supersede vote`)},
	{dir: fetch, testedIn: []string{fetch, stopped, additions, whole}, files: strings.Fields(`gaps plan replacement`)},
	{dir: putin, testedIn: []string{putin, additions, whole, fsck}, files: strings.Fields(`rule vote watcher`)},
	{dir: "internal/addition/repair", testedIn: []string{whole}},
	{dir: fsck, testedIn: []string{fsck}, files: strings.Fields(`plan planhistory plansegments planversion`)},
}

const (
	listFile   = "internal/tools/mutants/equivalent.txt"
	recordFile = ".cache/mutants.json"
)

var (
	gremlins = flag.String("gremlins", "", "the `package@version` of gremlins")
	only     = flag.String("only", "", "run only the mutants whose names match this `regexp`")
	resume   = flag.Bool("resume", false, "believe the last run: try only the mutants that it has left or not reached")
	quick    = flag.Bool("quick", false, "leave out the slow tests, so that more mutants may be left")
	workers  = flag.Int("p", runtime.NumCPU(), "the number of mutants that run at a time")
)

func main() {
	if flag.Parse(); *gremlins == "" {
		flag.Usage()
		os.Exit(2)
	}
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
	if err := os.Chdir("../.."); err != nil {
		return err
	}
	text, err := os.ReadFile(listFile)
	if err != nil {
		return err
	}
	listed, err := parseList(string(text))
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

	var all []*mutant
	for _, p := range parts {
		mutants, err := find(p, tmp)
		if err != nil {
			return err
		}
		for _, m := range mutants {
			m.listed = listed[m.name]
			if last := rec.Outcomes[m.name]; chosen.MatchString(m.name) {
				m.outcome = pending
				if last == killed && !m.listed || last == survived && m.listed || last == invalid {
					m.outcome = last
				}
			}
		}
		all = append(all, mutants...)
	}
	for _, p := range parts {
		todo := slices.DeleteFunc(slices.Clone(all), func(m *mutant) bool { return m.part.dir != p.dir || m.outcome != pending })
		if len(todo) == 0 {
			continue
		}
		fmt.Printf("%s: %d mutants\n", p.dir, len(todo))
		if err := try(p, all, todo, tmp, rec); err != nil {
			return err
		}
	}
	err = report(os.Stdout, all, listed)
	fmt.Printf("It took %v.\n", time.Since(began).Round(time.Second))
	return err
}

// parseList returns the names in the list of equivalent mutants. Each paragraph there is a reason, as a comment, and its mutants.
func parseList(text string) (map[string]bool, error) {
	listed, explained := map[string]bool{}, false
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
			explained = line != ""
		case !explained:
			return nil, fmt.Errorf("%s has no reason for %s", listFile, line)
		default:
			listed[line] = true
		}
	}
	return listed, nil
}

// report prints what is wrong and the counts. It returns an error if anything is wrong.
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
	return fmt.Errorf("%d need a test, the removal of dead code, or a change of %s", wrong, listFile)
}

// record is what -resume takes from the last run.
type record struct {
	Outcomes map[string]outcome
	// Killers are the tests that have failed, for whoever doubts an outcome.
	Killers map[string]string
	// Slow are the slow tests by package and name. The others are measured again, as they may have changed.
	Slow map[string]test
}

func loadRecord() (*record, error) {
	rec := &record{Outcomes: map[string]outcome{}, Killers: map[string]string{}, Slow: map[string]test{}}
	data, err := os.ReadFile(recordFile)
	if !*resume || errors.Is(err, fs.ErrNotExist) {
		return rec, nil
	}
	if err != nil {
		return nil, err
	}
	return rec, json.Unmarshal(data, rec)
}

func (r *record) save() error {
	data, err := json.Marshal(r)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(recordFile), 0o755)
	}
	if err == nil {
		err = os.WriteFile(recordFile+".tmp", data, 0o644)
	}
	if err != nil {
		return err
	}
	return os.Rename(recordFile+".tmp", recordFile)
}
