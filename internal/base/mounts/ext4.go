package mounts

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Ext4Risks returns why the ext4 file system of a directory may not keep what was synced, each reason with its remedy. It returns none for
// another file system, and if /proc does not tell. It may sync a file without a name, and so wait for the disk.
func Ext4Risks(dir string) (risks []string) {
	device := deviceOf(dir)
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join("/proc/fs/ext4", device, name))
		return string(text)
	}
	return ext4Risks(device, read, func() { syncNamelessFile(dir) })
}

// ext4Risks is Ext4Risks for a device whose files in /proc are returned by read. It calls sync to cause a commit.
func ext4Risks(device string, read func(name string) string, sync func()) (risks []string) {
	options := read("options") // unlike /proc/mounts it also has the defaults, and those in the superblock
	has := func(option string) bool { return slices.Contains(strings.Fields(options), option) }
	if has("nobarrier") {
		risks = append(risks, "with nobarrier a sync does not flush the disk's cache: remove that option, unless the cache survives a power cut")
	}
	if has("data=writeback") && (!has("dioread_nolock") || !has("delalloc")) {
		risks = append(risks, "with data=writeback and nodioread_nolock or nodelalloc, a segment can show old disk contents after a power cut, "+
			"and the node then takes no part in its recovery: mount with data=ordered")
	}
	// The feature is in the superblock, which only root may read. The kernel shows it only by counting syncs.
	if counts := read("fc_info"); strings.Contains(options, "data=") && counts != "" && !fastCommits.MatchString(counts) {
		sync()
	}
	if fastCommits.MatchString(read("fc_info")) {
		risks = append(risks, "with the feature fast_commit, e2fsck can discard the file system's journal at boot: unmount it, and run "+
			"tune2fs -O ^fast_commit /dev/"+device)
	}
	return risks
}

// fastCommits ignores the count of ineligible commits, which Linux 5.10 raises even without the feature.
var fastCommits = regexp.MustCompile(`(?m)^[1-9]\d* commits$`)

// deviceOf returns the kernel's name of the block device that has a path, such as dm-3; "" if there is none.
func deviceOf(path string) string {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil {
		return ""
	}
	link, _ := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	_, name := filepath.Split(link)
	return name
}

// syncNamelessFile leaves nothing behind. Other checks report a directory that cannot be written.
func syncNamelessFile(dir string) {
	if f, err := os.OpenFile(dir, os.O_WRONLY|unix.O_TMPFILE, 0o600); err == nil {
		for range 3 { // The first sync after a mount is a full commit.
			_, _ = f.Write([]byte{0})
			_ = f.Sync()
		}
		_ = f.Close()
	}
}
