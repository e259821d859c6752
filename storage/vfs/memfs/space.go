package memfs

import (
	"gojn/storage/vfs"
)

// memSpace holds the capacity limits of a Mem. Space freed by a truncation or removal is available immediately, as on
// tmpfs. By contrast, journaling file systems reuse it only after their next commit, which a sync forces.
type memSpace struct {
	limited        bool
	blocks, inodes int64
	errFull        error
}

// SetSpace limits the file system's capacity. Data is counted in 4096-byte blocks, excluding sparse regions, and every
// file and directory, including the root, uses one inode. An operation that exceeds a limit fails with errFull,
// typically syscall.ENOSPC or syscall.EDQUOT; a write first stores as much as fits. A nil errFull removes the limits.
func (m *Mem) SetSpace(bytes, inodes int64, errFull error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.space = memSpace{limited: errFull != nil, blocks: bytes / blockSize, inodes: inodes, errFull: errFull}
}

// Used returns the number of bytes and inodes that count against the limits set by SetSpace.
func (m *Mem) Used() (bytes, inodes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	blocks, inodes := m.used()
	return blocks * blockSize, inodes
}

// used returns the number of blocks and inodes in use. It counts hard-linked files once and ignores unlinked files.
func (m *Mem) used() (blocks, inodes int64) {
	seen := map[*node]bool{}
	var count func(n *node)
	count = func(n *node) {
		if seen[n] {
			return
		}
		seen[n] = true
		inodes++
		blocks += int64(len(n.cached))
		for _, child := range n.entries {
			count(child)
		}
	}
	count(m.root)
	return blocks, inodes
}

// checkFreeInode returns an error if no inode is free.
func (m *Mem) checkFreeInode() error {
	if !m.space.limited {
		return nil
	}
	if _, inodes := m.used(); inodes >= m.space.inodes {
		return m.space.errFull
	}
	return nil
}

// bytesThatFit returns how many of the n bytes at off can be written to c, along with an error if they do not all fit.
func (m *Mem) bytesThatFit(c *content, off int64, n int) (int, error) {
	if !m.space.limited {
		return n, nil
	}
	used, _ := m.used()
	free := m.space.blocks - used
	for i := off / blockSize; i*blockSize < off+int64(n); i++ {
		if c.cached[i] != nil {
			continue
		}
		free--
		if free < 0 {
			return int(max(i*blockSize-off, 0)), m.space.errFull
		}
	}
	return n, nil
}

// withSpaceUsage returns info with its total and free counts updated to reflect the limits set by SetSpace, if any.
func (m *Mem) withSpaceUsage(info vfs.FSInfo) vfs.FSInfo {
	if !m.space.limited {
		return info
	}
	blocks, inodes := m.used()
	info.TotalBytes = uint64(m.space.blocks * blockSize)
	info.FreeBytes = uint64(max(m.space.blocks-blocks, 0) * blockSize)
	info.TotalInodes = uint64(m.space.inodes)
	info.FreeInodes = uint64(max(m.space.inodes-inodes, 0))
	return info
}
