package storage

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"sync/atomic"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// What this node says of a segment must be on the disk, and the page cache does not prove that: after a sync that the disk
// refused, the kernel calls the pages clean, goes on showing them for a while, and the next sync succeeds without writing
// anything. A restarted process does not even know that there was such a sync. So a segment that this process did not write
// without an error is written once more before this node reports it, as a copy that takes its place: what the copy holds, this
// process has written and synced. It asks nothing of the kernel that a file system or a sandbox may refuse.

// fileStatus is what this process knows of the file of a segment. The goroutine that uses the Dir, or the writer, changes it; any
// may read it.
type fileStatus struct {
	// verified: written or rewritten by this process, and each write and sync so far succeeded.
	verified atomic.Bool
	// visible is how much of a file in progress readers may be shown, in bytes from its start: what the writer has published,
	// all of a verified one that is not being written, and nothing of any other.
	visible atomic.Int64
	// scanned is what Scan has found in the file, nil if it has not read it. Only the goroutine that uses the Dir looks at it.
	scanned *scanned
}

// scanned is what a file held, and which file that was.
type scanned struct {
	editlog.Scan
	info fs.FileInfo
}

// stillScanned reports whether a segment still has the file that was scanned, and that was not written to since. Where files have
// no time of change that is not known.
func (d *Dir) stillScanned(name string, found *scanned) bool {
	if found == nil || found.info.ModTime().IsZero() {
		return false
	}
	same, err := d.IsFile(name, found.info)
	return err == nil && same
}

// failed records an error while writing or replacing the file. What readers were shown they may go on seeing.
func (s *fileStatus) failed() {
	if s != nil {
		s.verified.Store(false)
	}
}

// syncFailed records that the page cache may show what the disk lacks.
func (s *fileStatus) syncFailed() {
	s.visible.Store(0)
	s.verified.Store(false)
}

// replaced records that another file, which is being written, may get the name.
func (s *fileStatus) replaced() {
	if s != nil {
		s.syncFailed()
	}
}

// ErrUnproven is wrapped by the error of Scan if the segment is neither one that this process wrote without any error nor could
// be written to the disk once more, or if its file is gone. What the page cache shows of it says nothing.
var ErrUnproven = errors.New("the segment could not be made durable")

// unprovenError is ErrUnproven with the words of its cause alone: they name operation and file already.
type unprovenError struct{ cause error }

func (e *unprovenError) Error() string   { return e.cause.Error() }
func (e *unprovenError) Unwrap() []error { return []error{ErrUnproven, e.cause} }

// statusOf is nil for a file that this process has not touched yet.
func (d *Dir) statusOf(name string) *fileStatus {
	if s, ok := d.statuses.Load(name); ok {
		return s.(*fileStatus)
	}
	return nil
}

// setVerified records that all of a file that is not being written was written by this process and synced.
func (d *Dir) setVerified(name string) {
	s := new(fileStatus)
	s.visible.Store(math.MaxInt64)
	s.verified.Store(true)
	d.statuses.Store(name, s)
}

// setFinal records a verified finalized segment. The one before is forgotten: recoveries are about the last one.
func (d *Dir) setFinal(name string) {
	if d.lastFinal != name {
		d.statuses.Delete(d.lastFinal)
	}
	d.lastFinal = name
	d.setVerified(name)
}

// visible is how many bytes of a file in progress readers may be shown. It may be called from any goroutine.
func (d *Dir) visible(name string) int64 {
	if s := d.statusOf(name); s != nil {
		return s.visible.Load()
	}
	return 0
}

// Sound reports whether the disk is known to have the segment as it is read: this process has written it, or Scan has, without an
// error so far. It may be called from any goroutine.
func (d *Dir) Sound(s Segment) bool {
	status := d.statusOf(s.Name)
	return status != nil && status.verified.Load()
}

// Scan reads a segment that is not being written and finds where its transactions end. What it finds is on the disk: one that is
// not Sound is first written once more, also one that was finalized by another process, as Java's node finalizes without a sync. If
// that fails the error wraps ErrUnproven, and so it does if one that is Sound cannot be read: it is Sound no more. A file is read
// once: until it is replaced or written to, what was found then is the answer.
func (d *Dir) Scan(s Segment) (editlog.Scan, error) {
	if !d.Sound(s) {
		return d.rewrite(s)
	}
	status := d.statusOf(s.Name)
	if d.stillScanned(s.Name, status.scanned) {
		return status.scanned.Scan, nil
	}
	found, opened, err := d.scanFile(s.Name)
	switch {
	case opened && err != nil || errors.Is(err, fs.ErrNotExist):
		// Its pages were given up since, and the disk does not have them, or the file was removed. That it could not
		// be opened for lack of descriptors says nothing of it.
		status.failed()
		return editlog.Scan{}, &unprovenError{err}
	case err != nil:
		return editlog.Scan{}, err
	}
	status.scanned = &found
	return found.Scan, nil
}

// scanFile scans a file of current/ as the page cache shows it, and reports whether it could be opened.
func (d *Dir) scanFile(name string) (found scanned, opened bool, err error) {
	f, err := d.fs.OpenFile(d.SegmentPath(name), os.O_RDONLY, 0)
	if err != nil {
		return scanned{}, false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	found, err = scanOpen(f)
	return found, true, err
}

// scanOpen scans a file that is not being written.
func scanOpen(f vfs.File) (scanned, error) {
	info, err := f.Stat() // first: what is written while it is read is found out later
	if err != nil {
		return scanned{}, err
	}
	scan, err := editlog.ScanSegment(f, info.Size())
	return scanned{scan, info}, err
}

// holds reports whether a finalized segment has all that its name says.
func (s Segment) holds(scan editlog.Scan) bool { return scan.Holds(s.First, s.Last) == nil }
