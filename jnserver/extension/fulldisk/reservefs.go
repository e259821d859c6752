package fulldisk

import (
	"io/fs"
	"os"

	"gojn/storage/vfs"
)

// FS wraps a file system. When creating, renaming or removing a file fails for lack of space, FS releases space from
// File and retries. It does not retry writes to open files; the caller must call FreeSpace and rewrite the whole file,
// as package smallfile does.
type FS struct {
	vfs.FS
	File *Reserve
}

// FreeSpace calls [File.FreeSpace] on s.File.
func (s FS) FreeSpace(err error) bool { return s.File.FreeSpace(err) }

func (s FS) retry(do func() error) error {
	for {
		err := do()
		if !s.FreeSpace(err) {
			return err
		}
	}
}

// OpenFile opens a file. It uses reserved space only if flag includes os.O_CREATE.
func (s FS) OpenFile(name string, flag int, perm fs.FileMode) (f vfs.File, err error) {
	if flag&os.O_CREATE == 0 {
		return s.FS.OpenFile(name, flag, perm)
	}
	err = s.retry(func() (err error) {
		f, err = s.FS.OpenFile(name, flag, perm)
		return err
	})
	return f, err
}

// Mkdir creates a directory, using reserved space if necessary.
func (s FS) Mkdir(name string, perm fs.FileMode) error {
	return s.retry(func() error { return s.FS.Mkdir(name, perm) })
}

// Rename renames a file, using reserved space if necessary.
func (s FS) Rename(oldName, newName string) error {
	return s.retry(func() error { return s.FS.Rename(oldName, newName) })
}

// Remove removes a file, using reserved space if necessary. Even a removal needs space on a copy-on-write file system.
func (s FS) Remove(name string) error { return s.retry(func() error { return s.FS.Remove(name) }) }

// RemoveAll removes a file or directory tree, using reserved space if necessary.
func (s FS) RemoveAll(name string) error {
	return s.retry(func() error { return s.FS.RemoveAll(name) })
}
