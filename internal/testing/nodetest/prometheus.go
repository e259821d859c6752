package nodetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// PrometheusTool returns the path of prometheus or promtool, which scripts/setup.sh puts below the repository's root.
func PrometheusTool(t *testing.T, root, name string) string {
	t.Helper()
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	path, err := filepath.Abs(filepath.Join(root, ".cache/prometheus/usr/bin", name))
	Must(t, err)
	if _, err := os.Stat(path); err != nil {
		Missing(t, "there is no "+name+": scripts/setup.sh gets it")
	}
	return path
}

// Missing skips a test that lacks something, or fails it if nothing may be skipped.
func Missing(t *testing.T, what string) {
	t.Helper()
	if os.Getenv("COMPAT") == "required" {
		t.Fatal(what)
	}
	t.Skip(what)
}
