package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gojn/internal/base/shell"
	"gojn/storage/vfs"
)

// An ownerPreservingFS is a file system that gives files created by root to the owner of their directory. A backup's
// files are readable only by their owner, so a single entry owned by root would make all later backups by the usual
// user fail.
type ownerPreservingFS struct {
	vfs.FS
	root string
	uid  int // effective uid of this process
}

func (o ownerPreservingFS) Mkdir(name string, perm fs.FileMode) error {
	err := o.FS.Mkdir(name, perm)
	if err == nil {
		o.chownToParentOwner(name)
	}
	return o.explainPermissionError(name, err)
}

func (o ownerPreservingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := o.FS.OpenFile(name, flag, perm)
	if err == nil && flag&os.O_CREATE != 0 {
		o.chownToParentOwner(name)
	}
	return f, o.explainPermissionError(name, err)
}

func (o ownerPreservingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := o.FS.ReadDir(name)
	return entries, o.explainPermissionError(name, err)
}

func (o ownerPreservingFS) Stat(name string) (fs.FileInfo, error) {
	info, err := o.FS.Stat(name)
	return info, o.explainPermissionError(name, err)
}

func (o ownerPreservingFS) RemoveAll(name string) error {
	return o.explainPermissionError(name, o.FS.RemoveAll(name))
}

// chownToParentOwner, when run as root, gives the named file to the owner of its parent directory, unless that
// directory is sticky like /tmp. The stat and the chown use the same directory descriptor, so the directory's owner
// cannot acquire someone else's file by replacing part of the path with a symbolic link. Errors are ignored, because
// file systems such as NFS may refuse the chown.
func (o ownerPreservingFS) chownToParentOwner(name string) {
	if o.uid != 0 {
		return
	}
	dir, err := os.OpenRoot(filepath.Dir(name))
	if err != nil {
		return
	}
	defer dir.Close()
	if info, err := dir.Stat("."); err == nil {
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 0 && info.Mode()&fs.ModeSticky == 0 {
			_ = dir.Lchown(filepath.Base(name), int(owner.Uid), int(owner.Gid))
		}
	}
}

// explainPermissionError adds advice to a permission error if the affected part of the target belongs to another user.
func (o ownerPreservingFS) explainPermissionError(name string, err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	for ; strings.HasPrefix(name+"/", o.root+"/"); name = filepath.Dir(name) {
		if info, failed := os.Stat(name); failed == nil {
			if owner := int(info.Sys().(*syscall.Stat_t).Uid); owner != o.uid {
				return fmt.Errorf("%w: %s belongs to uid %d; run the command as that user, or run this as root: chown -R %d %s",
					err, name, owner, o.uid, shell.Quote(o.root+"/"))
			}
			break
		}
	}
	return err
}
