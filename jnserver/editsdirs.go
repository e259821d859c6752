package jnserver

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"

	core "gojn/internal/core/journal"
)

// EditsDirs returns the directories that journals may lie in, each once, sorted. One that is not absolute is left out: it is
// refused when it is first used.
func (n *Node) EditsDirs() []string {
	dirs := append(slices.Collect(maps.Values(n.cfg.EditsDirByNameservice)), n.cfg.EditsDir)
	slices.Sort(dirs)
	return slices.DeleteFunc(slices.Compact(dirs), func(dir string) bool { return !path.IsAbs(dir) })
}

// editsDir returns the directory that a journal is in, or will (Java JournalNode.getLogDir). For a call without a nameservice, as
// of a 2.7 client, it is the one where the journal exists.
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

// checkEditsDir returns why no journal can be made in an edits directory; one that does not exist is made when it is first used.
func (n *Node) checkEditsDir(dir string) error {
	if _, err := n.cfg.FS.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return n.cfg.FS.Access(dir)
}

// CheckNamed checks whether a journal that the configuration names, and that FindJournals has not found, could be made where the
// calls of its nameservice look for it. Health has the error too. It opens nothing, waits for that disk, and is for the start.
func (n *Node) CheckNamed(jid, nsID string) error {
	if n.openJournal(jid) != nil || slices.Contains(n.foundIDs(), jid) {
		return nil
	}
	dir := n.editsDir(jid, nsID)
	err := cmp.Or(n.checkEditsDir(dir), storage.CheckNodeType(n.cfg.FS, path.Join(dir, jid)))
	if err != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.rememberID(dir, jid, err, false)
	}
	return err
}

// FindJournals looks for journals in dir, one of EditsDirs, so that JournalsStatus and Found have them before the first call. Java
// counts every sub-directory, lost+found included. It waits for that disk only. After an error, what could be listed counts all the
// same.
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
	n.listed[dir] = true
	for _, jid := range found {
		n.onDisk[jid] = append(n.onDisk[jid], dir)
	}
	return err
}

// isJournal reports whether a directory has been formatted as a journal. One that lost its VERSION, and one of another user, count:
// Health must report them.
func (n *Node) isJournal(root string) bool {
	for _, name := range []string{"VERSION", "last-promised-epoch"} {
		_, err := n.cfg.FS.Stat(path.Join(root, "current", name))
		if err == nil || errors.Is(err, fs.ErrPermission) && path.Base(root) != "lost+found" {
			return storage.CheckNodeType(n.cfg.FS, root) == nil
		}
	}
	return false
}

// foundIDs returns the ids of the journals that FindJournals saw.
func (n *Node) foundIDs() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return sortedKeys(n.onDisk)
}

// Found is a journal on disk, in one of EditsDirs.
type Found struct{ JournalID, Dir string }

// Found returns the journals that FindJournals saw where calls look for them, sorted by id: in the directory of the nameservice of
// that name, or, if it has none of its own, in the only directory of all that has them. Any other is opened by its first call,
// which names the nameservice: opened earlier, it might be taken from a directory that is not used now. So is one in EditsDir if
// that is spare.
func (n *Node) Found() []Found {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := !slices.ContainsFunc(n.EditsDirs(), func(dir string) bool { return !n.listed[dir] })
	var list []Found
	for _, jid := range sortedKeys(n.onDisk) {
		dirs := n.onDisk[jid]
		own, hasOwn := n.cfg.EditsDirByNameservice[jid]
		switch {
		case hasOwn && slices.Contains(dirs, own):
			list = append(list, Found{jid, own})
		case !hasOwn && len(dirs) == 1 && all && (!n.cfg.EditsDirSpare || dirs[0] != n.cfg.EditsDir):
			list = append(list, Found{jid, dirs[0]})
		}
	}
	return list
}

// OpenFound opens a journal that Found returned, unless it is open. If Config.Named has others and not this one, it only reads the
// journal. It waits for that disk only. The error is why the journal cannot be served.
func (n *Node) OpenFound(f Found) error {
	if n.unnamed(f.JournalID) {
		return n.readFound(f)
	}
	j, err := n.open(f.JournalID, func() string { return f.Dir }, false)
	if err == nil {
		core.AwaitOpen(j.Snapshot())
		err = j.Snapshot().Problem
	}
	return err
}
