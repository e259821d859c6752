package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

const (
	// rewriteCopyName is the name of the copy that a Rewrite makes in current/. It does not begin with edits_, because scripts and Hadoop's
	// tests treat every such file as a segment.
	rewriteCopyName = "gojn.renewed"
	// syncStep is how much of a long file is written between two syncs, so that a writer's sync on the same disk never waits for a
	// whole segment.
	syncStep = 8 << 20
)

// ErrRewriteStopped is the error of EndRewrite if the directory was closed or read again, or another Rewrite has begun. It does not mean
// that anything is wrong with the segment.
var ErrRewriteStopped = errors.New("the rewrite of the segment was stopped")

// A Rewrite makes a segment verified. It copies the file as the page cache shows it, syncs and scans the copy, and renames the copy over
// the segment. If the disk has no space or inode for a copy, it overwrites the file in place with the same bytes. A Dir has one Rewrite at
// a time.
type Rewrite struct {
	Segment
	d         *Dir
	stopped   atomic.Bool
	lastFinal string // Dir.lastFinal when the Rewrite began

	source vfs.File
	info   fs.FileInfo // metadata of the segment's file, which must be unchanged at EndRewrite
	target vfs.File    // nil if the segment is rewritten in place
	found  scanned
	err    error
}

// rewrite runs all steps of a Rewrite on the caller's goroutine.
func (d *Dir) rewrite(s Segment) (editlog.Scan, error) {
	r := d.BeginRewrite(s)
	defer r.Close()
	r.Run()
	return d.EndRewrite(r)
}

// BeginRewrite opens the files for the Rewrite of a segment that is not being written. Run, EndRewrite and Close must follow, and
// EndRewrite returns any error.
func (d *Dir) BeginRewrite(s Segment) *Rewrite {
	r := &Rewrite{Segment: s, d: d, err: errors.Join(d.checkLocked(), d.settle())}
	d.stopRewrite()
	d.rewriting, r.lastFinal = r, d.lastFinal
	if r.err == nil {
		r.source, r.info, r.err = d.OpenToRead(d.SegmentPath(s.Name))
	}
	copiedIn := s.InProgress && d.vote.Withheld // an operator's cp may still be writing to the file
	if r.err != nil || copiedIn || !d.roomToCopy(r.info.Size()) {
		return r
	}
	if target, err := d.createRewriteCopy(r.info.Mode().Perm() | 0o600); err == nil {
		r.target = target
	} else if !vfs.NoSpace(err) {
		r.err = err
	}
	return r
}

// createRewriteCopy creates the file for the copy. It never reuses an existing file, as a stopped Rewrite may still be writing to that file.
func (d *Dir) createRewriteCopy(perm fs.FileMode) (vfs.File, error) {
	const flag = os.O_RDWR | os.O_CREATE | os.O_EXCL
	path := d.SegmentPath(rewriteCopyName)
	f, err := d.data.OpenFile(path, flag, perm)
	if errors.Is(err, fs.ErrExist) {
		if err = d.RemoveIfThere(path); err == nil {
			return d.data.OpenFile(path, flag, perm)
		}
	}
	return f, err
}

// Run writes, syncs and scans the whole segment, which can take long. It changes no directory entry, and may be called from any goroutine,
// concurrently with any use of the Dir.
func (r *Rewrite) Run() {
	if r.err != nil {
		return
	}
	if r.target != nil {
		if r.err = writeDurably(r.target, r.source, r.info.Size(), &r.stopped); r.err == nil {
			r.found, r.err = scanAndTerminate(r.target) // scan the copy: the kernel may evict the source's pages at any time
		}
		if !vfs.NoSpace(r.err) {
			r.err = errors.Join(r.err, r.target.Close())
			return
		}
		_ = r.target.Truncate(0) // free the space for new edits
		_ = r.target.Close()
		r.target = nil
	}
	r.found, r.err = r.d.rewriteInPlace(r.d.SegmentPath(r.Name), &r.stopped)
	r.info = r.found.info
}

// scanAndTerminate scans a segment, and makes sure that its padding begins with 0xFF. A power cut can leave zeros there, which Hadoop 2.7's
// JournalNode reads as transactions, also in a copy that it downloads for a recovery. The byte needs no sync, because the next process
// rewrites the segment again.
func scanAndTerminate(f vfs.File) (scanned, error) {
	found, err := scanOpen(f)
	if err != nil || found.Tail != editlog.TailClean || found.EndOffset >= found.info.Size() {
		return found, err
	}
	var first [1]byte
	if _, err := f.ReadAt(first[:], found.EndOffset); err != nil || first[0] == editlog.OpInvalid {
		return found, err
	}
	if _, err := f.WriteAt(padding[:1], found.EndOffset); err != nil {
		return found, err
	}
	found.info, err = f.Stat()
	return found, err
}

// EndRewrite installs the copy, unless the segment's file has changed, and returns the same results as Scan. After an error the segment's
// name refers either to the old file, or to the copy, whose rename may not be durable.
func (d *Dir) EndRewrite(r *Rewrite) (editlog.Scan, error) {
	if d.rewriting != r {
		return editlog.Scan{}, ErrRewriteStopped
	}
	defer d.stopRewrite()
	if r.err != nil {
		return editlog.Scan{}, &unverifiedError{r.err}
	}
	if same, err := d.IsFile(r.Name, r.info); !same {
		if err == nil {
			err = errors.Join(fmt.Errorf("%s has changed while the node was rewriting it", d.SegmentPath(r.Name)), d.Present(r.Segment))
		}
		return editlog.Scan{}, &unverifiedError{err}
	}
	// Leave a corrupt finalized file in place. During an upgrade of HDFS, previous/ contains a hard link to it, and a repair finds that
	// link by comparing inodes. If the copy replaced the file, the repair would miss the link, and a rollback would bring the damage back.
	if !r.InProgress && !r.holds(r.found.Scan) {
		return r.found.Scan, nil
	}
	if r.target != nil {
		why := OnProof("the file is a synced copy of the segment that it replaces").AsRoutine()
		rename := func() error {
			if d.rewriting != r { // d.change calls settle first, which may have rewritten another segment
				return ErrRewriteStopped
			}
			return d.alter(why, renaming(d.fs, d.SegmentPath(rewriteCopyName), d.SegmentPath(r.Name)))
		}
		if err := d.change(rename, func(segs []Segment) []Segment { return segs }); err != nil {
			return editlog.Scan{}, &unverifiedError{err}
		}
		d.rewriting = nil
	}
	switch {
	case r.InProgress:
		d.setVerified(r.Name)
	case d.lastFinal == r.lastFinal:
		d.setFinal(r.Name)
	default: // a later segment was finalized meanwhile, and setFinal would drop its status
		return r.found.Scan, nil
	}
	d.statusOf(r.Name).scanned = &r.found
	return r.found.Scan, nil
}

// Close closes the replaced file, and so frees its blocks and pages. That can be slow, so Close may be called from any goroutine.
func (r *Rewrite) Close() {
	if r.source != nil {
		_ = r.source.Close() // it was only read
	}
}

// stopRewrite ends the Rewrite under way, if there is one, and removes its copy. It does not wait for Run.
func (d *Dir) stopRewrite() {
	if d.rewriting == nil {
		return
	}
	d.rewriting.stopped.Store(true)
	d.rewriting = nil
	if d.lock != nil {
		_ = d.RemoveIfThere(d.SegmentPath(rewriteCopyName)) // if this fails, the next Rewrite or start removes the copy
	}
}

// rewriteInPlace overwrites a file with its own content, which forces the kernel to write every page, and then syncs and scans the file. A
// power cut in the middle changes no byte that was already durable.
func (d *Dir) rewriteInPlace(name string, stopped *atomic.Bool) (found scanned, err error) {
	f, size, err := d.openSized(name, os.O_RDWR)
	if err != nil {
		return scanned{}, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err := writeDurably(f, f, size, stopped); err != nil {
		return scanned{}, err
	}
	return scanOpen(f)
}

func (d *Dir) openSized(name string, flag int) (vfs.File, int64, error) {
	f, err := d.data.OpenFile(name, flag, 0)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

// LeftToWriters returns how many bytes of a file system copies and downloads must leave free for the NameNodes' new edits: a twentieth of
// its size, and at most 1 GiB.
func LeftToWriters(info vfs.FSInfo) uint64 { return min(info.TotalBytes/20, 1<<30) }

// roomToCopy reports whether a copy of size bytes would leave enough space for new edits. If the free space is unknown it returns true, and
// the attempt to copy shows whether there is room.
func (d *Dir) roomToCopy(size int64) bool {
	info, err := d.data.Statfs(d.root)
	return err != nil || info.FreeBytes >= LeftToWriters(info)+uint64(size)
}

// writeDurably writes the first size bytes of source to the same place of target, and syncs them. stopped may be nil.
func writeDurably(target, source vfs.File, size int64, stopped *atomic.Bool) error {
	buf := make([]byte, min(size, editlog.PreallocateSize))
	for off := int64(0); ; {
		for end := min(off+syncStep, size); off < end; {
			part := buf[:min(int64(len(buf)), end-off)]
			if n, err := source.ReadAt(part, off); n < len(part) {
				return err
			}
			if stopped != nil && stopped.Load() {
				return ErrRewriteStopped
			}
			if _, err := target.WriteAt(part, off); err != nil {
				return err
			}
			off += int64(len(part))
		}
		if err := target.Sync(); err != nil || off == size {
			return err
		}
	}
}
