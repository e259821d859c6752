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

	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// CheckEditsDirs looks for journals where Java's node of another release would keep them. It changes nothing and never chooses a
// directory, because either copy may be stale.
//
// The error is why the node must not start: a journal is only in such a directory, or may be, and the node has no edits in its own.
// A node that has some gets warnings, so that it goes on serving them. A command passes the ids of the journals that it works on, and
// the error is then about each of these alone.
func CheckEditsDirs(s *hadoopconf.JournalNode, fsys vfs.FS, ids ...string) (warnings []string, err error) {
	if len(s.OtherDirs) == 0 {
		return nil, nil
	}
	v := newSurvey(s, fsys)
	v.look()
	var errs []error
	for _, other := range s.OtherDirs {
		for _, d := range v.doubts(other, ids) {
			if d.missing && (len(ids) > 0 || !v.hasEdits()) {
				errs = append(errs, errors.New(d.text))
			} else {
				warnings = append(warnings, d.text)
			}
		}
	}
	return warnings, errors.Join(errs...)
}

// holding is how much a directory has of a journal.
type holding int

const (
	holdsNothing holding = iota // as where a node was only asked for the journal
	holdsFormat                 // it is formatted, and has no segment
	holdsEdits
)

// dirContents is what an edits directory holds.
type dirContents struct {
	info     fs.FileInfo // nil if there is no such directory
	journals map[string]holding
	err      error // why there may be more
}

// survey is what the node's directories and those of other releases hold.
type survey struct {
	settings *hadoopconf.JournalNode
	fsys     vfs.FS
	named    map[string]string      // the nameservice of each journal that the configuration names; "" if it is not certain
	listings map[string]dirContents // by the cleaned path
}

func newSurvey(s *hadoopconf.JournalNode, fsys vfs.FS) *survey {
	v := &survey{settings: s, fsys: fsys, named: map[string]string{}, listings: map[string]dirContents{}}
	others := peers.New(peers.Config{SharedEdits: s.SharedEdits})
	defer others.Close()
	configured, _ := others.Journals() // the syncer logs what is wrong with the keys
	for _, j := range configured {
		v.named[j.ID] = j.Nameservice
	}
	return v
}

// counts reports whether a journal may be one of this node's, and not a leftover of something else.
func (v *survey) counts(jid string) bool {
	_, named := v.named[jid]
	return named || len(v.named) == 0
}

var errNoAnswer = errors.New("its disk does not respond")

// look lists all directories at the same time. It waits long for a disk only while the start depends on the answer.
func (v *survey) look() {
	type answer struct {
		dir      string
		contents dirContents
	}
	dirs := slices.DeleteFunc(v.settings.UsedDirs(), func(dir string) bool { return !filepath.IsAbs(dir) })
	for _, other := range v.settings.OtherDirs {
		dirs = append(dirs, filepath.Clean(other.Dir))
	}
	answers := make(chan answer, len(dirs))
	for _, dir := range dirs {
		v.listings[dir] = dirContents{err: errNoAnswer}
		go func() { answers <- answer{dir, v.list(dir)} }()
	}
	short, long := time.After(listTimeout), time.After(openTimeout)
	for left := len(dirs); left > 0 && !v.othersAreEmpty() && (short != nil || !v.hasEdits()); {
		select {
		case a := <-answers:
			v.listings[a.dir] = a.contents
			left--
		case <-short:
			short = nil
		case <-long:
			return
		}
	}
}

func (v *survey) othersAreEmpty() bool {
	return !slices.ContainsFunc(v.settings.OtherDirs, func(other hadoopconf.OtherDir) bool {
		l := v.listings[filepath.Clean(other.Dir)]
		return l.err != nil || len(l.journals) > 0
	})
}

func (v *survey) list(dir string) dirContents {
	info, err := v.fsys.Stat(dir)
	if err != nil {
		return dirContents{err: unlessAbsent(err)}
	}
	entries, err := v.fsys.ReadDir(dir)
	l := dirContents{info: info, journals: map[string]holding{}, err: unlessAbsent(err)}
	for _, e := range entries {
		jid := e.Name()
		held, err := holdingOf(v.fsys, filepath.Join(dir, jid))
		if held != holdsNothing {
			l.journals[jid] = held
		} else if v.counts(jid) && jid != "lost+found" {
			l.err = cmp.Or(l.err, err)
		}
	}
	return l
}

// holdingOf also counts a journal that has lost its VERSION, and one in the middle of an upgrade or a rollback.
func holdingOf(fsys vfs.FS, root string) (held holding, failed error) {
	for _, name := range []string{storage.CurrentName, storage.PreviousTmpName, storage.RemovedTmpName} {
		entries, err := fsys.ReadDir(filepath.Join(root, name))
		failed = cmp.Or(failed, unlessAbsent(err))
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), "edits_") {
				held = holdsEdits
			} else if e.Name() == storage.VersionName || e.Name() == storage.PromisedName {
				held = max(held, holdsFormat)
			}
		}
	}
	if held != holdsNothing && storage.CheckNodeType(fsys, root) != nil { // a NameNode's or a DataNode's directory
		held = holdsNothing
	}
	return held, failed
}

func unlessAbsent(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}

// dirsOf returns the node's directories in which a journal may be.
func (v *survey) dirsOf(jid string) []string {
	if nameservice := v.named[jid]; nameservice != "" {
		return []string{filepath.Clean(v.settings.DirFor(nameservice))}
	}
	if !v.counts(jid) { // its nameservice may be one without a directory of its own
		return append(v.settings.UsedDirs(), filepath.Clean(v.settings.EditsDir))
	}
	return v.settings.UsedDirs()
}

// own returns how much the node has of a journal. known is false if one of its directories cannot be read, which the node reports
// by itself.
func (v *survey) own(jid string) (held holding, known bool) {
	known = true
	for _, dir := range v.dirsOf(jid) {
		held, known = max(held, v.listings[dir].journals[jid]), known && v.listings[dir].err == nil
	}
	return held, known
}

// hasEdits reports whether the node has the edits of a journal where it looks for them.
func (v *survey) hasEdits() bool {
	for _, l := range v.listings {
		for jid := range l.journals {
			if held, _ := v.own(jid); held == holdsEdits && v.counts(jid) {
				return true
			}
		}
	}
	return false
}

// isAmong reports whether dir is one of dirs, perhaps by another name.
func (v *survey) isAmong(dir string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(other string) bool {
		a, b := v.listings[dir].info, v.listings[other].info
		return dir == other || a != nil && b != nil && v.fsys.SameFile(a, b)
	})
}

// doubt is a reason to think that the node's directory is the wrong one. missing is set if the other may have what the node lacks.
type doubt struct {
	text    string
	missing bool
}

// doubts returns the doubts that another release's directory raises about the journals ids, or about all if there is no id.
func (v *survey) doubts(other hadoopconf.OtherDir, ids []string) (doubts []doubt) {
	dir := filepath.Clean(other.Dir)
	there := v.listings[dir]
	where := fmt.Sprintf("%s, which Java's node of Hadoop %s uses with these site files", dir, other.Releases)
	for _, jid := range slices.Sorted(maps.Keys(there.journals)) {
		if len(ids) > 0 && !slices.Contains(ids, jid) || v.isAmong(dir, v.dirsOf(jid)) {
			continue
		}
		held, known := v.own(jid)
		ours, remedy := strings.Join(v.dirsOf(jid), " or "), v.remedy(other, v.named[jid])
		switch {
		case held >= there.journals[jid]: // naming the release is no remedy here, as it may take the node back to old promises
			doubts = append(doubts, doubt{text: fmt.Sprintf("journal %s is in %s, which gojn uses, and also in %s: stop the node and move the "+
				"stale copy away, before you change gojn.compat.release or %s", jid, ours, where, v.settings.DirKey(v.named[jid]))})
		case held == holdsFormat:
			doubts = append(doubts, doubt{fmt.Sprintf("journal %s has edits in %s, and none in %s, which gojn uses: %s", jid, where, ours, remedy), known})
		default:
			doubts = append(doubts, doubt{fmt.Sprintf("journal %s is in %s, and was not found in %s, which gojn uses: %s", jid, where, ours, remedy), known})
		}
	}
	if used := v.settings.UsedDirs(); there.err != nil && !v.isAmong(dir, used) {
		lacks := func(jid string) bool { held, _ := v.own(jid); return held != holdsEdits }
		// Any user can have made /tmp/hadoop, and a Java node of this user could not have entered it either.
		foreign := other.ByDefault && errors.Is(there.err, fs.ErrPermission)
		doubts = append(doubts, doubt{fmt.Sprintf("the journals may be in %s, and not in %s, which gojn uses; it cannot be read (%v): make it readable, or %s",
			where, strings.Join(used, " or "), there.err, v.remedy(other, "")), !foreign && (len(ids) == 0 || slices.ContainsFunc(ids, lacks))})
	}
	return doubts
}

// remedy tells how to settle which directory counts. The nameservice is "" if it is not known.
func (v *survey) remedy(other hadoopconf.OtherDir, nameservice string) string {
	key := v.settings.DirKey(nameservice)
	if nameservice == "" && len(v.settings.EditsDirByNameservice) > 0 {
		key += " and " + key + ".<nameservice>"
	}
	move := fmt.Sprintf("set %s to %s in hdfs-site.xml if that directory is the right one", key, filepath.Clean(other.Dir))
	if other.Named {
		return move + ", and move it away if it is not"
	}
	return "set gojn.compat.release to what 'hadoop version' prints, or " + move
}
