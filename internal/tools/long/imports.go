package main

import (
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A goPart describes parts that only run the tests of some Go packages.
type goPart struct {
	names    string // a regular expression
	packages string // patterns for go list; empty for the packages that have fuzz targets
	reads    string // a regular expression for the files that the parts read, besides Go code
}

const mutantsRead = `internal/tools/mutants/.*|.*/testdata/.*`

var goParts = []goPart{
	{`sim`, "./sim-tests", ``},
	{`outages`, "./sim-tests/...", ``}, // The planted faults run small worlds too.
	{`worlds.*`, "./sim-tests/smallworlds", ``},
	{`mutants-(journal|storage)`, "./internal/core/... ./jnserver/... ./jnserver", mutantsRead},
	{`mutants-other`, "./internal/cluster/... ./internal/admin/... ./jnserver/... ./jnserver", mutantsRead},
	{`mutants-security`, "./internal/security/... ./internal/daemon", mutantsRead},
	{`fuzz`, "", `scripts/fuzz\.sh|.*/testdata/.*`},
}

// goInputs returns a function that reports whether a part imports or reads a file. It returns nil unless goParts lists the part.
func (repo repository) goInputs(part string) (func(file string) bool, error) {
	i := slices.IndexFunc(goParts, func(p goPart) bool { return matches(p.names, part) })
	if i < 0 {
		return nil, nil
	}
	packages := strings.Fields(goParts[i].packages)
	if len(packages) == 0 {
		files, err := repo.git("grep", "-l", "^func Fuzz", "--", "*_test.go")
		if err != nil {
			return nil, err
		}
		for file := range strings.FieldsSeq(files) {
			packages = append(packages, "./"+path.Dir(file))
		}
	}
	// The list has patterns, not file names, so that a deleted file matches too.
	const format = `{{$p := .ImportPath}}{{$p}}/*.go {{if not .DepOnly}}{{$p}}/*_test.go {{end}}{{range .EmbedFiles}}{{$p}}/{{.}} {{end}}`
	out, err := exec.Command("go", append([]string{"list", "-C", string(repo), "-deps", "-test", "-f", format}, packages...)...).Output()
	// A package that is recompiled for a test is listed as "p [q.test]".
	listed := strings.Fields(regexp.MustCompile(` \[\S+\]`).ReplaceAllString(string(out), ""))
	goFile := regexp.MustCompile(`[^/]*?((_test)?\.go)$`)
	return func(file string) bool {
		return slices.Contains(listed, "gojn/"+goFile.ReplaceAllString(file, "*$1")) || matches(`go\.(mod|sum)|`+goParts[i].reads, file)
	}, err
}
