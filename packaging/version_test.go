package packaging_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestVersionsAgree: the Helm chart and the changelog agree with the VERSION file.
func TestVersionsAgree(t *testing.T) {
	version := strings.TrimSpace(read(t, "../VERSION"))
	if !regexp.MustCompile(`^\d+\.\d+\.\d+(-[a-z]+\d*)?$`).MatchString(version) {
		t.Errorf("the version is %q, not one like 1.2.0 or 1.2.0-rc1", version)
	}
	if !strings.Contains(read(t, "helm/gojn/Chart.yaml"), "\nversion: "+version+"\nappVersion: "+version+"\n") {
		t.Errorf("Chart.yaml lacks version and appVersion %s", version)
	}
	if !strings.Contains(read(t, "../CHANGELOG.md"), "\n## "+version+"\n") {
		t.Errorf("CHANGELOG.md has no section %s", version)
	}
}

// TestToolchainsAgree: all modules name the same toolchain. Without that line, an older Go would download the first
// release of the required version, which lacks all security fixes.
func TestToolchainsAgree(t *testing.T) {
	line := regexp.MustCompile(`(?m)^toolchain go\S+$`)
	want := line.FindString(read(t, "../go.mod"))
	for _, name := range []string{"../go.mod", "../internal/tools/go.mod", "helm/test/go.mod"} {
		if got := line.FindString(read(t, name)); got == "" || got != want {
			t.Errorf("%s has the toolchain line %q, and the main module %q", name, got, want)
		}
	}
}

// TestVersionScript: version.sh prints the same version in a clone, a shallow clone and an archive of a commit. Only a
// release commit has no suffix.
func TestVersionScript(t *testing.T) {
	const script = `
		mkdir -p a/scripts && cp "$0/scripts/version.sh" a/scripts && cp "$0/.gitattributes" a && cd a && git init -q
		# If this tree is an archive, the script has been filled in.
		sed -i "s/^commit='[0-9a-f].*/commit='\$Format:%H\$' time='\$Format:%ct\$' subject='\$Format:%f\$' dirty=/" scripts/version.sh
		commit() {
			echo "$1" >VERSION && git add -A && git commit -q --allow-empty -m "$2"
			rm -rf ../b ../c && mkdir ../c && git clone -q --depth 1 "file://$PWD" ../b && git archive HEAD | tar -x -C ../c
			for tree in a b c; do ../$tree/scripts/version.sh; done | uniq
		}
		commit 1.2.0-rc1 'Release 1.2.0-rc1'
		commit 1.2.0 'Release 1.2.0'
		git tag v7.0.0
		commit 1.2.0 "Release 1.2.0's \$(successor)"
		echo >>.gitattributes && scripts/version.sh
		rm -rf .git && scripts/version.sh`
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash", "-euc", script, root+"/..")
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_COMMITTER_DATE=2026-01-31T10:30:00+01:00",
		"GIT_AUTHOR_NAME=a", "GIT_COMMITTER_NAME=a", "EMAIL=a@example.com"}
	out, err := cmd.CombinedOutput()
	const later = `1.2.0\+20260131093000\.[0-9a-f]{7}`
	if want := `^1.2.0~rc1\n1.2.0\n` + later + `\n` + later + `\+dirty\n1.2.0\+unknown\n$`; err != nil || !regexp.MustCompile(want).Match(out) {
		t.Errorf("%v: it prints\n%swant %s", err, out, want)
	}
}
