package memfs

import (
	"io/fs"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"

	"gojn/storage/vfs"
)

// Mem is a deterministic in-memory file system for tests. It behaves as [OS] does for root on Linux with a umask of
// 022, but has no symbolic links, and modification times are zero unless SetClock is called. Several simulated
// processes may share a Mem, since a lock belongs to the File that acquired it.
//
// Mem tracks synced and unsynced state separately, so that [Mem.CrashClone] can simulate a power failure.
type Mem struct {
	mu      sync.Mutex
	root    *node      // guarded by mu, as are all nodes and the fields below
	pending []dirOp    // unsynced directory changes, oldest first
	info    vfs.FSInfo // result of Statfs
	space   memSpace
	evict   func() bool      // see SetEviction
	now     func() time.Time // see SetClock
}

// A node is a file or directory. As with an inode, its names are stored in the directories that link to it.
type node struct {
	mode       fs.FileMode      // permission bits and fs.ModeDir
	content                     // file data; unused for a directory
	entries    map[string]*node // directory entries visible to processes
	onDisk     map[string]*node // directory entries that have been synced
	lockHolder *memFile         // open file that holds the lock, or nil
	modTime    time.Time
}

func (n *node) isDir() bool { return n.mode.IsDir() }

const memUmask = 0o022

// New returns a file system that contains only the root directory.
func New() *Mem {
	const huge = 1 << 40
	return &Mem{root: newDir(0o755), info: vfs.FSInfo{Kind: "mem", FreeBytes: huge, TotalBytes: huge, FreeInodes: huge}}
}

func newDir(perm fs.FileMode) *node {
	return &node{mode: fs.ModeDir | perm.Perm(), entries: map[string]*node{}, onDisk: map[string]*node{}}
}

// SetInfo sets the result of Statfs. Limits set by SetSpace override the byte and inode counts.
func (m *Mem) SetInfo(info vfs.FSInfo) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.info = info
}

// SetEviction controls how long blocks lost in a failed sync (see [Lost]) remain readable. Each access to such a block
// calls evict, and if evict returns true, the block reverts to its contents on disk. If evict is nil, the default, lost
// blocks remain readable until a power failure.
func (m *Mem) SetEviction(evict func() bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evict = evict
}

// SetClock sets the clock that supplies modification times for subsequent changes. A simulated crash preserves neither
// the clock nor the times.
func (m *Mem) SetClock(now func() time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = now
}

func (m *Mem) touch(n *node) {
	if m.now != nil {
		n.modTime = m.now()
	}
}

// walk returns the node at the absolute path name.
func (m *Mem) walk(name string) (*node, error) {
	if !path.IsAbs(name) || strings.ContainsRune(name, 0) {
		return nil, syscall.EINVAL
	}
	n := m.root
	for part := range strings.SplitSeq(path.Clean(name)[1:], "/") {
		if part == "" {
			continue // the root itself
		}
		if !n.isDir() {
			return nil, syscall.ENOTDIR
		}
		n = n.entries[part]
		if n == nil {
			return nil, syscall.ENOENT
		}
	}
	return n, nil
}

// lookupDir is like walk, but fails if the node is not a directory.
func (m *Mem) lookupDir(name string) (*node, error) {
	n, err := m.walk(name)
	if err == nil && !n.isDir() {
		return nil, syscall.ENOTDIR
	}
	return n, err
}

// lookupParent returns the parent directory of name, the last element of name, and the named node, which is nil if it
// does not exist. It fails for the root directory.
func (m *Mem) lookupParent(name string) (dir *node, base string, child *node, err error) {
	name = path.Clean(name)
	base = path.Base(name)
	if base == "/" {
		return nil, "", nil, syscall.EBUSY
	}
	if dir, err = m.lookupDir(path.Dir(name)); err != nil {
		return nil, "", nil, err
	}
	return dir, base, dir.entries[base], nil
}

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }
