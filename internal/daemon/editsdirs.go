package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/storage"
	"gojn/storage/vfs"
)

// checkStartDir creates and checks the edits directory, as the Java JournalNode does at startup. It does nothing if
// there are several nameservices. In that case a directory is created on first use, and nameserviceDirChecker covers
// the directories that already exist.
func (o Options) checkStartDir(s *hadoopconf.JournalNode, fsys vfs.FS, log *slog.Logger) error {
	dir, ok := s.StartupDir()
	if !ok {
		return nil
	}
	if err := storage.CheckBaseDir(fsys, dir); err != nil {
		why := ""
		if cause := errors.Unwrap(err); cause != nil { // Hadoop's message omits the cause
			why = " (" + cause.Error() + ")"
		}
		return fmt.Errorf("%s = '%s': %w%s; %s", startDirKey(s), dir, err, why,
			vfs.MountRemedy(err, dir, "use a directory that this user can create and write to"))
	}
	o.CheckFileSystem(fsys, dir, log)
	return nil
}

// startDirKey returns the configuration key that determines s.StartupDir.
func startDirKey(s *hadoopconf.JournalNode) string {
	if len(s.Nameservices) == 1 {
		return s.DirKey(s.Nameservices[0])
	}
	return s.DirKey("")
}

// nameserviceDirChecker returns a function that checks the file system of an edits directory, if the directory exists.
// The function does nothing unless there are several nameservices, the case that checkStartDir skips.
func (o Options) nameserviceDirChecker(s *hadoopconf.JournalNode, fsys vfs.FS, log *slog.Logger) func(dir string) {
	return func(dir string) {
		if _, checked := s.StartupDir(); checked {
			return
		}
		if _, err := fsys.Stat(dir); err == nil {
			o.CheckFileSystem(fsys, dir, log)
		}
	}
}

// monitoredEditsDirs returns the edits directories whose disks should be monitored. It omits the default directory if
// every nameservice has its own.
func monitoredEditsDirs(s *hadoopconf.JournalNode, node *jnserver.Node) []string {
	unused := func(dir string) bool { return dir == s.EditsDir && s.EditsDirUnused() }
	return slices.DeleteFunc(node.EditsDirs(), unused)
}

// WarnWithoutDirSync wraps fsys to tolerate file systems that do not support syncing directories. Instead of failing
// such syncs, the wrapper logs a single warning.
func WarnWithoutDirSync(fsys vfs.FS, log *slog.Logger) vfs.FS {
	return vfs.OptionalDirSync(fsys, func(dir string, err error) {
		log.Warn("the file system cannot sync a directory, so a power cut may lose acknowledged edits and the last promised epoch: "+
			"use ext4 or XFS",
			"dir", dir, "error", err)
	})
}
