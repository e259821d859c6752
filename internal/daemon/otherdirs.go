package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/vfs"
)

// CheckEditsDirs looks for journals in the directories that other Hadoop releases would use with the same site files.
// It modifies nothing. If a journal is in two directories, the operator must choose, because either copy may be stale.
//
// It returns an error, and the node must not start, if such a directory contains or may contain data that the node
// lacks, and the node has no edits of its own. A node that has edits gets only warnings, so that it continues to serve
// them.
//
// Commands pass the IDs of the journals that they operate on. Only those journals are then checked, and missing data is
// an error even if the node has edits for other journals.
//
// If no other directory has the data, the rule of checkDefaultDir applies.
func CheckEditsDirs(s *hadoopconf.JournalNode, fsys vfs.FS, ids ...string) (warnings []string, err error) {
	v := newDirSurvey(s, fsys)
	if len(s.OtherDirs) == 0 {
		return nil, v.checkDefaultDir(ids)
	}
	v.listAll()
	var errs []error
	for _, other := range s.OtherDirs {
		for _, conflict := range v.conflicts(other, ids) {
			if conflict.dataMissing && (len(ids) > 0 || !v.hasEdits()) {
				errs = append(errs, errors.New(conflict.text))
			} else {
				warnings = append(warnings, conflict.text)
			}
		}
	}
	if len(errs) == 0 {
		return warnings, v.checkDefaultDir(ids)
	}
	return warnings, errors.Join(errs...)
}

// A journalPresence indicates whether a journal is absent from a directory, is formatted but empty, or contains
// segments.
type journalPresence int

const (
	journalAbsent journalPresence = iota // no journal files, though an empty directory may exist
	journalEmpty                         // formatted, but without segments
	journalHasEdits
)

// dirContents is the result of listing an edits directory.
type dirContents struct {
	info     fs.FileInfo // nil if the directory is missing or inaccessible
	journals map[string]journalPresence
	err      error // non-nil if the listing may be incomplete
}

// A dirSurvey records which journals are in the node's edits directories and in the directories that other Hadoop
// releases would use.
type dirSurvey struct {
	settings     *hadoopconf.JournalNode
	fsys         vfs.FS
	nameservices map[string]string      // maps each configured journal ID to its nameservice, or to "" if unknown
	listings     map[string]dirContents // keyed by cleaned path
}

func newDirSurvey(s *hadoopconf.JournalNode, fsys vfs.FS) *dirSurvey {
	v := &dirSurvey{
		settings:     s,
		fsys:         fsys,
		nameservices: map[string]string{},
		listings:     map[string]dirContents{},
	}
	others := peers.New(peers.Config{SharedEdits: s.SharedEdits})
	defer others.Close()
	configured, _ := others.Journals() // the syncer logs configuration errors
	for _, j := range configured {
		v.nameservices[j.ID] = j.Nameservice
	}
	return v
}

// mayBelongToNode reports whether the journal may belong to this node, as opposed to being a leftover. That is the case
// if the configuration lists the journal or lists no journals at all.
func (v *dirSurvey) mayBelongToNode(jid string) bool {
	_, named := v.nameservices[jid]
	return named || len(v.nameservices) == 0
}

var errDiskUnresponsive = errors.New("its disk does not respond")

// listAll lists all directories concurrently. It returns as soon as the other releases' directories are known to
// contain no journals. Otherwise it waits for slow disks for up to listTimeout if the node has edits, and for up to
// openTimeout if it has none, since the result then decides whether the node may start.
func (v *dirSurvey) listAll() {
	type result struct {
		dir      string
		contents dirContents
	}
	dirs := slices.DeleteFunc(v.settings.UsedDirs(), func(dir string) bool { return !filepath.IsAbs(dir) })
	for _, other := range v.settings.OtherDirs {
		dirs = append(dirs, filepath.Clean(other.Dir))
	}
	results := make(chan result, len(dirs))
	for _, dir := range dirs {
		v.listings[dir] = dirContents{err: errDiskUnresponsive}
		go func() { results <- result{dir, v.list(dir)} }()
	}
	listTimer := time.After(listTimeout)
	openTimer := time.After(openTimeout)
	listTimedOut := false
	pending := len(dirs)
	for pending > 0 && !v.otherDirsAreEmpty() {
		if listTimedOut && v.hasEdits() {
			return
		}
		select {
		case r := <-results:
			v.listings[r.dir] = r.contents
			pending--
		case <-listTimer:
			listTimedOut = true
		case <-openTimer:
			return
		}
	}
}

func (v *dirSurvey) otherDirsAreEmpty() bool {
	return !slices.ContainsFunc(v.settings.OtherDirs, func(other hadoopconf.OtherDir) bool {
		l := v.listings[filepath.Clean(other.Dir)]
		return l.err != nil || len(l.journals) > 0
	})
}

func (v *dirSurvey) list(dir string) dirContents {
	info, err := v.fsys.Stat(dir)
	if err != nil {
		return dirContents{err: ignoreNotExist(err)}
	}
	entries, err := v.fsys.ReadDir(dir)
	l := dirContents{info: info, journals: map[string]journalPresence{}, err: ignoreNotExist(err)}
	for _, e := range entries {
		jid := e.Name()
		presence, err := presenceAt(v.fsys, filepath.Join(dir, jid))
		if presence != journalAbsent {
			l.journals[jid] = presence
		} else if v.mayBelongToNode(jid) && jid != "lost+found" {
			l.err = cmp.Or(l.err, err)
		}
	}
	return l
}

// presenceAt determines whether the directory root contains a journal, and whether that journal has segments. It also
// recognizes a journal that has lost its VERSION file or is in the middle of an upgrade or rollback.
func presenceAt(fsys vfs.FS, root string) (presence journalPresence, firstErr error) {
	for _, name := range []string{storage.CurrentName, storage.PreviousTmpName, storage.RemovedTmpName} {
		entries, err := fsys.ReadDir(filepath.Join(root, name))
		firstErr = cmp.Or(firstErr, ignoreNotExist(err))
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), "edits_") {
				presence = journalHasEdits
			} else if e.Name() == storage.VersionName || e.Name() == storage.PromisedName {
				presence = max(presence, journalEmpty)
			}
		}
	}
	if presence != journalAbsent && storage.CheckNodeType(fsys, root) != nil { // a NameNode's or a DataNode's directory
		presence = journalAbsent
	}
	return presence, firstErr
}

func ignoreNotExist(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}

// ownDirs returns the edits directories in which this node might store the journal.
func (v *dirSurvey) ownDirs(jid string) []string {
	if nameservice := v.nameservices[jid]; nameservice != "" {
		return []string{filepath.Clean(v.settings.DirFor(nameservice))}
	}
	if !v.mayBelongToNode(jid) { // the journal's nameservice may use the default directory
		return append(v.settings.UsedDirs(), filepath.Clean(v.settings.EditsDir))
	}
	return v.settings.UsedDirs()
}

// ownPresence determines whether the journal exists in the node's own directories, and whether it has segments there.
// The known result is false if one of those directories cannot be read, a problem that the node reports elsewhere.
func (v *dirSurvey) ownPresence(jid string) (presence journalPresence, known bool) {
	known = true
	for _, dir := range v.ownDirs(jid) {
		contents := v.listings[dir]
		presence = max(presence, contents.journals[jid])
		if contents.err != nil {
			known = false
		}
	}
	return presence, known
}

// hasEdits reports whether any of the node's journals has segments in the node's own directories.
func (v *dirSurvey) hasEdits() bool {
	for _, l := range v.listings {
		for jid := range l.journals {
			if presence, _ := v.ownPresence(jid); presence == journalHasEdits && v.mayBelongToNode(jid) {
				return true
			}
		}
	}
	return false
}

// sameDirAsAny reports whether dir is one of dirs, possibly under a different path.
func (v *dirSurvey) sameDirAsAny(dir string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(other string) bool {
		if dir == other {
			return true
		}
		a, b := v.listings[dir].info, v.listings[other].info
		return a != nil && b != nil && v.fsys.SameFile(a, b)
	})
}

// A dirConflict is evidence that the node may be using the wrong edits directory.
type dirConflict struct {
	text string
	// dataMissing is set if the other directory may contain data that the node lacks.
	dataMissing bool
}

// conflicts compares another release's directory with the node's own directories and returns the conflicts. It
// considers only the journals in ids, or all journals if ids is empty.
func (v *dirSurvey) conflicts(other hadoopconf.OtherDir, ids []string) (conflicts []dirConflict) {
	dir := filepath.Clean(other.Dir)
	contents := v.listings[dir]
	where := fmt.Sprintf("%s, which the Java JournalNode of Hadoop %s uses with these site files", dir, other.Releases)
	for _, jid := range slices.Sorted(maps.Keys(contents.journals)) {
		selected := len(ids) == 0 || slices.Contains(ids, jid)
		if !selected || v.sameDirAsAny(dir, v.ownDirs(jid)) {
			continue
		}
		presence, known := v.ownPresence(jid)
		ownDirs := strings.Join(v.ownDirs(jid), " or ")
		remedy := v.remedy(other, v.nameservices[jid])
		switch {
		case presence >= contents.journals[jid]:
			// Do not advise setting gojn.compat.release, which could switch the node to a copy with an outdated
			// promised epoch.
			text := fmt.Sprintf("journal %s is in %s, which gojn uses, and also in %s: either copy may have edits "+
				"that the other lacks. Compare them with 'journalnode edits diff' before you change gojn.compat.release or %s",
				jid, ownDirs, where, v.settings.DirKey(v.nameservices[jid]))
			conflicts = append(conflicts, dirConflict{text: text})
		case presence == journalEmpty:
			text := fmt.Sprintf("journal %s has edits in %s, and none in %s, which gojn uses: %s",
				jid, where, ownDirs, remedy)
			conflicts = append(conflicts, dirConflict{text: text, dataMissing: known})
		default:
			text := fmt.Sprintf("journal %s is in %s, and was not found in %s, which gojn uses: %s",
				jid, where, ownDirs, remedy)
			conflicts = append(conflicts, dirConflict{text: text, dataMissing: known})
		}
	}
	used := v.settings.UsedDirs()
	if contents.err != nil && !v.sameDirAsAny(dir, used) {
		lacksEdits := func(jid string) bool {
			presence, _ := v.ownPresence(jid)
			return presence != journalHasEdits
		}
		mayLackEdits := len(ids) == 0 || slices.ContainsFunc(ids, lacksEdits)
		// Hadoop's default edits directory is under /tmp/hadoop, which any user may have created. If this user cannot
		// access it, a Java JournalNode running as this user could not have stored journals there either.
		foreign := other.ByDefault && errors.Is(contents.err, fs.ErrPermission)
		text := fmt.Sprintf("the journals may be in %s, but that directory cannot be read (%[3]v), and gojn uses %[2]s: "+
			"make the directory readable, or %[4]s",
			where, strings.Join(used, " or "), contents.err, v.remedy(other, ""))
		conflicts = append(conflicts, dirConflict{text: text, dataMissing: mayLackEdits && !foreign})
	}
	return conflicts
}

// remedy returns advice on how to configure the correct edits directory. The nameservice argument is empty if the
// nameservice is unknown.
func (v *dirSurvey) remedy(other hadoopconf.OtherDir, nameservice string) string {
	key := v.settings.DirKey(nameservice)
	if nameservice == "" && len(v.settings.EditsDirByNameservice) > 0 {
		key += " and " + key + ".<nameservice>"
	}
	move := fmt.Sprintf("set %s to %s in hdfs-site.xml if that directory is the right one", key, filepath.Clean(other.Dir))
	if other.MatchesRelease {
		return move + "; if you are sure that it is not, rename " + filepath.Clean(other.Dir) + ", and keep it"
	}
	return "set gojn.compat.release to what 'hadoop version' prints, or " + move
}
