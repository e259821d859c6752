package check

import (
	"log/slog"

	"gojn/storage/vfs"
)

// Each of these texts explains why a file system is unsafe for edits, and suggests a remedy.
const (
	cautionInMemory  = "this file system is in memory, so a reboot erases the edits: use a directory on a disk"
	cautionContainer = "this file system is deleted with its container, and may be set up to ignore syncs: mount a volume for the edits"
	cautionNetwork   = "the file server might not write synced edits to disk (an NFS export needs the sync option): " +
		"use a directory on a local disk"
	cautionFUSE    = "the FUSE program might not write synced edits to disk: use a directory on a local disk"
	cautionFAT     = "a power failure can corrupt this file system, and it lacks the hard links that an HDFS upgrade needs: use ext4 or XFS"
	cautionStacked = "after a write error, this file system can return edits from a cache although they are not on the disk: " +
		"use ext4 or XFS"
)

// fileSystemRisks maps a vfs.FSInfo.Kind to a warning, for file systems on which a sync may not make data durable.
//
// Btrfs (even with compression) and ext4 with data=journal are deliberately absent, because their syncs are reliable.
// They may keep the node from reading a file directly from the disk, bypassing the page cache, but the node reports
// that when it happens.
var fileSystemRisks = map[string]string{
	"overlay": cautionContainer, "aufs": cautionContainer,
	"nfs": cautionNetwork, "cifs": cautionNetwork, "smb": cautionNetwork,
	"afs": cautionNetwork, "9p": cautionNetwork, "vboxsf": cautionNetwork,
	"fuse": cautionFUSE,
	"vfat": cautionFAT, "exfat": cautionFAT,
	"ecryptfs": cautionStacked,
}

// FileSystemRisk explains why the given kind of file system is unsafe for edits, and suggests a remedy. It returns "" if no
// risk is known.
func FileSystemRisk(kind string) string {
	if (vfs.FSInfo{Kind: kind}).InMemory() {
		return cautionInMemory
	}
	return fileSystemRisks[kind]
}

// FileSystem logs a warning if dir is on a file system that may lose synced data. A node also calls it at startup.
func FileSystem(fsys vfs.FS, dir string, log *slog.Logger) {
	warnOfUnusedVolume(dir, log)
	info, err := fsys.Statfs(dir)
	if err != nil {
		log.Warn("cannot tell the file system of the edits directory", "dir", dir, "error", err)
	} else if why := FileSystemRisk(info.Kind); why != "" {
		log.Warn(mayLoseEditsMessage, "dir", dir, "filesystem", info.Kind, "why", why)
	}
}

// MountOptions logs a warning for each ext4 option that may lose synced data in dir. It may block on a sync.
func MountOptions(dir string, log *slog.Logger) {
	for _, why := range vfs.Ext4Risks(dir) {
		log.Warn(mayLoseEditsMessage, "dir", dir, "filesystem", "ext4", "why", why)
	}
}

const mayLoseEditsMessage = "the edits directory is on a file system that may lose acknowledged edits in a power cut"
