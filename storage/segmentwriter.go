package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"

	"gojn/storage/editlog"
	"gojn/storage/prealloc"
	"gojn/storage/vfs"
)

// padding is 1 MiB of 0xFF, from which the padding of all segments is written. It must not be modified.
var padding = bytes.Repeat([]byte{editlog.OpInvalid}, editlog.PreallocateSize)

// lastFirst caches the last result of firstBlock. One entry is enough, because all segments have the same layout version except during an
// upgrade. Without the cache, a new block for each roll would be most of the memory that a node allocates.
var lastFirst atomic.Pointer[struct {
	layout int32
	block  []byte
}]

// firstBlock returns the initial content of a segment: a header followed by padding. The caller must not modify it.
func firstBlock(layout int32) []byte {
	if last := lastFirst.Load(); last != nil && last.layout == layout {
		return last.block
	}
	header := editlog.AppendHeader(nil, layout)
	block := slices.Concat(header, padding[len(header):])
	lastFirst.Store(&struct {
		layout int32
		block  []byte
	}{layout, block})
	return block
}

// ErrSegmentFailed is wrapped by the errors of Append, Sync and Close after an earlier write or sync of the SegmentWriter has failed.
var ErrSegmentFailed = errors.New("an earlier operation on this segment failed")

// ErrSyncFailed is wrapped by the error of a SegmentWriter's Sync, Close or Abort if the file could not be synced, and by the errors of all
// later calls. It is then unknown which of the appended bytes are on disk. If an error of Append does not wrap ErrSyncFailed, a successful
// Abort still makes the bytes below Offset durable.
var ErrSyncFailed = errors.New("the segment could not be synced")

// SegmentWriter appends to the in-progress segment (Java namenode.EditLogFileOutputStream). Like Java's file, its file always consists of a
// header, records and 0xFF padding. But the file grows at other offsets (see package prealloc), and starts smaller on a full disk.
//
// After an error of Append or Sync the SegmentWriter has failed for good: a repeated fsync may report success for pages that the kernel
// could not write, and no transaction after a torn batch can be read. Only Close and Abort still have an effect. After a failed Append they
// sync the earlier batches; after a failed Sync they do not sync again.
//
// Only one goroutine at a time may use a SegmentWriter, except that any goroutine may call Offset and Synced.
type SegmentWriter struct {
	alterer  alterer
	file     vfs.File
	first    TxID
	syncless bool  // the file is open with O_DSYNC
	size     int64 // of the file, padding included
	growth   prealloc.Policy
	failed   error // the error of the failed write or sync; see fail
	unsynced bool  // a sync has failed
	closed   bool
	room     func() error // if set, is called before the file grows, and may refuse that
	spare    func() bool  // if set, tries to free disk space and reports whether it did
	status   *fileStatus
	offset   atomic.Int64
	synced   atomic.Int64
}

// createSegment creates <dir>/edits_inprogress_<first> with a header of the given layout version and padding up to 1 MiB. The file and its
// name are durable when it returns. An existing file of that name is removed first, not truncated: it may be hard-linked into previous/ or
// be open for a reader. After an error the new file is removed if possible.
//
// With syncedWrites (Hadoop's dfs.namenode.edits.noeditlogchannelflush) each Append is durable when it returns and Sync
// does nothing.
//
// The prepared file next is renamed into place if it is ready. next must be nil if a file with the segment's name exists.
func createSegment(fsys vfs.FS, a alterer, next *preparedFile, dir string, first TxID, block []byte, syncedWrites bool) (*SegmentWriter, error) {
	path := dir + "/" + InProgressName(first)
	flag, prepared := os.O_RDWR, next != nil && next.moveTo(path, block)
	if !prepared {
		flag |= os.O_CREATE | os.O_EXCL
	}
	if syncedWrites {
		flag |= vfs.ODSync
	}
	file, err := fsys.OpenFile(path, flag, 0o666)
	if errors.Is(err, fs.ErrExist) {
		if err := a.alter(OnCall("startLogSegment"), removing(fsys, path)); err != nil {
			return nil, err
		}
		file, err = fsys.OpenFile(path, flag, 0o666)
	}
	if err != nil && prepared {
		err = errors.Join(err, fsys.Remove(path))
	}
	if err != nil {
		return nil, err
	}
	w := &SegmentWriter{alterer: a, file: file, first: first, syncless: syncedWrites, status: new(fileStatus)}
	w.growth = prealloc.New(0, editlog.PreallocateSize, nil)
	w.status.verified.Store(true)
	w.status.visible.Store(editlog.HeaderLen)
	if err := w.begin(fsys, dir, block, prepared); err != nil {
		return nil, errors.Join(err, file.Close(), fsys.Remove(path))
	}
	return w, nil
}

func (w *SegmentWriter) begin(fsys vfs.FS, dir string, block []byte, prepared bool) error {
	if !prepared {
		if _, err := vfs.Preallocate(w.file, block, 0); err != nil {
			return err
		}
		if err := w.file.SyncData(); err != nil {
			return err
		}
	}
	w.size = int64(len(block))
	w.offset.Store(editlog.HeaderLen)
	w.synced.Store(editlog.HeaderLen)
	return fsys.SyncDir(dir)
}

// First is the txid in the segment's name.
func (w *SegmentWriter) First() TxID { return w.first }

// Offset returns the file offset after the last completely written batch. Before the first batch it is the length of the header.
func (w *SegmentWriter) Offset() int64 { return w.offset.Load() }

// Synced returns the offset up to which the file is known to be durable.
func (w *SegmentWriter) Synced() int64 { return w.synced.Load() }

// Append writes the records of one batch after the previous batch, unchanged and with a single write. If the file is too short, it is first
// extended with 0xFF (EditLogFileOutputStream.preallocate). The records are durable only after Sync, unless the segment has synced writes.
// After an error the file may hold a part of the batch after Offset.
func (w *SegmentWriter) Append(records []byte) error {
	if err := w.usable(); err != nil {
		return err
	}
	if len(records) == 0 {
		return nil
	}
	end := w.Offset() + int64(len(records))
	if err := w.grow(int64(len(records)), end); err != nil {
		return w.fail(err)
	}
	if _, err := w.file.WriteAt(records, w.Offset()); err != nil {
		return w.fail(err)
	}
	w.offset.Store(end)
	if w.syncless {
		w.synced.Store(end)
	}
	return nil
}

// grow makes the file long enough for a batch that ends at the offset end. If the disk has no room to grow ahead of need, the file grows
// only as far as the batch requires.
func (w *SegmentWriter) grow(batch, end int64) error {
	wanted := w.growth.Wanted(batch, end)
	if w.size >= wanted || w.size >= end && !w.growth.GrowsAhead() {
		return nil
	}
	if wanted > w.growth.Needed(end) || w.size >= end {
		if err := w.pad(wanted); !vfs.NoSpace(err) {
			return err
		}
		w.growth.BeFrugal()
	}
	for w.size < end {
		if err := w.pad(w.growth.Needed(end)); err != nil && (!vfs.NoSpace(err) || w.spare == nil || !w.spare()) {
			return err
		}
	}
	return nil
}

// pad appends padding until the file has size bytes.
func (w *SegmentWriter) pad(size int64) error {
	for w.size < size {
		if w.room != nil {
			if err := w.room(); err != nil {
				return err
			}
		}
		block := padding[:min(size-w.size, int64(len(padding)))]
		if _, err := vfs.Preallocate(w.file, block, w.size); err != nil {
			if vfs.NoSpace(err) {
				// Remove the padding that did fit, or it would occupy the disk's last blocks, which the next NameNode needs.
				_ = w.alterer.alter(OnProof("the disk is full, so partly written padding was removed").AsRoutine(), cutting(w.file, w.size))
			}
			return err
		}
		w.size += int64(len(block))
	}
	return nil
}

// Publish lets readers of the file see the batches appended so far (SegmentReader.Visible). It is a separate step so that the caller can
// hide a batch until it is durable or known to be committed. Java's node has no such step; see HDFS-17710.
func (w *SegmentWriter) Publish() { w.status.visible.Store(w.Offset()) }

// Sync makes the appended batches durable (fdatasync). It does nothing if they are durable already.
func (w *SegmentWriter) Sync() error {
	if err := w.usable(); err != nil {
		return err
	}
	return w.sync()
}

func (w *SegmentWriter) sync() error {
	end := w.Offset()
	if w.Synced() == end {
		return nil
	}
	if err := w.file.SyncData(); err != nil {
		return w.syncFailed(err)
	}
	w.synced.Store(end)
	return nil
}

// syncError wraps ErrSyncFailed but has only the message of its cause, which already names the operation and the file.
type syncError struct{ cause error }

func (e *syncError) Error() string   { return e.cause.Error() }
func (e *syncError) Unwrap() []error { return []error{ErrSyncFailed, e.cause} }

// Close makes the batches durable, cuts the padding off and closes the file (EditLogFileOutputStream.close). The caller may then rename
// the file; see Dir.Finalize. The truncation is not synced, so a power cut may bring the padding back, even after zeros. If the padding
// cannot be cut off, or an earlier call has failed, Close acts like Abort and returns an error that wraps the original failure. Unless that
// error wraps ErrSyncFailed, the bytes below Offset are durable.
func (w *SegmentWriter) Close() error {
	if w.closed {
		return w.usable()
	}
	if w.failed != nil {
		return errors.Join(w.usable(), w.Abort())
	}
	if err := w.checkSize(); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.sync(); err != nil {
		return errors.Join(err, w.close())
	}
	return errors.Join(w.alterer.alter(onFinalize, cutting(w.file, w.Offset())), w.close())
}

// checkSize returns an error if the file has become shorter than Offset. Truncating such a file to Offset would fill it up with zeros.
func (w *SegmentWriter) checkSize() error {
	info, err := w.file.Stat()
	if err == nil && info.Size() < w.Offset() {
		err = fmt.Errorf("%s has %d bytes on disk but %d were written", w.file.Name(), info.Size(), w.Offset())
	}
	return err
}

// Abort closes the file and leaves it as it is, padding included, for a recovery (EditLogFileOutputStream.abort). It first syncs the
// completely written batches, because some may have been acknowledged without a sync. It does so even after a failed Append, and a nil
// result then means that the bytes below Offset are durable. After a failed Sync it does not sync again. Abort does nothing if the file is
// already closed.
func (w *SegmentWriter) Abort() error {
	if w.closed {
		return nil
	}
	var err error
	if !w.unsynced {
		err = w.sync()
	}
	return errors.Join(err, w.close())
}

func (w *SegmentWriter) close() error {
	w.closed = true
	err := w.file.Close()
	if err != nil {
		w.status.failed()
	}
	return err
}

func (w *SegmentWriter) usable() error {
	if w.failed != nil {
		return fmt.Errorf("%w: %w", ErrSegmentFailed, w.failed)
	}
	if w.closed {
		return &fs.PathError{Op: "segment", Path: w.file.Name(), Err: fs.ErrClosed}
	}
	return nil
}

// fail marks the SegmentWriter as failed, and keeps err for later calls to return.
func (w *SegmentWriter) fail(err error) error {
	w.failed = err
	w.status.failed()
	return err
}

// syncFailed records a failed sync. Its error replaces that of an earlier failed Append, because a failed sync is more serious.
func (w *SegmentWriter) syncFailed(err error) error {
	w.unsynced = true
	w.status.syncFailed()
	return w.fail(&syncError{err})
}
