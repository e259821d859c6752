package backup

import (
	"os"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// Package restore tests which backup is the later one.

func TestLaterBackupInHDFSIsNamedByURL(t *testing.T) {
	const later = "/after-restore-20260301-140500"
	root := t.TempDir()
	nodetest.Must(t, os.MkdirAll(root+"/a #1"+later+"/ns1/0000000001", 0o700))
	target := NewTargetInFS(vfs.OS(), root+"/a #1")
	target.urlPrefix = "hdfs://other"
	if name, err := target.LaterBackup("ns1"); err != nil || name != "hdfs://other"+root+"/a%20%231"+later {
		t.Errorf("%q, %v", name, err)
	}
}

// TestLaterBackupBehindBadLinks: links that lead nowhere, as to a disk that is not mounted, or that form a loop, are an error.
func TestLaterBackupBehindBadLinks(t *testing.T) {
	for _, to := range []string{"unmounted", "."} {
		root := t.TempDir()
		nodetest.Must(t, os.Symlink(to, root+"/after-restore-20260301-140500"))
		nodetest.Must(t, os.Symlink(to, root+"/after-restore-20260302-140500"))
		if name, err := NewTargetInFS(vfs.OS(), root).LaterBackup("ns1"); err == nil {
			t.Errorf("links to %s: %q", to, name)
		}
	}
}
