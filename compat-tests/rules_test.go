package compat_test

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/errtest"
)

//go:generate go test -run ^TestRulesDocument$ -update .
//go:generate go test -C ../internal/tools ./long -run ^TestRecordIsCurrent$ -update

var update = flag.Bool("update", false, "write rules.md")

const rulesFile = "rules.md"

const rulesIntro = `# What the tests guarantee

<!-- Written by make generate from the comments and the first lines of the tests. -->

Each row is the first sentence of a test's comment. The tests against real Hadoop run on some releases in CI and on more with ` +
	"`make long`" + `.
For those, "all" stands for 2.7.7, 3.4.2 and 3.5.0. [Evidence](../docs/internals/evidence.md) has the last result of each part.
[Testing](../docs/internals/testing.md#what-runs-where) says which samples CI takes, and what happens to a test that cannot run.
`

// exceptions has the columns "CI" and "make long" for the tests and directories that do not use package harness.
var exceptions = map[string][2]string{
	"TestCommands":               {"the last release", "all"},
	"TestCommands_DuringUpgrade": {"–", "the last release"},
	"TestUpgradeAndBack":         {"the first release", "all"},
	"TestPlantedFaults":          {"–", "yes"},
	"docker":                     {"–", "all"},
	"power":                      {"–", "yes"},
}

// TestRulesDocument: rules.md lists the rule of every compatibility and crash test, and make long runs every topic.
func TestRulesDocument(t *testing.T) {
	var b strings.Builder
	b.WriteString(rulesIntro)
	section := func(dir, parts string) {
		fmt.Fprintf(&b, "\n## %s\n\nRun by `make %s`.\n\n| rule | test | CI | make long |\n| --- | --- | --- | --- |\n", filepath.Base(dir), parts)
		for _, file := range must(filepath.Glob(dir + "/*_test.go"))(t) {
			b.WriteString(rulesIn(t, file))
		}
	}
	makefile := string(must(os.ReadFile("../Makefile"))(t))
	for _, entry := range must(os.ReadDir("."))(t) {
		switch dir := entry.Name(); {
		case !entry.IsDir(), slices.Contains(strings.Fields("internal hadoop bench demo fetch suites jdk judge"), dir):
		case strings.Contains(makefile, "\nlong-"+dir+":"):
			section(dir, "long-"+dir)
		default:
			t.Errorf("the Makefile has no target long-%s", dir)
		}
	}
	section("../crash-tests", "long-go")
	section("../sim-tests", "long-sim long-outages")
	if *update {
		check(t, os.WriteFile(rulesFile, []byte(b.String()), 0o644))
	}
	if text, err := os.ReadFile(rulesFile); err != nil || string(text) != b.String() {
		t.Errorf("%s is not up to date (%v); run make generate", rulesFile, err)
	}
}

// rulesIn returns a Markdown table row for each test in a file.
func rulesIn(t *testing.T, name string) (rows string) {
	source := must(os.ReadFile(name))(t)
	file := must(parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution))(t)
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || !strings.HasPrefix(f.Name.Name, "Test") || f.Name.Name == "TestMain" {
			continue
		}
		test := f.Name.Name
		rule, found := strings.CutPrefix(new(doc.Package).Synopsis(f.Doc.Text()), test+": ")
		if !found {
			t.Errorf(`%s: the comment of %s must begin with "%[2]s: " and its rule in one sentence`, name, test)
		}
		body := string(source[f.Pos()-file.FileStart : f.End()-file.FileStart])
		columns := cmp.Or(exceptions[test], exceptions[filepath.Dir(name)], runsOn(t, test, body))
		rows += fmt.Sprintf("| %s | `%s` | %s | %s |\n", strings.TrimSuffix(rule, "."), test, columns[0], columns[1])
	}
	return rows
}

var releasesInFirstLines = regexp.MustCompile(`\A(?:.*\n){0,5}.*harness\.Releases\{(?:CI: "(.*?)", )?Long: "(.*?)"\}`)

// runsOn returns the releases on which a test runs in CI and with make long, given its source.
func runsOn(t *testing.T, test, source string) [2]string {
	switch m := releasesInFirstLines.FindStringSubmatch(source); {
	case m != nil:
		return [2]string{strings.ReplaceAll(cmp.Or(m[1], "–"), " ", ", "), strings.ReplaceAll(m[2], " ", ", ")}
	case strings.Contains(source, "harness.Releases"):
		t.Errorf(`%s must have harness.Releases{CI: "...", Long: "..."} on one of its first five lines`, test)
	case strings.Contains(source, "harness.OnlyLong(t)"):
		return [2]string{"–", "yes"}
	}
	return [2]string{"yes", "yes"}
}

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
