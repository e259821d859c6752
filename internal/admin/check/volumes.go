package check

import (
	"log/slog"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// imageEditsDir is the default edits directory of gojn's container image, as set in docker/hdfs-site.xml.
const imageEditsDir = "/data"

// otherImagesEditsDirs lists the default edits directories of other Hadoop container images.
var otherImagesEditsDirs = []string{"/hadoop/dfs/journal", "/hadoop/dfs/journalnode", "/tmp/hadoop/dfs/journalnode"}

// warnOfUnusedVolume warns if the node uses the default edits directory of gojn's image while a volume is mounted at
// one of otherImagesEditsDirs. This happens when an operator changes a container's image and nothing else. The edits
// would then go to an anonymous volume, which is lost with the container.
func warnOfUnusedVolume(editsDir string, log *slog.Logger) {
	if filepath.Clean(editsDir) != imageEditsDir {
		return
	}
	for _, dir := range otherImagesEditsDirs {
		if isMountPoint(dir) {
			log.Warn("a volume for edits is mounted but not used; set dfs.journalnode.edits.dir to that volume",
				"volume", dir, "dir", editsDir)
		}
	}
}

func isMountPoint(dir string) bool {
	var self, parent unix.Stat_t
	if unix.Stat(dir, &self) != nil || unix.Stat(filepath.Dir(dir), &parent) != nil {
		return false
	}
	return self.Dev != parent.Dev
}
