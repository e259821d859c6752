package vfs_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const childLockFileEnv = "GOJN_VFS_TEST_LOCK"

// TestMain lets the test binary also act as the child process of TestOSLockAgainstPOSIXLock.
func TestMain(m *testing.M) {
	if path := os.Getenv(childLockFileEnv); path != "" {
		os.Exit(lockAsJavaDoes(path))
	}
	os.Exit(m.Run())
}

// lockAsJavaDoes takes the same record lock as FileChannel.tryLock, prints the result, and holds the lock until stdin
// is closed.
func lockAsJavaDoes(path string) int {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	err = unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	fmt.Println(err)
	_, _ = io.Copy(io.Discard, os.Stdin)
	return 0
}

// startChild starts a process that tries to lock path. It returns the result that the process printed, and a function
// that stops the process.
func startChild(t *testing.T, path string) (said string, end func()) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe)
	cmd.Env = append(os.Environ(), childLockFileEnv+"="+path)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	said, err = bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Error(err)
	}
	return said, func() {
		if err := errors.Join(in.Close(), cmd.Wait()); err != nil {
			t.Error(err)
		}
	}
}

// TestOSLockAgainstPOSIXLock: gojn's lock and the record lock of a Java JournalNode exclude each other, whichever is
// taken first.
func TestOSLockAgainstPOSIXLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "in_use.lock")
	f, err := vfs.OS().OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	said, end := startChild(t, path)
	if said != "<nil>\n" {
		t.Errorf("child, first: %s", said)
	}
	if err := f.Lock(); !errors.Is(err, vfs.ErrLocked) {
		t.Errorf("while the other process holds the lock: %v", err)
	}
	end()
	if err := f.Lock(); err != nil {
		t.Errorf("after the other process ended: %v", err)
	}
	said, end = startChild(t, path)
	if want := fmt.Sprintln(unix.EAGAIN); said != want {
		t.Errorf("child, second: %q, want %q", said, want)
	}
	end()
}

// TestOSStatfsKind: Statfs reports the type of the file system.
func TestOSStatfsKind(t *testing.T) {
	info, err := vfs.OS().Statfs("/proc")
	if err != nil || info.Kind != "0x9fa0" {
		t.Errorf("proc: %+v, %v", info, err)
	}
	if _, err := os.Stat("/dev/shm"); err == nil {
		if info, err := vfs.OS().Statfs("/dev/shm"); err != nil || info.Kind != "tmpfs" {
			t.Errorf("/dev/shm: %+v, %v", info, err)
		}
	}
}

// TestOSAccessDenied: Access fails for a directory that this process cannot write.
func TestOSAccessDenied(t *testing.T) {
	dir := t.TempDir()
	for _, d := range []string{filepath.Dir(dir), dir} {
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		if os.Geteuid() == 0 {
			// Root passes every permission check, so switch this thread to the user nobody. The thread stays locked, so
			// it exits with the goroutine.
			runtime.LockOSThread()
			const nobody = 65534
			if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, nobody, nobody, nobody); errno != 0 {
				t.Errorf("setresuid: %v", errno)
				return
			}
		} else if err := os.Chmod(dir, 0o500); err != nil {
			t.Error(err)
			return
		}
		if err := vfs.OS().Access(dir); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("read-only directory: %v", err)
		}
	}()
	<-done
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := vfs.OS().Access(dir); err != nil {
		t.Errorf("own directory: %v", err)
	}
}

// TestFileOS: File.OS returns the underlying file, which sendfile needs, even through a wrapper.
func TestFileOS(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	for name, fsys := range map[string]vfs.FS{
		"OS":     vfs.OS(),
		"Inject": memfs.Inject(vfs.OS(), func(memfs.Op) error { return nil }),
	} {
		f, err := fsys.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		if f.OS() == nil || f.OS().Name() != path {
			t.Errorf("%s: real file %v", name, f.OS())
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestPreallocate: padding is written in chunks, except that a file opened with O_DSYNC gets a single write.
func TestPreallocate(t *testing.T) {
	for _, c := range []struct {
		flag, least, most int
	}{{0, 16, 20}, {vfs.ODSync, 1, 4}} {
		f, err := vfs.OS().OpenFile(t.TempDir()+"/file", os.O_RDWR|os.O_CREATE|c.flag, 0o666)
		if err != nil {
			t.Fatal(err)
		}
		data := make([]byte, 1<<20+5)
		for i := range data {
			data[i] = byte(i % 251)
		}
		before, counted := writeCalls()
		n, err := vfs.Preallocate(f, data, 3)
		after, _ := writeCalls()
		if err != nil || n != len(data) {
			t.Errorf("%d bytes, %v", n, err)
		}
		if calls := after - before; counted && (calls < c.least || calls > c.most) {
			t.Errorf("with flag %#x it made %d calls, want %d to %d", c.flag, calls, c.least, c.most)
		}
		got := make([]byte, 3+len(data))
		if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, append([]byte{0, 0, 0}, data...)) {
			t.Errorf("other content: %v", err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
		if n, err := vfs.Preallocate(f, data, 0); !errors.Is(err, os.ErrClosed) || n != 0 {
			t.Errorf("closed: %d bytes, %v", n, err)
		}
	}
}

// writeCalls returns the number of write system calls that this process has made, and whether the kernel reports that
// number.
func writeCalls() (n int, ok bool) {
	text, err := os.ReadFile("/proc/self/io")
	if err != nil {
		return 0, false
	}
	_, rest, ok := strings.Cut(string(text), "syscw: ")
	if !ok {
		return 0, false
	}
	_, err = fmt.Sscan(rest, &n)
	return n, err == nil
}

// TestSyncDirUnsupported: SyncDir succeeds on a file system that cannot sync directories, such as procfs.
func TestSyncDirUnsupported(t *testing.T) {
	if err := vfs.OS().SyncDir("/proc"); err != nil {
		t.Error(err)
	}
	if err := vfs.OS().SyncDir("/proc\x00"); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("a name that cannot be opened: %v", err)
	}
}

// TestOSSyncDataFails: the error of fdatasync reaches the caller.
func TestOSSyncDataFails(t *testing.T) {
	f, err := vfs.OS().OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.SyncData(); !errors.Is(err, syscall.EINVAL) {
		t.Error(err)
	}
}

// TestOSKeepsAccessTimes: reading a file or directory does not update its access time.
func TestOSKeepsAccessTimes(t *testing.T) {
	dir, longAgo := t.TempDir(), time.Unix(1_000_000, 0)
	name := filepath.Join(dir, "a")
	if err := errors.Join(os.WriteFile(name, []byte("a"), 0o600), os.Chtimes(name, longAgo, longAgo), os.Chtimes(dir, longAgo, longAgo)); err != nil {
		t.Fatal(err)
	}
	f, err := vfs.OS().OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, errRead := f.ReadAt(make([]byte, 1), 0)
	_, errList := vfs.OS().ReadDir(dir)
	if err := errors.Join(errRead, errList, f.Close()); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{name, dir} {
		var stat unix.Stat_t
		if err := unix.Stat(path, &stat); err != nil || stat.Atim.Sec != longAgo.Unix() {
			t.Errorf("%s has the access time %d: %v", path, stat.Atim.Sec, err)
		}
	}
}

// TestOSReadsDirOfOtherUser: a directory owned by another user can be read, although Linux rejects O_NOATIME for it.
func TestOSReadsDirOfOtherUser(t *testing.T) {
	runtime.LockOSThread()   // never unlocked, so that the thread ends with the test
	_ = unix.Setfsuid(54321) // needed only when running as root
	if _, err := vfs.OS().ReadDir("/"); err != nil {
		t.Error(err)
	}
}
