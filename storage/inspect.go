package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gojn/internal/base/inode"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// A Dir believes its memory, and learns of a disk or a file when a call fails. These are the questions that find it out before.

// EmptyFileError is wrapped by the error of an epoch's file that is empty.
type EmptyFileError = smallfile.EmptyError

// trialName is a file of current/ that exists only during TryWrite.
const trialName = "gojn.trial"

// Probe returns an error if the file system is read-only or has failed, and waits while it is frozen, which Statfs does not. It
// removes a name that is not there, so it writes nothing. It may be called from any goroutine, but not during TryWrite.
func (d *Dir) Probe() error {
	if err := d.data.Remove(d.segmentPath(trialName)); !errors.Is(err, fs.ErrNotExist) {
		return cause(err)
	}
	return nil
}

// cause leaves out operation and path.
func cause(err error) error {
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		return path.Err
	}
	return err
}

// CheckAccess returns an error if this process may not write one of the journal's directories.
func (d *Dir) CheckAccess() error {
	for _, dir := range []string{d.o.Root, d.CurrentDir(), d.paxosDir()} {
		if err := d.data.Access(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// CheckSmallFiles returns an error if VERSION or an epoch's file no longer says what this process knows, or if the record of the
// newest segment's recovery is damaged. It keeps epochs that were put in over higher ones from counting at the next start.
func (d *Dir) CheckSmallFiles() error {
	if d.state != Normal || d.before != nil {
		return nil
	}
	if stamps, settled := d.stampSmallFiles(); !settled || stamps != d.inOrder {
		d.inOrder = fileStamps{}
		if err := d.compareSmallFiles(); err != nil {
			return err
		}
		if settled {
			d.inOrder = stamps
		}
	}
	if segs := d.Segments(); len(segs) > 0 && segs[len(segs)-1].InProgress {
		record := d.paxosPath(segs[len(segs)-1].First)
		if info, err := d.data.Stat(record); err == nil && info.Size() == 0 {
			return fmt.Errorf("%s is empty", record)
		} else if err == nil {
			if _, _, err := d.Paxos(segs[len(segs)-1].First); err != nil {
				return fmt.Errorf("%s cannot be read: %w", record, err)
			}
		}
	}
	return nil
}

// fileStamps are those of VERSION and the epochs' files.
type fileStamps [3]inode.Stamp

// stampSmallFiles spares a node with many journals from reading these files every second. settled is false if one is missing, or is so
// young that another change could get the same time.
func (d *Dir) stampSmallFiles() (stamps fileStamps, settled bool) {
	for i, name := range [...]string{d.segmentPath(versionName), d.promised.Path, d.writer.Path} {
		info, err := d.data.Stat(name)
		if err != nil {
			return stamps, false
		}
		if stamps[i], settled = inode.StampOf(info); !settled || d.o.Now().Sub(stamps[i].Changed) < timeGrain {
			return stamps, false
		}
	}
	return stamps, true
}

func (d *Dir) compareSmallFiles() error {
	if err := d.noticeOlderEpochs(); err != nil {
		return err
	}
	switch info, err := readVersion(d.data, d.o.Root, d.CurrentDir()); {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is gone", d.segmentPath(versionName))
	case err != nil:
		return err
	case info != d.info:
		return fmt.Errorf("%s says %v, and the node has read %v", d.segmentPath(versionName), info, d.info)
	}
	for _, f := range []*smallfile.PersistentLong{&d.promised, &d.writer} {
		if !f.Cached() {
			continue
		}
		known, _ := f.Get() // from memory
		switch now, found, err := smallfile.ReadPersistentLong(d.data, f.Path); {
		case err != nil:
			return err
		case now != known && !found:
			return fmt.Errorf("%s is gone", f.Path)
		case now != known:
			return fmt.Errorf("%s has %d, and the node has read or written %d", f.Path, now, known)
		}
	}
	return nil
}

// CheckNewest returns the newest segment, and an error if its file is gone. If w, which may be nil, writes it, the file must also
// be w's, with all that was written.
func (d *Dir) CheckNewest(w *SegmentWriter) (Segment, error) {
	segs := d.Segments()
	if d.state != Normal || d.before != nil || d.unsettled || len(segs) == 0 {
		return Segment{}, nil
	}
	s := segs[len(segs)-1]
	if w != nil {
		s = Segment{First: w.first, Last: InvalidTxID, InProgress: true, Name: InProgressName(w.first)}
	}
	there, err := d.data.Stat(d.segmentPath(s.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return s, errors.New("its file was removed from the disk")
	}
	if err != nil || w == nil {
		return s, err
	}
	if mine, err := w.file.Stat(); err == nil && !d.data.SameFile(mine, there) {
		return s, errors.New("its file was replaced by another one while it is written")
	}
	return s, w.checkSize()
}

// Modified is when the file of a segment was last written.
func (d *Dir) Modified(s Segment) (time.Time, error) {
	info, err := d.data.Stat(d.segmentPath(s.Name))
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime(), nil
}

// CheckRoom returns an error if a file system with that much space has too little for a roll: the whole reserve and a segment's
// first block. Some file systems count no blocks, and many no inodes.
func (d *Dir) CheckRoom(info vfs.FSInfo) error {
	r := d.reserve.State()
	switch {
	case info.TotalInodes > 0 && info.FreeInodes == 0:
		return errors.New("no inode is free for the next segment")
	case info.TotalBytes > 0 && info.FreeBytes < uint64(max(r.Want-r.Left, 0))+uint64(d.o.padding()):
		return errors.New("too little is free for the next segment")
	}
	return nil
}

// TryWrite does what a roll needs of the disk, with a file that it removes again: Statfs knows nothing of quotas and failing
// disks. refused is nil, or the error of an earlier call, which opening its file must not give again.
func (d *Dir) TryWrite(refused error) (err error) {
	if err := d.checkLocked(); err != nil {
		return err
	}
	if path := (*fs.PathError)(nil); errors.As(refused, &path) {
		f, err := d.data.OpenFile(path.Path, os.O_RDWR, 0)
		if err == nil {
			_ = f.Close() // nothing was written
		} else if errors.Is(err, path.Err) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if d.reserve.State().Short() {
		_ = d.reserve.Fill() // State has the error
		if err := d.reserve.State().Err; vfs.NoSpace(err) {
			return err
		}
	}
	f, err := d.data.OpenFile(d.segmentPath(trialName), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), d.data.Remove(f.Name())) }()
	if _, err := vfs.Preallocate(f, padding[:d.o.padding()], 0); err != nil {
		return err
	}
	return f.SyncData()
}
