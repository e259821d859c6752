package storage

import (
	"errors"
	"io/fs"
	"os"

	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// An epochFile is last-promised-epoch or last-writer-epoch (Java PersistentLongFile). A missing file reads as 0.
//
// Replacing a file takes two syncs that change metadata, and so four flushes of the device. Overwriting it takes one sync, and is just as
// atomic, because the number lies within one sector. So the file is replaced only if it cannot be overwritten.
type epochFile struct {
	fs   vfs.FS
	path string

	value  Epoch
	cached bool // value is durable
	// doubtful is set if the file may show a value that is not on the disk, because a sync has failed or never happened.
	doubtful bool
	// synced is the file's metadata after this process made its content and its name durable, or nil.
	synced fs.FileInfo
}

// get returns the epoch, which is durable. It fails for as long as the file does not contain a valid number.
func (f *epochFile) get() (Epoch, error) {
	if err := f.read(); err != nil || f.cached {
		return f.value, err
	}
	return f.value, f.replace(f.value)
}

// set makes e durable. It fails rather than overwrite an unreadable file, which might hold a higher epoch.
func (f *epochFile) set(e Epoch) error {
	if err := f.read(); err != nil || f.cached && f.value == e {
		return err
	}
	if f.canOverwrite(e) && f.overwrite(formatEpoch(e)) == nil {
		f.value, f.cached = e, true
		return nil
	}
	return f.replace(e)
}

// read sets value from the file, unless it is cached. A doubtful value does not become cached.
func (f *epochFile) read() error {
	if f.cached {
		return nil
	}
	n, found, err := smallfile.ReadPersistentLong(f.fs, f.path)
	f.value, f.cached = Epoch(n), err == nil && (!found || !f.doubtful)
	return err
}

// canOverwrite reports whether e fits the file exactly, and the file is still as this process has synced it. If somebody else has put
// another file there, its name may not be durable. A second link is somebody's copy, which must not change.
func (f *epochFile) canOverwrite(e Epoch) bool {
	if f.synced == nil || f.synced.Size() != int64(len(formatEpoch(e))) {
		return false
	}
	now, err := f.fs.Stat(f.path)
	if err != nil {
		return false
	}
	oldStamp, _ := vfs.StampOf(f.synced)
	newStamp, _ := vfs.StampOf(now)
	return unchanged(f.fs, f.synced, now) && oldStamp == newStamp && !vfs.HasOtherLinks(now)
}

func (f *epochFile) overwrite(content []byte) (err error) {
	f.synced = nil
	file, err := f.fs.OpenFile(f.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	err = vfs.WhileLocked(file.OS(), func() error { // See readEpoch.
		f.cached, f.doubtful = false, true
		_, err := file.WriteAt(content, 0)
		return err
	})
	if err != nil {
		return err
	}
	// On ext4 with inline_data, a small file's content is in its inode, for which fdatasync does not wait.
	if err := file.Sync(); err != nil {
		return err
	}
	f.doubtful = false
	f.synced, _ = file.Stat() // Without it, the next epoch replaces the file.
	return nil
}

func (f *epochFile) replace(e Epoch) error {
	f.cached, f.synced = false, nil
	renamed, err := smallfile.Replace(f.fs, f.path, formatEpoch(e))
	if renamed {
		f.doubtful = err != nil
	}
	if err != nil {
		return err
	}
	f.value, f.cached = e, true
	f.synced, _ = f.fs.Stat(f.path) // Without it, the next epoch replaces the file.
	return nil
}

// rewrite writes the file's own bytes again and syncs them. An earlier process may have overwritten the file and then been killed, or
// its sync may have failed. The file's name must be durable already. If rewrite fails, get replaces the file before it returns the epoch.
func (f *epochFile) rewrite() {
	content, err := smallfile.Read(f.fs, f.path)
	f.doubtful = !errors.Is(err, fs.ErrNotExist)
	if err == nil {
		_ = f.overwrite(content)
	}
}

func formatEpoch(e Epoch) []byte { return smallfile.FormatLong(int64(e)) }

// readEpoch reads the file PromisedName or WriterName of a node that may be running. A read can see half of a concurrent write, so it
// holds a shared lock. The node never waits for that lock: it replaces the file instead.
func (v View) readEpoch(name string) (e Epoch, found bool, err error) {
	n, found, err := smallfile.ReadPersistentLong(lockingFS{v.fs}, v.SegmentPath(name))
	return Epoch(n), found, err
}

// lockingFS takes a shared lock on each file that it opens.
type lockingFS struct{ vfs.FS }

func (l lockingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := l.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	if err := vfs.LockShared(f.OS()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
