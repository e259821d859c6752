package main

import (
	"strings"
	"testing"
)

// TestIsStale: a commit makes only those parts stale that can depend on the change.
func TestIsStale(t *testing.T) {
	const (
		parts = "status failover go packages-12 kubernetes newcomer"
		page  = "# Title\n\nA tpyo.\n\n    make run\n\n<!-- run: stop -->\n```sh\nkill\n```\n\nAnother tpyo, and a `message`.\n\n```\ndone\n```\n"
	)
	p := newProject(t, "")
	for _, c := range []struct{ file, word, want string }{
		{"docs/log.md", "kill", ""},
		{"CHANGELOG.md", "Title", ""},
		{"README.md", "tpyo", ""},
		{"README.md", "make", "status newcomer"},
		{"docs/operations.md", "tpyo", ""},
		{"docs/operations.md", "kill", "status failover packages-12 kubernetes newcomer"},
		{"docs/troubleshooting.md", "tpyo", "status"},
		{"docs/install.md", "stop", "packages-12 newcomer"},
		{"VERSION", "tpyo", "packages-12 kubernetes newcomer"},
		{"compat-tests/hadoop/site.go", "tpyo", "status failover kubernetes newcomer"},
		{"compat-tests/failover/manual_test.go", "tpyo", "failover"},
		{"sim-tests/world_test.go", "tpyo", ""},
		{"jnserver/syncer/syncer_test.go", "tpyo", "go"},
		{"internal/admin/remedy/testdata/advice.txtar", "tpyo", "go"},
		{"scripts/f2fs-test.sh", "tpyo", "go"},
		{"scripts/package-test.sh", "tpyo", "packages-12"},
		{"scripts/restart-test.sh", "tpyo", "newcomer"},
		{"jnserver/syncer/syncer.go", "tpyo", parts},
		{"unknown/file", "tpyo", parts},
	} {
		if got := p.staleAfterChange(parts, c.file, page, c.word); got != c.want {
			t.Errorf("changing %q in %s makes %q stale, want %q", c.word, c.file, got, c.want)
		}
	}
	if !p.isStale("go", "0123abcd") {
		t.Error("the result of an unknown commit is not stale")
	}
}

// TestIsStale_Imports: a part that runs only Go code is stale only after a change to what it imports or reads.
func TestIsStale_Imports(t *testing.T) {
	const parts = "sim worlds fuzz"
	p := newProject(t, "")
	files := []struct{ name, text, want string }{
		{"go.mod", "module gojn\ngo 1.26", parts},
		{"sim-tests/a_test.go", `package sim; import _ "gojn/servlet"`, "sim"},
		{"sim-tests/smallworlds/a_test.go", `package worlds; import _ "gojn/core"`, "worlds"},
		{"servlet/a.go", "package servlet; import (_ `embed`; _ `gojn/core`)\n//go:embed web/page\nvar page string", "sim"},
		{"servlet/web/page", "", "sim"},
		{"core/a.go", "package core", parts},
		{"core/a_test.go", "package core; import `testing`\nfunc FuzzA(*testing.F) {}", "fuzz"},
		{"core/testdata/input", "", "fuzz"},
		{"cmd/help.go", "package main", ""},
		{"scripts/package.sh", "", ""},
	}
	for _, f := range files {
		p.write(f.name, f.text)
	}
	for _, f := range files {
		if got := p.staleAfterChange(parts, f.name, f.text+" // tpyo\n", "tpyo"); got != f.want {
			t.Errorf("changing %s makes %q stale, want %q", f.name, got, f.want)
		}
	}
}

// TestIsStale_Makefile: a change to the Makefile makes a part stale, unless it only changes timeouts.
func TestIsStale_Makefile(t *testing.T) {
	p := newProject(t, "")
	for recipe, want := range map[string]bool{
		"go test -timeout 3h -count 2":                   false,
		"go test -timeout $$((3 * $(ROUNDS)))h -count 2": false,
		"go test -timeout 3h -count 1":                   true,
	} {
		p.write("Makefile", "go test -timeout 20m -count 2")
		p.commit()
		p.write("Makefile", recipe)
		p.commit()
		if got := p.isStale("go", "HEAD^"); got != want {
			t.Errorf("after a change to %q, isStale = %v, want %v", recipe, got, want)
		}
	}
}

// staleAfterChange commits file with text, and again with word replaced. It returns the parts that the second commit
// has made stale.
func (p project) staleAfterChange(parts, file, text, word string) string {
	p.write(file, text)
	p.commit()
	p.write(file, strings.ReplaceAll(text, word, "changed"))
	p.commit()
	var stale []string
	for part := range strings.FieldsSeq(parts) {
		if p.isStale(part, "HEAD^") {
			stale = append(stale, part)
		}
	}
	return strings.Join(stale, " ")
}
