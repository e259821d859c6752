// Package smallfile reads and writes the small files of a journal so that they survive a power cut, a full disk and a failed
// write: numbers (PersistentLong, BestEffortLong), java.util.Properties, and files that are replaced as a whole (Replace).
package smallfile

import (
	"errors"
	"io"
	"os"
	"path"

	"gojn/storage/vfs"
)

// TmpSuffix ends the name of a file that is being written; Java's AtomicFileOutputStream uses the same.
const TmpSuffix = ".tmp"

// readLimit is the most that Read returns.
const readLimit = 64 << 10

// spaceFreer is a file system with space in reserve for small files. FreeSpace reports whether err was for lack of space and
// some was freed, so that the whole write is worth repeating: a repeated sync alone would prove nothing.
type spaceFreer interface{ FreeSpace(err error) bool }

func freedSpace(fsys vfs.FS, err error) bool {
	f, ok := fsys.(spaceFreer)
	return ok && f.FreeSpace(err)
}

// preparer is a file system that may have synced a file beforehand. MovePrepared reports whether it had one with that content, and has
// given it the name.
type preparer interface {
	MovePrepared(name string, data []byte) bool
}

// Replace gives the file name the content data: it writes <name>.tmp, syncs it, renames it and syncs the directory, which
// Java's AtomicFileOutputStream does not. When it returns nil the new content is durable. After an error readers see the old
// or the new content as a whole; if renamed is true it is the new one, and a power cut may bring the old one back.
func Replace(fsys vfs.FS, name string, data []byte) (renamed bool, err error) {
	for {
		if err = ReplaceUnsynced(fsys, name, data); err == nil {
			renamed = true
			err = fsys.SyncDir(path.Dir(name))
		}
		if !freedSpace(fsys, err) {
			return renamed, err
		}
	}
}

// ReplaceUnsynced is Replace without the sync of the directory, which is left to the caller.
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
			_ = fsys.Remove(tmp) // the next attempt truncates what is left
		}
		if !freedSpace(fsys, err) {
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

// Read returns the first 64 KiB of a file.
func Read(fsys vfs.FS, name string) ([]byte, error) { return ReadFirst(fsys, name, readLimit) }

// ReadFirst returns the first limit bytes of a file.
func ReadFirst(fsys vfs.FS, name string, limit int64) (data []byte, err error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(io.NewSectionReader(f, 0, limit))
}
