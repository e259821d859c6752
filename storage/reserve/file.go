// Package reserve keeps space on disk for what must be written although the file system is full. The space is a File of real
// blocks, which is cut piece by piece and filled up again once there is room. FS is a file system that does so whenever a
// write fails for lack of space.
package reserve

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"gojn/internal/core/storage"

	"gojn/storage/vfs"
)

// FileName is the usual name of the file, beside current/. Java's nodes ignore it.
const FileName = "gojn.reserve"

// portion is how much is given back to the file system at a time, so that other users of a full disk can take only the rest of
// one. It is enough for a small file with its inode and a block of its directory: XFS takes 32 KiB for inodes at once.
const portion = 64 << 10

// Size is how much space to keep, in bytes; the zero value keeps none.
type Size struct {
	// Promises is for small files: epochs, recovery records, VERSION. While less is there, edits get no space.
	Promises int64
	// Segment may also be used for what else a NameNode needs to become active: a copy in its recovery, and a segment's first block.
	Segment int64
}

// DefaultSize is for 16 small files in the worst case, and before that for the first segments of some 190 new writers.
var DefaultSize = Size{Promises: 1 << 20, Segment: 3 << 19}

func (s Size) total() int64 { return s.Promises + s.Segment }

// State is what is left of the space.
type State = storage.ReserveState

// File is the file that holds the space. One goroutine at a time may use it.
type File struct {
	FS   vfs.FS
	Path string
	Size Size
	// Locked reports whether this process holds the lock of the journal: without it the file belongs to another process.
	Locked func() bool
	// Spare deletes something that can be done without, and reports whether there was any; nil: there is none. Edits take that
	// before the file's space, small files after it.
	Spare func() bool

	left     int64
	exists   bool
	known    bool // left and exists are what is on disk
	verified bool // this process wrote or read all blocks of left
	err      error
}

// State returns what was known after the last call.
func (r *File) State() State {
	return State{Path: r.Path, Want: r.Size.total(), Left: r.left, Missing: !r.exists && r.err == nil, Err: r.err}
}

// Stat reads the length of the file, for State.
func (r *File) Stat() {
	if r.Size != (Size{}) {
		r.err = r.stat()
	}
}

func (r *File) stat() error {
	r.known = false
	info, err := r.FS.Stat(r.Path)
	left, exists := int64(0), err == nil
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return &fs.PathError{Op: "reserve", Path: r.Path, Err: errors.New("not a file")}
	default:
		left = info.Size()
	}
	if left != r.left || exists != r.exists { // another process changed it
		r.verified = false
	}
	r.left, r.exists, r.known = left, exists, true
	return nil
}

// FreeSpace reports whether what failed with err is worth repeating from its beginning: it failed for lack of space, and a
// portion of the file was given back to the file system. The last that is given is the file itself, for its inode.
func (r *File) FreeSpace(err error) bool { return r.freeSpace(err, 0) }

// FreeSpaceForSegment is FreeSpace for the first block of a new segment: it leaves what is for promises.
func (r *File) FreeSpaceForSegment(err error) bool { return r.freeSpace(err, r.Size.Promises) }

// ForCopy returns FreeSpace for one file of unknown length. It leaves what is for promises, and a quarter of the rest for the
// segments that follow.
func (r *File) ForCopy() func(err error) bool {
	keep := r.Size.Promises + max(r.left-r.Size.Promises, 0)/4
	return func(err error) bool { return r.freeSpace(err, keep) }
}

func (r *File) freeSpace(err error, keep int64) bool {
	if !vfs.NoSpace(err) || !r.Locked() {
		return false
	}
	if r.Size.total() == 0 {
		return r.spare()
	}
	if keep > 0 && r.spare() {
		return true
	}
	freed, err := r.shrink(keep)
	if err != nil {
		r.err = err // for State; the caller reports its own error
	}
	return freed || keep == 0 && r.spare()
}

func (r *File) spare() bool { return r.Spare != nil && r.Spare() }

func (r *File) shrink(keep int64) (bool, error) {
	if !r.known {
		if err := r.stat(); err != nil {
			return false, err
		}
	}
	if !r.exists || r.left <= keep && keep > 0 {
		return false, nil
	}
	r.known = false
	if r.left > keep {
		err := r.truncate(max(r.left-portion, keep))
		if err == nil || keep > 0 {
			return err == nil, err
		}
	}
	err := r.remove()
	return err == nil, err
}

// remove and truncate sync because a journaling file system hands freed blocks out only after a commit. A sync that fails does
// not undo what was freed.
func (r *File) remove() error {
	if err := r.FS.Remove(r.Path); err != nil {
		return err
	}
	_ = r.FS.SyncDir(path.Dir(r.Path))
	r.left, r.exists, r.known = 0, false, true
	r.err = errors.New("all of it was given back")
	return nil
}

func (r *File) truncate(size int64) (err error) {
	f, err := r.FS.OpenFile(r.Path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if err := f.Truncate(size); err != nil {
		return err
	}
	_ = f.Sync()
	r.left, r.known = size, true
	return nil
}

// Fill is FillForPromises before a new segment. It looks at the disk first, as an operator may have removed the file to make room.
func (r *File) Fill() error {
	r.known = false
	return r.FillForPromises()
}

// FillForPromises is called before edits take any space. It fills the file as far as there is room, and returns an error
// if that is less than Size.Promises. If the file cannot be written for another reason, only State shows it: edits are still taken.
func (r *File) FillForPromises() error {
	want := r.Size.total()
	if want == 0 || r.known && r.verified && r.left >= want {
		return nil
	}
	var err error
	for again := true; again; again = vfs.NoSpace(err) && r.spare() {
		if err = r.stat(); err == nil && (!r.verified || r.left < want) {
			err = r.grow(want)
		}
	}
	r.err = err
	if vfs.NoSpace(err) && r.left < r.Size.Promises {
		return fmt.Errorf("no edits are taken until %d bytes can be kept free for promises in %s, which has %d: %w",
			r.Size.Promises, r.Path, r.left, err)
	}
	return nil
}

// grow appends to the good part of the file until it has want bytes, durably. If it fails the file keeps what it had.
func (r *File) grow(want int64) (err error) {
	f, err := r.FS.OpenFile(r.Path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	r.known = false
	defer func() { err = errors.Join(err, f.Close()) }()
	good := min(r.left, r.Size.total())
	if !r.verified {
		if good, err = goodPart(f, good); err != nil {
			return err
		}
	}
	if good == want && r.left == want { // nothing is written, so the first roll after a start waits for no sync of this file
		r.known, r.verified = true, true
		return nil
	}
	if good < r.left {
		if err := f.Truncate(good); err != nil {
			return err
		}
		r.left = good
	}
	end := good
	var full error
	for end < want && full == nil {
		part := content(end, min(want-end, portion))
		if _, full = f.WriteAt(part, end); full == nil {
			end += int64(len(part))
		}
	}
	if full != nil { // the last portion may be there in part
		if err := f.Truncate(end); err != nil {
			return errors.Join(full, err)
		}
	}
	if err := f.Sync(); err != nil { // it is not known which blocks are there
		return errors.Join(full, err, f.Truncate(good))
	}
	if err := r.FS.SyncDir(path.Dir(r.Path)); err != nil {
		return errors.Join(full, err)
	}
	r.left, r.exists, r.known, r.verified = end, true, true, true
	return full
}

// goodPart returns how many of the first size bytes are what grow writes. Holes and foreign content may take less space on disk
// than they seem to.
func goodPart(f vfs.File, size int64) (good int64, err error) {
	part := make([]byte, portion)
	for good < size {
		n, err := f.ReadAt(part[:min(size-good, portion)], good)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if n == 0 || !bytes.Equal(part[:n], content(good, int64(n))) {
			return good, nil
		}
		good += int64(n)
	}
	return good, nil
}

// content is length bytes of the file from offset on: pseudo-random (SplitMix64 of the offset), so that a file system that
// compresses stores them in full.
func content(offset, length int64) []byte {
	const word = 8
	part := make([]byte, 0, length+2*word)
	for i := uint64(offset / word); int64(i)*word < offset+length; i++ {
		z := (i + 1) * 0x9e3779b97f4a7c15
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		part = binary.LittleEndian.AppendUint64(part, z^z>>31)
	}
	return part[offset%word:][:length]
}
