package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"gojn/internal/base/mounts"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/storage/vfs"
)

// checkStartDir creates and checks the edits directory as Java does at start. With several nameservices there is none: then a
// directory is created when a journal is first used, and checked by checkOtherDir.
func (o Options) checkStartDir(s *hadoopconf.JournalNode, fsys vfs.FS, log *slog.Logger) error {
	dir, ok := s.StartDir()
	if !ok {
		return nil
	}
	if err := storage.CheckBaseDir(fsys, dir); err != nil {
		why := ""
		if cause := errors.Unwrap(err); cause != nil { // Hadoop's message does not have it
			why = " (" + cause.Error() + ")"
		}
		return fmt.Errorf("%s = '%s': %w%s; %s", startDirKey(s), dir, err, why,
			mounts.Remedy(err, dir, "name a directory that this user may create and write"))
	}
	o.CheckFileSystem(fsys, dir, log)
	return nil
}

// startDirKey is the key that StartDir comes from.
func startDirKey(s *hadoopconf.JournalNode) string {
	if len(s.Nameservices) == 1 {
		return s.DirKey(s.Nameservices[0])
	}
	return s.DirKey("")
}

// checkOtherDir returns what checks the directories that checkStartDir has left out, if they exist.
func (o Options) checkOtherDir(s *hadoopconf.JournalNode, fsys vfs.FS, log *slog.Logger) func(dir string) {
	return func(dir string) {
		if _, checked := s.StartDir(); checked {
			return
		}
		if _, err := fsys.Stat(dir); err == nil {
			o.CheckFileSystem(fsys, dir, log)
		}
	}
}

// editsDirs are the directories whose disks matter.
func editsDirs(s *hadoopconf.JournalNode, node *jnserver.Node) []string {
	return slices.DeleteFunc(node.EditsDirs(), func(dir string) bool { return dir == s.EditsDir && s.EditsDirUnused() })
}

// WarnWithoutDirSync returns fsys with one warning in place of the errors of a file system that cannot sync directories.
func WarnWithoutDirSync(fsys vfs.FS, log *slog.Logger) vfs.FS {
	return vfs.OptionalDirSync(fsys, func(dir string, err error) {
		log.Warn("the file system cannot sync a directory, so a power cut may undo promises and lose acknowledged edits: use ext4 or XFS",
			"dir", dir, "error", err)
	})
}
