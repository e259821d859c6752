// Package vfs defines the file system interface through which a journal performs all its I/O, and implements it for the
// real file system ([OS]). Tests use package memfs instead.
//
//	vfs.go              the FS and File interfaces
//	os.go               the real file system
//	dirsync.go          support for file systems that cannot sync directories
//	sync*.go            the system calls fsync and fdatasync
//	processlock.go      file locking on Linux before 3.15
//	writelock.go        the advisory lock that keeps a reader from seeing half of a write
//	stamp.go            detecting that a file has changed
//	inherited.go        the attributes that a new file inherits from its directory
//	mounts.go, ext4.go  diagnosing read-only mounts and unsafe ext4 settings
package vfs
