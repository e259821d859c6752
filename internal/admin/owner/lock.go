package owner

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"gojn/storage"
	"gojn/storage/vfs"
)

// RemoveForeignLock removes another user's in_use.lock from the journal directory root. A node that root has started by mistake
// leaves such a file behind. The error wraps vfs.ErrLocked if a process has locked the file. If the file cannot be read, it stays,
// and the caller's attempt to lock it reports the reason.
func RemoveForeignLock(fsys vfs.FS, root string) error {
	name := root + "/in_use.lock"
	if !errors.Is(Check(fsys, name), errNotOwner) || Check(fsys, root) != nil {
		return nil //nolint:nilerr // Only the directory's owner takes the file over.
	}
	file, err := fsys.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil //nolint:nilerr // The caller fails for the same reason.
	}
	defer file.Close()
	if err := storage.CheckNodeType(fsys, root); err != nil {
		return err
	}
	// The read lock keeps a node from locking the file before it is removed.
	if err := syscall.FcntlFlock(file.OS().Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK}); err != nil {
		return fmt.Errorf("cannot lock %s (%w): %w", name, err, vfs.ErrLocked)
	}
	opened, err := file.Stat()
	if err != nil {
		return err
	}
	if current, err := fsys.Stat(name); err != nil || !os.SameFile(opened, current) {
		return nil //nolint:nilerr // Another process has removed or replaced the file.
	}
	return fsys.Remove(name)
}
