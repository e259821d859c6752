package storage

import (
	"errors"
	"io/fs"
	"path"

	"gojn/internal/base/javaerr"
	"gojn/storage/vfs"
)

// CheckBaseDir prepares the directory that holds the journals, dfs.journalnode.edits.dir (Java
// JournalNode.validateAndCreateJournalDir and DiskChecker.checkDir): it must be an absolute path, is created if missing, and this
// process must be able to list, write and search it. The errors have Java's messages and classes.
func CheckBaseDir(fsys vfs.FS, dir string) error {
	if !path.IsAbs(dir) {
		return javaerr.New(javaerr.IllegalArgument, "Journal dir '%s' should be an absolute path", dir)
	}
	info, err := fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		if err := mkdirAllDurable(fsys, path.Clean(dir)); err != nil {
			return diskError("Cannot create directory", dir, err)
		}
		info, err = fsys.Stat(dir)
	}
	switch {
	case err != nil:
		return diskError("Cannot create directory", dir, err)
	case !info.IsDir():
		return diskError("Not a directory", dir, nil)
	}
	err = fsys.Access(dir)
	if err == nil {
		return nil
	}
	// Access does not report whether the read, write or search permission is missing.
	if _, err := fsys.ReadDir(dir); err != nil {
		return diskError("Directory is not readable", dir, err)
	}
	if _, err := fsys.Stat(dir + "/."); err != nil {
		return diskError("Directory is not executable", dir, err)
	}
	return diskError("Directory is not writable", dir, err)
}

func diskError(words, dir string, cause error) error {
	return &javaerr.Error{Class: javaerr.DiskError, Message: words + ": " + dir, Cause: cause}
}

// Exists is Java's File.exists, except that it returns errors.
func Exists(fsys vfs.FS, name string) (bool, error) {
	_, err := fsys.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// MkdirDurable creates a directory and syncs its parent. It syncs even if the directory exists, because the process that created the
// directory may have died before its own sync.
func MkdirDurable(fsys vfs.FS, name string) error {
	if err := fsys.Mkdir(name, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fsys.SyncDir(path.Dir(name))
}

// MkdirForDrafts creates a private directory if it is missing. It syncs a new directory, because ext4 with fast_commit may not mount after
// a power cut if a file was synced between a mkdir and the next sync of a directory.
func MkdirForDrafts(fsys vfs.FS, name string) error {
	switch err := fsys.Mkdir(name, 0o700); {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}
	return fsys.SyncDir(name)
}

// mkdirAllDurable creates name and its missing parents from the top down, each entry synced before the next is made. The entry
// of the lowest directory that exists is synced too, unless this process may not open its parent.
func mkdirAllDurable(fsys vfs.FS, name string) error {
	info, err := fsys.Stat(name)
	switch {
	case err == nil && info.IsDir():
		if err := fsys.SyncDir(path.Dir(name)); !errors.Is(err, fs.ErrPermission) {
			return err
		}
		return nil
	case err == nil:
		return &fs.PathError{Op: "mkdir", Path: name, Err: fs.ErrExist}
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if parent := path.Dir(name); parent != name {
		if err := mkdirAllDurable(fsys, parent); err != nil {
			return err
		}
	}
	return MkdirDurable(fsys, name)
}
