package admintest

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

var update = flag.Bool("update", false, "rewrite the expected output in testdata; review the difference afterwards")

// separator stands between a case's scenario and its expected output.
const separator = "=>\n"

// Cases returns the scenarios in the txtar files that match the pattern, by their names.
func Cases(pattern string) map[string]string {
	cases := map[string]string{}
	for _, file := range must(filepath.Glob(pattern)) {
		for _, f := range must(txtar.ParseFile(file)).Files {
			cases[f.Name], _, _ = strings.Cut(string(f.Data), separator)
		}
	}
	return cases
}

// Compare requires output to return the expected lines for each scenario in a txtar file.
func Compare(t *testing.T, file string, output func(Scenario) []string) {
	t.Helper()
	archive := must(txtar.ParseFile(file))
	for i, f := range archive.Files {
		scenario, want, _ := strings.Cut(string(f.Data), separator)
		got := strings.Join(append(output(Parse(scenario)), "\n"), "\n")
		if strings.TrimSpace(got) != strings.TrimSpace(want) && !*update {
			t.Errorf("%s:\n%swant:\n%s", f.Name, got, want)
		}
		archive.Files[i].Data = []byte(scenario + separator + got)
	}
	if *update {
		if err := os.WriteFile(file, append(bytes.TrimSpace(txtar.Format(archive)), '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
