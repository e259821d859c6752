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
	// ignoreProse is set for pages of which the long tests use only the headings and the code.
	ignoreProse bool
	// ignoreUnreachable is set for the package compat-tests, whose tests are divided among many parts.
	ignoreUnreachable bool
}

// scopes lists the files that affect only some parts. The first match applies, and a file without a match affects all
// parts. Unit tests that read a page do not count, because CI runs them on every commit.
var scopes = []scope{
	{files: `README\.md`, affects: only(`claims|newcomer`), ignoreProse: true},
	{files: `docs/(operations|troubleshooting)\.md`, affects: allExcept(unitParts, simParts), ignoreProse: true},
	{files: `docs/(install|hadoop-scripts)\.md`, affects: only(installParts), ignoreProse: true},
	{files: `docs/containers\.md`, affects: only(`docker`), ignoreProse: true},
	{files: `docs/security\.md`, affects: only(`secure`)},
	{files: `docs/kubernetes\.md|packaging/helm/.*`, affects: only(`kubernetes`)},
	{files: `docs/.*|.*\.md`, affects: only(noParts)},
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
		case s.ignoreProse && repo.onlyProseChanged(file, commit):
		case s.ignoreUnreachable && sameCompatTests():
		default:
			return true
		}
	}
	return false
}

// notProse matches a page's fenced, indented and inline code, its headings, and the comments that name code blocks.
var notProse = regexp.MustCompile("(?m)^ *```(?s:.*?)^ *```|^(    |#| *<!--).*|`[^`]+`")

func (repo repository) onlyProseChanged(page, commit string) bool {
	before, errBefore := repo.git("show", commit+":"+page)
	after, errAfter := repo.git("show", "HEAD:"+page)
	if errBefore != nil || errAfter != nil {
		return false
	}
	return slices.Equal(notProse.FindAllString(before, -1), notProse.FindAllString(after, -1))
}
