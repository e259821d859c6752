// Package inode tells one state of a file from any later one, which size and time of modification do not: cp -p sets that time.
package inode

import (
	"io/fs"
	"syscall"
	"time"
)

// Stamp is comparable. Each write, rename, chmod and chown sets Changed, and nothing sets it back.
type Stamp struct {
	Number  uint64
	Changed time.Time
}

// StampOf returns false for a file that is not the operating system's.
func StampOf(info fs.FileInfo) (Stamp, bool) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Stamp{}, false
	}
	return Stamp{st.Ino, time.Unix(st.Ctim.Unix())}, true
}
