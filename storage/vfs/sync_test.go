package vfs_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"unsafe"

	"golang.org/x/sys/unix"

	"gojn/storage/vfs"
)

// TestSlowDiskDelaysNoOtherSync: a sync does not wait for the syncs of other files, however many of them hang. The bubble's clock stands
// still meanwhile, so a wait with a timeout would not end either.
func TestSlowDiskDelaysNoOtherSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		create := func() vfs.File {
			f, err := vfs.OS().OpenFile(filepath.Join(t.TempDir(), "segment"), os.O_RDWR|os.O_CREATE, 0o600)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = f.Close() })
			return f
		}
		for hanging := range 32 {
			if !startHangingSync(t, create()) {
				t.Fatalf("a sync does not reach the kernel while %d others hang", hanging)
			}
		}
		if err := create().SyncData(); err != nil {
			t.Error(err)
		}
	})
}

// startHangingSync calls f.SyncData on a thread whose fdatasync hangs until the test ends. It reports whether the call has reached the
// kernel. A seccomp filter suspends the call until its listener responds or is closed.
func startHangingSync(t *testing.T, f vfs.File) bool {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FDATASYNC, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	var listener uintptr
	installed := make(chan unix.Errno)
	go func() {
		runtime.LockOSThread() // The thread and its filter end with the goroutine.
		var errno unix.Errno
		_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // If this fails, so does the next call.
		listener, _, errno = unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER,
			uintptr(unsafe.Pointer(&program)))
		installed <- errno
		_ = f.SyncData() // It fails when the listener is closed.
	}()
	if errno := <-installed; errno != 0 {
		t.Skipf("cannot suspend a system call: %v", errno)
	}
	t.Cleanup(func() { _ = unix.Close(int(listener)) })
	for {
		const giveUpMillis = 60_000
		ready, err := unix.Poll([]unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}, giveUpMillis)
		if !errors.Is(err, unix.EINTR) {
			return ready == 1
		}
	}
}
