package jnserver

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"gojn/jnserver/journal"
	"gojn/storage"
)

// EditsDirs returns the configured edits directories, sorted and without duplicates. It omits relative paths, which are
// rejected when a call tries to use them.
func (n *Node) EditsDirs() []string {
	dirs := append(slices.Collect(maps.Values(n.cfg.EditsDirByNameservice)), n.cfg.EditsDir)
	slices.Sort(dirs)
	return slices.DeleteFunc(slices.Compact(dirs), func(dir string) bool { return !path.IsAbs(dir) })
}

// editsDir returns the edits directory that contains the journal or will contain it (Java JournalNode.getLogDir). If
// nsID is empty, as in calls from a Hadoop 2.7 client, editsDir searches the directories of all nameservices for the
// journal before it falls back to the default.
func (n *Node) editsDir(jid, nsID string) string {
	if dir, ok := n.cfg.EditsDirByNameservice[nsID]; ok {
		return dir
	}
	if nsID == "" {
		for _, ns := range sortedKeys(n.cfg.EditsDirByNameservice) {
			dir := n.cfg.EditsDirByNameservice[ns]
			if _, err := n.cfg.FS.Stat(path.Join(dir, jid)); err == nil {
				return dir
			}
		}
	}
	return n.cfg.EditsDir
}

// checkEditsDir returns an error if journals cannot be created in dir. A missing directory is not an error, because it
// is created on first use.
func (n *Node) checkEditsDir(dir string) error {
	if _, err := n.cfg.FS.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return n.cfg.FS.Access(dir)
}

// CheckNamed checks that it would be possible to create a configured journal in the edits directory of its nameservice.
// If not, it returns an error, which Health reports too. CheckNamed skips a journal that is open or that FindJournals
// has found. It is meant to be called at startup, does not open the journal, and may block on disk I/O.
func (n *Node) CheckNamed(jid, nsID string) error {
	if n.journalIfOpen(jid) != nil || slices.Contains(n.foundIDs(), jid) {
		return nil
	}
	dir := n.editsDir(jid, nsID)
	err := cmp.Or(n.checkEditsDir(dir), storage.CheckNodeType(n.cfg.FS, path.Join(dir, jid)))
	if err != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.recordUnopened(dir, jid, err, false)
	}
	return err
}

// FindJournals scans dir, which must be one of EditsDirs, so that Found and the JMX attribute JournalsStatus can report
// its journals before any client has requested them. Unlike the Java JournalNode, it skips subdirectories that are not
// journals, such as lost+found. It accesses only dir, so another hung disk cannot block it. If the listing fails
// partway, the journals found so far are still recorded.
func (n *Node) FindJournals(dir string) error {
	entries, err := n.cfg.FS.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	var found []string
	for _, e := range entries {
		jid := e.Name()
		if journal.CheckJournalID(jid) != nil {
			continue
		}
		if n.isJournal(path.Join(dir, jid)) {
			found = append(found, jid)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.scannedDirs[dir] = true
	for _, jid := range found {
		n.onDisk[jid] = append(n.onDisk[jid], dir)
	}
	return err
}

// isJournal reports whether root has been formatted as a journal. This includes a directory that has lost its VERSION
// file or that this user may not read, because Health must report those problems.
func (n *Node) isJournal(root string) bool {
	for _, name := range []string{"VERSION", "last-promised-epoch"} {
		_, err := n.cfg.FS.Stat(path.Join(root, "current", name))
		forbidden := errors.Is(err, fs.ErrPermission) && path.Base(root) != "lost+found"
		if err == nil || forbidden {
			return storage.CheckNodeType(n.cfg.FS, root) == nil
		}
	}
	return false
}

// foundIDs returns the sorted IDs of the journals that FindJournals has found.
func (n *Node) foundIDs() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return sortedKeys(n.onDisk)
}

// Found identifies a journal on disk and the edits directory that contains it.
type Found struct{ JournalID, Dir string }

// Found returns the journals found by FindJournals that are safe to open before a client requests them, sorted by ID.
// If a journal's ID is also the name of a nameservice that has its own edits directory, the journal must be in that
// directory. Otherwise all edits directories must have been scanned, exactly one must contain the journal, and that one
// must not be an unused default directory (see Config.EditsDirSpare).
//
// Any other journal is opened by its first call, which specifies the nameservice. Opening it earlier might pick a stale
// copy in a directory that is no longer used.
func (n *Node) Found() []Found {
	n.mu.Lock()
	defer n.mu.Unlock()
	allScanned := !slices.ContainsFunc(n.EditsDirs(), func(dir string) bool { return !n.scannedDirs[dir] })
	var list []Found
	for _, jid := range sortedKeys(n.onDisk) {
		dirs := n.onDisk[jid]
		own, hasOwn := n.cfg.EditsDirByNameservice[jid]
		switch {
		case hasOwn && slices.Contains(dirs, own):
			list = append(list, Found{jid, own})
		case !hasOwn && len(dirs) == 1 && allScanned:
			inUnusedDir := n.cfg.EditsDirSpare && dirs[0] == n.cfg.EditsDir
			if !inUnusedDir {
				list = append(list, Found{jid, dirs[0]})
			}
		}
	}
	return list
}

// OpenFound opens a journal returned by Found, unless it is already open. If Config.Named lists only other journals,
// OpenFound reads the journal's state but leaves it closed. It blocks only on the journal's own disk, and returns an
// error if the journal cannot be served.
func (n *Node) OpenFound(f Found) error {
	if n.isUnnamed(f.JournalID) {
		return n.recordClosedJournal(f)
	}
	j, err := n.open(f.JournalID, func() string { return f.Dir }, false)
	if err != nil {
		return err
	}
	journal.AwaitOpen(j.Snapshot())
	return j.Snapshot().Problem
}
