package vfs

import (
	"io/fs"
	"syscall"
	"time"
)

// The size and the modification time are not enough to detect that a file has changed, because tools such as cp -p set the
// modification time. This file uses the inode's metadata instead.

// A Stamp identifies a version of a file by its inode number and ctime. Every write, rename, chmod and chown updates
// the ctime, and programs cannot set it back. Stamps can be compared with ==.
type Stamp struct {
	Number  uint64
	Changed time.Time
}

// StampOf returns the Stamp of a file. It returns false if info does not come from the operating system, as in a
// simulated file system.
func StampOf(info fs.FileInfo) (Stamp, bool) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Stamp{}, false
	}
	return Stamp{st.Ino, time.Unix(st.Ctim.Unix())}, true
}

// HasOtherLinks reports whether a file has more than one name. It returns false in a simulated file system.
func HasOtherLinks(info fs.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	return ok && st.Nlink > 1
}
