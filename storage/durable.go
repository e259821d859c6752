package storage

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"slices"
	"sync/atomic"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// The transactions that this node reports must be on the disk, and reading them through the page cache does not prove that they are. After
// a failed sync the kernel marks the pages as clean and keeps serving them for a while, and the next sync succeeds without writing
// anything. A restarted process does not even know that a sync has failed. So unless this process has written a segment without an error,
// it replaces the file with a copy that it has written and synced itself, before it reports the segment. This method needs no kernel
// feature that a file system or a sandbox may refuse.

// fileStatus is what this process knows about the file of a segment. Only the goroutine that uses the Dir or the SegmentWriter changes it.
// Any goroutine may read verified and visible.
type fileStatus struct {
	// verified is true if this process has written or rewritten the file, and each write and sync so far has succeeded.
	verified atomic.Bool
	// visible is how many bytes at the start of an in-progress file readers may see. For a file that a SegmentWriter has written, these are
	// the published bytes. A rewritten or downloaded file is visible as a whole. After a failed sync no byte is visible.
	visible atomic.Int64
	// scanned is the cached result of Scan, or nil if Scan has not read the file. Only the goroutine that uses the Dir accesses it.
	scanned *scanned
}

// scanned is the result of a scan, with the metadata of the scanned file.
type scanned struct {
	editlog.Scan
	info fs.FileInfo
}

// stillScanned reports whether name still refers to the file that was scanned, and the file has not been modified since. It returns false
// on a file system without modification times.
func (d *Dir) stillScanned(name string, found *scanned) bool {
	if found == nil || found.info.ModTime().IsZero() {
		return false
	}
	same, err := d.IsFile(name, found.info)
	return err == nil && same
}

// failed marks the file as unverified, after an error or while it is being replaced. The bytes that readers could see stay visible.
func (s *fileStatus) failed() {
	if s != nil {
		s.verified.Store(false)
	}
}

// syncFailed marks the file as unverified and hides it from readers, because the page cache may hold bytes that the disk lacks.
func (s *fileStatus) syncFailed() {
	s.visible.Store(0)
	s.verified.Store(false)
}

// replaced marks the file as unverified and hides it from readers, because a new segment is about to be written under its name.
func (s *fileStatus) replaced() {
	if s != nil {
		s.syncFailed()
	}
}

// ErrUnverified is wrapped by the error of Scan if a segment is not verified and could not be rewritten, or if its file is gone or unreadable.
// The page cache then proves nothing about which transactions are on the disk.
var ErrUnverified = errors.New("the segment could not be made durable")

// unverifiedError wraps ErrUnverified but has only the message of its cause, which already names the operation and the file.
type unverifiedError struct{ cause error }

func (e *unverifiedError) Error() string   { return e.cause.Error() }
func (e *unverifiedError) Unwrap() []error { return []error{ErrUnverified, e.cause} }

// statusOf returns the status of a file in current/, or nil if this process keeps no status for the file.
func (d *Dir) statusOf(name string) *fileStatus {
	if s, ok := d.statuses.Load(name); ok {
		return s.(*fileStatus)
	}
	return nil
}

// setVerified records that this process has written and synced the whole file. The file must not be open for writing.
func (d *Dir) setVerified(name string) {
	s := new(fileStatus)
	s.visible.Store(math.MaxInt64)
	s.verified.Store(true)
	d.statuses.Store(name, s)
}

// setFinal records that a finalized segment is verified. It drops the status of the previous finalized segment, because recoveries concern
// only the last segment.
func (d *Dir) setFinal(name string) {
	if d.lastFinal != name {
		d.statuses.Delete(d.lastFinal)
	}
	d.lastFinal = name
	d.setVerified(name)
}

// forgetUnindexed drops the status of each file that has left the index. It is called before the directory is read again, because a file
// that has the same name by then may be an operator's copy that was never synced.
func (d *Dir) forgetUnindexed() {
	for name := range d.statuses.Range {
		if !slices.ContainsFunc(d.Segments(), named(name.(string))) {
			d.statuses.Delete(name)
		}
	}
}

// visible is how many bytes of a file in progress readers may be shown. It may be called from any goroutine.
func (d *Dir) visible(name string) int64 {
	if s := d.statusOf(name); s != nil {
		return s.visible.Load()
	}
	return 0
}

// Verified reports whether the bytes that a read of the segment returns are known to be on the disk: this process has written or rewritten the
// file, without an error so far. It may be called from any goroutine.
func (d *Dir) Verified(s Segment) bool {
	status := d.statusOf(s.Name)
	return status != nil && status.verified.Load()
}

// Scan reads a segment that is not being written, and finds where its transactions end. To be sure that those transactions are on the disk,
// it first rewrites a segment that is not verified. That includes a segment that another process has finalized, because Java's node finalizes
// without a sync.
//
// The error wraps ErrUnverified if the rewrite fails, or if a verified segment cannot be read, which is then no longer verified. The result for a
// verified segment is cached until its file is replaced or modified.
func (d *Dir) Scan(s Segment) (editlog.Scan, error) {
	if !d.Verified(s) {
		return d.rewrite(s)
	}
	status := d.statusOf(s.Name)
	if d.stillScanned(s.Name, status.scanned) {
		return status.scanned.Scan, nil
	}
	found, opened, err := d.scanFile(s.Name)
	switch {
	case opened && err != nil || errors.Is(err, fs.ErrNotExist):
		// Either the kernel has evicted the file's pages and the disk cannot return them, or the file was removed. Other failures to open
		// the file, such as a lack of descriptors, say nothing about its content.
		status.failed()
		return editlog.Scan{}, &unverifiedError{err}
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
	info, err := f.Stat() // before the scan, so that a write during the scan is noticed later
	if err != nil {
		return scanned{}, err
	}
	scan, err := editlog.ScanSegment(f, info.Size())
	return scanned{scan, info}, err
}

// holds reports whether the scan of a finalized segment has found exactly the transactions in the segment's name.
func (s Segment) holds(scan editlog.Scan) bool { return scan.Holds(s.First, s.Last) == nil }
