package main

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A project is a temporary repository whose parts print their names when they run.
type project struct {
	repository
	t *testing.T
}

const makefile = `long-good: ## the first
	@echo ran good
long-fixed: ## the second
	@echo ran fixed; sh script
long-last: ## the third
	@echo ran last $(TESTS)
`

func newProject(t *testing.T, script string) project {
	p := project{repository(t.TempDir()), t}
	if _, err := p.git("init", "-q"); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(p.path("docs/internals"), 0o755); err != nil {
		t.Fatal(err)
	}
	p.write(".gitignore", "/.cache\n")
	p.write("Makefile", makefile)
	p.write("script", script)
	p.commit()
	return p
}

func (p project) write(name, text string) {
	if err := os.MkdirAll(filepath.Dir(p.path(name)), 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(p.path(name), []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

func (p project) commit() {
	for _, args := range []string{"add -A", "-c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -qm change"} {
		if _, err := p.git(strings.Fields(args)...); err != nil {
			p.t.Fatal(err)
		}
	}
}

// checkRun runs the named parts, and checks which of them were executed, in what order, and whether the run succeeded.
func (p project) checkRun(want string, succeeds bool, names ...string) {
	p.t.Helper()
	var out strings.Builder
	err := run(p.t.Context(), p.repository, names, &out)
	var ran []string
	for _, m := range regexp.MustCompile(`(?m)^ran (.*)`).FindAllStringSubmatch(out.String(), -1) {
		ran = append(ran, m[1])
	}
	if got := strings.Join(ran, " "); got != want || succeeds != (err == nil) {
		p.t.Errorf("it ran %q with the error %v, want %q and success %v", got, err, want, succeeds)
	}
}

// checkRecord writes evidence.md and checks that it matches the patterns.
func (p project) checkRecord(patterns ...string) {
	p.t.Helper()
	if err := p.writeEvidence(); err != nil {
		p.t.Fatal(err)
	}
	text, err := os.ReadFile(p.path(recordFile))
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(text) {
			p.t.Errorf("the record (%v) lacks %q:\n%s", err, pattern, text)
		}
	}
}

func TestResumesAfterFix(t *testing.T) {
	t.Setenv("TESTS", "fewer")
	p := newProject(t, "echo '--- FAIL: TestX (0.1s)'; echo '    --- FAIL: TestX/y (0.1s)'; echo '  3.5.0 TestY#testZ: timed out'; false")
	p.checkRun("good fixed last", false)
	p.checkRecord(`2 of 3 parts`, `\| fixed \| the second \| failed \| [0-9a-f]{8} \| 20\d\d-\d\d-\d\d \| 1 \|`, "- fixed: `--- FAIL: TestX`")
	p.checkRecord("- fixed: `--- FAIL: TestX/y`")
	p.checkRecord("- fixed: `3.5.0 TestY#testZ`")
	p.commit() // commits only evidence.md
	p.write("script", "true")
	p.checkRun("fixed", false) // the fix is not committed
	p.commit()
	p.checkRun("fixed good last", true)
	p.checkRecord(`3 of 3 parts`, `\| last .*\n$`)
	p.checkRun("", true)
}

// TestResultsWaitInCache: a run changes no tracked file. Its results count both before and after they are moved into
// evidence.md, which marks those that a later commit has made stale.
func TestResultsWaitInCache(t *testing.T) {
	p := newProject(t, "true")
	p.checkRun("good fixed last", true)
	if changes, err := p.git("status", "--porcelain"); changes != "" || err != nil {
		t.Errorf("the run has changed %q; %v", changes, err)
	}
	p.checkRun("", true)
	p.write("script", ":")
	p.commit()
	p.checkRun("good", true, "good")
	p.checkRecord(`1 of 3 parts`, `\| good .* passed \|`, `\| last .* passed \(stale\) \|`)
	if err := os.RemoveAll(p.path(logDir)); err != nil {
		t.Fatal(err)
	}
	p.checkRun("fixed last", true)
}

func TestSecondPartWithNameNodesIsRefused(t *testing.T) {
	p := newProject(t, "true")
	p.write("Makefile", makefile+"long-sim: ## has no NameNodes\n\t@echo ran sim\n")
	p.commit()
	p.checkRun("good", true, "good")
	lock, err := p.lockNameNodes()
	if err != nil {
		t.Fatal(err)
	}
	p.checkRun("sim", false, "sim", "last")
	p.checkRecord(`\| last .* not run`)
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
	p.checkRun("last", true, "last")
}

func TestFailureOutputIsRetained(t *testing.T) {
	p := newProject(t, "mkdir testdata; echo the cause | tee testdata/input; false")
	p.checkRun("fixed", false, "fixed")
	p.write("script", "true")
	p.commit()
	p.checkRun("fixed", true, "fixed")
	for _, name := range []string{"output.log", "testdata/input"} {
		kept, _ := filepath.Glob(p.path(failedDir + "/*/" + name))
		if len(kept) != 1 {
			t.Fatalf("%s is kept as %q, want once", name, kept)
		}
		if text, err := os.ReadFile(kept[0]); !strings.Contains(string(text), "the cause") {
			t.Errorf("%s has %q: %v", name, text, err)
		}
	}
}

func TestSkippedIsNotPassed(t *testing.T) {
	for _, line := range []string{"    --- SKIP: TestX/2.7.7", "SKIPPED TestX: no root", "testing: warning: no tests to run"} {
		p := newProject(t, "echo '"+line+"'")
		p.checkRun("fixed", false, "fixed")
		p.checkRun("good", true, "good")
		p.checkRecord(`1 of 3 parts`, `\| fixed .* incomplete`, `\| last .* not run`, "- fixed: `"+strings.TrimSpace(line)+"`")
		p.checkRun("fixed last", false)
	}
}

func TestUnknownPart(t *testing.T) { newProject(t, "").checkRun("", false, "good", "god") }

// An interrupter is an io.Writer that cancels a context when a part prints "waiting".
type interrupter context.CancelFunc

func (cancel interrupter) Write(text []byte) (int, error) {
	if strings.Contains(string(text), "waiting") {
		cancel()
	}
	return len(text), nil
}

func TestInterruptedPartIsNotRecorded(t *testing.T) {
	p := newProject(t, "echo wait''ing; exec sleep 5")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := run(ctx, p.repository, nil, interrupter(cancel)); err == nil {
		t.Error("it succeeds")
	}
	p.checkRecord(`\| good .* passed`, `\| fixed .* not run`, `\| last .* not run`)
}

var update = flag.Bool("update", false, "write the record again, with the parts of the Makefile")

// TestRecordIsCurrent: evidence.md lists the same parts and descriptions as the Makefile.
func TestRecordIsCurrent(t *testing.T) {
	repo := repository("../../..")
	if *update {
		recorded, err := repo.readResults(recordFile)
		if err == nil {
			err = repo.writeResults(recordFile, recorded)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	parts, err := repo.parts()
	if err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(repo.path(recordFile)); err != nil || string(text) != formatRecord(parts, parseRecord(string(text))) {
		t.Errorf("%s is not up to date (%v); run make generate", recordFile, err)
	}
}
