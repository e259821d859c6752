package check

import (
	"log/slog"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// imageEditsDir is the edits directory of docker/hdfs-site.xml.
const imageEditsDir = "/data"

// usualVolumes are where other images of Hadoop keep a JournalNode's edits without being told.
var usualVolumes = []string{"/hadoop/dfs/journal", "/hadoop/dfs/journalnode", "/tmp/hadoop/dfs/journalnode"}

// warnOfUnusedVolume is for a container whose image was replaced and nothing else. Its edits would go to an anonymous volume, which
// is lost with the container.
func warnOfUnusedVolume(editsDir string, log *slog.Logger) {
	if filepath.Clean(editsDir) != imageEditsDir {
		return
	}
	for _, dir := range usualVolumes {
		var at, above unix.Stat_t
		if unix.Stat(dir, &at) == nil && unix.Stat(filepath.Dir(dir), &above) == nil && at.Dev != above.Dev {
			log.Warn("a volume for edits is mounted and not used; set dfs.journalnode.edits.dir", "volume", dir, "dir", editsDir)
		}
	}
}
