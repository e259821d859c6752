package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"gojn/storage/editlog"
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
	f, info, err := d.OpenToRead(d.SegmentPath(s.Name))
	if err != nil {
		return nil // removed, or no descriptor is free: that says nothing of its content
	}
	defer func() { _ = f.Close() }()
	return inspect(s, f, info)
}

// Scrub is Inspect of what the disk has, as far as the kernel drops its cached pages. pace is called with the size of each read; if
// it returns false, Scrub ends and has found nothing.
func (d *Dir) Scrub(s Segment, pace func(bytes int) bool) *Damage {
	f, info, err := d.OpenToRead(d.SegmentPath(s.Name))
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
	same, err := d.IsFile(found.Name, found.info)
	return err == nil && same && slices.Contains(d.Segments(), found.Segment)
}

// ErrNotTheSegment is wrapped by the error of CheckFinalized if a copy is not the segment, whole and good.
var ErrNotTheSegment = errors.New("what was received is not the segment")

// CheckFinalized scans a copy of a finalized segment. The error is that of reading, or wraps ErrNotTheSegment unless the copy has
// each transaction of s once.
func CheckFinalized(s Segment, r io.ReaderAt, size int64) (editlog.Scan, error) {
	scan, err := editlog.ScanSegment(r, size)
	switch {
	case errors.Is(err, editlog.ErrFeatureFlags), errors.Is(err, editlog.ErrOldLayout):
	case err != nil:
		return scan, err
	default:
		if err = scan.Holds(s.First, s.Last); err == nil {
			return scan, nil
		}
	}
	return scan, &BadCopyError{Name: s.Name, Reason: err}
}

// BadCopyError is ErrNotTheSegment with what CheckFinalized has found.
type BadCopyError struct {
	Name   string
	Reason error
}

func (e *BadCopyError) Error() string {
	return fmt.Sprintf("%v %s: %v", ErrNotTheSegment, e.Name, e.Reason)
}

func (e *BadCopyError) Unwrap() []error { return []error{ErrNotTheSegment, e.Reason} }
