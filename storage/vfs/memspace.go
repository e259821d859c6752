package vfs

// memSpace limits what a Mem may hold. What a truncation or a removal frees can be used at once, as on tmpfs; journaling file
// systems hand it out after their next commit, which a sync forces.
type memSpace struct {
	limited        bool
	blocks, inodes int64
	short          error
}

// SetSpace limits the file system to that many bytes of data, in blocks of 4096 without holes, and that many files and directories,
// the root included. What needs more fails with short, syscall.ENOSPC or syscall.EDQUOT, after a write has written what fits. If
// short is nil there is no limit.
func (m *Mem) SetSpace(bytes, inodes int64, short error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.space = memSpace{limited: short != nil, blocks: bytes / blockSize, inodes: inodes, short: short}
}

// Used returns what counts against the limits of SetSpace.
func (m *Mem) Used() (bytes, inodes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	blocks, inodes := m.used()
	return blocks * blockSize, inodes
}

// used counts a file once, whatever its names, and one without a name not at all.
func (m *Mem) used() (blocks, inodes int64) {
	seen := map[*node]bool{}
	var count func(n *node)
	count = func(n *node) {
		if seen[n] {
			return
		}
		seen[n] = true
		inodes++
		blocks += int64(len(n.now))
		for _, child := range n.entries {
			count(child)
		}
	}
	count(m.root)
	return blocks, inodes
}

// inode returns an error if there is none left.
func (m *Mem) inode() error {
	if !m.space.limited {
		return nil
	}
	if _, inodes := m.used(); inodes >= m.space.inodes {
		return m.space.short
	}
	return nil
}

// room returns how many of the n bytes from off can be written to a file, and the error of the rest.
func (m *Mem) room(c *content, off int64, n int) (int, error) {
	if !m.space.limited {
		return n, nil
	}
	used, _ := m.used()
	free := m.space.blocks - used
	for i := off / blockSize; i*blockSize < off+int64(n); i++ {
		if c.now[i] != nil {
			continue
		}
		if free--; free < 0 {
			return int(max(i*blockSize-off, 0)), m.space.short
		}
	}
	return n, nil
}

// free puts the free space of a limited file system into info.
func (m *Mem) free(info FSInfo) FSInfo {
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
