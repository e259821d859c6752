// Package owner makes a command that root has started act as the owner of a journal's directory. The node can then use
// the files that the command creates, and the node's user cannot abuse root's rights by changing the directory.
//
//	owner.go     finds and checks the owner of a directory
//	nodeuser.go  finds an edits directory whose name depends on the node's user
//	become.go    gives up root's rights
//	keep.go      keeps access to files that only root can reach
//	lock.go      takes over an in_use.lock that root has left behind
//
// The tests that change the user of a process are in cmd/journalnode.
package owner

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gojn/internal/base/shell"
	"gojn/storage/vfs"
)

const rootUID = 0

// maxLinks is the number of symbolic links that Linux follows in one path.
const maxLinks = 40

// An owned is a path with its user and group.
type owned struct {
	path     string
	uid, gid int
}

func ownedBy(path string, info fs.FileInfo) owned {
	stat := info.Sys().(*syscall.Stat_t)
	return owned{path, int(stat.Uid), int(stat.Gid)}
}

// ownerOfAll returns the user other than root who owns some of the directories, or else root.
func ownerOfAll(dirs []string) (found owned, err error) {
	for _, dir := range dirs {
		o, err := ownerOf(dir)
		switch {
		case err != nil:
			return found, err
		case found.uid == rootUID:
			found = o
		case o.uid != rootUID && o.uid != found.uid:
			return found, fmt.Errorf("%s belongs to user id %d, and %s to user id %d: correct the owners, or run the command as the "+
				"node's user", found.path, found.uid, o.path, o.uid)
		}
	}
	return found, nil
}

// ownerOf returns the owner of dir. It fails if the path has a symbolic link that belongs neither to root nor to that
// owner, because the link's owner would then choose whose rights the command has.
func ownerOf(dir string) (owned, error) {
	target, links, err := resolve(dir)
	if err != nil {
		return target, err
	}
	for _, link := range links {
		if link.uid != rootUID && link.uid != target.uid {
			return target, fmt.Errorf("the symbolic link %s (owner: user id %d) points to %s (owner: user id %d): "+
				"correct the link or its owner, or run the command as the node's user", link.path, link.uid, target.path, target.uid)
		}
	}
	return target, nil
}

// resolve is like filepath.EvalSymlinks, but returns the owners of the result and of each link that it has followed.
func resolve(name string) (target owned, links []owned, err error) {
	remaining, err := filepath.Abs(name)
	if err != nil {
		return target, nil, err
	}
	target.path = "/"
	for remaining != "" {
		var element string
		element, remaining, _ = strings.Cut(remaining, "/")
		next := filepath.Join(target.path, element)
		info, err := os.Lstat(next)
		if err != nil {
			return target, nil, err
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			target = ownedBy(next, info)
			continue
		}
		links = append(links, ownedBy(next, info))
		if len(links) > maxLinks {
			return target, nil, &fs.PathError{Op: "stat", Path: name, Err: syscall.ELOOP}
		}
		destination, err := os.Readlink(next)
		if err != nil {
			return target, nil, err
		}
		if filepath.IsAbs(destination) {
			target.path = "/"
		}
		remaining = destination + "/" + remaining
	}
	return target, links, nil
}

// Check returns an error unless the current user owns dir. The node might be unable to open files that another user
// creates there.
func Check(fsys vfs.FS, dir string) error {
	info, err := fsys.Stat(dir)
	if err != nil {
		return err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && int(stat.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user id %d: %w", dir, stat.Uid, errNotOwner)
	}
	return nil
}

var errNotOwner = errors.New("run the command as that user")

// RootWarning returns a warning with the fix if root owns an edits directory or one of the given journal directories in
// it. Otherwise it returns "". The fix is not recursive for the edits directory, which may have other contents.
func RootWarning(editsDir string, journalDirs ...string) string {
	var dirs, commands []string
	user := shell.Quote(likelyUser())
	add := func(dir, command string) {
		if onlyRootCanWrite(dir) {
			dirs = append(dirs, dir)
			commands = append(commands, fmt.Sprintf("%s %s: %s", command, user, shell.Quote(dir+"/")))
		}
	}
	add(editsDir, "chown")
	for _, dir := range journalDirs {
		add(dir, "chown -R")
	}
	if len(dirs) == 0 {
		return ""
	}
	return fmt.Sprintf("root owns %s, so a JournalNode that runs as another user cannot write there. "+
		"If the disk is mounted and the node runs as %s, run %s as root",
		strings.Join(dirs, " and "), user, shell.Cite(strings.Join(commands, " && ")))
}

// MissingDirWarning is like RootWarning for an edits directory that does not exist. The argument ancestor is the nearest
// directory that does.
func MissingDirWarning(editsDir, ancestor string) string {
	if !onlyRootCanWrite(ancestor) {
		return ""
	}
	user := shell.Quote(likelyUser())
	command := fmt.Sprintf("mkdir -p %[2]s && chown %[1]s: %[2]s", user, shell.Quote(editsDir+"/"))
	return fmt.Sprintf("root owns %s, so a JournalNode that runs as another user cannot create the directory, and cannot start. "+
		"If the disk is mounted and the node runs as %s, run %s as root", ancestor, user, shell.Cite(command))
}

// likelyUser returns the name of the node's user when no directory shows it.
func likelyUser() string { return cmp.Or(os.Getenv("HADOOP_USER_NAME"), "hdfs") }

// onlyRootCanWrite reports whether dir belongs to root, and is not shared with a group as a container's volume is.
func onlyRootCanWrite(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && BelongsToRoot(dir) && info.IsDir() && info.Mode()&0o022 == 0
}

// Remedy returns the fix for files in the journal directory root that the current user cannot use. The command is complete only
// if that user owns root, and so is probably the service's.
func Remedy(fsys vfs.FS, root string) string {
	if Check(fsys, root) != nil {
		return "run the command as the service user; if that user does not own all files, first run: chown -R USER " + shell.Quote(root+"/")
	}
	command := fmt.Sprintf("chown -R %d %s", os.Geteuid(), shell.Quote(root+"/"))
	return "all files must belong to the service user, and be accessible to that user: run " + shell.Cite(command) + " as root"
}

// BelongsToRoot reports whether root owns dir.
func BelongsToRoot(dir string) bool {
	o, err := ownerOf(dir)
	return err == nil && o.uid == rootUID
}
