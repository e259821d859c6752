package backuptest

import (
	"io/fs"
	"os"
	"syscall"

	"gojn/storage/vfs"
)

// A FailingFS makes a read operation fail whenever its Fails function returns true.
type FailingFS struct {
	vfs.FS
	Fails func() bool
}

type failingFile struct {
	vfs.File
	Fails func() bool
}

// OpenFile implements [vfs.FS].
func (f FailingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag == os.O_RDONLY && f.Fails() {
		return nil, syscall.EACCES
	}
	file, err := f.FS.OpenFile(name, flag, perm)
	return failingFile{file, f.Fails}, err
}

// ReadDir implements [vfs.FS].
func (f FailingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if f.Fails() {
		return nil, syscall.ESTALE
	}
	return f.FS.ReadDir(name)
}

// Stat implements [vfs.FS].
func (f FailingFS) Stat(name string) (fs.FileInfo, error) {
	if f.Fails() {
		return nil, syscall.ENOTCONN
	}
	return f.FS.Stat(name)
}

func (f failingFile) ReadAt(p []byte, at int64) (int, error) {
	if f.Fails() {
		return 0, syscall.EIO
	}
	return f.File.ReadAt(p, at)
}
