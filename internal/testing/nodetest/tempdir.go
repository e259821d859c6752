package nodetest

import (
	"os"

	"gojn/storage/vfs"
)

// A journal in memory makes its node degraded, so the tests' directories must be on a disk. Many systems have /tmp in memory.
func init() {
	if info, err := vfs.OS().Statfs(os.TempDir()); err == nil && info.InMemory() {
		_ = os.Setenv("TMPDIR", "/var/tmp")
	}
}
