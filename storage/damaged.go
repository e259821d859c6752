package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gojn/storage/vfs"
)

// Damage is what is wrong with the file of a finalized segment.
type Damage struct {
	Segment
	Reason string
	info   fs.FileInfo // of the file that was read
}

// Inspect reads the file of a finalized segment as it is sent to readers, and returns nil if it has all that its name says, or
// if it could not be opened. It takes as long as the disk does, and may be called from any goroutine.
func (d *Dir) Inspect(s Segment) *Damage {
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return nil // removed, or no descriptor is free: that says nothing of its content
	}
	defer func() { _ = f.Close() }()
	return inspect(s, f, info)
}

// Scrub is Inspect of what the disk has, as far as the kernel drops its cached pages. pace is called with the size of each read; if
// it returns false, Scrub ends and has found nothing.
func (d *Dir) Scrub(s Segment, pace func(bytes int) bool) *Damage {
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	vfs.DropCache(f)
	defer vfs.DropCache(f)
	r := &pacedReader{file: f, pace: pace}
	if found := inspect(s, r, info); !r.stopped {
		return found
	}
	return nil
}

type pacedReader struct {
	file    vfs.File
	pace    func(bytes int) bool
	stopped bool
}

func (r *pacedReader) ReadAt(b []byte, off int64) (int, error) {
	if r.stopped = r.stopped || !r.pace(len(b)); r.stopped {
		return 0, fs.ErrClosed
	}
	return r.file.ReadAt(b, off)
}

func inspect(s Segment, r io.ReaderAt, info fs.FileInfo) *Damage {
	_, err := CheckFinalized(s, r, info.Size())
	if err == nil {
		return nil
	}
	if bad, ok := errors.AsType[*BadCopyError](err); ok {
		return &Damage{Segment: s, info: info, Reason: s.NotWhole(bad.Reason)}
	}
	return &Damage{Segment: s, info: info, Reason: fmt.Sprintf("the finalized file %s cannot be read: %v", s.Name, err)}
}

// NotWhole says of a segment's file what editlog.Scan.Holds or Covers says of "it".
func (s Segment) NotWhole(why error) string {
	text := s.Name + strings.TrimPrefix(why.Error(), "it")
	if s.InProgress {
		return text
	}
	return "the finalized file " + text
}

// Stands reports whether the file in which Inspect has found damage is still there, unchanged.
func (d *Dir) Stands(found *Damage) bool {
	same, err := d.isFile(found.Name, found.info)
	return err == nil && same && slices.Contains(d.Segments(), found.Segment)
}

// isFile reports whether a file of current/ is the one that info is of, and has not been written to since.
func (d *Dir) isFile(name string, info fs.FileInfo) (bool, error) {
	now, err := d.fs.Stat(d.segmentPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && d.fs.SameFile(info, now) && info.Size() == now.Size() && info.ModTime().Equal(now.ModTime()), err
}

func (d *Dir) openToCompare(path string) (vfs.File, fs.FileInfo, error) {
	f, err := d.data.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}
