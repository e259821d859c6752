package storage

import (
	"bytes"
	"errors"
	"io/fs"
	"os"

	"gojn/internal/base/longlock"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// A NameNode gives startLogSegment 20 seconds. The call needs up to two new files, the writer's epoch and the segment, and each needs
// a sync of its content and then one of its name. So the contents are synced beforehand, outside current/, and the call only renames
// the files, in the same order. A prepared file means nothing until then. Without one, the call makes the file itself.

// preparedDirName is beside current/. Only the node's user may enter it: who opened a file there could read the edits later.
const preparedDirName = "gojn.next"

// preparedFile is one of the two files. Its methods may be called from any goroutine, and only prepare and end wait for another.
type preparedFile struct {
	fs        vfs.FS
	dir, path string

	mu      longlock.Mutex // guards the file and all below
	content []byte         // what this process has written and synced; nil if the file is not ready
	info    fs.FileInfo    // of the file, after that
	used    bool           // the directory may exist
	ended   bool
}

func (v View) preparedFile(name string) *preparedFile {
	return &preparedFile{fs: v.fs, dir: v.Path(preparedDirName), path: v.Path(preparedDirName) + "/" + name}
}

// has reports whether the file is ready with that content, and has not been touched since. mu is held.
func (p *preparedFile) has(content []byte) bool {
	if !bytes.Equal(p.content, content) {
		return false
	}
	now, err := p.fs.Stat(p.path)
	return err == nil && unchanged(p.fs, p.info, now)
}

// prepare reports no error: the call that needs the file meets the cause itself.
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
	if err := p.fs.Mkdir(p.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	// After a power cut an old name may be a second link to what has become a segment, so the file is never truncated.
	if err := unlessMissing(p.fs.Remove(p.path)); err != nil {
		return err
	}
	f, err := p.fs.OpenFile(p.path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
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

// end keeps the file from being made or used again, and reports whether it was ever made.
func (p *preparedFile) end() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.content, p.ended = nil, true
	return p.used
}

// RoomToPrepare reports whether files may be prepared. The reserve comes first, so it is filled here and not in startLogSegment.
func (d *Dir) RoomToPrepare() bool {
	room := d.add.Room
	return d.steady() && d.lock != nil && !room.NearlyFull() && room.BeforeEdits() == nil && !room.NearlyFull()
}

// PrepareSegment saves the next StartSegment of that layout version a sync. It may be called from any goroutine.
func (d *Dir) PrepareSegment(layout int32) { d.nextSegment.prepare(firstBlock(layout)[:d.o.padding()]) }

// PrepareWriterEpoch saves SetWriterEpoch of that epoch a sync. It may be called from any goroutine.
func (d *Dir) PrepareWriterEpoch(e Epoch) { d.nextWriter.prepare(smallfile.FormatLong(int64(e))) }

// FreePrepared gives the space of a prepared file to whatever has found none, and reports whether there was such a file. It may be
// called from any goroutine.
func (d *Dir) FreePrepared() bool { return d.nextSegment.free() || d.nextWriter.free() }

// closePrepared leaves no prepared file behind for the next process.
func (d *Dir) closePrepared() {
	if segment, writer := d.nextSegment.end(), d.nextWriter.end(); (segment || writer) && d.lock != nil {
		d.removePrepared()
	}
}

// removePrepared may fail without harm, as no process uses the files of another.
func (d *Dir) removePrepared() { _ = d.data.RemoveAll(d.Path(preparedDirName)) }

// withPrepared is a file system on which package smallfile uses a prepared file in place of a temporary one.
type withPrepared struct {
	vfs.FS
	file *preparedFile
}

func (w withPrepared) MovePrepared(name string, data []byte) bool { return w.file.moveTo(name, data) }

// FreeSpace passes on the other optional method that package smallfile looks for.
func (w withPrepared) FreeSpace(err error) bool {
	f, ok := w.FS.(interface{ FreeSpace(error) bool })
	return ok && f.FreeSpace(err)
}
