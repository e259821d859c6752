package smalldisk

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/storage/vfs/vfstest"
)

// defaultSize is enough for a test's edits, gojn's reserved space, and file system overhead. It is the smallest size
// that mkfs.ext4 handles well.
const defaultSize = "24m"

// A Disk is a mounted file system that a ballast file can fill.
type Disk struct {
	t   *testing.T
	Dir string
}

// New mounts a file system of the given kind: "tmpfs", or "ext4" on a loop device. It skips the test if
// mounting is not possible.
func New(t *testing.T, kind string) *Disk {
	t.Helper()
	return NewOfSize(t, kind, defaultSize)
}

// NewOfSize is like New, but takes a size such as "128m".
func NewOfSize(t *testing.T, kind, size string) *Disk {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("no file system can be mounted here: that needs root")
	}
	top := t.TempDir()
	d := &Disk{t: t, Dir: filepath.Join(top, "disk")}
	check(t, os.Mkdir(d.Dir, 0o755))
	args := []string{"-t", "tmpfs", "-o", "size=" + size, "gojn", d.Dir}
	if kind == "ext4" {
		if _, err := exec.LookPath("mkfs.ext4"); err != nil {
			if hadoop.Required() {
				t.Fatal(err)
			}
			t.Skip(err)
		}
		image := filepath.Join(top, "image")
		harness.Exec(t, "mkfs.ext4", "-q", "-F", "-m", "0", "-b", "4096", image, size)
		args = []string{"-o", "loop", image, d.Dir}
	}
	if out, err := exec.Command("mount", args...).CombinedOutput(); err != nil {
		t.Skipf("no %s can be mounted here: %v: %s", kind, err, out)
	}
	t.Cleanup(func() { harness.Exec(t, "umount", "-l", d.Dir) })
	return d
}

func (d *Disk) ballast() string { return filepath.Join(d.Dir, "ballast") }

// Fill grows the ballast file until the disk is full.
func (d *Disk) Fill() {
	d.t.Helper()
	vfstest.RequireMountPoint(d.t, d.Dir)
	f := must(os.OpenFile(d.ballast(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))(d.t)
	defer func() { check(d.t, f.Close()) }()
	for size := 1 << 20; size > 0; size /= 4 {
		var err error
		for err == nil {
			_, err = f.Write(make([]byte, size))
		}
		if !errors.Is(err, unix.ENOSPC) {
			d.t.Fatal(err)
		}
		if err := f.Sync(); err != nil && !errors.Is(err, unix.ENOSPC) {
			d.t.Fatal(err)
		}
	}
}

// MakeRoom deletes the ballast file.
func (d *Disk) MakeRoom() {
	d.t.Helper()
	check(d.t, os.Remove(d.ballast()))
}

// Freeze blocks all writes to the disk until thaw is called or the test ends. A process that is blocked in such a write
// cannot be killed.
func (d *Disk) Freeze() (thaw func()) {
	d.t.Helper()
	vfstest.RequireMountPoint(d.t, d.Dir)
	if out, err := exec.Command("fsfreeze", "--freeze", d.Dir).CombinedOutput(); err != nil {
		if hadoop.Required() {
			d.t.Fatalf("no file system can be frozen here: %v: %s", err, out)
		}
		d.t.Skipf("no file system can be frozen here: %v: %s", err, out)
	}
	thaw = sync.OnceFunc(func() { harness.Exec(d.t, "fsfreeze", "--unfreeze", d.Dir) })
	d.t.Cleanup(thaw)
	return thaw
}
