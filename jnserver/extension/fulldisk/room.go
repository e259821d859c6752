// Package fulldisk rations the last free space on a disk and reports when space is low. The Java JournalNode simply
// fails whichever write comes first.
//
// Only an active NameNode purges edits. A disk that is full of edits must therefore still allow a NameNode to become
// active, and must do so again each time the NameNode aborts, until an operator intervenes. Part of the reserve file
// (see reserve.go) is set aside for this purpose:
//
//   - A roll requires a full reserve and takes no space from it. Only an urgent segment may use the
//     reserve: a NameNode's first segment, or the one that saveNamespace starts (see storage.Room).
//   - If there is no space to preallocate 1 MiB, a segment starts with prealloc.SmallBlock bytes,
//     which limits the cost of each further failover. It grows only once the reserve is full again.
//   - A recovery's download may use the reserve, but not for padding.
//   - Segments that a recovery finalizes or sets aside have their padding truncated.
//
// The tests that need a running journal are in jnserver.
package fulldisk

import (
	"errors"
	"fmt"

	"gojn/storage"
	"gojn/storage/prealloc"
	"gojn/storage/vfs"
)

// A Room manages the reserved disk space of one journal. It implements storage.Room, which documents when its methods
// are called.
type Room struct {
	dir     storage.Access
	reserve Reserve
}

// NewRoom returns a Room for a directory that is being opened. The spare function implements Room.Spare.
func NewRoom(d storage.Access, size ReserveSize, spare func() bool) *Room {
	locked := func() bool { return d.CheckLocked() == nil }
	return &Room{dir: d, reserve: Reserve{
		FS:     d.Data().FS(),
		Path:   d.Path(ReserveName),
		Size:   size,
		Locked: locked,
		Spare:  spare,
	}}
}

// State returns the current state of the reserve.
func (r *Room) State() ReserveState { return r.reserve.State() }

// ForPromises returns a file system for metadata writes, which takes space from the reserve when the disk is full.
func (r *Room) ForPromises() vfs.FS { return FS{FS: r.reserve.FS, File: &r.reserve} }

// Measure reads the size of the reserve file from the disk.
func (r *Room) Measure() { r.reserve.Stat() }

// Spare frees space by deleting expendable files: a file created ahead of its use, or part of the backup copy that gojn
// keeps when a journal is formatted. The files may belong to another journal on the same disk. Spare reports whether it
// deleted anything.
func (r *Room) Spare() bool { return r.reserve.Spare() }

// BeforeEdits refills the reserve, and returns an error if the disk is too full to reserve space for epoch promises.
func (r *Room) BeforeEdits() error { return r.reserve.FillForPromises() }

// BeforeSegment refills the reserve, and returns an error if the reserve is still too small to allow a new segment.
func (r *Room) BeforeSegment(urgent bool, finishPurges func() error) error {
	err := r.reserve.Fill()
	if finishPurges != nil && r.NearlyFull() { // purgeLogs returns before its files have been deleted
		if err := finishPurges(); err != nil {
			return err
		}
		err = r.reserve.Fill()
	}
	if s := r.State(); err == nil && !urgent && vfs.NoSpace(s.Err) {
		return fmt.Errorf("rolls are refused until %s, the reserve for a failover, has its full %d bytes: %w",
			s.Path, s.Want, s.Err)
	}
	return err
}

// CreateSegment calls create to preallocate size bytes. If the disk is full, it retries after deleting expendable
// files, then with a smaller size, and finally, for an urgent segment, with space from the reserve.
func (r *Room) CreateSegment(urgent bool, size int, create func(size int) error) error {
	for {
		err := create(size)
		switch {
		case vfs.NoSpace(err) && r.Spare():
		// Retry with the same size.
		case vfs.NoSpace(err) && size > prealloc.SmallBlock:
			size = prealloc.SmallBlock
		case !urgent || !r.reserve.FreeSpaceForSegment(err):
			return err
		}
	}
}

// NearlyFull reports whether the disk may lack space for the next segment. Because Statfs does not reflect quotas, it
// also returns true if the reserve is below its full size. If no reserve is configured, it returns false.
func (r *Room) NearlyFull() bool {
	s := r.State()
	if s.Want == 0 {
		return false
	}
	info, err := r.dir.Statfs()
	lowSpace := err == nil && info.FreeBytes < uint64(len(r.dir.Padding()))
	return s.Short() || lowSpace
}

// CheckRoom returns an error if info shows too little space for a roll, which needs a full reserve, an inode, and the
// segment's first block. A total of zero means that the file system does not count blocks or inodes, so the
// corresponding check is skipped.
func (r *Room) CheckRoom(info vfs.FSInfo) error {
	s := r.State()
	reserveDeficit := uint64(max(s.Want-s.Left, 0))
	firstBlock := uint64(len(r.dir.Padding()))
	switch {
	case info.TotalInodes > 0 && info.FreeInodes == 0:
		return errors.New("no inode is free for the next segment")
	case info.TotalBytes > 0 && info.FreeBytes < reserveDeficit+firstBlock:
		return errors.New("not enough free space for the next segment")
	}
	return nil
}
