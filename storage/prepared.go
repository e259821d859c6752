package storage

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path"

	"gojn/internal/base/longlock"
	"gojn/storage/vfs"
)

// A NameNode gives startLogSegment 20 seconds. The call needs a new file for the segment, and another for last-writer-epoch if that cannot
// be overwritten. Each file needs a sync of its content and then a sync of the directory. So the contents are written and synced
// beforehand, outside current/, and the call only renames the files, in the usual order. A prepared file has no effect until it is renamed.
// If no file was prepared, the call creates the file itself. A journal's first committed txid may come with that call too, and needs a
// third file.

// preparedDirName is the directory of the prepared files, beside current/. Only the node's user may enter it, because anyone who opened the
// prepared segment could later read the edits through that descriptor.
const preparedDirName = "gojn.next"

// preparedFile is the prepared segment, last-writer-epoch or committed-txid. Its methods may be called from any goroutine. Only prepare and
// end wait for mu; moveTo and free give up if mu is held.
type preparedFile struct {
	fs        vfs.FS
	dir, path string
	current   string // the directory that the file is for

	mu        longlock.Mutex // guards the file and the fields below
	content   []byte         // what this process has written and synced; nil if the file is not ready
	info      fs.FileInfo    // the file's metadata after that sync
	inherited string         // inode.InheritedAttrs of current/ when the file was created; "" in a simulated file system
	used      bool           // the directory may exist
	ended     bool
}

func (v View) preparedFile(name string) *preparedFile {
	return &preparedFile{fs: v.fs, dir: v.Path(preparedDirName), path: v.Path(preparedDirName) + "/" + name, current: v.CurrentDir()}
}

// has reports whether the file is ready with that content, and has not been touched since. mu is held.
func (p *preparedFile) has(content []byte) bool {
	if !bytes.Equal(p.content, content) || p.inherited != "" && p.inherited != vfs.InheritedAttrs(p.current) {
		return false
	}
	now, err := p.fs.Stat(p.path)
	return err == nil && unchanged(p.fs, p.info, now)
}

// prepare writes and syncs the file, unless it is ready already. It reports no error: the call that needs the file then creates the file
// itself, and gets the error if the cause persists.
func (p *preparedFile) prepare(content []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended || p.has(content) {
		return
	}
	p.content, p.used = content, true
	if p.write() != nil {
		p.content = nil
		_ = p.fs.Remove(p.path)
	}
}

func (p *preparedFile) write() (err error) {
	if err := MkdirForDrafts(p.fs, p.dir); err != nil {
		return err
	}
	f, err := p.create()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := vfs.Preallocate(f, p.content, 0); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	p.info, err = f.Stat()
	return err
}

// create makes the file as if in current/. If that has a setgid bit or a default ACL of its own, the file is really created there, and moved
// out at once: a process cannot give a file every group that it can inherit.
func (p *preparedFile) create() (vfs.File, error) {
	f, err := p.createAt(p.path)
	if err != nil || f.OS() == nil {
		return f, err
	}
	p.inherited = vfs.InheritedAttrs(p.current)
	if p.inherited == vfs.InheritedAttrs(p.dir) {
		return f, nil
	}
	_ = f.Close() // nothing was written
	inCurrent := p.current + "/" + preparedDirName + "." + path.Base(p.path)
	if f, err = p.createAt(inCurrent); err != nil {
		return nil, err
	}
	if err := p.fs.Rename(inCurrent, p.path); err != nil {
		return nil, errors.Join(err, f.Close(), p.fs.Remove(inCurrent))
	}
	return f, nil
}

func (p *preparedFile) createAt(name string) (vfs.File, error) {
	// After a power cut, a leftover file here may be a second link to a file that has become a segment. So it is removed, never truncated.
	if err := unlessMissing(p.fs.Remove(name)); err != nil {
		return nil, err
	}
	return p.fs.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
}

// moveTo renames the file if it is ready with that content, and reports whether it did. The caller syncs the directory of path.
func (p *preparedFile) moveTo(path string, content []byte) bool {
	if !p.mu.TryLock() {
		return false
	}
	defer p.mu.Unlock()
	if !p.has(content) || p.fs.Rename(p.path, path) != nil {
		return false
	}
	p.content = nil
	return true
}

// free removes the file if it is ready, and reports whether it did.
func (p *preparedFile) free() bool {
	if !p.mu.TryLock() {
		return false
	}
	defer p.mu.Unlock()
	ready := p.content != nil
	p.content = nil
	return ready && p.fs.Remove(p.path) == nil
}

// end keeps the file from being prepared or used again, and reports whether this process has ever tried to prepare it.
func (p *preparedFile) end() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.content, p.ended = nil, true
	return p.used
}

// RoomToPrepare reports whether files may be prepared. The reserve for a full disk has priority over prepared files, so RoomToPrepare fills
// it first, which also takes that work out of startLogSegment.
func (d *Dir) RoomToPrepare() bool {
	room := d.add.Room
	return d.steady() && d.lock != nil && !room.NearlyFull() && room.BeforeEdits() == nil && !room.NearlyFull()
}

// PrepareSegment prepares the file for the next StartSegment with that layout version, which then needs one sync less. It may be called
// from any goroutine.
func (d *Dir) PrepareSegment(layout int32) { d.nextSegment.prepare(firstBlock(layout)[:d.o.padding()]) }

// WriterEpochNeedsFile reports whether SetWriterEpoch(e) would have to replace last-writer-epoch, as when the number gains a digit.
func (d *Dir) WriterEpochNeedsFile(e Epoch) bool { return !d.writer.canOverwrite(e) }

// PrepareWriterEpoch prepares the file for SetWriterEpoch(e), which then needs one sync less. It may be called from any goroutine.
func (d *Dir) PrepareWriterEpoch(e Epoch) { d.nextWriter.prepare(formatEpoch(e)) }

// PrepareCommitted prepares the file for a journal's first SetCommitted, which then needs no sync. It may be called from any goroutine.
func (d *Dir) PrepareCommitted() { d.nextCommitted.prepare(committedBytes(InvalidTxID)) }

// FreePrepared removes one prepared file to make room on a full disk, and reports whether it did. It may be called from any goroutine.
func (d *Dir) FreePrepared() bool {
	return d.nextSegment.free() || d.nextWriter.free() || d.nextCommitted.free()
}

// closePrepared leaves no prepared file behind for the next process.
func (d *Dir) closePrepared() {
	segment, writer, committed := d.nextSegment.end(), d.nextWriter.end(), d.nextCommitted.end()
	if (segment || writer || committed) && d.lock != nil {
		d.removePrepared()
	}
}

// removePrepared removes gojn.next/. A failure does no harm, because a process uses only the files that it has prepared itself.
func (d *Dir) removePrepared() { _ = d.data.RemoveAll(d.Path(preparedDirName)) }

// withPrepared is a file system on which package smallfile uses a prepared file in place of a temporary one.
type withPrepared struct {
	vfs.FS
	file *preparedFile
}

func (w withPrepared) MovePrepared(name string, data []byte) bool { return w.file.moveTo(name, data) }

// FreeSpace forwards to the wrapped file system. Package smallfile looks for this optional method, which embedding would hide.
func (w withPrepared) FreeSpace(err error) bool {
	f, ok := w.FS.(interface{ FreeSpace(error) bool })
	return ok && f.FreeSpace(err)
}
