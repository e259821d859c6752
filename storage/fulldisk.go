package storage

import (
	"fmt"
	"os"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Only an active NameNode purges, so a disk that edits have filled must still let one become active, and again after each death
// until an operator comes. The reserve's part for segments is kept for that:
//
//   - A roll needs the whole reserve and takes nothing of it. Only an urgent segment may: a writer's first one, and the one with
//     which saveNamespace ends, as it may take two of those before anything is old enough to be purged.
//   - A segment that finds no room for its first MiB begins with smallBlock. It grows only once the reserve is whole.
//   - The copy that a recovery needs may use the reserve, but not for its padding.
//   - Padding is cut off what a recovery leaves behind.

const (
	// smallBlock is the most that one more dead NameNode costs. One in safe mode writes a few hundred bytes.
	smallBlock = 8 << 10
	// diskBlock is the unit in which file systems free space, as a rule.
	diskBlock = 4 << 10
)

// roomForSegment fills the reserve, and returns an error if too little of it is there for the next segment.
func (d *Dir) roomForSegment() error {
	err := d.reserve.Fill()
	if len(d.purges) > 0 && d.nearlyFull() { // the purge was answered before it had made room
		d.purges[len(d.purges)-1].removeAll()
		d.unsynced = true // a journaling file system hands the blocks out after a commit
		if err := d.settle(); err != nil {
			return err
		}
		err = d.reserve.Fill()
	}
	if s := d.reserve.State(); err == nil && !d.urgent && vfs.NoSpace(s.Err) {
		return fmt.Errorf("no segment is started by a roll until %s, which is kept for a new NameNode, has its %d bytes: %w",
			s.Path, s.Want, s.Err)
	}
	return err
}

// createInRoom is CreateSegment with as much padding as there is room for.
func (d *Dir) createInRoom(first TxID, layout int32) (*SegmentWriter, error) {
	block := firstBlock(layout)[:d.o.padding()]
	for {
		w, err := createSegment(d.data, d.o.Altered, d.CurrentDir(), first, block, d.o.SyncedWrites)
		switch {
		case vfs.NoSpace(err) && d.spare():
		case vfs.NoSpace(err) && len(block) > smallBlock:
			block = block[:smallBlock]
		case !d.urgent || !d.reserve.FreeSpaceForSegment(err):
			return w, err
		}
	}
}

// nearlyFull reports whether the next segment may find no room. Statfs knows nothing of quotas; the reserve does.
func (d *Dir) nearlyFull() bool {
	s := d.reserve.State()
	if s.Want == 0 {
		return false
	}
	info, err := d.data.Statfs(d.o.Root)
	return s.Short() || err == nil && info.FreeBytes < uint64(d.o.padding())
}

// cutPadding frees the blocks of a segment that hold nothing but padding; with room on the disk they stay, as in Java. No block
// with a transaction is touched, so it needs no sync, and an error only means that nothing was freed.
func (d *Dir) cutPadding(s Segment, scan editlog.Scan) {
	if scan.Tail != editlog.TailClean {
		return
	}
	f, size, err := d.openSized(d.segmentPath(s.Name), os.O_RDWR)
	if err != nil {
		return
	}
	if end := roundUp(scan.EndOffset, diskBlock); end < size {
		_ = d.alter(onProof("the disk is nearly full, and only padding follows"), cutting(f, end))
	}
	_ = f.Close()
}

// recoveryCopy is the file of a recovery's download, which is written from front to end. Once the disk is full it uses the
// reserve, and padding is written only if data follows it.
type recoveryCopy struct {
	vfs.File
	freeSpace func(error) bool
	full      bool
	stored    int64 // bytes in the file
	dataEnd   int64 // after the last byte that is no padding
}

// keptPadding is stored after the last data all the same: a transaction's checksum may end with bytes that look like padding.
const keptPadding = 64

// createCopy creates the file of a recovery's download. It is written by the goroutine that uses the Dir.
func (d *Dir) createCopy(name string) (vfs.File, error) {
	freeSpace := d.reserve.ForCopy()
	for {
		f, err := d.data.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
		if err == nil {
			return &recoveryCopy{File: f, freeSpace: freeSpace}, nil
		}
		if !freeSpace(err) {
			return nil, err
		}
	}
}

func (c *recoveryCopy) Truncate(size int64) error {
	c.stored, c.dataEnd = min(c.stored, size), min(c.dataEnd, size)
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
			end = min(end, c.dataEnd+keptPadding)
		}
		if c.stored >= end {
			return len(p), nil
		}
		part := padding[:min(max(off-c.stored, 0), int64(len(padding)))] // what was left out before
		if c.stored >= off {
			part = p[c.stored-off:]
		}
		n, err := c.File.WriteAt(part[:min(int64(len(part)), end-c.stored)], c.stored)
		c.stored += int64(n)
		switch {
		case vfs.NoSpace(err) && !c.full:
			c.full = true
		case err != nil && !c.freeSpace(err):
			return int(max(c.stored-off, 0)), err
		}
	}
}
