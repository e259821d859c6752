package hadoopconf

import (
	"maps"
	"path/filepath"
	"slices"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

// An OtherDir is a directory in which older releases of the Java JournalNode would store a journal that gojn, given the
// same configuration, stores elsewhere.
type OtherDir struct {
	Dir      string
	Releases string // the releases that use Dir, such as "2.7 or 2.8"
	// MatchesRelease is set if gojn.compat.release names one of the releases that use Dir.
	MatchesRelease bool
	// ByDefault is set if Dir is Hadoop's default under /tmp and was not configured explicitly.
	ByDefault bool
}

// otherDirs returns the edits directories that older Hadoop releases would use instead of those in j. If
// gojn.compat.release is set, only that release is considered.
//
// The directories can differ even if gojn.compat.release is set, because gojn does not copy every release's choice of
// directory. Doing so would make existing gojn nodes switch from the directory that they have been using to another
// copy of the journals, which may be stale.
func (r *reader) otherDirs(j *JournalNode) []OtherDir {
	before29, since29 := j.EditsDir, j.EditsDir
	if r.coreEditsDir != nil {
		text, _ := substitute(r.coreEditsDir.Value, r.lookupVariable) // on an error, the Java JournalNode could not have started
		before29 = conffile.Trim(text)
		since29 = editsDir.Default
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
		dirs[0].MatchesRelease = true
	default:
		dirs = dirs[:1]
		dirs[0].MatchesRelease = true
	}
	own := append(slices.Collect(maps.Values(j.EditsDirByNameservice)), j.EditsDir)
	var others []OtherDir
	for _, d := range dirs {
		differs := func(dir string) bool { return filepath.Clean(dir) != filepath.Clean(d.Dir) }
		if !filepath.IsAbs(d.Dir) || !slices.ContainsFunc(own, differs) {
			continue
		}
		setInCoreSite := r.coreEditsDir != nil && d.Dir == before29
		setElsewhere := r.coreEditsDir == nil && r.isSet(editsDir.Name)
		d.ByDefault = d.Dir == editsDir.Default && !setInCoreSite && !setElsewhere
		others = append(others, d)
	}
	return others
}
