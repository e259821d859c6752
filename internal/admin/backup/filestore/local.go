package filestore

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path"

	"gojn/storage/vfs"
)

// Local is a Store in a mounted file system.
type Local struct{ FS vfs.FS }

// List implements [Store].
func (s Local) List(dir string) ([]string, error) { return s.list(dir, false) }

// Files implements [Store].
func (s Local) Files(dir string) ([]string, error) { return s.list(dir, true) }

func (s Local) list(dir string, files bool) (names []string, err error) {
	entries, err := s.FS.ReadDir(dir)
	for _, e := range entries {
		if e.Type().IsRegular() == files {
			names = append(names, e.Name())
		}
	}
	return names, WrapAccessError(err)
}

// Read implements [Store].
func (s Local) Read(name string, use func(io.Reader) error) error {
	f, err := s.FS.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return WrapAccessError(err)
	}
	defer f.Close()
	vfs.DropCache(f) // Cached pages could hide damage on the disk.
	return ConsumeReader(io.NewSectionReader(f, 0, math.MaxInt64), use)
}

// Size implements [Store].
func (s Local) Size(name string) (int64, error) {
	info, err := s.FS.Stat(name)
	if err != nil {
		return 0, WrapAccessError(err)
	}
	return info.Size(), nil
}

// MkdirAll implements [Store].
func (s Local) MkdirAll(dir string) error {
	if _, err := s.FS.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := s.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return s.Mkdir(dir)
}

// Mkdir implements [Store].
func (s Local) Mkdir(dir string) error {
	if err := s.FS.Mkdir(dir, DirMode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return s.FS.SyncDir(path.Dir(dir))
}

// Write implements [Store].
func (s Local) Write(name string, fill func(io.Writer) error) error {
	f, err := s.FS.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, FileMode)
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
	return s.FS.SyncDir(path.Dir(name))
}

// RenameDir implements [Store].
func (s Local) RenameDir(from, to string) error {
	if err := s.FS.Rename(from, to); err != nil {
		return err
	}
	return s.FS.SyncDir(path.Dir(to))
}

// RemoveAll implements [Store].
func (s Local) RemoveAll(dir string) error { return s.FS.RemoveAll(dir) }

// Close implements [Store].
func (Local) Close() error { return nil }
