// Package vfs defines the file system interface through which a journal performs all its I/O.
//
// [OS] returns the real file system. [Mem] is an in-memory file system for tests that simulates power failures, lost
// writes and a full disk. [Inject] wraps either one to observe, fail or delay individual operations.
//
// The package is organized as follows:
//
//	vfs.go          the FS and File interfaces
//	os.go           the real file system
//	dirsync.go      support for file systems that cannot sync directories
//	sync*.go        the system calls fsync and fdatasync
//	processlock.go  file locking on Linux before 3.15
//	inject.go       fault injection
//	mem.go          Mem, its settings, and path lookup
//	memops.go       Mem's implementation of FS
//	memfile.go      Mem's implementation of File
//	memcontent.go   synced and unsynced file data
//	memcrash.go     directory syncs and simulated power failures
//	memspace.go     capacity limits
//	deprecated.go   API retained for compatibility
package vfs
