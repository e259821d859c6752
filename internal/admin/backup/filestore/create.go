package filestore

import (
	"crypto/rand"
	"io"
	"path"
)

// PartialMarker marks the temporary name of an incomplete file or directory. It is followed by a random suffix.
const PartialMarker = ".partial-"

// CreateDirWithParents is like CreateDirAtomically, but first creates any missing parent directories.
func CreateDirWithParents(s Store, dir string, fill func(tmp string) error) error {
	if err := s.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return CreateDirAtomically(s, dir, fill)
}

// CreateDirAtomically creates dir atomically: it calls fill to populate a temporary directory, which it then renames.
// The parent must exist, so that a target that was unmounted or removed is not recreated.
func CreateDirAtomically(s Store, dir string, fill func(tmp string) error) (err error) {
	tmp := dir + PartialMarker + rand.Text()[:8]
	defer func() {
		if err != nil {
			_ = s.RemoveAll(tmp) // best effort: readers ignore temporary directories
		}
	}()
	if err := s.Mkdir(tmp); err != nil {
		return err
	}
	if err := fill(tmp); err != nil {
		return err
	}
	return s.RenameDir(tmp, dir)
}

// WriteText creates the file name in dir with the given content.
func WriteText(s Store, dir, name, text string) error {
	return s.Write(path.Join(dir, name), func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}
