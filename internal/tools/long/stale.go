package main

import (
	"regexp"
	"slices"
	"strings"
)

// These patterns match the names of groups of parts.
const (
	noParts       = ``
	installParts  = `systemd|packages-.*|newcomer`
	operatorParts = `troubleshooting|lostdisks|format|status|continuity|maintenance|backup`
)

// A scope limits the parts that a change to some files can affect.
type scope struct {
	files   string // a regular expression for the whole path
	affects func(part string) bool
	// relevant, if set, extracts the pieces of a file that matter. Changes to the rest affect no part.
	relevant func(text string) []string
}

// scopes lists the files that affect only some parts. The first match applies, and a file without a match affects all
// parts. Unit tests that read a page do not count, because CI runs them on every commit.
var scopes = []scope{
	{files: `README\.md`, affects: only(`status|newcomer`), relevant: withoutProse},
	{files: `docs/operations\.md`, affects: allExcept(`go`), relevant: withoutProse},
	{files: `docs/(troubleshooting|fsck|restore|monitoring)\.md`, affects: only(operatorParts)}, // The tests quote their prose.
	{files: `docs/(install|hadoop-scripts)\.md`, affects: only(installParts), relevant: withoutProse},
	{files: `docs/new-cluster\.md`, affects: only(`newcomer`), relevant: withoutProse},
	{files: `docs/containers\.md`, affects: only(`docker`), relevant: withoutProse},
	{files: `docs/security\.md`, affects: only(`security`)},
	{files: `docs/kubernetes\.md|packaging/helm/.*`, affects: only(`kubernetes`)},
	{files: `docs/ansible\.md`, affects: only(`ansible`), relevant: withoutProse},
	{files: `packaging/ansible/.*|scripts/ansible-test\.sh`, affects: only(`ansible|packages-.*`)},
	{files: `scripts/package-test\.sh`, affects: only(`packages-.*`)},
	{files: `scripts/restart-test\.sh`, affects: only(`newcomer`)},
	{files: `docs/.*|.*\.md`, affects: only(noParts)},
	{files: `VERSION`, affects: only(`packages-.*|newcomer|docker|kubernetes`)},
	{files: `compat-tests/((internal|hadoop)/.*|[^/]*)_test\.go`, affects: only(`fixtures`)},
	{files: `compat-tests/(internal|hadoop|fetch)/.*`, affects: allExcept(`go|systemd|packages-.*`)},
	{files: `compat-tests/bench/.*`, affects: only(`fixtures|figures`)},
	{files: `compat-tests/demo/.*`, affects: only(`fixtures|newcomer`)},
	{files: `compat-tests/suites/.*`, affects: only(`fixtures|suites-.*`)},
	{files: `compat-tests/.*`, affects: only(noParts)},                                  // A topic's directory affects only its own part.
	{files: `storage/vfs/vfstest/.*`, affects: only(`go|disks`)},                        // Only tests import it.
	{files: `internal/admin/(change|diagnose|remedy)/testdata/.*`, affects: only(`go`)}, // Only unit tests read it.
	{files: `sim-tests/.*`, affects: only(`judge`)},
	{files: `\.ci/.*|\.golangci\.yml|internal/tools/long/.*`, affects: only(noParts)}, // CI tests these in full.
	{files: `crash-tests/.*|scripts/f2fs-test\.sh|internal/tools/mutants/.*|.*_test\.go`, affects: only(`go`)},
}

func matches(pattern, text string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(text)
}

func only(pattern string) func(string) bool {
	return func(part string) bool { return matches(pattern, part) }
}

func allExcept(pattern string) func(string) bool {
	return func(part string) bool { return !matches(pattern, part) }
}

// isStale reports whether a change between commit and HEAD can affect the named part. An unknown commit is stale.
func (repo repository) isStale(part, commit string) bool {
	changed, errDiff := repo.git("diff", "--name-only", "--no-renames", "-z", commit, "HEAD", "--")
	inputs, errInputs := repo.goInputs(part)
	if errDiff != nil || errInputs != nil {
		return true
	}
	return slices.ContainsFunc(strings.FieldsFunc(changed, func(r rune) bool { return r == 0 }), func(file string) bool {
		i := slices.IndexFunc(scopes, func(s scope) bool { return matches(s.files, file) })
		switch {
		case file == "Makefile":
			return !repo.samePieces(file, commit, withoutHelpAndTimeouts)
		case inputs != nil:
			return inputs(file)
		case i < 0, strings.HasPrefix(file, "compat-tests/"+part+"/"):
			return true
		}
		s := scopes[i]
		return s.affects(part) && (s.relevant == nil || !repo.samePieces(file, commit, s.relevant))
	})
}

// notProse matches a page's fenced, indented and inline code, its headings, and the comments that name code blocks.
var notProse = regexp.MustCompile("(?m)^ *```(?s:.*?)^ *```|^(    |#| *<!--).*|`[^`]+`")

func withoutProse(page string) []string { return notProse.FindAllString(page, -1) }

// helpOrTimeout matches a target's help text, and the -timeout flag of go test. That flag only ends a run that hangs, so its
// value says nothing about a run that has passed.
var helpOrTimeout = regexp.MustCompile(`##.*| -timeout (\d+|\$\$\(\(.*?\)\))[mh]`)

func withoutHelpAndTimeouts(makefile string) []string { return helpOrTimeout.Split(makefile, -1) }

func (repo repository) samePieces(file, commit string, extract func(string) []string) bool {
	before, errBefore := repo.git("show", commit+":"+file)
	after, errAfter := repo.git("show", "HEAD:"+file)
	if errBefore != nil || errAfter != nil {
		return false
	}
	return slices.Equal(extract(before), extract(after))
}
