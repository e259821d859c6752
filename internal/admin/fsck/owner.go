package fsck

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"gojn/internal/admin"
	"gojn/storage/vfs"
)

// ownedFS gives what root makes to the owner of a journal's directory, as the node must be able to open it.
type ownedFS struct {
	vfs.FS
	uid, gid int
}

// asOwner returns the file system for changes in root. It refuses a user other than its owner and root.
func asOwner(fsys vfs.FS, root string) (vfs.FS, error) {
	if os.Geteuid() != 0 {
		return fsys, admin.CheckOwner(fsys, root)
	}
	info, err := fsys.Stat(root)
	if err != nil {
		return nil, err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && stat.Uid != 0 {
		return ownedFS{fsys, int(stat.Uid), int(stat.Gid)}, nil
	}
	return fsys, nil
}

func (o ownedFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE == 0 {
		return o.FS.OpenFile(name, flag, perm)
	}
	f, err := o.FS.OpenFile(name, flag|syscall.O_NOFOLLOW, perm) // a link could lead to a file of root's
	if err != nil {
		return nil, err
	}
	if err := f.OS().Chown(o.uid, o.gid); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Mkdir also gives away a directory that exists: a run that was killed may have left it.
func (o ownedFS) Mkdir(name string, perm fs.FileMode) error {
	err := o.FS.Mkdir(name, perm)
	if err == nil || errors.Is(err, fs.ErrExist) {
		if failed := os.Lchown(name, o.uid, o.gid); failed != nil {
			return failed
		}
	}
	return err
}
