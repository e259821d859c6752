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

// Damage describes what is wrong with the file of a segment.
type Damage struct {
	Segment
	Reason string
	info   fs.FileInfo // of the file that was read
}

// Inspect checks the file of a finalized segment through the page cache, as readers get it. It returns nil if the file has all transactions
// in the segment's name, or if the file cannot be opened. It reads the whole file, and may be called from any goroutine.
func (d *Dir) Inspect(s Segment) *Damage {
	f, info, err := d.OpenToRead(d.SegmentPath(s.Name))
	if err != nil {
		return nil // the file was removed, or no descriptor is free; neither shows damage
	}
	defer func() { _ = f.Close() }()
	return inspect(s, f, info)
}

// Scrub is like Inspect, but first asks the kernel to drop the file's cached pages, so that the bytes come from the disk. It calls pace
// with the size of each read. If pace returns false, Scrub stops and returns nil.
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

// NotWhole returns the message of an error from editlog.Scan.Holds or Covers, with the file's name in place of the leading "it".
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

// ErrNotTheSegment is wrapped by the error of CheckFinalized if a copy of a segment is incomplete or damaged, or has other txids.
var ErrNotTheSegment = errors.New("the download is not the expected segment")

// CheckFinalized scans a copy of the finalized segment s. Unless the copy has each transaction of s exactly once, the error wraps
// ErrNotTheSegment. A read error is returned as it is.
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

// BadCopyError wraps ErrNotTheSegment and the defect that CheckFinalized has found.
type BadCopyError struct {
	Name   string
	Reason error
}

func (e *BadCopyError) Error() string {
	return fmt.Sprintf("%v %s: %v", ErrNotTheSegment, e.Name, e.Reason)
}

func (e *BadCopyError) Unwrap() []error { return []error{ErrNotTheSegment, e.Reason} }
