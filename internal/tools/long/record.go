package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

const (
	recordFile = "docs/internals/evidence.md"
	// pendingFile contains the results that are not in recordFile yet, in the same format.
	pendingFile = logDir + "/pending.md"
	staleMark   = " (stale)"
)

// A part is a long-* target of the Makefile. Its name omits the "long-" prefix.
type part struct{ name, description string }

type outcome string

const (
	passed     outcome = "passed"
	incomplete outcome = "incomplete" // no test failed, but at least one was skipped
	failed     outcome = "failed"
)

// A result describes the most recent run of a part.
type result struct {
	outcome      outcome
	commit, date string
	minutes      int
	stale        bool     // a change that can affect the part was committed before the page was written
	remarks      []string // the tests that failed or were skipped
}

// results maps part names to their results.
type results map[string]result

var (
	targetLine = regexp.MustCompile(`(?m)^long-([\w.-]+):.*## (.+)$`)
	resultLine = regexp.MustCompile(`(?m)^\| ([\w.-]+) \|.*\| (\w+)( \(stale\))? \| ([0-9a-f]+) \| ([\d-]+) \| (\d+) \|$`)
	remarkLine = regexp.MustCompile("(?m)^- ([\\w.-]+): `(.+)`$")
)

func (repo repository) parts() ([]part, error) {
	text, err := os.ReadFile(repo.path("Makefile"))
	var all []part
	for _, m := range targetLine.FindAllStringSubmatch(string(text), -1) {
		all = append(all, part{m[1], m[2]})
	}
	return all, err
}

// withResults calls use with the pending results, and with the latest result of every part. It locks logDir meanwhile,
// because other runs may add results concurrently.
func (repo repository) withResults(use func(pending, latest results) error) error {
	if err := os.MkdirAll(repo.path(logDir), 0o755); err != nil {
		return err
	}
	lock, err := os.Open(repo.path(logDir))
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	latest, errRecord := repo.readResults(recordFile)
	pending, errPending := repo.readResults(pendingFile)
	if err := errors.Join(errRecord, errPending); err != nil {
		return err
	}
	maps.Copy(latest, pending)
	return use(pending, latest)
}

// addResults adds newer to the pending results, and returns the latest result of every part.
func (repo repository) addResults(newer results) (all results, err error) {
	err = repo.withResults(func(pending, latest results) error {
		maps.Copy(pending, newer)
		maps.Copy(latest, newer)
		all = latest
		return repo.writeResults(pendingFile, pending)
	})
	return all, err
}

// writeEvidence moves the pending results into evidence.md, and marks the results that are stale at HEAD.
func (repo repository) writeEvidence() error {
	return repo.withResults(func(_, latest results) error {
		for name, r := range latest {
			r.stale = repo.isStale(name, r.commit)
			latest[name] = r
		}
		if err := repo.writeResults(recordFile, latest); err != nil {
			return err
		}
		return repo.writeResults(pendingFile, nil)
	})
}

// readResults returns the results in the file, which need not exist.
func (repo repository) readResults(file string) (results, error) {
	text, err := os.ReadFile(repo.path(file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return parseRecord(string(text)), nil
}

func (repo repository) writeResults(file string, all results) error {
	parts, err := repo.parts()
	if err != nil {
		return err
	}
	name := repo.path(file)
	if err := os.WriteFile(name+".new", []byte(formatRecord(parts, all)), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

func parseRecord(text string) results {
	all := results{}
	for _, m := range resultLine.FindAllStringSubmatch(text, -1) {
		minutes, _ := strconv.Atoi(m[6]) // resultLine matches only digits here
		all[m[1]] = result{outcome: outcome(m[2]), stale: m[3] != "", commit: m[4], date: m[5], minutes: minutes}
	}
	for _, m := range remarkLine.FindAllStringSubmatch(text, -1) {
		if r, ok := all[m[1]]; ok {
			r.remarks = append(r.remarks, m[2])
			all[m[1]] = r
		}
	}
	return all
}

const intro = `# Evidence

<!-- Written by make evidence. -->

This page has the last result of each part of the [long tests](testing.md#the-long-tests). A part in which a test was skipped is
incomplete. A result is stale if a change that can affect the part was committed after the run and before this page.
[The index of the tests](../../compat-tests/rules.md) says which test is in which part. The minutes are wall-clock time, and several parts
often ran at once.

`

// formatRecord returns the contents of evidence.md. It omits the results of parts that no longer exist.
func formatRecord(parts []part, all results) string {
	var rows, remarks strings.Builder
	good := 0
	for _, p := range parts {
		r, ok := all[p.name]
		if !ok {
			fmt.Fprintf(&rows, "| %s | %s | not run | | | |\n", p.name, p.description)
			continue
		}
		verdict := string(r.outcome)
		if r.stale {
			verdict += staleMark
		}
		fmt.Fprintf(&rows, "| %s | %s | %s | %s | %s | %d |\n", p.name, p.description, verdict, r.commit, r.date, r.minutes)
		for _, remark := range r.remarks {
			fmt.Fprintf(&remarks, "- %s: `%s`\n", p.name, remark)
		}
		if r.outcome == passed && !r.stale {
			good++
		}
	}
	text := fmt.Sprintf("%s**%d of %d parts have passed and are not stale.**\n\n| part | what it runs | result | commit | date | minutes |\n"+
		"| --- | --- | --- | --- | --- | ---: |\n%s", intro, good, len(parts), &rows)
	if remarks.Len() > 0 {
		text += "\n## Tests that failed or were skipped\n\n" + remarks.String()
	}
	return text
}
