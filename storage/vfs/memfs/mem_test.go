package memfs_test

import (
	"testing"

	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
	"gojn/storage/vfs/vfstest"
)

// TestOS: the operating system's file system passes the vfstest suite.
func TestOS(t *testing.T) {
	vfstest.Test(t, func(t *testing.T) (vfs.FS, string) { return vfs.OS(), t.TempDir() })
}

func newMem(t *testing.T) (*memfs.Mem, string) {
	t.Helper()
	m := memfs.New()
	if err := m.MkdirAll("/data/jn", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/", "/data"} {
		if err := m.SyncDir(dir); err != nil {
			t.Fatal(err)
		}
	}
	return m, "/data/jn"
}

// TestMem: Mem passes the vfstest suite.
func TestMem(t *testing.T) {
	vfstest.Test(t, func(t *testing.T) (vfs.FS, string) { return newMem(t) })
}

// TestMemAfterCrash: a Mem returned by CrashClone passes the vfstest suite.
func TestMemAfterCrash(t *testing.T) {
	vfstest.Test(t, func(t *testing.T) (vfs.FS, string) {
		m, dir := newMem(t)
		return m.CrashClone(nil), dir
	})
}

// TestInject: a file system wrapped with Inject passes the vfstest suite.
func TestInject(t *testing.T) {
	vfstest.Test(t, func(t *testing.T) (vfs.FS, string) {
		m, dir := newMem(t)
		return memfs.Inject(m, func(memfs.Op) error { return nil }), dir
	})
}
