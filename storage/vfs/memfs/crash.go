package memfs

import (
	"maps"
	"slices"
)

// A dirOp is an atomic directory operation. It adds an entry, removes one or, for a rename, does both.
type dirOp []dirChange

type dirChange struct {
	dir   *node
	name  string
	child *node // nil if the entry is removed
}

// applyUnsynced makes op visible to processes and queues it until SyncDir makes it durable.
func (m *Mem) applyUnsynced(op dirOp) {
	applyDirOp(op, func(d *node) map[string]*node { return d.entries })
	m.pending = append(m.pending, op)
	for _, c := range op {
		m.touch(c.dir)
	}
}

func applyDirOp(op dirOp, entries func(*node) map[string]*node) {
	for _, c := range op {
		if c.child == nil {
			delete(entries(c.dir), c.name)
		} else {
			entries(c.dir)[c.name] = c.child
		}
	}
}

// SyncDir makes the directory's changes durable, along with the changes to other directories that they depend on. Such
// dependencies arise because a rename between two directories changes both atomically.
func (m *Mem) SyncDir(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	dir, err := m.lookupDir(name)
	if err != nil {
		return pathError("open", name, err)
	}
	involved := map[*node]bool{dir: true}
	chosen := make([]bool, len(m.pending))
	for i, op := range slices.Backward(m.pending) {
		chosen[i] = slices.ContainsFunc(op, func(c dirChange) bool { return involved[c.dir] })
		for _, c := range op {
			involved[c.dir] = involved[c.dir] || chosen[i]
		}
	}
	var rest []dirOp
	for i, op := range m.pending {
		if chosen[i] {
			applyDirOp(op, func(d *node) map[string]*node { return d.onDisk })
		} else {
			rest = append(rest, op)
		}
	}
	m.pending = rest
	return nil
}

// CrashClone returns a copy of m as a power failure at this moment would leave it, with no files open or locked. It
// does not modify m.
//
// Everything that was synced survives. An unsynced change survives if keep returns true for it; a nil keep discards
// them all. Each new file length and each 512-byte sector is a separate change, except that a 4096-byte block that was
// filled with 0xFF by one write, or removed by truncation, is a single change. A directory's changes survive in order,
// up to the first that keep rejects. The same sequence of operations always leads to the same sequence of calls to
// keep.
//
// Real file systems may keep more (ext4 writes a directory entry along with the file's fsync), or reorder a directory's
// changes (see [Mem.CrashReordered]).
func (m *Mem) CrashClone(keep func() bool) *Mem {
	return m.crashClone(keep, func(c dirChange) any { return c.dir })
}

// CrashReordered is like CrashClone, but a directory's changes may reach the disk in any order, as POSIX allows and
// btrfs does. Only changes to the same name stay in order. A rename changes both of its names atomically.
func (m *Mem) CrashReordered(keep func() bool) *Mem {
	return m.crashClone(keep, func(c dirChange) any { return dirName{c.dir, c.name} })
}

type dirName struct {
	dir  *node
	name string
}

// crashClone implements CrashClone and CrashReordered. Directory changes for which queue returns the same key reach the
// disk in order.
func (m *Mem) crashClone(keep func() bool, queue func(dirChange) any) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	if keep == nil {
		keep = func() bool { return false }
	}
	after := map[*node]map[string]*node{} // each directory's entries after the crash
	entries := func(d *node) map[string]*node {
		if after[d] == nil {
			after[d] = maps.Clone(d.onDisk)
		}
		return after[d]
	}
	lostQueues := map[any]bool{} // queues that have lost a change, and so lose all later ones
	for _, op := range m.pending {
		followsLoss := slices.ContainsFunc(op, func(c dirChange) bool { return lostQueues[queue(c)] })
		lost := followsLoss || !keep()
		if !lost {
			applyDirOp(op, entries)
		}
		for _, c := range op {
			lostQueues[queue(c)] = lostQueues[queue(c)] || lost
		}
	}
	copies := map[*node]*node{} // preserves hard links
	var copyOf func(n *node) *node
	copyOf = func(n *node) *node {
		if c := copies[n]; c != nil {
			return c
		}
		c := &node{mode: n.mode}
		copies[n] = c
		if !n.isDir() {
			c.content = n.afterCrash(keep)
			return c
		}
		c.entries = map[string]*node{}
		left := entries(n)
		for _, name := range sortedKeys(left) {
			c.entries[name] = copyOf(left[name])
		}
		c.onDisk = maps.Clone(c.entries)
		return c
	}
	return &Mem{root: copyOf(m.root), info: m.info, space: m.space, evict: m.evict}
}
