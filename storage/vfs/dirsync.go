package vfs

import (
	"errors"
	"io/fs"
	"sync"

	"golang.org/x/sys/unix"
)

// OptionalDirSync returns fsys with a SyncDir that succeeds where the file system cannot sync directories at all, as some network and
// FUSE file systems: Java's node syncs none, and works there. first, if not nil, is told of the first such directory. If fsys is itself
// a result of this function, as OS is, first takes the place of the earlier one.
func OptionalDirSync(fsys FS, first func(dir string, err error)) FS {
	if earlier, ok := fsys.(*optionalDirSync); ok {
		fsys = earlier.FS
	}
	return &optionalDirSync{FS: fsys, first: first}
}

type optionalDirSync struct {
	FS
	first func(dir string, err error)
	once  sync.Once
}

func (o *optionalDirSync) SyncDir(name string) error {
	err := o.FS.SyncDir(name)
	if !cannotSync(err) {
		return err
	}
	if o.first != nil {
		o.once.Do(func() { o.first(name, err) })
	}
	return nil
}

// cannotSync reports whether the error of SyncDir says that there is no such operation, and not that it has failed.
func cannotSync(err error) bool {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Op == "open" {
		return false
	}
	return errors.Is(err, unix.EINVAL) || errors.Is(err, errors.ErrUnsupported) // ENOTSUP, ENOSYS
}
