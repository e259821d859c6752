// Package smallfile reads and writes a journal's small metadata files so that they survive power failures, full disks
// and failed writes. It supports numbers ([ReadPersistentLong], [BestEffortLong]), the java.util.Properties format,
// and atomic replacement of whole files ([Replace]).
package smallfile

import (
	"errors"
	"io"
	"os"
	"path"

	"gojn/storage/vfs"
)

// TmpSuffix is appended to a file's name while its replacement is being written, as in Java's AtomicFileOutputStream.
const TmpSuffix = ".tmp"

// readLimit is the maximum number of bytes that Read returns.
const readLimit = 64 << 10

// A spaceFreer is a file system that reserves space for small files. FreeSpace reports whether err indicated a full
// disk and some space was released. The caller should then repeat the whole write, because retrying only a failed sync
// would not prove that the data reached the disk.
type spaceFreer interface{ FreeSpace(err error) bool }

func tryFreeSpace(fsys vfs.FS, err error) bool {
	f, ok := fsys.(spaceFreer)
	return ok && f.FreeSpace(err)
}

// A preparer is a file system that may write and sync a file in advance. If it has prepared a file with the given
// contents, MovePrepared renames that file to name. It reports whether it did so.
type preparer interface {
	MovePrepared(name string, data []byte) bool
}

// Replace atomically and durably replaces the contents of the named file with data. It writes and syncs <name>.tmp,
// renames it and, unlike Java's AtomicFileOutputStream, syncs the directory. After an error, readers see either the old
// or the new contents in full. If renamed is true they see the new contents, but a power failure may restore the old.
func Replace(fsys vfs.FS, name string, data []byte) (renamed bool, err error) {
	for {
		err = ReplaceUnsynced(fsys, name, data)
		if err == nil {
			renamed = true
			err = fsys.SyncDir(path.Dir(name))
		}
		if !tryFreeSpace(fsys, err) {
			return renamed, err
		}
	}
}

// ReplaceUnsynced is like Replace, but leaves it to the caller to sync the directory.
func ReplaceUnsynced(fsys vfs.FS, name string, data []byte) error {
	if p, ok := fsys.(preparer); ok && p.MovePrepared(name, data) {
		return nil
	}
	tmp := name + TmpSuffix
	for {
		err := writeSynced(fsys, tmp, data)
		if err == nil {
			err = fsys.Rename(tmp, name)
		}
		if err != nil {
			_ = fsys.Remove(tmp) // if this fails, the next attempt truncates the file
		}
		if !tryFreeSpace(fsys, err) {
			return err
		}
	}
}

func writeSynced(fsys vfs.FS, name string, data []byte) (err error) {
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := f.WriteAt(data, 0); err != nil {
		return err
	}
	return f.Sync()
}

// Read returns up to the first 64 KiB of the named file.
func Read(fsys vfs.FS, name string) ([]byte, error) { return ReadFirst(fsys, name, readLimit) }

// ReadFirst returns up to the first limit bytes of the named file.
func ReadFirst(fsys vfs.FS, name string, limit int64) (data []byte, err error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(io.NewSectionReader(f, 0, limit))
}
