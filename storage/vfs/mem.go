package vfs

import (
	"io/fs"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Mem is a file system in memory, for tests. It behaves like OS for root on Linux, with a umask of 022, no symbolic links, and
// modification times of zero unless it has a clock. Several "processes" may use one Mem; a lock belongs to the File that took it. The same calls always
// have the same results.
//
// What was synced is kept apart: CrashClone returns the disk that a power cut would leave.
type Mem struct {
	mu      sync.Mutex
	root    *node   // guarded by mu, as everything below it
	pending []dirOp // directory changes that are not on disk, oldest first
	info    FSInfo  // result of Statfs
	space   memSpace
	evict   func() bool      // see SetEviction
	now     func() time.Time // see SetClock
}

// node is a file or a directory; names are its directory's.
type node struct {
	mode    fs.FileMode      // permissions, and fs.ModeDir
	content                  // of a file
	entries map[string]*node // of a directory, as processes see it
	onDisk  map[string]*node // of a directory, as a crash leaves it
	locked  *memFile         // the file that holds the lock
	changed time.Time
}

func (n *node) isDir() bool { return n.mode.IsDir() }

const memUmask = 0o022

// NewMem makes an empty file system: only "/" exists.
func NewMem() *Mem {
	const huge = 1 << 40
	return &Mem{root: newDir(0o755), info: FSInfo{Kind: "mem", FreeBytes: huge, TotalBytes: huge, FreeInodes: huge}}
}

func newDir(perm fs.FileMode) *node {
	return &node{mode: fs.ModeDir | perm.Perm(), entries: map[string]*node{}, onDisk: map[string]*node{}}
}

// SetInfo sets what Statfs returns, except for the space that SetSpace limits.
func (m *Mem) SetInfo(info FSInfo) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.info = info
}

// SetEviction decides about blocks that a failed sync has lost (Lost) and that reads still show. Each access to such a block calls
// evict; if it returns true the block is read from the disk again. nil, the default, keeps them all until a power cut.
func (m *Mem) SetEviction(evict func() bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evict = evict
}

// SetClock gives files and directories that change from now on a modification time. A crash forgets the clock and the times.
func (m *Mem) SetClock(now func() time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = now
}

func (m *Mem) touch(n *node) {
	if m.now != nil {
		n.changed = m.now()
	}
}

// walk finds the node at name.
func (m *Mem) walk(name string) (*node, error) {
	if !path.IsAbs(name) || strings.ContainsRune(name, 0) {
		return nil, syscall.EINVAL
	}
	n := m.root
	for _, part := range strings.Split(path.Clean(name)[1:], "/") {
		if part == "" {
			continue // the root itself
		}
		if !n.isDir() {
			return nil, syscall.ENOTDIR
		}
		if n = n.entries[part]; n == nil {
			return nil, syscall.ENOENT
		}
	}
	return n, nil
}

// directory finds the directory at name.
func (m *Mem) directory(name string) (*node, error) {
	n, err := m.walk(name)
	if err == nil && !n.isDir() {
		return nil, syscall.ENOTDIR
	}
	return n, err
}

// parent finds the directory that holds or would hold name, and the child if there is one. The root has no parent.
func (m *Mem) parent(name string) (dir *node, base string, child *node, err error) {
	name = path.Clean(name)
	base = path.Base(name)
	if base == "/" {
		return nil, "", nil, syscall.EBUSY
	}
	if dir, err = m.directory(path.Dir(name)); err != nil {
		return nil, "", nil, err
	}
	return dir, base, dir.entries[base], nil
}

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }
