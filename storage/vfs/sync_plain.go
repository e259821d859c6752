//go:build nolinkname

package vfs

import "syscall"

func callSync(trap uintptr, fd int) error {
	if _, _, errno := syscall.Syscall(trap, uintptr(fd), 0, 0); errno != 0 {
		return errno
	}
	return nil
}
