package backup

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"
)

// Only the owner may read a backup: images and edits have the keys of delegation tokens.
const (
	dirMode  = 0o700
	fileMode = 0o600
)

// store is a file system with absolute paths. What mkdir, mkdirAll, write and renameDir have done is durable when they return.
// The errors of list, read and size have passed unread. Several goroutines may use it at once.
type store interface {
	// list returns the directories in dir, sorted.
	list(dir string) ([]string, error)
	read(name string, use func(io.Reader) error) error
	size(name string) (int64, error)
	// mkdir fails if the parent of dir is missing, but not if dir exists.
	mkdir(dir string) error
	mkdirAll(dir string) error
	// write creates a file. It calls fill at most once.
	write(name string, fill func(io.Writer) error) error
	// renameDir fails if to has files. It also renames a file, which replaces one at to.
	renameDir(from, to string) error
	removeAll(dir string) error
	close() error
}

// Target is a place for backups. It is for one goroutine at a time.
type Target struct {
	store
	root      string
	nameNodes []string // the RPC addresses, of a target in HDFS
	ends      *ends    // of its Place, if it has one
	// misplaced, if not nil, says why no backup of a journal should begin here. mounted is that for any journal, of a target in HDFS.
	misplaced func(Source) error
	mounted   error
}

// Close ends the target's connections.
func (t *Target) Close() error { return t.close() }

// Journals returns the journals that have entries, at least one. wanted limits them unless it is empty.
func (t *Target) Journals(wanted []string) ([]string, error) {
	found, err := t.journals(wanted)
	return found, withMount(err, t.mounted)
}

func (t *Target) journals(wanted []string) ([]string, error) {
	names, err := t.list(t.root)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, name := range names {
		if name == "lost+found" || len(wanted) > 0 && !slices.Contains(wanted, name) {
			continue
		}
		if c, err := t.chain(name); err != nil {
			return nil, err
		} else if len(c.numbers) > 0 {
			found = append(found, name)
		}
	}
	for _, name := range wanted {
		if !slices.Contains(found, name) {
			return nil, fmt.Errorf("%s has no backup of the journal %s", t.root, name)
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s has no backup", t.root)
	}
	return found, nil
}

// partial separates a directory's name from a random suffix while it is written.
const partial = ".partial-"

// makeDir creates dir with all that fill writes, or not at all.
func makeDir(s store, dir string, fill func(tmp string) error) error {
	if err := s.mkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return addDir(s, dir, fill)
}

// addDir is makeDir in a parent that must exist: what has been unmounted or removed is not made again.
func addDir(s store, dir string, fill func(tmp string) error) (err error) {
	tmp := dir + partial + rand.Text()[:8]
	if err = s.mkdir(tmp); err == nil {
		err = fill(tmp)
	}
	if err == nil {
		err = s.renameDir(tmp, dir)
	}
	if err != nil {
		_ = s.removeAll(tmp) // if this fails too, nothing reads what is left
	}
	return err
}

func writeText(s store, dir, name, text string) error {
	return s.write(path.Join(dir, name), func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

func missing(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// unreadable is an error that says nothing about what is saved: the target cannot be reached, or has changed meanwhile.
type unreadable struct{ error }

func (e unreadable) Unwrap() error { return e.error }

// unread marks an error of a store, unless it says that the file is not there or has wrong bytes.
func unread(err error) error {
	if err == nil || missing(err) || errors.Is(err, errChecksums) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.EISDIR) {
		return err
	}
	return unreadable{err}
}

// useWatched returns the error of r rather than what use has made of it, which may sound like damage.
func useWatched(r io.Reader, use func(io.Reader) error) error {
	w := &watched{Reader: r}
	if err := use(w); err != nil {
		return cmp.Or(unread(w.failure), err)
	}
	return nil
}

type watched struct {
	io.Reader
	failure error
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && err != io.EOF {
		w.failure = err
	}
	return n, err
}

// isDamage reports whether a failure to read an entry is that entry's.
func isDamage(err error) bool { return err != nil && !errors.As(err, new(unreadable)) }
