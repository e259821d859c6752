package packaging_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Each stage records that it has run. The stage "flaky" fails until .cache/cured exists.
const stagesMakefile = `stage-%:
	@echo $* >>.cache/ran
	@[ $* != flaky ] || [ -e .cache/cured ]
	@[ $* != skipping ] || echo '    --- SKIP: TestSomething (0.00s)'
	@[ $* != two ] || printf '=== SKIP: topic TestOne\n    the release check runs this scenario on all its releases\n'
`

// TestReleaseCheck: the release check stops at the first stage that fails or skips a test, continues there on the same tree, and
// starts again on any other tree. The soak goes on after a failure, and starts again only when it has passed.
func TestReleaseCheck(t *testing.T) {
	for _, program := range []string{"git", "make", "flock"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	script, err := filepath.Abs("../scripts/release-check.sh")
	if err != nil {
		t.Fatal(err)
	}
	repo := t.TempDir()
	shell := func(commands string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", "-euc", commands)
		cmd.Dir = repo
		cmd.Env = append(os.Environ(), "SCRIPT="+script, "STAGES="+stagesMakefile, "GIT_CONFIG_GLOBAL=/dev/null")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	const commit = "git add -A; git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change"
	for _, c := range []struct{ before, stages, ran, output string }{
		{`git init -q; mkdir scripts .cache; cp "$SCRIPT" scripts; install /dev/null scripts/setup.sh; echo /.cache >.gitignore
			echo "$STAGES" >Makefile; ` + commit, "release one flaky two", "one flaky", "The stage flaky has failed"},
		{"touch .cache/cured", "release one flaky two", "flaky two", "has passed"},
		{commit, "release one flaky two", "", "has passed"}, // A release's commit is empty.
		{"touch new", "release one", "", "Commit or remove"},
		{commit, "release one skipping two", "one skipping", "it skipped a test"},
		{":", "release one skipping two", "skipping", "it skipped a test"},
		{"rm .cache/cured", "soak one flaky two", "one flaky two", "These stages have failed: flaky"},
		{"touch .cache/cured fix; " + commit, "soak one flaky two", "flaky", "has passed"},
		{":", "soak one flaky two", "one flaky two", "has passed"},
	} {
		if out, err := shell(c.before + "; : >.cache/ran"); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		out, err := shell("scripts/release-check.sh " + c.stages)
		ran, _ := shell("xargs <.cache/ran")
		if strings.TrimSpace(ran) != c.ran || !strings.Contains(out, c.output) || (err == nil) != (c.output == "has passed") {
			t.Fatalf("%+v: ran %q, %v:\n%s", c, ran, err, out)
		}
	}
}
