//go:build !nolinkname

package vfs

import (
	"syscall"
	_ "unsafe" // for go:linkname
)

// A goroutine in an ordinary system call keeps its processor (P) until the runtime's monitor notices, so one journal's
// slow sync can delay the RPCs of other journals. entersyscallblock hands off the processor immediately, and
// exitsyscall reacquires one. The runtime's source promises to keep both functions because gVisor uses them too. Build
// with the nolinkname tag to avoid them.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// callSync calls fsync(2) or fdatasync(2) without holding a processor. Between entersyscallblock and exitsyscall the
// stack must not grow, and no other runtime code may run.
//
//go:nosplit
//go:norace
//go:noinline
func callSync(trap uintptr, fd int) error {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall(trap, uintptr(fd), 0, 0)
	exitsyscall()
	if errno != 0 {
		return errno
	}
	return nil
}
