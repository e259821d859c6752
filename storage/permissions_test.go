package storage_test

import (
	"io/fs"
	"os"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
)

func wantMode(t *testing.T, fsys vfs.FS, name string, want fs.FileMode) {
	t.Helper()
	info, err := fsys.Stat(name)
	if st.Must(t, err); info.Mode().Perm() != want {
		t.Errorf("%s has mode %o, want %o", name, info.Mode().Perm(), want)
	}
}

// TestUpgradeKeepsPermissions: the new current/ has the mode of the old one, but no other group gains access.
func TestUpgradeKeepsPermissions(t *testing.T) {
	for _, c := range []struct {
		mode, want fs.FileMode
		otherGroup bool
	}{{0o700, 0o700, false}, {0o750, 0o750, false}, {0o755, 0o755, false}, {0o750, 0o700, true}} {
		if c.otherGroup && os.Getuid() != 0 {
			continue // Only root may choose any group.
		}
		d, _ := openOnRealDisk(t)
		if st.Must(t, os.Chmod(d.CurrentDir(), c.mode)); c.otherGroup {
			st.Must(t, os.Chown(d.CurrentDir(), -1, 4711))
		}
		st.Must(t, d.PreUpgrade())
		st.Must(t, d.Upgrade(st.UpgradedInfo))
		wantMode(t, vfs.OS(), d.CurrentDir(), c.want)
		wantMode(t, vfs.OS(), d.Path(storage.PreviousName), c.mode)
	}
}
