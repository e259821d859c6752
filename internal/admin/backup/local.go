package backup

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage/vfs"
)

type localStore struct{ fs vfs.FS }

func (s localStore) List(dir string) ([]string, error)  { return s.list(dir, false) }
func (s localStore) Files(dir string) ([]string, error) { return s.list(dir, true) }

func (s localStore) list(dir string, files bool) (names []string, err error) {
	entries, err := s.fs.ReadDir(dir)
	for _, e := range entries {
		if e.Type().IsRegular() == files {
			names = append(names, e.Name())
		}
	}
	return names, filestore.WrapAccessError(err)
}

func (s localStore) Read(name string, use func(io.Reader) error) error {
	f, err := s.fs.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return filestore.WrapAccessError(err)
	}
	defer f.Close()
	vfs.DropCache(f) // Cached pages could hide damage on the disk.
	return filestore.ConsumeReader(io.NewSectionReader(f, 0, math.MaxInt64), use)
}

func (s localStore) Size(name string) (int64, error) {
	info, err := s.fs.Stat(name)
	if err != nil {
		return 0, filestore.WrapAccessError(err)
	}
	return info.Size(), nil
}

func (s localStore) MkdirAll(dir string) error {
	if _, err := s.fs.Stat(dir); !isNotExist(err) {
		return err
	}
	if err := s.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return s.Mkdir(dir)
}

func (s localStore) Mkdir(dir string) error {
	if err := s.fs.Mkdir(dir, filestore.DirMode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return s.fs.SyncDir(path.Dir(dir))
}

func (s localStore) Write(name string, fill func(io.Writer) error) error {
	f, err := s.fs.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, filestore.FileMode)
	if err != nil {
		return err
	}
	err = fill(io.NewOffsetWriter(f, 0))
	if err == nil {
		err = f.Sync()
	}
	if err := cmp.Or(err, f.Close()); err != nil {
		return err
	}
	return s.fs.SyncDir(path.Dir(name))
}

func (s localStore) RenameDir(from, to string) error {
	if err := s.fs.Rename(from, to); err != nil {
		return err
	}
	return s.fs.SyncDir(path.Dir(to))
}

func (s localStore) RemoveAll(dir string) error { return s.fs.RemoveAll(dir) }

func (localStore) Close() error { return nil }
