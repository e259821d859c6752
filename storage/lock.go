package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gojn/internal/base/javaerr"
	"gojn/storage/vfs"
)

const lockName = "in_use.lock"

// lockAttempts limits how often Lock opens in_use.lock. Another attempt is needed only if an exiting Java node has just removed the file.
const lockAttempts = 10

// Lock locks in_use.lock for this process and writes owner ("pid@host") into it (Java Storage.StorageDirectory.tryLock). The lock lasts
// until the file is closed. Unlike Java, gojn does not remove the file then: another process may have opened it already, and would hold a
// lock on a file without a name.
//
// Every change needs this lock, so Lock is the place that refuses the directory of a NameNode or a DataNode, before it creates the file.
func (f Files) Lock(owner string) (vfs.File, error) {
	fsys, root := f.fs, f.root
	if err := CheckNodeType(fsys, root); err != nil {
		return nil, err
	}
	name := root + "/" + lockName
	for range lockAttempts {
		file, err := fsys.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
		if err == nil {
			var held bool
			if held, err = tryLock(fsys, file, name, owner); held {
				return file, nil
			}
			_ = file.Close()
		}
		if errors.Is(err, vfs.ErrLocked) {
			return nil, &javaerr.Error{
				Class:   javaerr.IOException,
				Message: fmt.Sprintf("Cannot lock storage %s. The directory is already locked", root),
				Cause:   err,
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, javaerr.New(javaerr.IOException,
		"Cannot lock storage %s. %s was replaced %d times while it was being locked", root, lockName, lockAttempts)
}

// tryLock locks f and writes owner into it. held is false if name no longer refers to f, because an exiting Java node has removed it.
func tryLock(fsys vfs.FS, f vfs.File, name, owner string) (held bool, err error) {
	if err := f.Lock(); err != nil {
		return false, err
	}
	if there, err := isAt(fsys, f, name); err != nil || !there {
		return false, err
	}
	// The truncation must remove only zeros. ext4 with inline_data clears the bytes in the inode without telling its journal, which may be
	// writing that inode, and the file system then does not mount after a power cut.
	const bytesInInode = 60
	padded := make([]byte, max(len(owner), bytesInInode))
	copy(padded, owner)
	n, err := f.WriteAt(padded, 0)
	if err != nil && !vfs.NoSpace(err) { // the text is only informative
		return false, err
	}
	err = f.Truncate(int64(min(n, len(owner))))
	return err == nil, err
}

// isAt reports whether f is the file at name.
func isAt(fsys vfs.FS, f vfs.File, name string) (bool, error) {
	mine, err := f.Stat()
	if err != nil {
		return false, err
	}
	there, err := fsys.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && fsys.SameFile(mine, there), err
}

// ErrLostLock is wrapped by the error of a method that finds in_use.lock removed or replaced, so that another process may be using the
// directory. The Dir changes nothing until Reopen has taken the lock again and read the directory.
var ErrLostLock = errors.New("in_use.lock is not the file that was locked")

// CheckLock returns an error unless in_use.lock is still the file that Lock has returned.
func (f Files) CheckLock(lock vfs.File) error {
	if there, err := isAt(f.fs, lock, f.Path(lockName)); there || err != nil {
		return err
	}
	return &javaerr.Error{
		Class:   javaerr.IOException,
		Message: fmt.Sprintf("%s of %s was removed or replaced while this journal held it", lockName, f.root),
		Cause:   ErrLostLock,
	}
}

// keepLock returns an error unless in_use.lock is still the file that this process has locked. It is called before an epoch or the vote is
// written, a segment is started or an upgrade is abandoned. If the lock is lost, the Dir does nothing until Reopen has taken the lock
// again.
func (d *Dir) keepLock() error {
	if err := d.checkLocked(); err != nil {
		return err
	}
	err := d.CheckLock(d.lock)
	if !errors.Is(err, ErrLostLock) {
		return err
	}
	_ = d.lock.Close()
	d.lock, d.lostLock = nil, err
	d.unload(d.lostLock)
	return d.lostLock
}

// lockInPlace reports whether in_use.lock is still the file that this process has locked.
func (d *Dir) lockInPlace() (bool, error) { return isAt(d.fs, d.lock, d.Path(lockName)) }

// LostLock returns why this Dir has lost its lock or cannot take it again. It returns nil if the Dir holds the lock or has never lost it.
func (d *Dir) LostLock() error { return d.lostLock }

// relock takes a lost lock again and reads the directory, which another process may have changed.
func (d *Dir) relock() error {
	lock, err := d.Lock(d.o.LockOwner)
	if err != nil {
		d.lostLock = err
		d.unload(err)
		return err
	}
	return d.locked(lock)
}

// locked reads the directory under a new lock.
func (d *Dir) locked(lock vfs.File) error {
	d.lock, d.lostLock = lock, nil
	d.statuses.Clear()
	return d.load()
}
