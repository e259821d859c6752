package memfs

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"
	"time"

	"gojn/storage/vfs"
)

var _ vfs.FS = (*Mem)(nil)

// do runs call with m.mu held, and wraps any error in an *fs.PathError.
func (m *Mem) do(op, name string, call func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := call(); err != nil {
		return pathError(op, name, err)
	}
	return nil
}

// doTwoPaths is like do, but for Rename and Link, which take two paths and return an *os.LinkError.
func (m *Mem) doTwoPaths(op, from, to string, call func(from, to string) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := call(from, to); err != nil {
		return &os.LinkError{Op: op, Old: from, New: to, Err: err}
	}
	return nil
}

// OpenFile opens or creates the named file, like [os.OpenFile].
func (m *Mem) OpenFile(name string, flag int, perm fs.FileMode) (f vfs.File, err error) {
	err = m.do("open", name, func() error {
		n, err := m.open(name, flag, perm)
		if err != nil {
			return err
		}
		f = &memFile{mem: m, node: n, name: name, flag: flag}
		return nil
	})
	return f, err
}

func (m *Mem) open(name string, flag int, perm fs.FileMode) (*node, error) {
	writing := flag&(os.O_WRONLY|os.O_RDWR) != 0
	if flag&os.O_CREATE != 0 && path.Clean(name) != "/" {
		dir, base, child, err := m.lookupParent(name)
		switch {
		case err != nil:
			return nil, err
		case child != nil && flag&os.O_EXCL != 0:
			return nil, syscall.EEXIST
		case child != nil && child.isDir():
			return nil, syscall.EISDIR
		case child == nil:
			if err := m.checkFreeInode(); err != nil {
				return nil, err
			}
			n := &node{mode: perm.Perm() &^ memUmask, content: newContent()}
			m.touch(n)
			m.applyUnsynced(dirOp{{dir, base, n}})
			return n, nil
		}
	}
	n, err := m.walk(name)
	if err != nil {
		return nil, err
	}
	if n.isDir() && (writing || flag&(os.O_CREATE|os.O_TRUNC) != 0) {
		return nil, syscall.EISDIR
	}
	if flag&os.O_TRUNC != 0 {
		n.truncate(0)
		m.touch(n)
	}
	return n, nil
}

// Mkdir creates a directory, like [os.Mkdir].
func (m *Mem) Mkdir(name string, perm fs.FileMode) error {
	return m.do("mkdir", name, func() error { return m.mkdir(name, perm) })
}

func (m *Mem) mkdir(name string, perm fs.FileMode) error {
	if path.Clean(name) == "/" {
		return syscall.EEXIST
	}
	dir, base, child, err := m.lookupParent(name)
	if err != nil {
		return err
	}
	if child != nil {
		return syscall.EEXIST
	}
	if err := m.checkFreeInode(); err != nil {
		return err
	}
	m.applyUnsynced(dirOp{{dir, base, newDir(perm &^ memUmask)}})
	return nil
}

// MkdirAll creates a directory and any missing parents.
func (m *Mem) MkdirAll(name string, perm fs.FileMode) error {
	return m.do("mkdir", name, func() error { return m.mkdirAll(path.Clean(name), perm) })
}

func (m *Mem) mkdirAll(name string, perm fs.FileMode) error {
	if n, err := m.walk(name); err == nil {
		if !n.isDir() {
			return syscall.ENOTDIR
		}
		return nil
	}
	if name != path.Dir(name) {
		if err := m.mkdirAll(path.Dir(name), perm); err != nil {
			return err
		}
	}
	return m.mkdir(name, perm)
}

// Rename renames a file or directory. Like [os.Rename], it never replaces a directory, even an empty one.
func (m *Mem) Rename(oldName, newName string) error {
	return m.doTwoPaths("rename", oldName, newName, m.rename)
}

func (m *Mem) rename(oldName, newName string) error {
	oldDir, oldBase, n, err := m.lookupParent(oldName)
	if err != nil {
		return err
	}
	if n == nil {
		return syscall.ENOENT
	}
	newDir, newBase, target, err := m.lookupParent(newName)
	switch {
	case err != nil:
		return err
	case target != nil && target.isDir():
		return syscall.EEXIST
	case target != nil && n.isDir():
		return syscall.ENOTDIR
	case n.isDir() && containsDir(n, newDir):
		return syscall.EINVAL
	case target == n:
		return nil // rename(2) does nothing if both names refer to the same file
	}
	m.applyUnsynced(dirOp{{oldDir, oldBase, nil}, {newDir, newBase, n}})
	return nil
}

// containsDir reports whether dir is top or one of its descendants.
func containsDir(top, dir *node) bool {
	if top == dir {
		return true
	}
	for _, child := range top.entries {
		if child.isDir() && containsDir(child, dir) {
			return true
		}
	}
	return false
}

// Remove removes a file or an empty directory.
func (m *Mem) Remove(name string) error {
	return m.do("remove", name, func() error {
		dir, base, child, err := m.lookupParent(name)
		switch {
		case err != nil:
			return err
		case child == nil:
			return syscall.ENOENT
		case len(child.entries) > 0:
			return syscall.ENOTEMPTY
		}
		m.applyUnsynced(dirOp{{dir, base, nil}})
		return nil
	})
}

// RemoveAll removes a file or a directory tree, one entry at a time.
func (m *Mem) RemoveAll(name string) error {
	return m.do("unlinkat", name, func() error {
		dir, base, child, err := m.lookupParent(name)
		if errors.Is(err, syscall.ENOENT) || (err == nil && child == nil) {
			return nil
		}
		if err != nil {
			return err
		}
		m.removeChildren(child)
		m.applyUnsynced(dirOp{{dir, base, nil}})
		return nil
	})
}

func (m *Mem) removeChildren(n *node) {
	for _, name := range sortedKeys(n.entries) {
		m.removeChildren(n.entries[name])
		m.applyUnsynced(dirOp{{n, name, nil}})
	}
}

// Link creates newName as a hard link to oldName.
func (m *Mem) Link(oldName, newName string) error {
	return m.doTwoPaths("link", oldName, newName, m.link)
}

func (m *Mem) link(oldName, newName string) error {
	n, err := m.walk(oldName)
	if err != nil {
		return err
	}
	dir, base, child, err := m.lookupParent(newName)
	switch {
	case err != nil:
		return err
	case child != nil:
		return syscall.EEXIST
	case n.isDir():
		return syscall.EPERM
	}
	m.applyUnsynced(dirOp{{dir, base, n}})
	return nil
}

// Chmod sets the permission bits. The change survives a simulated crash without a sync.
func (m *Mem) Chmod(name string, mode fs.FileMode) error {
	return m.do("chmod", name, func() error {
		n, err := m.walk(name)
		if err != nil {
			return err
		}
		n.mode = n.mode&fs.ModeDir | mode.Perm()
		return nil
	})
}

// Stat returns information about the named file.
func (m *Mem) Stat(name string) (info fs.FileInfo, err error) {
	err = m.do("stat", name, func() error {
		n, err := m.walk(name)
		if err != nil {
			return err
		}
		info = n.info(path.Base(name))
		return nil
	})
	return info, err
}

// SameFile reports whether two results of Stat describe the same file.
func (m *Mem) SameFile(a, b fs.FileInfo) bool {
	na, okA := a.Sys().(*node)
	nb, okB := b.Sys().(*node)
	return okA && okB && na == nb
}

// ReadDir returns the entries of a directory, sorted by name.
func (m *Mem) ReadDir(name string) (list []fs.DirEntry, err error) {
	err = m.do("open", name, func() error {
		dir, err := m.lookupDir(name)
		if err != nil {
			return err
		}
		for _, base := range sortedKeys(dir.entries) {
			list = append(list, fs.FileInfoToDirEntry(dir.entries[base].info(base)))
		}
		return nil
	})
	return list, err
}

// Statfs returns the file system information configured with SetInfo and SetSpace.
func (m *Mem) Statfs(name string) (info vfs.FSInfo, err error) {
	err = m.do("statfs", name, func() error {
		_, err := m.walk(name)
		if err != nil {
			return err
		}
		info = m.withSpaceUsage(m.info)
		return nil
	})
	return info, err
}

// Access succeeds for any existing directory, regardless of its permissions.
func (m *Mem) Access(name string) error {
	return m.do("access", name, func() error {
		_, err := m.lookupDir(name)
		return err
	})
}

// memInfo implements fs.FileInfo with a snapshot of a node's metadata.
type memInfo struct {
	name    string
	size    int64
	mode    fs.FileMode
	node    *node
	modTime time.Time
}

func (n *node) info(name string) memInfo { return memInfo{name, n.size, n.mode, n, n.modTime} }

func (i memInfo) Name() string       { return i.name }
func (i memInfo) Size() int64        { return i.size }
func (i memInfo) Mode() fs.FileMode  { return i.mode }
func (i memInfo) ModTime() time.Time { return i.modTime }
func (i memInfo) IsDir() bool        { return i.mode.IsDir() }
func (i memInfo) Sys() any           { return i.node }

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
