package backup

import (
	"os"
	"path"
	"path/filepath"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// checkNewBackup refuses to start a backup in an unsuitable location.
func (t *Target) checkNewBackup(from Source) error {
	if t.checkLocation == nil {
		return nil
	}
	return t.unlessInUse(t.checkLocation(from))
}

const ownNamespaceMessage = "the target is in the namespace that is being backed up, and would be lost with it"

// checkOutsideNamespace finds out whether the target is in the namespace that is being backed up, and refuses to start a backup there. The
// addresses do not show that if the URL names an alias or a router, but the block pool of a file does.
func (s *saver) checkOutsideNamespace(t *Target) error {
	if !s.ownNamespace && t.blockPool != nil {
		if s.head == nil {
			if err := t.store.MkdirAll(t.root); err != nil {
				return err
			}
			if err := probe(t.store, t.root); err != nil {
				return err
			}
		}
		s.ownNamespace = t.blockPool() == s.live.identity.BlockPoolID
	}
	if !s.ownNamespace || s.head != nil || len(s.chain.numbers) > 0 {
		return nil
	}
	return t.unlessInUse(filestore.Refusef("%s: specify a directory, or a path in another cluster", ownNamespaceMessage))
}

// unlessInUse returns the refusal why, unless the target already contains a backup of any journal. An earlier version of gojn may have
// accepted the location.
func (t *Target) unlessInUse(why error) error {
	if why == nil {
		return nil
	}
	names, err := t.store.List(t.root)
	if err != nil && !isNotExist(err) {
		return err
	}
	for _, name := range names {
		if c, err := t.openChain(name); err == nil && len(c.numbers) > 0 {
			return nil
		}
	}
	return why
}

// enclosingTarget returns the root of another target if t is one of that target's journal directories, or is directly
// inside one. Otherwise it returns "".
func (t *Target) enclosingTarget() string {
	for _, dir := range []string{t.root, path.Dir(t.root)} {
		outer := &Target{store: t.store, root: path.Dir(dir)}
		c, err := outer.openChain(path.Base(dir))
		if err != nil || len(c.numbers) == 0 {
			continue
		}
		// Read an entry to make sure, since unrelated directories may also have numeric names.
		if _, err := c.readEntry(c.numbers[len(c.numbers)-1]); err == nil {
			return outer.root
		}
	}
	return ""
}

// checkOutsideStorageDirs returns a refusal if a backup under the local directory root would be written inside the
// storage directory of a journal or a NameNode.
func checkOutsideStorageDirs(root string, from Source) error {
	const instead = "TARGET is where the backup is written, so specify a dedicated directory, on another disk"
	entries := followLinks(filepath.Join(root, from.Journal.ID))
	editsDir := from.Cluster.Settings.DirFor(from.Journal.Nameservice)
	if followLinks(filepath.Join(editsDir, from.Journal.ID)) == entries {
		return filestore.Refusef("%s is the directory of a journal: %s", entries, instead) // even if it is not formatted yet
	}
	for dir := entries; dir != "/"; dir = filepath.Dir(dir) {
		if owner := describeStorageDir(dir); owner != "" {
			return filestore.Refusef("%s is the directory of %s: %s", dir, owner, instead)
		}
	}
	return nil
}

// followLinks resolves the symbolic links in the longest existing prefix of a path.
func followLinks(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	if filepath.Dir(name) == name {
		return name
	}
	return filepath.Join(followLinks(filepath.Dir(name)), filepath.Base(name))
}

// describeStorageDir returns a description such as "a NameNode" if dir appears to be the storage directory of a journal
// or a NameNode, or its current/ subdirectory. Otherwise it returns "".
func describeStorageDir(dir string) string {
	for _, sub := range []string{storage.CurrentName, "."} {
		text, _ := smallfile.Read(vfs.OS(), filepath.Join(dir, sub, storage.VersionName))
		if version, _ := smallfile.ParseProperties(text); version["storageType"] != "" {
			return map[string]string{"JOURNAL_NODE": "a journal", "NAME_NODE": "a NameNode"}[version["storageType"]]
		}
	}
	// VERSION may be corrupt or unreadable by this user, so look for other typical files.
	for _, sign := range []string{"in_use.lock", "current/" + storage.PaxosDirName, "current/seen_txid"} {
		if _, err := os.Lstat(filepath.Join(dir, sign)); err == nil {
			return "an HDFS daemon"
		}
	}
	return ""
}
