// Package vfs is the file system that a journal uses: OS, the operating system's; Mem, a file system in memory for tests, with
// power cuts, lost writes and a full disk; Inject, a wrapper that observes, fails or delays single operations.
package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// ErrLocked is returned (wrapped) by File.Lock when another process or another open file holds a conflicting lock.
var ErrLocked = errors.New("file is locked by another process")

// NoSpace reports whether an operation failed because the file system is full, has no inodes left, or a quota is used up.
func NoSpace(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// FS is what storage needs of a file system. Paths are absolute and use "/". Errors are *fs.PathError, *os.LinkError or
// wrap them, and satisfy errors.Is(err, fs.ErrNotExist) and friends. An FS may be used by many goroutines at once.
//
// Nothing is durable until the sync that covers it returns: File.Sync or File.SyncData for data, SyncDir for the creation,
// renaming or removal of an entry.
type FS interface {
	// OpenFile opens name with os.O_* flags and, when it creates the file, with perm before umask.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	Mkdir(name string, perm fs.FileMode) error
	MkdirAll(name string, perm fs.FileMode) error
	// Rename replaces an existing file, as rename(2).
	Rename(oldName, newName string) error
	Remove(name string) error
	RemoveAll(name string) error
	// Link makes newName a hard link to oldName; it fails with fs.ErrExist if newName exists.
	Link(oldName, newName string) error
	// Chmod sets the permission bits, without umask.
	Chmod(name string, mode fs.FileMode) error
	Stat(name string) (fs.FileInfo, error)
	// SameFile reports whether two results of Stat (of this FS or of its files) are of one file.
	SameFile(a, b fs.FileInfo) bool
	// ReadDir lists a directory, sorted by name.
	ReadDir(name string) ([]fs.DirEntry, error)
	// SyncDir makes the entries of a directory durable (fsync of the directory).
	SyncDir(name string) error
	// Statfs returns the kind of file system at name, its free space and inodes.
	Statfs(name string) (FSInfo, error)
	// OpenMedium fails with ErrNoMedium.
	//
	// Deprecated: see ErrNoMedium.
	OpenMedium(name string) (Medium, error)
	// Access returns nil if this process may read, write and search the directory name.
	Access(name string) error
}

// File is an open file. ReadAt may be called by many goroutines at once; the writing methods belong to one owner.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Name() string
	Stat() (fs.FileInfo, error)
	Truncate(size int64) error
	// Sync makes data and metadata durable (fsync).
	Sync() error
	// SyncData makes data and the metadata needed to read it durable (fdatasync).
	SyncData() error
	// Lock takes an exclusive record lock on the whole file without waiting (fcntl F_OFD_SETLK, which conflicts with the
	// record locks of Java's FileChannel.tryLock, and not with flock). It fails with ErrLocked if there is one already.
	// Close of this file releases it; closing other descriptors of the same file does not.
	Lock() error
	// OS is the real file, for sendfile; nil where there is none.
	OS() *os.File
}

// FSInfo is the result of FS.Statfs.
type FSInfo struct {
	Kind       string // "ext4", "xfs", "tmpfs", "overlay", "nfs", ...; "0x<magic>" if not known
	FreeBytes  uint64 // available to this process
	TotalBytes uint64
	FreeInodes uint64
	// TotalInodes is 0 if the file system counts none.
	TotalInodes uint64
}
