package vfs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Ext4Risks checks the ext4 file system that contains dir for settings that can lose synced data. It returns a message
// with a remedy for each such setting. It returns nil for other file systems, or if /proc has no information. It may
// sync a temporary file and can therefore block on the disk.
func Ext4Risks(dir string) (risks []string) {
	device := deviceOf(dir)
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join("/proc/fs/ext4", device, name))
		return string(text)
	}
	return ext4Risks(device, read, func() { syncTempFile(dir) })
}

// ext4Risks implements Ext4Risks. The read function returns the contents of a file in the device's directory under
// /proc/fs/ext4, and sync forces the file system to commit.
func ext4Risks(device string, read func(name string) string, sync func()) (risks []string) {
	options := read("options") // unlike /proc/mounts, this includes defaults and options set in the superblock
	has := func(option string) bool { return slices.Contains(strings.Fields(options), option) }
	if has("nobarrier") {
		risks = append(risks, "with nobarrier, fsync does not flush the disk's cache: "+
			"remove that option, unless the cache survives a power cut")
	}
	if has("data=writeback") && (!has("dioread_nolock") || !has("delalloc")) {
		risks = append(risks, "with data=writeback and nodioread_nolock or nodelalloc, "+
			"a segment can contain stale disk data after a power cut, "+
			"and the node then takes no part in its recovery: mount with data=ordered")
	}
	// The fast_commit flag is in the superblock, which only root can read. As a workaround, infer the flag from the
	// kernel's count of fast commits. If the count is still zero, first sync a file to provoke a fast commit.
	counts := read("fc_info")
	hasJournal := strings.Contains(options, "data=")
	if hasJournal && counts != "" && !fastCommits.MatchString(counts) {
		sync()
	}
	if fastCommits.MatchString(read("fc_info")) {
		risks = append(risks, "with the feature fast_commit, e2fsck can discard the file system's journal at boot: "+
			"unmount the file system, and run tune2fs -O ^fast_commit /dev/"+device)
	}
	return risks
}

// fastCommits matches a nonzero count of fast commits in fc_info. It ignores the count of ineligible commits, which
// Linux 5.10 increments even when fast_commit is disabled.
var fastCommits = regexp.MustCompile(`(?m)^[1-9]\d* commits$`)

// deviceOf returns the kernel's name for the block device that stores path, such as dm-3, or "" if there is none.
func deviceOf(path string) string {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil {
		return ""
	}
	link, _ := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	_, name := filepath.Split(link)
	return name
}

// syncTempFile writes, syncs and removes a temporary file in dir. It ignores errors, because other checks report an unwritable directory.
// The file must have a name: ext4 cannot replay the fast commit of an unlinked file, and would not mount after a power cut.
func syncTempFile(dir string) {
	f, err := os.CreateTemp(dir, ".gojn-probe-")
	if err != nil {
		return
	}
	for range 3 { // repeat, because the first sync after a mount is never a fast commit
		_, _ = f.Write([]byte{0})
		_ = f.Sync()
	}
	_ = f.Close()
	_ = OS().SyncDir(dir) // A full commit makes the fast commits obsolete.
	_ = os.Remove(f.Name())
	_ = OS().SyncDir(dir)
}
