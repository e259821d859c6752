package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"gojn/storage/vfs"
)

// spareDescriptors is the number of file descriptors that KeepFiles leaves for the rest of the command.
const spareDescriptors = 256

// KeepFiles opens the named files if the process runs as root, and returns a file system in which they can still be read
// after [Become]. If there are too many, it prefers those at the end of the list. Files that it has not opened, which
// include symbolic links, need the permission of the new user.
func KeepFiles(fsys vfs.FS, names []string) vfs.FS {
	var limit syscall.Rlimit
	if os.Geteuid() != rootUID || syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return fsys
	}
	kept := keptFiles{fsys, map[string]vfs.File{}}
	for _, name := range slices.Backward(names) {
		file, err := fsys.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
		if err != nil {
			continue // The error is reported if the file is needed.
		}
		kept.files[name] = sharedFile{file}
		if uint64(file.OS().Fd())+spareDescriptors >= limit.Cur {
			break
		}
	}
	return kept
}

type keptFiles struct {
	vfs.FS
	files map[string]vfs.File
}

func (k keptFiles) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := k.FS.OpenFile(name, flag, perm)
	if kept, found := k.files[name]; found && errors.Is(err, fs.ErrPermission) {
		return kept, nil
	}
	return file, err
}

// A sharedFile stays open for its next reader.
type sharedFile struct{ vfs.File }

func (sharedFile) Close() error { return nil }

// BecomeWithin is like [Become], but returns a file system in which the directories can be used even if their owner may
// not search their parents. That is the case for a container's volume as its host sees it, and for a copy in /root.
// The paths must be absolute.
func BecomeWithin(dirs ...string) (vfs.FS, error) {
	opened := make([]*os.File, len(dirs))
	for i, dir := range dirs {
		var err error
		if opened[i], err = os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0); err != nil {
			return nil, err
		}
	}
	if err := Become(dirs...); err != nil {
		return nil, err
	}
	fsys := vfs.OS()
	for _, dir := range opened {
		if _, err := os.Stat(dir.Name()); errors.Is(err, fs.ErrPermission) {
			fsys = keptDir{fsys, dir}
		} else {
			_ = dir.Close() // Nothing was written.
		}
	}
	return fsys, nil
}

// A keptDir is a file system that reaches the files below an open directory through that directory's descriptor.
type keptDir struct {
	vfs.FS
	dir *os.File
}

func (k keptDir) path(name string) string {
	if !strings.HasPrefix(name+"/", k.dir.Name()+"/") {
		return name
	}
	return fmt.Sprintf("/proc/self/fd/%d%s", k.dir.Fd(), strings.TrimPrefix(name, k.dir.Name()))
}

func (k keptDir) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	return k.FS.OpenFile(k.path(name), flag, perm)
}

func (k keptDir) Mkdir(name string, perm fs.FileMode) error { return k.FS.Mkdir(k.path(name), perm) }
func (k keptDir) MkdirAll(name string, perm fs.FileMode) error {
	return k.FS.MkdirAll(k.path(name), perm)
}
func (k keptDir) Chmod(name string, mode fs.FileMode) error  { return k.FS.Chmod(k.path(name), mode) }
func (k keptDir) Rename(from, to string) error               { return k.FS.Rename(k.path(from), k.path(to)) }
func (k keptDir) Link(from, to string) error                 { return k.FS.Link(k.path(from), k.path(to)) }
func (k keptDir) Remove(name string) error                   { return k.FS.Remove(k.path(name)) }
func (k keptDir) RemoveAll(name string) error                { return k.FS.RemoveAll(k.path(name)) }
func (k keptDir) Stat(name string) (fs.FileInfo, error)      { return k.FS.Stat(k.path(name)) }
func (k keptDir) ReadDir(name string) ([]fs.DirEntry, error) { return k.FS.ReadDir(k.path(name)) }
func (k keptDir) SyncDir(name string) error                  { return k.FS.SyncDir(k.path(name)) }
func (k keptDir) Statfs(name string) (vfs.FSInfo, error)     { return k.FS.Statfs(k.path(name)) }
func (k keptDir) Access(name string) error                   { return k.FS.Access(k.path(name)) }
