//go:build nolinkname

package vfs

import "syscall"

func fdatasync(fd int) error { return syscall.Fdatasync(fd) }
