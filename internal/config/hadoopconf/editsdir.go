package hadoopconf

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/config/conffile"
)

var journalKeys = &section{title: "Journals"}

var (
	editsDir = newKey(journalKeys, Key{
		Name: "dfs.journalnode.edits.dir", Default: "/tmp/hadoop/dfs/journalnode/", File: HDFSDefault, In27: CodeIn27,
		Doc: "Directory of all journals: one absolute path, created if it is missing. No new journal is created in the default.",
	}, conffile.Text)
	nameserviceEditsDir = newKey(journalKeys, Key{
		Name: "dfs.journalnode.edits.dir.<nameservice>", In27: NotIn27,
		Doc: "Directory of one nameservice's journals.",
	}, conffile.Text)
	editsDirPerm = newKey(journalKeys, Key{
		Name: "dfs.journalnode.edits.dir.perm", Default: "700", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Permissions of a newly formatted journal's `current` directory. An upgrade of HDFS keeps them.",
	}, conffile.NewFormat(conffile.ParsePermission, "set octal digits like 700 or clauses like u=rwx,g=rx,o="))
	allNameservices = newKey(journalKeys, Key{
		Name: "dfs.nameservices", File: HDFSDefault,
		Doc: "The nameservices. If there is one, its own edits directory is checked and created at startup.",
	}, conffile.List)
	internalNameservices = newKey(journalKeys, Key{
		Name: "dfs.internal.nameservices", File: HDFSDefault,
		Doc: "Overrides `dfs.nameservices`.",
	}, conffile.List)
	noEditLogChannelFlush = newKey(journalKeys, Key{
		Name: "dfs.namenode.edits.noeditlogchannelflush", Default: "false", File: HDFSDefault,
		Doc: "`true`: segments are opened for synchronous writes instead of being flushed.",
	}, conffile.Boolean)
	_ = newKey(journalKeys, Key{
		Name: "hadoop.tmp.dir", Default: "/tmp/hadoop-${user.name}", File: CoreDefault,
		Doc: "For use in other values, as `${hadoop.tmp.dir}`.",
	}, conffile.Text)
)

// StartupDir returns the directory to validate and create at startup, as in JournalNode.setConf. This is the directory of
// the only nameservice, or EditsDir if no nameservice is configured. With several nameservices, ok is false, and
// validation is deferred until the first RPC call.
func (j *JournalNode) StartupDir() (dir string, ok bool) {
	switch len(j.Nameservices) {
	case 0:
		return j.EditsDir, true
	case 1:
		return j.DirFor(j.Nameservices[0]), true
	}
	return "", false
}

// EditsDirUnused reports whether nameservices are configured and each of them has an edits directory other than
// EditsDir.
func (j *JournalNode) EditsDirUnused() bool {
	for _, ns := range j.Nameservices {
		if dir, ok := j.EditsDirByNameservice[ns]; !ok || dir == j.EditsDir {
			return false
		}
	}
	return len(j.Nameservices) > 0
}

// UsedDirs returns the cleaned and sorted paths of the directories that may contain this node's journals.
func (j *JournalNode) UsedDirs() []string {
	var dirs []string
	for _, dir := range j.EditsDirByNameservice {
		dirs = append(dirs, filepath.Clean(dir))
	}
	if !j.EditsDirUnused() {
		dirs = append(dirs, filepath.Clean(j.EditsDir))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// ReadEditsDirs returns the edits directories that c names or that a node would use. It reads no other settings, so it also
// works if a node would reject one of them.
func ReadEditsDirs(c *Configuration) ([]string, error) {
	r := &reader{Configuration: c}
	j := &JournalNode{EditsDir: editsDir.read(r), EditsDirByNameservice: r.editsDirs(), Nameservices: r.nameservices()}
	dirs := j.UsedDirs()
	if dir := filepath.Clean(j.EditsDir); dir != DefaultEditsDir() && !slices.Contains(dirs, dir) {
		dirs = append(dirs, dir)
	}
	r.redact()
	return dirs, errors.Join(r.errs...)
}

// DirFor returns the directory that contains a nameservice's journals, like JournalNode.getLogDir. The nameservice may
// be empty, because a request need not name one. The result may be a relative path; see [CheckJournalDir].
func (j *JournalNode) DirFor(nameservice string) string {
	if dir, ok := j.EditsDirByNameservice[nameservice]; ok {
		return dir
	}
	return j.EditsDir
}

// DirKey returns the name of the key that determines DirFor(nameservice).
func (j *JournalNode) DirKey(nameservice string) string {
	if _, ok := j.EditsDirByNameservice[nameservice]; ok {
		return nameserviceEditsDir.instantiate(nameservice).Name
	}
	return editsDir.Name
}

// CheckJournalDir returns an error if dir is not absolute. The message matches that of
// JournalNode.validateAndCreateJournalDir.
func CheckJournalDir(dir string) error {
	if !filepath.IsAbs(dir) {
		return fmt.Errorf("Journal dir '%s' should be an absolute path", dir) //nolint:staticcheck // Hadoop's words
	}
	return nil
}

func (r *reader) editsDirs() map[string]string {
	dirs := map[string]string{}
	nameserviceEditsDir.forEachMatch(r, func(nameservice string, key typedKey[string]) {
		if key.Name != editsDirPerm.Name {
			dirs[nameservice] = key.read(r)
		}
	})
	return dirs
}

func (r *reader) nameservices() []string {
	if names := internalNameservices.read(r); len(names) > 0 {
		return names
	}
	return allNameservices.read(r)
}

// checkDirs validates the edits directories. A relative path is an error only for j.StartupDir. Any other directory may
// belong to a nameservice that this node never serves, so a relative path there causes a warning, and calls for its
// journals fail, as in Java.
func (r *reader) checkDirs(j *JournalNode) {
	dirs := map[string]string{}
	for nameservice, dir := range j.EditsDirByNameservice {
		dirs[nameserviceEditsDir.instantiate(nameservice).Name] = dir
	}
	usesEditsDir := func(nameservice string) bool {
		_, hasOwnDir := j.EditsDirByNameservice[nameservice]
		return !hasOwnDir
	}
	if len(j.Nameservices) == 0 || slices.ContainsFunc(j.Nameservices, usesEditsDir) {
		dirs[editsDir.Name] = j.EditsDir
	}
	startDir, checked := j.StartupDir()
	for _, name := range slices.Sorted(maps.Keys(dirs)) {
		key := Key{Name: name, Default: editsDir.Default}
		dir := dirs[name]
		switch err := CheckJournalDir(dir); {
		case err == nil:
			r.warnSuspiciousDir(key, dir)
		case checked && dir == startDir:
			remedy := "set an absolute path to a single directory"
			if strings.Contains(dir, "${") {
				remedy += "; an environment variable NAME is written ${env.NAME}"
			}
			r.rejectInvalid(name, dir, err.Error(), remedy, err)
		default:
			r.warn(key, err.Error()+"; requests for journals in this directory will fail")
		}
	}
}

var directoryList = regexp.MustCompile(`,\s*(?:file:)?/`)

// warnSuspiciousDir warns if dir is probably a mistake, even though the Java JournalNode would accept it.
func (r *reader) warnSuspiciousDir(key Key, dir string) {
	if directoryList.MatchString(dir) {
		r.warn(key, "this key names one directory, not a list: the comma is a part of the directory's name")
	}
	if strings.Contains(dir, "${") {
		r.warn(key, "the variable is undefined, so ${...} becomes a part of the directory's name")
	}
	if strings.ContainsFunc(dir, isInvisible) {
		r.warn(key, "an invisible character becomes a part of the directory's name")
	}
	if filepath.Clean(dir) == DefaultEditsDir() {
		r.warn(key, "a reboot may erase this directory, so no new journal is created in it: set another directory in hdfs-site.xml")
	} else if strings.HasPrefix(filepath.Clean(dir)+"/", "/tmp/") {
		r.warn(key, "edits below /tmp may be lost at a reboot: set another directory in hdfs-site.xml")
	}
}

// DefaultEditsDir returns the default of dfs.journalnode.edits.dir, without the trailing slash.
func DefaultEditsDir() string { return strings.TrimSuffix(editsDir.Default, "/") }

// ErrDefaultEditsDir is the refusal to create a journal in DefaultEditsDir.
var ErrDefaultEditsDir = fmt.Errorf("no new journal is created in Hadoop's default directory %s, because a reboot may erase it: "+
	"set %s to a directory on a disk in hdfs-site.xml", DefaultEditsDir(), editsDir.Name)
