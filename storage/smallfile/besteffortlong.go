package smallfile

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"

	"gojn/internal/base/javaerr"
	"gojn/storage/vfs"
)

// longSize is the length of a BestEffortLong's file: one big-endian int64.
const longSize = 8

// BestEffortLong is a txid that may go back in a power cut, but never reads as more than was set: eight bytes overwritten in
// place and not synced (Java hdfs.util.BestEffortLongFile). A file of another length, or with a value that is no txid, is an
// error each time. One goroutine at a time may use it.
type BestEffortLong struct {
	FS      vfs.FS
	Path    string
	Missing int64 // the value of a missing or empty file; Get does not create it, as Java does

	file   vfs.File // nil until the file was found or created
	synced bool     // nothing was written since this process has created the file
	value  int64
	cached bool // value is what the file holds
}

// Get returns the value.
func (f *BestEffortLong) Get() (int64, error) {
	if f.cached {
		return f.value, nil
	}
	if f.file == nil {
		file, err := f.FS.OpenFile(f.Path, os.O_RDWR, 0)
		if errors.Is(err, fs.ErrNotExist) {
			f.value, f.cached = f.Missing, true
			return f.value, nil
		}
		if err != nil {
			return 0, err
		}
		f.file = file
	}
	value, err := readLong(f.file, f.Path, f.Missing)
	if err != nil {
		return 0, err
	}
	f.value, f.cached = value, true
	return value, nil
}

// Set writes the value with one pwrite. A power cut leaves the old or the new value, since the eight bytes lie in one sector. The
// first value costs a sync, unless the file system has a file with Missing prepared; the directory is not synced.
func (f *BestEffortLong) Set(value int64) error {
	old, err := f.Get()
	if err != nil {
		return err
	}
	if err := checkTxID(value, f.Path, f.Missing); err != nil {
		return err
	}
	if old == value && (f.file != nil || value == f.Missing) {
		return nil
	}
	write := f.write
	if old == f.Missing { // the file may be missing or empty
		write = f.create
	}
	f.cached = false
	if err := write(value); err != nil {
		return err
	}
	f.value, f.cached = value, true
	return nil
}

// create gives the name to a file that is synced already. Otherwise the file's length could reach the disk before its bytes, and after a
// power cut it would show what the block held before, as on ext4 with data=writeback.
func (f *BestEffortLong) create(value int64) error {
	if err := f.Close(); err != nil {
		return err
	}
	p, ok := f.FS.(preparer)
	prepared := ok && p.MovePrepared(f.Path, longBytes(f.Missing))
	if !prepared {
		if err := ReplaceUnsynced(f.FS, f.Path, longBytes(value)); err != nil {
			return err
		}
	}
	file, err := f.FS.OpenFile(f.Path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	f.file, f.synced = file, true
	if prepared {
		return f.write(value)
	}
	return nil
}

// Persist makes the value durable. It writes it again first: after a failed sync the kernel may take the data for written.
func (f *BestEffortLong) Persist() error {
	if f.file == nil || f.synced {
		return nil
	}
	for {
		var err error
		if f.cached && f.value != f.Missing { // an empty file must not grow in place
			err = f.write(f.value)
		}
		if err == nil {
			err = f.file.Sync()
		}
		if !freedSpace(f.FS, err) {
			return err
		}
	}
}

// write empties the file after a partial write: the bytes of two numbers could make one that is greater than both.
func (f *BestEffortLong) write(value int64) error {
	f.synced = false
	for {
		n, err := f.file.WriteAt(longBytes(value), 0)
		if err != nil && n > 0 {
			f.cached = false
			_ = f.file.Truncate(0) // the error of the write is returned
		}
		if !freedSpace(f.FS, err) {
			return err
		}
	}
}

// Close closes the file. The next use opens Path again.
func (f *BestEffortLong) Close() error {
	f.cached, f.synced = false, false
	if f.file == nil {
		return nil
	}
	err := f.file.Close()
	f.file = nil
	return err
}

// ReadBestEffortLong reads the number in a file, or returns missing.
func ReadBestEffortLong(fsys vfs.FS, name string, missing int64) (value int64, err error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return missing, nil
	}
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return readLong(f, name, missing)
}

// WriteBestEffortLong writes the number in place and syncs the file, but not its directory.
func WriteBestEffortLong(fsys vfs.FS, name string, value int64) (err error) {
	f, err := fsys.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	for {
		if _, err = f.WriteAt(longBytes(value), 0); err == nil {
			err = f.Sync()
		}
		if !freedSpace(fsys, err) {
			return err
		}
	}
}

func readLong(file vfs.File, name string, missing int64) (int64, error) {
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	switch info.Size() {
	case 0:
		return missing, nil
	case longSize:
		var b [longSize]byte
		if _, err := file.ReadAt(b[:], 0); err != nil {
			return 0, err
		}
		value := int64(binary.BigEndian.Uint64(b[:]))
		return value, checkTxID(value, name, missing)
	}
	return 0, javaerr.New(javaerr.IOException, "File %s had invalid length: %d", name, info.Size())
}

// maxTxID is more than any journal reaches: a million transactions a second for nine years.
const maxTxID = 1 << 48

// checkTxID refuses what no JournalNode writes; -1 comes from a discardSegments of everything.
func checkTxID(value int64, name string, missing int64) error {
	if value >= -1 && value <= maxTxID || value == missing {
		return nil
	}
	return javaerr.New(javaerr.IOException, "File %s had impossible value: %d", name, value)
}

func longBytes(value int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(value)) }
