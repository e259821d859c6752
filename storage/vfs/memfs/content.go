package memfs

import (
	"bytes"
	"maps"
	"math"
)

// blockSize is the unit in which Mem stores data and a failed sync loses it, like a page in the page cache. sectorSize
// is the unit in which a power failure preserves or loses unsynced data.
const (
	blockSize  = 4096
	sectorSize = 512
)

// content holds two versions of a file's data: the one that processes see, and the one on disk. The versions share
// blocks, which are copied on write. A missing block reads as zeros. A block that differs between the versions but is
// not dirty was lost in a failed sync.
type content struct {
	cached, disk     map[int64]*block
	dirty            map[int64]struct{} // blocks that the next sync writes
	size, sizeOnDisk int64
}

type block [blockSize]byte

// paddingBlock is a shared block of 0xFF bytes. It saves memory, since most blocks of a journal are segment padding.
var paddingBlock = func() *block {
	b := new(block)
	for i := range b {
		b[i] = 0xff
	}
	return b
}()

// zeroBlock is a shared block of explicitly written zeros, such as those from copying a sparse file.
var zeroBlock = new(block)

func newContent() content {
	return content{cached: map[int64]*block{}, disk: map[int64]*block{}, dirty: map[int64]struct{}{}}
}

func (c *content) readAt(b []byte, off int64) int {
	if off >= c.size {
		return 0
	}
	b = b[:min(int64(len(b)), c.size-off)]
	for n := 0; n < len(b); {
		i, at := (off+int64(n))/blockSize, (off+int64(n))%blockSize
		part := b[n:min(len(b), n+int(blockSize-at))]
		if blk := c.cached[i]; blk != nil {
			copy(part, blk[at:])
		} else {
			clear(part)
		}
		n += len(part)
	}
	return len(b)
}

func (c *content) writeAt(b []byte, off int64) {
	for n := 0; n < len(b); {
		i, at := (off+int64(n))/blockSize, (off+int64(n))%blockSize
		if shared := sharedBlock(b[n:]); at == 0 && shared != nil {
			c.cached[i] = shared
			c.dirty[i] = struct{}{}
			n += blockSize
			continue
		}
		n += copy(c.writableBlock(i)[at:], b[n:])
	}
	c.size = max(c.size, off+int64(len(b)))
}

// sharedBlock returns the shared block of padding or zeros that b starts with, or nil if b starts with neither.
func sharedBlock(b []byte) *block {
	for _, blk := range []*block{paddingBlock, zeroBlock} {
		if bytes.HasPrefix(b, blk[:]) {
			return blk
		}
	}
	return nil
}

// writableBlock marks block i dirty and returns it for writing, first copying it if it is shared.
func (c *content) writableBlock(i int64) *block {
	blk := c.cached[i]
	if blk == nil {
		blk = new(block)
	} else if blk == paddingBlock || blk == zeroBlock || c.disk[i] == blk {
		dup := *blk
		blk = &dup
	}
	c.cached[i] = blk
	c.dirty[i] = struct{}{}
	return blk
}

func (c *content) truncate(size int64) {
	if size < c.size {
		for i := range c.cached {
			if i*blockSize >= size {
				delete(c.cached, i)
				c.dirty[i] = struct{}{}
			}
		}
		if at := size % blockSize; at != 0 && c.cached[size/blockSize] != nil {
			clear(c.writableBlock(size / blockSize)[at:])
		}
	}
	c.size = size
}

// loseUnsynced simulates a sync that the disk rejects (see Lost). Truncated blocks and the file's length are metadata,
// so they remain to be synced.
func (c *content) loseUnsynced(keep func() bool) {
	for _, i := range sortedKeys(c.dirty) {
		switch {
		case c.cached[i] == nil:
		case keep != nil && keep():
			c.syncBlock(i)
		default:
			delete(c.dirty, i)
		}
	}
}

// evict calls shouldEvict for each block that was lost in a failed sync and overlaps the n bytes at off. If the result
// is true, the block reverts to its contents on disk.
func (c *content) evict(off int64, n int, shouldEvict func() bool) {
	if shouldEvict == nil || n <= 0 {
		return
	}
	for i := off / blockSize; i*blockSize < min(off+int64(n), c.size); i++ {
		_, dirty := c.dirty[i]
		lost := !dirty && c.cached[i] != c.disk[i]
		if !lost || !shouldEvict() {
			continue
		}
		if blk := c.disk[i]; blk != nil {
			c.cached[i] = blk
		} else {
			delete(c.cached, i)
		}
	}
}

func (c *content) sync() {
	for i := range c.dirty {
		c.syncBlock(i)
	}
	c.sizeOnDisk = c.size
}

// syncRange syncs the blocks that overlap the n bytes at off, and the file's length, as a write with O_DSYNC does.
func (c *content) syncRange(off int64, n int) {
	for i := off / blockSize; i*blockSize < off+int64(n); i++ {
		c.syncBlock(i)
	}
	c.sizeOnDisk = c.size
}

func (c *content) syncBlock(i int64) {
	if blk := c.cached[i]; blk != nil {
		c.disk[i] = blk
	} else {
		delete(c.disk, i)
	}
	delete(c.dirty, i)
}

// tornBlock simulates a partial write of a block. It returns a copy of the old block in which each changed sector is
// updated only if keep returns true.
func tornBlock(before, now *block, keep func() bool) *block {
	result := new(block)
	if before != nil {
		*result = *before
	}
	for at := 0; at < blockSize; at += sectorSize {
		old, sector := result[at:at+sectorSize], now[at:at+sectorSize]
		if !bytes.Equal(old, sector) && keep() {
			copy(old, sector)
		}
	}
	return result
}

// afterCrash returns the file's contents after a power failure. Synced data survives, and an unsynced change survives
// if keep returns true. There is one call of keep for a new length and one for each changed sector, so a file may grow
// and yet read as zeros. A block of padding, or a block removed by truncation, is a single change.
func (c *content) afterCrash(keep func() bool) content {
	result := content{cached: maps.Clone(c.disk), disk: map[int64]*block{}, dirty: map[int64]struct{}{}, size: c.sizeOnDisk}
	if c.size != c.sizeOnDisk && keep() {
		result.size = c.size
	}
	for _, i := range sortedKeys(c.dirty) {
		blk := c.cached[i]
		switch {
		case blk != nil && blk != paddingBlock:
			result.cached[i] = tornBlock(c.disk[i], blk, keep)
		case !keep():
		case blk == nil:
			delete(result.cached, i)
		default:
			result.cached[i] = blk
		}
	}
	// Discard data past the end of the file, so that it does not reappear when the file grows.
	size := result.size
	result.disk = maps.Clone(result.cached)
	result.size = math.MaxInt64
	result.truncate(size)
	result.sync()
	return result
}
