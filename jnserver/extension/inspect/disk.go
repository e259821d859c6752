// Package inspect detects problems that would cause a journal's next write, roll, or recovery to fail. A journal relies
// on its in-memory state, so without these checks it would notice a bad disk or file only when an RPC fails, as the
// Java JournalNode does.
//
//	disk.go         checks the disk and the metadata files
//	permissions.go  finds segments that the node may not read
//	journal.go      combines those checks for a running journal
//	closed.go       reads the state of a journal that is not open
//	scrub.go        verifies finalized segments
//
// Further tests are in packages jnserver and monitor.
package inspect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/fulldisk"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// A Disk runs checks on the directory of one journal. Except for Probe and Modified, the checks must be serialized with
// other uses of the directory.
type Disk struct {
	storage.Access
	room           *fulldisk.Room
	guard          *adopt.Guard
	verifiedStamps fileStamps // stamps of the metadata files when they last passed CheckSmallFiles
}

// NewDisk returns a Disk for the directory.
func NewDisk(d storage.Access, room *fulldisk.Room, guard *adopt.Guard) *Disk {
	return &Disk{Access: d, room: room, guard: guard}
}

// trialName is the temporary file that TryWrite creates in current/.
const trialName = "gojn.trial"

// Probe returns an error if the file system is read-only or has failed. Unlike Statfs, it blocks while the file system
// is frozen. It works by removing a nonexistent file, so it writes nothing. It may be called from any goroutine, but
// not concurrently with TryWrite.
func (d *Disk) Probe() error {
	if err := d.Data().FS().Remove(d.SegmentPath(trialName)); !errors.Is(err, fs.ErrNotExist) {
		return unwrapPathError(err)
	}
	return nil
}

// unwrapPathError strips the operation and path from an fs.PathError. It returns other errors unchanged.
func unwrapPathError(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}

// CheckAccess returns an error if this process lacks write access to any of the journal's directories.
func (d *Disk) CheckAccess() error {
	for _, dir := range []string{d.Root(), d.CurrentDir(), d.SegmentPath(storage.PaxosDirName)} {
		if err := d.Data().FS().Access(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// CheckSmallFiles returns an error if VERSION or an epoch file no longer matches the state in memory, or if the newest
// segment's recovery record is corrupt. It also ensures that an epoch file that was overwritten with a lower epoch is
// not trusted after a restart.
func (d *Disk) CheckSmallFiles() error {
	if !d.Steady() {
		return nil
	}
	if stamps, settled := d.stampSmallFiles(); !settled || stamps != d.verifiedStamps {
		d.verifiedStamps = fileStamps{}
		if err := d.compareSmallFiles(); err != nil {
			return err
		}
		if settled {
			d.verifiedStamps = stamps
		}
	}
	if segs := d.Segments(); len(segs) > 0 && segs[len(segs)-1].InProgress {
		first := segs[len(segs)-1].First
		record := d.PaxosPath(first)
		if info, err := d.Data().FS().Stat(record); err == nil {
			if info.Size() == 0 {
				return fmt.Errorf("%s is empty", record)
			}
			if _, _, err := d.Paxos(first); err != nil {
				return fmt.Errorf("%s cannot be read: %w", record, err)
			}
		}
	}
	return nil
}

// fileStamps holds the inode stamps of VERSION and the two epoch files. A file's stamp changes when the file is
// modified or replaced.
type fileStamps [3]vfs.Stamp

// stampSmallFiles returns the stamps of VERSION and the epoch files. Comparing stamps saves a node with many journals
// from reading these files every second. The settled result is false if a stamp is unavailable, or so recent that
// another change could receive the same timestamp.
func (d *Disk) stampSmallFiles() (stamps fileStamps, settled bool) {
	for i, name := range [...]string{storage.VersionName, storage.PromisedName, storage.WriterName} {
		info, err := d.Data().FS().Stat(d.SegmentPath(name))
		if err != nil {
			return stamps, false
		}
		stamps[i], settled = vfs.StampOf(info)
		if !settled || d.Now().Sub(stamps[i].Changed) < storage.TimeGrain {
			return stamps, false
		}
	}
	return stamps, true
}

func (d *Disk) compareSmallFiles() error {
	if err := d.guard.HandleLoweredEpochs(); err != nil {
		return err
	}
	info, err := d.ReadVersion()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is missing", d.SegmentPath(storage.VersionName))
	case err != nil:
		return err
	case info != d.Info():
		return fmt.Errorf("%s has changed on disk: it contains %v, but the node is using %v",
			d.SegmentPath(storage.VersionName), info, d.Info())
	}
	for _, name := range []string{storage.PromisedName, storage.WriterName} {
		known, ok := d.Remembered(name)
		if !ok {
			continue
		}
		path := d.SegmentPath(name)
		onDisk, found, err := smallfile.ReadPersistentLong(d.FS(), path)
		switch {
		case err != nil:
			return err
		case storage.Epoch(onDisk) != known && !found:
			return fmt.Errorf("%s is missing", path)
		case storage.Epoch(onDisk) != known:
			return fmt.Errorf("%s has changed on disk: it contains epoch %d, but the node is using %d", path, onDisk, known)
		}
	}
	return nil
}

// Modified returns the modification time of a segment's file.
func (d *Disk) Modified(s storage.Segment) (time.Time, error) {
	info, err := d.Data().FS().Stat(d.SegmentPath(s.Name))
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime(), nil
}

// TryWrite tests whether the disk could handle a roll by preallocating, syncing, and removing a temporary file. Statfs
// cannot tell, because it reflects neither quotas nor failing disks. The refused argument is the error of an earlier
// call, or nil. If it names a file, TryWrite also checks that opening that file no longer fails in the same way.
func (d *Disk) TryWrite(refused error) (err error) {
	if err := d.CheckLocked(); err != nil {
		return err
	}
	if pathErr, ok := errors.AsType[*fs.PathError](refused); ok {
		f, err := d.Data().FS().OpenFile(pathErr.Path, os.O_RDWR, 0)
		if err == nil {
			_ = f.Close() // nothing was written
		} else if errors.Is(err, pathErr.Err) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if d.room.State().Short() {
		_ = d.room.BeforeSegment(true, nil) // the error is read from State below
		if err := d.room.State().Err; vfs.NoSpace(err) {
			return err
		}
	}
	f, err := d.Data().FS().OpenFile(d.SegmentPath(trialName), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), d.Data().FS().Remove(f.Name())) }()
	if _, err := vfs.Preallocate(f, d.Padding(), 0); err != nil {
		return err
	}
	return f.SyncData()
}
