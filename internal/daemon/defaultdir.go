package daemon

import (
	"fmt"
	"slices"

	"gojn/internal/config/hadoopconf"
)

// checkDefaultDir returns an error if the node could only create journals in Hadoop's default directory, which a reboot may
// erase. If ids is not empty, it returns an error if one of those journals would have to be created there.
func (v *dirSurvey) checkDefaultDir(ids []string) error {
	dir := hadoopconf.DefaultEditsDir()
	isOnlyDir := func(dirs []string) bool {
		return len(dirs) > 0 && !slices.ContainsFunc(dirs, func(d string) bool { return d != dir })
	}
	ids = slices.DeleteFunc(slices.Clone(ids), func(jid string) bool { return !isOnlyDir(v.ownDirs(jid)) })
	if len(ids) == 0 && !isOnlyDir(v.settings.UsedDirs()) {
		return nil
	}
	contents := v.list(dir)
	listed := contents.err == nil // Otherwise the error is reported when the directory is used.
	if listed && len(ids) == 0 && len(contents.journals) == 0 {
		return hadoopconf.ErrDefaultEditsDir
	}
	for _, jid := range ids {
		if listed && contents.journals[jid] == journalAbsent {
			return fmt.Errorf("journal %s: %w", jid, hadoopconf.ErrDefaultEditsDir)
		}
	}
	return nil
}

// checkNewJournal is the same rule for a running node, which may have a journal in the default directory or other directories too.
func checkNewJournal(dir string) error {
	if dir == hadoopconf.DefaultEditsDir() {
		return hadoopconf.ErrDefaultEditsDir
	}
	return nil
}
