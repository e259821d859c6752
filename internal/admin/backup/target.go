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

// Only the owner may read a backup, because images and edits contain delegation token keys.
const (
	dirMode  = 0o700
	fileMode = 0o600
)

// A store is a file system that holds backups. Paths are absolute. The effects of mkdir, mkdirAll, write and renameDir
// are durable when they return. The methods list, read and size classify their errors with wrapAccessError. A store is
// safe for concurrent use.
type store interface {
	// list returns the sorted names of the subdirectories of dir.
	list(dir string) ([]string, error)
	read(name string, use func(io.Reader) error) error
	size(name string) (int64, error)
	// mkdir creates dir unless it already exists. It fails if the parent directory is missing.
	mkdir(dir string) error
	mkdirAll(dir string) error
	// write creates a file with the content that fill writes. It calls fill at most once.
	write(name string, fill func(io.Writer) error) error
	// renameDir renames a directory, and fails if the destination is a non-empty directory. It can also rename a file,
	// replacing any file at the destination.
	renameDir(from, to string) error
	removeAll(dir string) error
	close() error
}

// A Target is an open local or HDFS directory that holds backups. It is not safe for concurrent use.
type Target struct {
	store
	root      string
	urlPrefix string      // turns a path into a URL, if the target is in HDFS
	nameNodes []string    // RPC addresses of the target's NameNodes, if it is in HDFS
	heads     *knownHeads // shared with earlier and later opens of the target; may be nil
	// checkLocation, if not nil, returns an error if the target is an unsuitable location for a new backup of the given
	// journal.
	checkLocation func(Source) error
	// mountErr is set if the target is in HDFS and a ViewFs mount table redirects its path, or may do so.
	mountErr error
}

// Close closes the target's connections.
func (t *Target) Close() error { return t.close() }

// Journals returns the names of the journals that the target contains backups of, limited to wanted if that is not
// empty. It returns an error if there is no backup at all, or none of a wanted journal.
func (t *Target) Journals(wanted []string) ([]string, error) {
	found, err := t.journals(wanted)
	return found, withMountHint(err, t.mountErr)
}

func (t *Target) journals(wanted []string) ([]string, error) {
	names, err := t.list(t.root)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, name := range names {
		unwanted := len(wanted) > 0 && !slices.Contains(wanted, name)
		if name == "lost+found" || unwanted {
			continue
		}
		c, err := t.openChain(name)
		if err != nil {
			return nil, err
		}
		if len(c.numbers) > 0 {
			found = append(found, name)
		}
	}
	if len(found) == 0 && t.isJournalDir() {
		return nil, fmt.Errorf("%s is one journal's subdirectory of a backup: specify the parent directory, %s",
			t.urlPrefix+t.root, t.urlPrefix+path.Dir(t.root))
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

// isJournalDir reports whether the target itself contains entries, as a journal's directory within a backup does. The
// entries may be corrupt.
func (t *Target) isJournalDir() bool {
	c, err := t.openChain(".")
	if err != nil {
		return false
	}
	return slices.ContainsFunc(c.numbers, func(number int) bool {
		_, err := c.size(path.Join(c.entryDir(number), entryFile))
		return err == nil
	})
}

// partialMarker marks the temporary name of an incomplete file or directory. It is followed by a random suffix.
const partialMarker = ".partial-"

// createDirWithParents is like createDirAtomically, but first creates any missing parent directories.
func createDirWithParents(s store, dir string, fill func(tmp string) error) error {
	if err := s.mkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return createDirAtomically(s, dir, fill)
}

// createDirAtomically creates dir atomically: it calls fill to populate a temporary directory, which it then renames.
// The parent must exist, so that a target that was unmounted or removed is not recreated.
func createDirAtomically(s store, dir string, fill func(tmp string) error) (err error) {
	tmp := dir + partialMarker + rand.Text()[:8]
	defer func() {
		if err != nil {
			_ = s.removeAll(tmp) // best effort: readers ignore temporary directories
		}
	}()
	if err := s.mkdir(tmp); err != nil {
		return err
	}
	if err := fill(tmp); err != nil {
		return err
	}
	return s.renameDir(tmp, dir)
}

func writeText(s store, dir, name, text string) error {
	return s.write(path.Join(dir, name), func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

func isNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// An accessError means that a file could not be accessed, for example because the target is unreachable or was changed
// concurrently. It does not imply that the backup is corrupt.
type accessError struct{ error }

func (e accessError) Unwrap() error { return e.error }

// wrapAccessError wraps a store's error in an accessError, unless the error is nil or shows that the file is missing or
// corrupt.
func wrapAccessError(err error) error {
	wrongFileType := errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.EISDIR)
	if err == nil || isNotExist(err) || wrongFileType || errors.Is(err, errChecksums) {
		return err
	}
	return accessError{err}
}

// consumeReader calls use with the content of r. If use fails after a read error, consumeReader returns that read
// error, because the error from use could be mistaken for corruption.
func consumeReader(r io.Reader, use func(io.Reader) error) error {
	w := &errorTrackingReader{Reader: r}
	if err := use(w); err != nil {
		return cmp.Or(wrapAccessError(w.readErr), err)
	}
	return nil
}

type errorTrackingReader struct {
	io.Reader
	readErr error
}

func (w *errorTrackingReader) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && err != io.EOF {
		w.readErr = err
	}
	return n, err
}

// isDamage reports whether err, an error from reading an entry, means that the entry is corrupt or missing rather than
// inaccessible.
func isDamage(err error) bool { return err != nil && !errors.As(err, new(accessError)) }
