package main

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// These patterns match the names of groups of parts.
const (
	noParts      = ``
	unitParts    = `go|mutants-.*|fuzz`
	simParts     = `sim|nights|worlds|rivals.*`
	installParts = `systemd|packages-.*|newcomer`
)

// A scope limits the parts that a change to some files can affect.
type scope struct {
	files   string // a regular expression for the whole path
	affects func(part string) bool
	// relevant, if set, extracts the pieces of a file that matter. Changes to the rest affect no part.
	relevant func(text string) []string
	// ignoreUnreachable is set for the package compat-tests, whose tests are divided among many parts.
	ignoreUnreachable bool
}

// scopes lists the files that affect only some parts. The first match applies, and a file without a match affects all
// parts. Unit tests that read a page do not count, because CI runs them on every commit.
var scopes = []scope{
	{files: `README\.md`, affects: only(`claims|newcomer`), relevant: withoutProse},
	{files: `docs/(operations|troubleshooting)\.md`, affects: allExcept(unitParts, simParts), relevant: withoutProse},
	{files: `docs/(install|hadoop-scripts)\.md`, affects: only(installParts), relevant: withoutProse},
	{files: `docs/containers\.md`, affects: only(`docker`), relevant: withoutProse},
	{files: `docs/security\.md`, affects: only(`secure`)},
	{files: `docs/kubernetes\.md|packaging/helm/.*`, affects: only(`kubernetes`)},
	{files: `docs/.*|.*\.md`, affects: only(noParts)},
	{files: `Makefile`, affects: allExcept(noParts), relevant: withoutTimeouts},
	{files: `VERSION`, affects: only(`packages-.*|newcomer|docker|kubernetes`)},
	{files: `compat-tests/bench/.*`, affects: only(`figures|other`)},
	{files: `compat-tests/docker/.*`, affects: only(`docker`)},
	{files: `compat-tests/power/.*_test\.go`, affects: only(`power`)},
	{files: `compat-tests/judge/.*_test\.go`, affects: only(`judge|model`)},
	{files: `compat-tests/.*/.*_test\.go`, affects: only(`other`)},
	{files: `compat-tests/.*_test\.go`, affects: allExcept(unitParts, simParts), ignoreUnreachable: true},
	{files: `compat-tests/.*`, affects: allExcept(unitParts, simParts, `systemd|packages-.*`)},
	{files: `sim-tests/.*`, affects: only(simParts, `judge|model`)},
	{files: `crash-tests/.*`, affects: only(`go|claims`)},
	{files: `\.ci/.*|\.golangci\.yml|internal/tools/long/.*`, affects: only(noParts)}, // CI tests these in full.
	{files: `internal/tools/mutants/.*|.*_test\.go`, affects: only(unitParts)},
}

func matches(pattern, text string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(text)
}

func only(patterns ...string) func(string) bool {
	return func(part string) bool { return matches(strings.Join(patterns, "|"), part) }
}

func allExcept(patterns ...string) func(string) bool {
	return func(part string) bool { return !only(patterns...)(part) }
}

// isStale reports whether a change between commit and HEAD can affect the named part. An unknown commit is stale.
func (repo repository) isStale(part, commit string) bool {
	changed, err := repo.git("diff", "--name-only", "--no-renames", "-z", commit, "HEAD", "--")
	if err != nil {
		return true
	}
	sameCompatTests := sync.OnceValue(func() bool { return repo.sameCompatTests(part, commit) })
	for file := range strings.FieldsFuncSeq(changed, func(r rune) bool { return r == 0 }) {
		i := slices.IndexFunc(scopes, func(s scope) bool { return matches(s.files, file) })
		if i < 0 {
			return true
		}
		switch s := scopes[i]; {
		case !s.affects(part):
		case s.relevant != nil && repo.samePieces(file, commit, s.relevant):
		case s.ignoreUnreachable && sameCompatTests():
		default:
			return true
		}
	}
	return false
}

// notProse matches a page's fenced, indented and inline code, its headings, and the comments that name code blocks.
var notProse = regexp.MustCompile("(?m)^ *```(?s:.*?)^ *```|^(    |#| *<!--).*|`[^`]+`")

func withoutProse(page string) []string { return notProse.FindAllString(page, -1) }

// testTimeout matches the -timeout flag of go test, with a duration or a shell expression. It only ends a run that hangs,
// so its value says nothing about a run that has passed.
var testTimeout = regexp.MustCompile(` -timeout (\d+|\$\$\(\(.*?\)\))[mh]`)

func withoutTimeouts(makefile string) []string { return testTimeout.Split(makefile, -1) }

func (repo repository) samePieces(file, commit string, extract func(string) []string) bool {
	before, errBefore := repo.git("show", commit+":"+file)
	after, errAfter := repo.git("show", "HEAD:"+file)
	if errBefore != nil || errAfter != nil {
		return false
	}
	return slices.Equal(extract(before), extract(after))
}
