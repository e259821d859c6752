package check

import (
	"testing"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestFileSystemCautions: each unsafe file system gets one warning with its own explanation, and a safe one gets none.
func TestFileSystemCautions(t *testing.T) {
	for kind, words := range map[string]string{
		"tmpfs": "a reboot erases", "ramfs": "a reboot erases", "overlay": "mount a volume", "aufs": "mount a volume",
		"nfs": "sync option", "cifs": "local disk", "smb": "local disk", "afs": "local disk", "9p": "local disk",
		"vboxsf": "local disk", "fuse": "local disk", "vfat": "hard links", "exfat": "hard links", "ecryptfs": "use ext4 or XFS",
		"ext4": "", "xfs": "", "btrfs": "", "zfs": "", "f2fs": "", "0x1234": "",
	} {
		mem := memfs.New()
		mem.SetInfo(vfs.FSInfo{Kind: kind})
		nodetest.Must(t, mem.MkdirAll("/edits", 0o755))
		log := nodetest.NewLog()
		FileSystem(mem, "/edits", logging.NewLogger(log))
		warned := log.Matching("level=WARN", "may lose acknowledged edits", "dir=/edits", "filesystem="+kind)
		switch {
		case words == "" && len(warned) > 0:
			t.Errorf("%s: %q", kind, warned)
		case words != "" && (len(warned) != 1 || len(log.Matching(words)) != 1):
			t.Errorf("%s: %q does not say %q", kind, warned, words)
		}
	}
}
