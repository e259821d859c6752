package judge_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
)

// disks lets the files below a directory be slow, hang or fail, for all processes of a site. The kernel stops each system call on a
// file and asks here (seccomp_unotify(2)). That needs neither root nor a mount, and a process that hangs so can be killed: nothing
// stays behind if the test dies. read(2) and write(2), which sockets use too, are not stopped. The open before and the sync after are.
type disks struct {
	listener int

	mu     sync.Mutex
	closed bool
	faulty map[string]disk     // by directory
	held   map[string][]uint64 // the system calls that hang there
}

type disk struct {
	fault
	// syncTime counts for a slow one.
	syncTime time.Duration
}

// fault is the state of a disk.
type fault int

const (
	works fault = iota
	// slow delays each sync. Syncs at the same time do not wait for each other.
	slow
	// hangs holds each change.
	hangs
	// full fails all that needs space.
	full
	// dead fails all with EIO, as XFS does after a shutdown. That is also how a node in the driver's JVM gets out of a hang without
	// making the change.
	dead
)

// sound reports whether the disk does all that it is asked to.
func (f fault) sound() bool { return f == works || f == slow }

// mute reports whether other nodes can learn nothing about the disk's files.
func (f fault) mute() bool { return f == hangs || f == dead }

// effect is what a system call does to a disk. An open counts as reading, also one that creates a file.
type effect int

const (
	reads effect = iota
	changes
	takesSpace
	syncs
)

// operation says which argument of a system call is a descriptor and which a path, -1 if none is.
type operation struct {
	fd, path int
	effect
}

func operations() map[int32]operation {
	all := map[int32]operation{
		unix.SYS_OPENAT: {0, 1, reads}, unix.SYS_NEWFSTATAT: {0, 1, reads}, unix.SYS_STATX: {0, 1, reads},
		unix.SYS_GETDENTS64: {0, -1, reads}, unix.SYS_PREAD64: {0, -1, reads},
		unix.SYS_FTRUNCATE: {0, -1, changes}, unix.SYS_UNLINKAT: {0, 1, changes},
		unix.SYS_RENAMEAT: {0, 1, changes}, unix.SYS_RENAMEAT2: {0, 1, changes},
		unix.SYS_PWRITE64: {0, -1, takesSpace}, unix.SYS_FALLOCATE: {0, -1, takesSpace},
		unix.SYS_MKDIRAT: {0, 1, takesSpace}, unix.SYS_LINKAT: {0, 1, takesSpace},
		unix.SYS_FSYNC: {0, -1, syncs}, unix.SYS_FDATASYNC: {0, -1, syncs},
	}
	if runtime.GOARCH == "amd64" { // stat, lstat, rename, mkdir, rmdir, link and unlink, which newer architectures lack
		for number, e := range map[int32]effect{4: reads, 6: reads, 82: changes, 83: takesSpace, 84: changes, 86: takesSpace, 87: changes} {
			all[number] = operation{-1, 0, e}
		}
	}
	return all
}

// notification and response are the kernel's seccomp_notif and seccomp_notif_resp.
type notification struct {
	id         uint64
	thread, _  uint32
	number, _  int32
	_          uint64
	parameters [6]uint64
}

type response struct {
	id    uint64
	_     int64
	errno int32
	flags uint32
}

// watchDisks must be called before the site starts a process. The watch ends with the site.
func watchDisks(site *hadoop.Site) (d *disks, err error) {
	// The C library's fstat is newfstatat with AT_EMPTY_PATH. It passes, because Java makes hundreds in each scan of a segment.
	const load, numberAt, fourthArgumentAt = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, 0, 40
	program := []unix.SockFilter{
		{Code: load, K: numberAt}, {Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_NEWFSTATAT, Jf: 3},
		{Code: load, K: fourthArgumentAt}, {Code: unix.BPF_JMP | unix.BPF_JSET, K: unix.AT_EMPTY_PATH, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: load, K: numberAt},
	}
	for number := range operations() {
		program = append(program, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(number), Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	program = append(program, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	site.OnParentThread(func() {
		if err = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return
		}
		// Without the second flag (Linux 5.19) any signal would end the wait, which it does not on a disk.
		const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
		filter := unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&filter)))
		if errno != 0 {
			err = fmt.Errorf("seccomp with a listener: %w", errno)
			return
		}
		d = &disks{listener: int(fd), faulty: map[string]disk{}, held: map[string][]uint64{}}
		go d.serve()
	})
	return d, err
}

func (d *disks) serve() {
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.closed = true
		_ = unix.Close(d.listener) // nobody is left to ask
	}()
	known := operations()
	for {
		ready := []unix.PollFd{{Fd: int32(d.listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(ready, -1); errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil || ready[0].Revents&unix.POLLIN == 0 && ready[0].Revents&unix.POLLHUP != 0 {
			return
		}
		var n notification
		if ready[0].Revents&unix.POLLIN != 0 && d.control(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)) == 0 {
			d.decide(n, known[n.number])
		}
	}
}

// control fails if the process has ended meanwhile.
func (d *disks) control(request uintptr, argument unsafe.Pointer) unix.Errno {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(d.listener), request, uintptr(argument)); errno != unix.EINTR {
			return errno
		}
	}
}

func (d *disks) decide(n notification, op operation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var errno unix.Errno
	for dir, state := range d.faulty {
		switch {
		case op.effect == reads && state.fault != dead, !strings.HasPrefix(n.path(op), dir):
		case state.fault == slow && op.effect == syncs:
			time.AfterFunc(state.syncTime, func() { d.release(n.id) })
			return
		case state.fault == hangs:
			d.held[dir] = append(d.held[dir], n.id)
			return
		case state.fault == dead:
			errno = unix.EIO
		case state.fault == full && op.effect == takesSpace:
			errno = unix.ENOSPC
		}
	}
	d.answer(n.id, errno)
}

// release lets a slow sync go on. The site may have ended meanwhile.
func (d *disks) release(id uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.closed {
		d.answer(id, 0)
	}
}

func (d *disks) answer(id uint64, errno unix.Errno) {
	r := response{id: id, errno: -int32(errno)}
	if errno == 0 {
		r.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	_ = d.control(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r))
}

// path returns the file of a system call, or the directory of a relative one.
func (n notification) path(op operation) string {
	if op.path >= 0 {
		if memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", n.thread)); err == nil {
			defer memory.Close()
			text := make([]byte, 512)
			length, _ := memory.ReadAt(text, int64(n.parameters[op.path])) // the memory may end before
			if path, _, _ := bytes.Cut(text[:length], []byte{0}); bytes.HasPrefix(path, []byte("/")) {
				return string(path)
			}
		}
	}
	if op.fd < 0 {
		return ""
	}
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", n.thread, int32(n.parameters[op.fd])))
	return path
}

// set gives a directory another state. What hangs there goes on, or fails if the disk is dead.
func (d *disks) set(dir string, state disk) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.faulty[dir] = state; state.fault == works {
		delete(d.faulty, dir)
	}
	for _, id := range d.held[dir] {
		d.answer(id, map[fault]unix.Errno{dead: unix.EIO}[state.fault])
	}
	delete(d.held, dir)
}
