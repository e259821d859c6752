package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

const rules = `package rules

type limit int

func (l limit) allows(_ string, n ...int) bool { return len(n) < int(l) }

func name(s string) string { return s + "!" }

func either(a, b, c bool) bool { return a || b || c }

func untested(n int) bool { return n == 0 }

const most = 2 + 1

func save(closed, full bool, write, sync func() error) error {
	n := 0
	if closed { // a comment
		return nil
	}
	if full {
		return nil
	}
	switch {
	case write == nil:
		n = 1
	default:
		defer write()
	}
	_ = n
	return sync()
}
`

const rulesTest = `package rules

import "testing"

func TestRules(t *testing.T) {
	if !limit(2).allows("", 1) || name("a") != "a!" || !either(true, false, false) {
		t.Fail()
	}
}

func TestSave(t *testing.T) {
	calls := 0
	call := func() error { calls++; return nil }
	save(true, false, call, call)
	if save(false, false, call, call); calls != most-1 {
		t.Fail()
	}
}
`

// TestOutcomes: a mutant is killed only if it makes a test fail. A mutant that no test reaches or detects survives.
func TestOutcomes(t *testing.T) {
	requireConfinement(t)
	t.Chdir(t.TempDir())
	if err := os.Mkdir("rules", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"go.mod": "module m\n\ngo 1.27\n", "rules/rules.go": rules, "rules/rules_test.go": rulesTest} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	all, err := mutantsOf(part{dir: "rules", testedIn: []string{"rules"}, statements: true}, "rules/rules.go", rules)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all {
		m.outcome = pending
	}
	rec, _ := loadRecord() // without -resume it is empty
	if err := runMutants(all, regexp.MustCompile(""), t.TempDir(), rec); err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, m := range all {
		fmt.Fprintf(&got, "%s: %s\n", m.name, m.outcome)
	}
	const want = `rules/rules.go limit.allows: len(n) {< to <=} int(l): survived
rules/rules.go limit.allows: len(n) {< to >=} int(l): killed
rules/rules.go name: s {+ to -} "!": does not compile
rules/rules.go either: a {|| to &&} b: killed
rules/rules.go either: a || b {|| to &&} c: killed
rules/rules.go untested: n {== to !=} 0: survived
rules/rules.go: 2 {+ to -} 1: killed
rules/rules.go save: {without} if closed: killed
rules/rules.go save: {without} if full: survived
rules/rules.go save: write {== to !=} nil: killed
rules/rules.go save: {without} n = 1: survived
rules/rules.go save: {without} defer write(): killed
rules/rules.go save: {without} _ = n: survived
rules/rules.go save: {without} return sync(): killed
`
	if got.String() != want {
		t.Errorf("%swant\n%s", &got, want)
	}
}

// TestReport: equivalent.txt must list each surviving mutant with a reason, and nothing else.
func TestReport(t *testing.T) {
	for _, c := range []struct {
		outcome
		list, want string
	}{
		{killed, "", ""},
		{survived, "# why\nm\n", ""},
		{notRun, "# why\nm\n", ""},
		{survived, "", "left, in line 7: m"},
		{survived, "# why\n\nm\n", "has no reason for m"},
		{killed, "# why\nm\n", "but killed: m"},
		{killed, "# why\nother\n", "no such mutant: other"},
	} {
		var out strings.Builder
		listed, err := parseList(listFile, c.list)
		if err == nil {
			err = report(&out, []*mutant{{name: "m", line: 7, outcome: c.outcome, listed: listed["m"]}}, listed)
		}
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(&out, err), c.want) {
			t.Errorf("%+v: %v\n%s", c, err, &out)
		}
	}
}

// TestListsAreCurrent: each file under roots is either mutated or exempt, and equivalent.txt and exempt.txt name only
// mutants and files that exist.
func TestListsAreCurrent(t *testing.T) {
	t.Chdir("../../..")
	all, listed, err := findAll()
	var out strings.Builder
	if err == nil {
		err = report(&out, all, listed)
	}
	if err != nil {
		t.Errorf("%v\n%s", err, &out)
	}
}
