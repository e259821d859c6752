package restore

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gojn/internal/testing/errtest"
)

// ownerFunctions returns owner.sh without its heading and its empty lines.
func ownerFunctions(t *testing.T) string {
	text := errtest.Value(scriptFiles.ReadFile("script/owner.sh"))(t)
	_, functions, _ := strings.Cut(string(text), "\n\n")
	return strings.ReplaceAll(functions, "\n\n", "\n")
}

// TestOwnerFunctions: root acts as a directory's owner, even if that user has no account and runuser is not in PATH. The
// command never has root's rights.
func TestOwnerFunctions(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	const setup = `chmod 755 .. .; mkdir bin roots known unknown; chown nobody known; chown 4711 unknown; ln -s known link
		printf '#!/bin/sh\nid -un && touch "$1"' >bin/hdfs; chmod 755 bin/hdfs; PATH=$PWD/bin:/usr/bin:/bin
	`
	for command, want := range map[string]string{
		"as_owner roots id -un":                                 "root",
		"as_owner link id -un":                                  "nobody",
		"as_owner unknown id -u && as_owner unknown id -G":      "4711\n65534",
		"as_owner unknown hdfs unknown/f; stat -c %u unknown/f": "root\n4711",
		"as_owner unknown hdfs roots/f":                         "root\n.*Permission denied",
		"as_owner known false || echo failed":                   "failed",
		"as_owner missing echo ran || echo failed":              "find: .*\nfailed",
		"as_owner '' echo ran || echo failed":                   "find: .*\nfailed",
	} {
		for _, shell := range []string{"bash", "sh"} {
			cmd := exec.CommandContext(t.Context(), shell, "-c", setup+ownerFunctions(t)+command)
			cmd.Dir = t.TempDir()
			out, _ := cmd.CombinedOutput()
			if strings.HasPrefix(string(out), "unshare:") {
				t.Logf("%s is not checked without user namespaces: %s", command, out)
			} else if !regexp.MustCompile("^" + want + "\n$").Match(out) {
				t.Errorf("%s: %s: %s", shell, command, out)
			}
		}
	}
}

func TestManualHasOwnerFunctions(t *testing.T) {
	page, err := os.ReadFile("../../../docs/troubleshooting.md")
	if want := ownerFunctions(t); err != nil || !strings.Contains(string(page), want) {
		t.Errorf("the manual lacks these lines (%v):\n%s", err, want)
	}
}
