package backup

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// checkNew refuses to begin a backup in a wrong place. One that an earlier version has begun there goes on, with all its journals.
func (t *Target) checkNew(from Source) error {
	if t.misplaced == nil {
		return nil
	}
	why := t.misplaced(from)
	if why == nil {
		return nil
	}
	names, err := t.list(t.root)
	if err != nil && !missing(err) {
		return err
	}
	if slices.ContainsFunc(names, func(name string) bool { c, err := t.chain(name); return err == nil && len(c.numbers) > 0 }) {
		return nil
	}
	return why
}

// outerTarget returns another target if this one is the directory of one of its journals, or is in such a directory; "" if there is none.
func (t *Target) outerTarget() string {
	for _, dir := range []string{t.root, path.Dir(t.root)} {
		outer := &Target{store: t.store, root: path.Dir(dir)}
		c, err := outer.chain(path.Base(dir))
		if err != nil || len(c.numbers) == 0 {
			continue
		}
		if _, err := c.entry(c.numbers[len(c.numbers)-1]); err == nil { // any directory may have numbers for names
			return outer.root
		}
	}
	return ""
}

// amongNodeFiles refuses a local target if the entries would be in or below a directory of a JournalNode or a NameNode.
func amongNodeFiles(root string, from Source) error {
	const instead = "TARGET is where the backup is written, so specify a dedicated directory, on another disk"
	entries := followLinks(filepath.Join(root, from.Journal.ID))
	if edits := from.Cluster.Settings.DirFor(from.Journal.Nameservice); followLinks(filepath.Join(edits, from.Journal.ID)) == entries {
		return refusef("%s is the directory of a journal: %s", entries, instead) // even before it is formatted
	}
	for dir := entries; dir != "/"; dir = filepath.Dir(dir) {
		if owner := ownerOf(dir); owner != "" {
			return refusef("%s is the directory of %s: %s", dir, owner, instead)
		}
	}
	return nil
}

// followLinks resolves the part of a path that exists.
func followLinks(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	} else if filepath.Dir(name) == name {
		return name
	}
	return filepath.Join(followLinks(filepath.Dir(name)), filepath.Base(name))
}

// ownerOf says whose storage directory, or whose current/, dir is. It returns "" for any other.
func ownerOf(dir string) string {
	for _, sub := range []string{storage.CurrentName, "."} {
		text, _ := smallfile.Read(vfs.OS(), filepath.Join(dir, sub, storage.VersionName))
		if version, _ := smallfile.ParseProperties(text); version["storageType"] != "" {
			return map[string]string{"JOURNAL_NODE": "a journal", "NAME_NODE": "a NameNode"}[version["storageType"]]
		}
	}
	// VERSION may be damaged, or closed to this user.
	for _, sign := range []string{"in_use.lock", "current/" + storage.PaxosDirName, "current/seen_txid"} {
		if _, err := os.Lstat(filepath.Join(dir, sign)); err == nil {
			return "a node of HDFS"
		}
	}
	return ""
}

// mountedElsewhere refuses a directory in hdfs:// if Hadoop's client takes that name for another place, because fs.hdfs.impl gives the
// scheme a mount table. Following the link would leave behind the backups that earlier versions have written under the plain name.
func mountedElsewhere(s *admin.Site, host, dir string) error {
	class := s.Get("fs.hdfs.impl")
	if class = class[strings.LastIndex(class, ".")+1:]; class != "ViewFileSystemOverloadScheme" && class != "ViewDistributedFileSystem" {
		return nil
	}
	u := &url.URL{Scheme: "hdfs", Host: host, Path: dir}
	if s.Get("fs.viewfs.mounttable.path") != "" {
		return refusef("fs.hdfs.impl is %s with fs.viewfs.mounttable.path, which is not supported: specify the target of the mount point, "+
			"and use --target-config with site files that have no fs.hdfs.impl", class)
	}
	table := u.Hostname()
	if strings.EqualFold(s.Get("fs.viewfs.ignore.port.in.mount.table.name"), "false") {
		table = host
	}
	link, rest, err := findMount(s, table, dir)
	if err != nil {
		return fmt.Errorf("fs.hdfs.impl is %s, and %w", class, err)
	}
	to, err := url.Parse(link)
	if link == "" || err == nil && to.Scheme == "hdfs" && admin.RPCAddress(cmp.Or(to.Host, host)) == admin.RPCAddress(host) &&
		path.Join("/", to.Path, rest) == dir {
		return nil
	}
	return refusef("fs.hdfs.impl is %s, whose mount table maps %s to %s: specify the target of the link, or use viewfs:// instead of hdfs://",
		class, u, strings.TrimSuffix(strings.TrimSuffix(link, "/")+path.Join("/", rest), "/"))
}
