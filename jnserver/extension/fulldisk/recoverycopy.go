package fulldisk

import (
	"os"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A recoveryCopy is the file into which a recovery downloads a segment. It must be written sequentially. Once the disk
// is full, it takes space from the reserve and omits padding unless more data follows.
type recoveryCopy struct {
	vfs.File
	freeSpace func(error) bool
	padding   []byte
	full      bool
	stored    int64 // bytes in the file
	dataEnd   int64 // offset after the last byte that is not padding
}

// minPadding is the number of padding bytes that are stored after the data even on a full disk, because a
// transaction's checksum may end in bytes that look like padding.
const minPadding = 64

// CreateCopy creates the file into which a recovery downloads a segment. Writes to the file must be serialized with
// other uses of the directory.
func (r *Room) CreateCopy(name string) (vfs.File, error) {
	freeSpace := r.reserve.ForCopy()
	for {
		f, err := r.reserve.FS.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
		if err == nil {
			return &recoveryCopy{File: f, freeSpace: freeSpace, padding: r.dir.Padding()}, nil
		}
		if !freeSpace(err) {
			return nil, err
		}
	}
}

func (c *recoveryCopy) Truncate(size int64) error {
	c.stored = min(c.stored, size)
	c.dataEnd = min(c.dataEnd, size)
	return c.File.Truncate(c.stored)
}

func (c *recoveryCopy) WriteAt(p []byte, off int64) (int, error) {
	data := len(p)
	for data > 0 && p[data-1] == editlog.OpInvalid {
		data--
	}
	if data > 0 {
		c.dataEnd = off + int64(data)
	}
	for {
		end := off + int64(len(p))
		if c.full {
			end = min(end, c.dataEnd+minPadding)
		}
		if c.stored >= end {
			return len(p), nil
		}
		var part []byte
		if c.stored >= off {
			part = p[c.stored-off:]
		} else {
			// First write the padding that an earlier call omitted.
			part = c.padding[:min(off-c.stored, int64(len(c.padding)))]
		}
		part = part[:min(int64(len(part)), end-c.stored)]
		n, err := c.File.WriteAt(part, c.stored)
		c.stored += int64(n)
		switch {
		case vfs.NoSpace(err) && !c.full:
			c.full = true
		case err != nil && !c.freeSpace(err):
			return int(max(c.stored-off, 0)), err
		}
	}
}
