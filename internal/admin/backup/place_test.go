package backup

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

func TestOpenRejectsMisleadingNames(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"user@host:/x", "host:x", "nn01:8020/x", "[::1]:/x", "s3:bucket/x", "s3a://b/x", "file:///x", "file:/x", "hdfs:x",
		"hdfs:/x", "HDFS://ns/x", `\\server\x`, "~", "~/x", "~hdfs/x", "$HOME/x", "-", "verify", "List", "restore"} {
		if _, err := Open(t.Context(), name, hadoopconf.Options{}); !filestore.Refused(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
	nodetest.Must(t, os.MkdirAll("backup/ns1/0000000001", 0o700))
	nodetest.WriteFile(t, "backup/ns1/0000000001/entry.json", "")
	for _, name := range []string{"./verify", "verify/", "./a:b", "/mnt/a:b", "x/~", "saved", "saved-2026-03-01T14:05:00+01:00", "backup"} {
		if _, err := Open(t.Context(), name, hadoopconf.Options{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestTargetVanishes: a target that disappears during or between backups is not recreated, and the backup resumes when
// the target is back.
func TestTargetVanishes(t *testing.T) {
	w, root := newFixture(t), t.TempDir()+"/saved"
	var err error
	w.Target, err = NewTargetOpener(root, hadoopconf.Options{}).Open(t.Context())
	nodetest.Must(t, err)
	w.setCluster(0, ".1.").wantSave("ok")
	c, err := w.openChain("ns1")
	nodetest.Must(t, err)
	head, err := c.readHead()
	nodetest.Must(t, err)
	nodetest.Must(t, os.Rename(root, root+".away"))

	if err := c.append(t.Context(), head, &Entry{Range: txids(4, 6)}, func(io.Writer) error { return nil }); err == nil {
		t.Error("an entry was added")
	}
	wantError := func() {
		t.Helper()
		if got := w.setCluster(0, ".1. .2.").save(); !strings.HasPrefix(got, "failed") || !strings.Contains(got, "unmounted, removed or replaced") {
			t.Error(got)
		}
	}
	wantError()
	if _, err := os.Stat(root); !isNotExist(err) {
		t.Errorf("the target is made again: %v", err)
	}
	nodetest.Must(t, os.CopyFS(root, os.DirFS("testdata/4046bf5")))
	wantError()

	nodetest.Must(t, os.RemoveAll(root))
	nodetest.Must(t, os.Rename(root+".away", root))
	w.wantSave("ok")
	w.wantSpans("[0-6]")
}

func TestSaveAsRootPreservesOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const user = 54321
	w, dir := newFixture(t), t.TempDir()
	nodetest.Must(t, os.Chmod(filepath.Dir(dir), 0o755))
	nodetest.Must(t, os.Chown(dir, user, user))
	root := dir + "/new/saved"
	var err error
	w.Target, err = Open(t.Context(), root, hadoopconf.Options{})
	nodetest.Must(t, err)
	w.setCluster(0, ".1.").wantSave("ok")
	nodetest.Must(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != user {
			t.Errorf("%s is root's", name)
		}
		return err
	}))

	nodetest.Must(t, os.Chown(root+"/ns1/0000000002", 0, 0)) // as commit 4046bf5 left it when run as root
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		_ = unix.Setfsuid(user)
		_, err := NewTargetInFS(ownerPreservingFS{vfs.OS(), root, user}, root).Verify(t.Context(), "ns1", noProgress)
		done <- err
	}()
	if err := <-done; err == nil || !strings.Contains(err.Error(), `0000000002 belongs to uid 0`) || !strings.Contains(err.Error(), "chown -R 54321") {
		t.Error(err)
	}
}
