package backup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"gojn/internal/admin/backup/filestore"
)

// A Target is an open local or HDFS directory that holds backups. It is not safe for concurrent use.
type Target struct {
	store     filestore.Store
	root      string
	urlPrefix string      // turns a path into a URL, if the target is in HDFS
	nameNodes []string    // RPC addresses of the target's NameNodes, if it is in HDFS
	heads     *knownHeads // shared with earlier and later opens of the target; may be nil
	// blockPool is nil unless the target is in HDFS. It returns the block pool of the file that was read last.
	blockPool func() string
	// checkLocation, if not nil, returns an error if the target is an unsuitable location for a new backup of the given
	// journal.
	checkLocation func(Source) error
	// mountErr is set if the target is in HDFS and a ViewFs mount table redirects its path, or may do so.
	mountErr error
}

// Close closes the target's connections.
func (t *Target) Close() error { return t.store.Close() }

// Journals returns the names of the journals that the target contains backups of, limited to wanted if that is not
// empty. It returns an error if there is no backup at all, or none of a wanted journal.
func (t *Target) Journals(wanted []string) ([]string, error) {
	found, err := t.journals(wanted)
	return found, withMountHint(err, t.mountErr)
}

func (t *Target) journals(wanted []string) ([]string, error) {
	names, err := t.store.List(t.root)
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
		_, err := c.store.Size(path.Join(c.entryDir(number), entryFile))
		return err == nil
	})
}

// probe checks that a file can be written below the existing directory dir, and read back.
func probe(s filestore.Store, dir string) error {
	const name = "probe"
	tmp := path.Join(dir, name+filestore.PartialMarker+rand.Text()[:8])
	defer func() { _ = s.RemoveAll(tmp) }() // best effort: readers ignore temporary directories
	if err := s.Mkdir(tmp); err != nil {
		return err
	}
	if err := filestore.WriteText(s, tmp, name, name); err != nil {
		return err
	}
	err := s.Read(path.Join(tmp, name), func(r io.Reader) error { return fillFrom(r)(io.Discard) })
	if err != nil {
		return fmt.Errorf("a file was written, but cannot be read back: %w", err)
	}
	return nil
}

func isNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }
