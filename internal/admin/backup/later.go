package backup

import (
	"errors"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// afterRestoreName matches the directory to which the script of a restore redirects the backups. Such names sort by time.
var afterRestoreName = regexp.MustCompile(`^after-restore-\d{8}-\d{6}$`)

// maxAfterRestoreDirs ends a search that follows a loop of symbolic links.
const maxAfterRestoreDirs = 1000

// LaterBackup returns the name, as Open accepts it, of the newest target in which the journal's backups have continued after a restore.
// It returns "" if there is none. If the error is not nil, the name is that of a directory that cannot be read and may be the newest.
//
// Such targets are after-restore-* directories below t or, if t is one itself, beside it. They may be nested.
func (t *Target) LaterBackup(journal string) (name string, err error) {
	top := t.root
	for afterRestoreName.MatchString(path.Base(top)) {
		top = path.Dir(top)
	}
	names, err := t.store.List(top)
	if isNotExist(err) { // The target does not exist either, which its reader reports.
		return "", nil
	}
	if err != nil {
		return t.nameOf(top), err
	}
	newest := ""
	queue := afterRestoreDirs(top, names)
	for i := 0; i < len(queue); i++ {
		if i == maxAfterRestoreDirs {
			return t.nameOf(top), errors.New("it has too many after-restore directories")
		}
		dir := queue[i]
		names, dirErr := t.store.List(dir)
		queue = append(queue, afterRestoreDirs(dir, names)...)
		isLater := strings.HasPrefix(dir, t.root+"/") || top == t.root || path.Base(dir) > path.Base(t.root)
		if !isLater || (newest != "" && path.Base(dir) <= path.Base(newest)) {
			continue
		}
		c := &chain{store: t.store, dir: path.Join(dir, journal)}
		if dirErr == nil {
			dirErr = c.scanDir()
		}
		if dirErr != nil || len(c.numbers) > 0 {
			newest = dir
			err = dirErr
		}
	}
	if newest == "" {
		return "", nil
	}
	return t.nameOf(newest), err
}

// afterRestoreDirs returns the paths of the after-restore-* directories among the names in dir.
func afterRestoreDirs(dir string, names []string) (paths []string) {
	for _, name := range names {
		if afterRestoreName.MatchString(name) {
			paths = append(paths, path.Join(dir, name))
		}
	}
	return paths
}

// nameOf returns the name by which Open finds a directory of the target's file system.
func (t *Target) nameOf(dir string) string {
	if t.urlPrefix == "" {
		return dir
	}
	return t.urlPrefix + (&url.URL{Path: dir}).EscapedPath()
}
