package storage

import (
	"cmp"
	"io/fs"
	"path"

	"gojn/storage/vfs"
)

// Edits contain the keys of delegation tokens. So whatever takes the place of a directory or file with edits is open to nobody else.

// mkdirLike durably creates a directory with the mode of the directory like. If the new directory has another group or ACL, those
// get no access.
func mkdirLike(fsys vfs.FS, name, like string) error {
	old, err := fsys.Stat(like)
	if err != nil {
		return err
	}
	if err := fsys.Mkdir(name, 0o700); err != nil {
		return err
	}
	mode := old.Mode() &^ fs.ModeDir
	if err := fsys.Chmod(name, mode); err != nil {
		return err
	}
	oldGroup, oldErr := vfs.GroupAndACL(fsys, like)
	group, err := vfs.GroupAndACL(fsys, name)
	if err := cmp.Or(oldErr, err); err != nil {
		return err
	}
	if group != oldGroup {
		if err := fsys.Chmod(name, mode&^0o070); err != nil {
			return err
		}
	}
	return fsys.SyncDir(path.Dir(name))
}

// narrowTo removes from the file name each permission that the file replaced lacks. It does nothing if that file does not exist.
func narrowTo(fsys vfs.FS, name, replaced string) error {
	old, err := fsys.Stat(replaced)
	if err != nil {
		return unlessMissing(err)
	}
	info, err := fsys.Stat(name)
	const forOthers = 0o077 // The node must be able to use its file, even if it could not read the old one.
	if err != nil || info.Mode()&^old.Mode()&forOthers == 0 {
		return err
	}
	return fsys.Chmod(name, info.Mode()&(old.Mode()|^fs.FileMode(forOthers)))
}
