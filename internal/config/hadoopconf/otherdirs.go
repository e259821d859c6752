package hadoopconf

import (
	"maps"
	"path/filepath"
	"slices"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

// OtherDir is a directory in which Java's node of some releases keeps a journal that this configuration puts elsewhere.
type OtherDir struct {
	Dir      string
	Releases string // such as "2.7 or 2.8"
	// Named is set if gojn.compat.release names one of these releases.
	Named bool
	// ByDefault is set if it is Hadoop's default below /tmp, and no key names it.
	ByDefault bool
}

// otherDirs returns the directories of the releases that gojn.compat.release does not rule out.
//
// Naming such a release does not always lead to its directory: nodes have their journals where earlier versions of gojn put them, and
// must not move to a copy that may be stale.
func (r *reader) otherDirs(j *JournalNode) []OtherDir {
	before29, since29 := j.EditsDir, j.EditsDir
	if r.coreEditsDir != nil {
		text, _ := r.substitute(r.coreEditsDir.Value) // Java's node does not start with a loop of variables
		before29, since29 = value.Trim(text), editsDir.Default
	}
	dirs := []OtherDir{{Dir: before29, Releases: "2.7 or 2.8"}, {Dir: since29, Releases: "2.9 to 3.0.2"}}
	switch v := r.Version(); {
	case v == compat.Version{}:
		if before29 == since29 {
			dirs = []OtherDir{{Dir: before29, Releases: "2.7 to 3.0.2"}}
		}
	case compat.NameserviceEditsDirs.In(v):
		return nil
	case compat.EditsDirInDefaults.In(v):
		dirs = dirs[1:]
		dirs[0].Named = true
	default:
		dirs = dirs[:1]
		dirs[0].Named = true
	}
	own := append(slices.Collect(maps.Values(j.EditsDirByNameservice)), j.EditsDir)
	var others []OtherDir
	for _, d := range dirs {
		if filepath.IsAbs(d.Dir) && slices.ContainsFunc(own, func(dir string) bool { return filepath.Clean(dir) != filepath.Clean(d.Dir) }) {
			inCore := r.coreEditsDir != nil && d.Dir == before29
			d.ByDefault = d.Dir == editsDir.Default && !inCore && (r.coreEditsDir != nil || !r.isSet(editsDir.Name))
			others = append(others, d)
		}
	}
	return others
}
