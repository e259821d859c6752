package compat_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/printer"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

//go:generate go test -run ^TestRulesDocument$ -update .
//go:generate go test -C ../internal/tools ./long -run ^TestRecordIsCurrent$ -update

var update = flag.Bool("update", false, "write rules.md")

const rulesFile = "rules.md"

const rulesIntro = `# What the tests guarantee

<!-- Written by make generate from the comments of the tests and from releaseTable in compat-tests/releases_test.go. -->

Each row is the first sentence of a test's comment. The tests against real Hadoop run on some releases in CI and on more with ` +
	"`make long`" + `.
For those, "all" stands for 2.7.7, 3.4.2 and 3.5.0. [Evidence](../docs/internals/evidence.md) has the last result of each part.
[Testing](../docs/internals/testing.md#what-runs-where) says which samples CI takes, and what happens to a test that cannot run.
`

// TestRulesDocument: rules.md lists the rule of every compatibility and crash test.
func TestRulesDocument(t *testing.T) {
	var b strings.Builder
	b.WriteString(rulesIntro)
	for _, part := range []struct{ title, dir string }{
		{"Against real Hadoop", "."}, {"In containers", "docker"}, {"Earlier versions of gojn", "earlier"},
		{"Power cuts and broken disks", "../crash-tests"}, {"Power cuts on real file systems", "power"},
		{"A whole quorum", "../sim-tests"},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n| rule | test | CI | make long | part |\n| --- | --- | --- | --- | --- |\n", part.title)
		for _, row := range must(rulesIn(part.dir))(t) {
			b.WriteString(row)
		}
	}
	if *update {
		check(t, os.WriteFile(rulesFile, []byte(b.String()), 0o644))
	}
	if text, err := os.ReadFile(rulesFile); err != nil || string(text) != b.String() {
		t.Errorf("%s is not up to date (%v); run make generate", rulesFile, err)
	}
}

// rulesIn returns a Markdown table row for each test in dir.
func rulesIn(dir string) ([]string, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}
	var rows []string
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !strings.HasPrefix(f.Name.Name, "Test") || f.Name.Name == "TestMain" {
				continue
			}
			rule, found := strings.CutPrefix(new(doc.Package).Synopsis(f.Doc.Text()), f.Name.Name+": ")
			if !found {
				return nil, fmt.Errorf("%s: the comment of %s must begin with \"%s: \" and its rule in one sentence", name, f.Name.Name, f.Name.Name)
			}
			ci, long := runsOn(dir, f)
			part, err := partOf(dir, f.Name.Name)
			if err != nil {
				return nil, err
			}
			rows = append(rows, fmt.Sprintf("| %s | `%s` | %s | %s | %s |\n", strings.TrimSuffix(rule, "."), f.Name.Name, ci, long, part))
		}
	}
	return rows, nil
}

// partOf returns the part of make long that runs a test.
func partOf(dir, test string) (string, error) {
	if test == "TestHistories" {
		return "sim", nil
	}
	parts := map[string]string{"docker": "docker", "power": "power", "earlier": "other", "../crash-tests": "go", "../sim-tests": "nights"}
	if part, ok := parts[dir]; ok {
		return part, nil
	}
	out, err := exec.Command("../scripts/long-compat.sh", "--part-of", test).Output()
	if err != nil {
		return "", err
	}
	part := strings.TrimSpace(string(out))
	makefile, err := os.ReadFile("../Makefile")
	if !regexp.MustCompile(`(?m)^LONG_HADOOP .*\b` + part + `\b`).Match(makefile) {
		return "", errors.Join(err, fmt.Errorf("%s is in the part %s, which the Makefile's LONG_HADOOP lacks", test, part))
	}
	return part, nil
}

// runsOn returns the releases on which a test runs in CI and with make long.
func runsOn(dir string, test *ast.FuncDecl) (ci, long string) {
	switch {
	case dir == "docker":
		return "–", "all"
	case dir == "power", test.Name.Name == "TestPlantedFaults":
		return "–", "yes"
	}
	var body strings.Builder
	_ = printer.Fprint(&body, token.NewFileSet(), test.Body) // A strings.Builder does not fail.
	if m := regexp.MustCompile(`releases\{(?:CI: "(.*?)", )?Long: "(.*?)"\}`).FindStringSubmatch(body.String()); m != nil {
		return strings.ReplaceAll(cmp.Or(m[1], "–"), " ", ", "), strings.ReplaceAll(m[2], " ", ", ")
	}
	if strings.Contains(body.String(), "onlyLong(t)") {
		return "–", "yes"
	}
	return "yes", "yes"
}
