//go:build !nolinkname

package vfs

import (
	"syscall"
	_ "unsafe" // for go:linkname
)

// A goroutine in an ordinary system call keeps its processor until the runtime's monitor notices, so the calls of other journals wait
// for this one's disk. These two functions hand the processor on at once. The runtime's source promises to keep them, as gVisor uses
// them too; the build tag nolinkname does without.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// Between the two calls the stack must not grow, and nothing else of the runtime may run.
//
//go:nosplit
//go:norace
//go:noinline
func fdatasync(fd int) error {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall(syscall.SYS_FDATASYNC, uintptr(fd), 0, 0)
	exitsyscall()
	if errno != 0 {
		return errno
	}
	return nil
}
