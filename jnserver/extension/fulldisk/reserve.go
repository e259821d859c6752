package fulldisk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"gojn/storage"
	"gojn/storage/vfs"
)

// A [Reserve] is a fully allocated file that sets aside space for writes that must succeed on a full disk. It is truncated in
// steps as needed, and refilled once there is room. [FS] releases its space whenever an operation fails for lack of it.

// ReserveName is the usual name of the reserve file, which is stored next to current/. The Java JournalNode ignores it.
const ReserveName = "gojn.reserve"

// chunkSize is the number of bytes released at a time. It is small because other processes may take whatever part of a
// chunk the journal does not use. It is still large enough for a small file, its inode and a directory block (XFS
// allocates inodes 32 KiB at a time).
const chunkSize = 64 << 10

// A ReserveSize specifies how many bytes to reserve. The zero value reserves nothing.
type ReserveSize struct {
	// Promises is the space reserved for small files, such as epochs, recovery records and VERSION. While the disk is
	// too full to reserve this much, no space is allocated for edits.
	Promises int64
	// Segment is additional space that may also be used for the other writes that a NameNode needs to become active: a
	// segment downloaded during recovery, and the first block of a new segment.
	Segment int64
}

// DefaultReserve lets a journal on a full disk start a new segment after each of about 190 failovers. The space that then
// remains is enough for 16 small files, even if each of them uses up 64 KiB.
var DefaultReserve = ReserveSize{Promises: 1 << 20, Segment: 3 << 19}

func (s ReserveSize) total() int64 { return s.Promises + s.Segment }

// ReserveState describes how much of the reserved space is left.
type ReserveState = storage.ReserveState

// A Reserve manages the file that holds the reserved space. It is not safe for concurrent use.
type Reserve struct {
	FS   vfs.FS
	Path string
	Size ReserveSize
	// Locked reports whether this process holds the journal's lock. Without the lock the file belongs to another
	// process, so no space is released.
	Locked func() bool
	// Spare, if not nil, frees space by deleting expendable files, and reports whether it deleted any. Writes of edits
	// try Spare before using the reserve; writes of small files try it once the reserve is exhausted.
	Spare func() bool

	left      int64
	exists    bool
	statValid bool // left and exists match the file on disk
	verified  bool // this process has written or checked every block of the file
	err       error
}

// State returns the last known state of the reserve, without accessing the disk.
func (r *Reserve) State() ReserveState {
	return ReserveState{Path: r.Path, Want: r.Size.total(), Left: r.left, Missing: !r.exists && r.err == nil, Err: r.err}
}

// Stat updates the result of State with the file's current size.
func (r *Reserve) Stat() {
	if r.Size != (ReserveSize{}) {
		r.err = r.stat()
	}
}

func (r *Reserve) stat() error {
	r.statValid = false
	info, err := r.FS.Stat(r.Path)
	exists := err == nil
	var left int64
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return &fs.PathError{Op: "reserve", Path: r.Path, Err: errors.New("not a file")}
	default:
		left = info.Size()
	}
	if left != r.left || exists != r.exists { // another process may have changed the file
		r.verified = false
	}
	r.left, r.exists = left, exists
	r.statValid = true
	return nil
}

// FreeSpace releases some space if err indicates a full disk. It reports whether it did so, in which case the caller
// should retry the failed operation from the start. Once the reserve file is empty, FreeSpace deletes it to free its
// inode.
func (r *Reserve) FreeSpace(err error) bool { return r.freeSpace(err, 0) }

// FreeSpaceForSegment is like FreeSpace, but keeps Size.Promises bytes in reserve. It is used for the first block of a
// new segment.
func (r *Reserve) FreeSpaceForSegment(err error) bool { return r.freeSpace(err, r.Size.Promises) }

// ForCopy returns a function like FreeSpace for use while downloading a segment of unknown length during recovery. The
// function keeps Size.Promises bytes in reserve. Of the space currently reserved beyond that, it also keeps a quarter
// for starting later segments.
func (r *Reserve) ForCopy() func(err error) bool {
	keep := r.Size.Promises + max(r.left-r.Size.Promises, 0)/4
	return func(err error) bool { return r.freeSpace(err, keep) }
}

func (r *Reserve) freeSpace(err error, keep int64) bool {
	if !vfs.NoSpace(err) || !r.Locked() {
		return false
	}
	if r.Size.total() == 0 {
		return r.deleteExpendable()
	}
	if keep > 0 && r.deleteExpendable() {
		return true
	}
	freed, err := r.shrink(keep)
	if err != nil {
		r.err = err // recorded for State; the caller reports its original error
	}
	if freed {
		return true
	}
	return keep == 0 && r.deleteExpendable()
}

func (r *Reserve) deleteExpendable() bool { return r.Spare != nil && r.Spare() }

func (r *Reserve) shrink(keep int64) (bool, error) {
	if !r.statValid {
		if err := r.stat(); err != nil {
			return false, err
		}
	}
	if !r.exists || (keep > 0 && r.left <= keep) {
		return false, nil
	}
	r.statValid = false
	if r.left > keep {
		err := r.truncate(max(r.left-chunkSize, keep))
		if err == nil || keep > 0 {
			return err == nil, err
		}
	}
	err := r.remove()
	return err == nil, err
}

// remove deletes the reserve file. Like truncate, it then syncs, because a journaling file system reuses freed blocks
// only after a commit. A failed sync is ignored, since the blocks remain freed.
func (r *Reserve) remove() error {
	if err := r.FS.Remove(r.Path); err != nil {
		return err
	}
	_ = r.FS.SyncDir(path.Dir(r.Path))
	r.left, r.exists = 0, false
	r.statValid = true
	r.err = errors.New("the node deleted the file to free disk space")
	return nil
}

func (r *Reserve) truncate(size int64) (err error) {
	f, err := r.FS.OpenFile(r.Path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if err := f.Truncate(size); err != nil {
		return err
	}
	_ = f.Sync()
	r.left = size
	r.statValid = true
	return nil
}

// Fill is like FillForPromises, but always checks the file on disk, since an operator may have deleted it to make room.
// It is called before a new segment is started.
func (r *Reserve) Fill() error {
	r.statValid = false
	return r.FillForPromises()
}

// FillForPromises refills the reserve as far as free space allows, and must be called before space is allocated for
// edits. It returns an error if the disk is too full to reserve Size.Promises bytes. Other failures are reported only
// by State, so that the journal continues to accept edits.
func (r *Reserve) FillForPromises() error {
	want := r.Size.total()
	filled := r.statValid && r.verified && r.left >= want
	if want == 0 || filled {
		return nil
	}
	var err error
	for {
		err = r.stat()
		if err == nil && (!r.verified || r.left < want) {
			err = r.grow(want)
		}
		retry := vfs.NoSpace(err) && r.deleteExpendable()
		if !retry {
			break
		}
	}
	r.err = err
	if vfs.NoSpace(err) && r.left < r.Size.Promises {
		return fmt.Errorf("edits are refused until %d bytes can be reserved for failovers in %s, which has %d: %w",
			r.Size.Promises, r.Path, r.left, err)
	}
	return nil
}

// grow discards any invalid part of the file, extends the file to want bytes, and syncs it. On failure the file retains
// at least its previous valid contents.
func (r *Reserve) grow(want int64) (err error) {
	f, err := r.FS.OpenFile(r.Path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	r.statValid = false
	defer func() { err = errors.Join(err, f.Close()) }()
	good := min(r.left, r.Size.total())
	if !r.verified {
		if good, err = validPrefixLen(f, good); err != nil {
			return err
		}
	}
	if good == want && r.left == want { // skip the sync, which would delay the first roll after startup
		r.statValid = true
		r.verified = true
		return nil
	}
	if good < r.left {
		if err := f.Truncate(good); err != nil {
			return err
		}
		r.left = good
	}
	end := good
	var writeErr error
	for end < want {
		part := fillerBytes(end, min(want-end, chunkSize))
		if _, writeErr = f.WriteAt(part, end); writeErr != nil {
			break
		}
		end += int64(len(part))
	}
	if writeErr != nil { // the last chunk may be partly written
		if err := f.Truncate(end); err != nil {
			return errors.Join(writeErr, err)
		}
	}
	if err := f.Sync(); err != nil { // it is unknown which of the new blocks reached the disk
		return errors.Join(writeErr, err, f.Truncate(good))
	}
	if err := r.FS.SyncDir(path.Dir(r.Path)); err != nil {
		return errors.Join(writeErr, err)
	}
	r.left, r.exists = end, true
	r.statValid = true
	r.verified = true
	return writeErr
}

// validPrefixLen compares the first size bytes of f, chunk by chunk, with the contents that grow writes, and returns
// the length of the matching prefix. Other contents do not count as reserved space, because they may be sparse or
// compressed and so occupy less of the disk than their length suggests.
func validPrefixLen(f vfs.File, size int64) (good int64, err error) {
	part := make([]byte, chunkSize)
	for good < size {
		n, err := f.ReadAt(part[:min(size-good, chunkSize)], good)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if n == 0 || !bytes.Equal(part[:n], fillerBytes(good, int64(n))) {
			return good, nil
		}
		good += int64(n)
	}
	return good, nil
}

// fillerBytes returns the length bytes that belong at the given offset of the reserve file. They are pseudo-random
// (SplitMix64 of the offset), so that the file system cannot compress them.
func fillerBytes(offset, length int64) []byte {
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
