package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

const (
	// keptName is beside current/, where no node looks. It has a directory for each Mender that has replaced something.
	keptName = "gojn.kept"
	// mendingName is a file in current/ that is being written.
	mendingName = "gojn.mending"
	// voteForgot is a gojn.vote that withholds the vote like any other text but voteGranted.
	voteForgot = voteWithheld + " by fsck, at epoch %d\n"
)

// Mender changes the directory of a stopped node, also one that Open refuses. It keeps each file that it replaces or removes. What a
// method has changed is durable when it returns nil. Whether a change is safe is for the caller to decide.
type Mender struct {
	d    *Dir // locked, and not loaded
	now  time.Time
	kept string
}

// NewMender locks the journal at root. The error wraps vfs.ErrLocked if a node has it open.
func NewMender(fsys vfs.FS, root, lockOwner string, now time.Time) (*Mender, error) {
	d := &Dir{o: Options{Root: root}, fs: fsys}
	d.resetNumbers()
	var err error
	if d.lock, err = lockDir(fsys, root, lockOwner); err != nil {
		return nil, err
	}
	if err := d.syncVisible(); err != nil {
		return nil, errors.Join(err, d.lock.Close())
	}
	return &Mender{d: d, now: now}, nil
}

// Close releases the lock.
func (m *Mender) Close() error { return m.d.lock.Close() }

// Kept is the directory with the old files, "" if there are none.
func (m *Mender) Kept() string { return m.kept }

func (m *Mender) makeKept() error {
	if m.kept != "" {
		return nil
	}
	if err := mkdirDurable(m.d.fs, m.d.path(keptName)); err != nil {
		return err
	}
	for at := m.now.UTC(); ; at = at.Add(time.Second) {
		name := m.d.path(keptName) + "/" + at.Format("20060102T150405Z")
		if err := m.d.fs.Mkdir(name, 0o700); err == nil {
			m.kept = name
			return m.d.fs.SyncDir(path.Dir(name))
		} else if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

// keep gives a file of current/ a second name, if it exists. Of a file that is replaced twice the first content stays.
func (m *Mender) keep(name string) error {
	file := m.d.segmentPath(name)
	if there, err := exists(m.d.fs, file); err != nil || !there {
		return err
	}
	if err := m.makeKept(); err != nil {
		return err
	}
	if err := m.d.fs.Link(file, m.kept+"/"+strings.ReplaceAll(name, "/", "-")); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return m.d.fs.SyncDir(m.kept)
}

func (m *Mender) remove(name string) error {
	if err := m.keep(name); err != nil {
		return err
	}
	file := m.d.segmentPath(name)
	if err := m.d.fs.Remove(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return m.d.fs.SyncDir(path.Dir(file))
}

func (m *Mender) replace(name string, data []byte) error {
	if err := m.keep(name); err != nil {
		return err
	}
	_, err := smallfile.Replace(m.d.fs, m.d.segmentPath(name), data)
	return err
}

// Wipe makes the journal count as wiped, with all its segments: it loses the vote, the writer's epoch, which would give the vote back,
// and its recovery records. forgot is what Contents.Forgot will say. The promise is left to SetPromise, which must come later: with
// a writer's epoch a damaged promise is all that keeps the node from voting. known is noted for that, should this process be killed.
func (m *Mender) Wipe(forgot bool, known Epoch) error {
	vote := voteWithheld + "\n"
	if forgot {
		vote = fmt.Sprintf(voteForgot, known)
	}
	if _, err := smallfile.Replace(m.d.fs, m.d.path(voteName), []byte(vote)); err != nil {
		return err
	}
	// It is not removed: during an upgrade a start would take that of previous/.
	if err := m.replace(writerName, smallfile.FormatLong(0)); err != nil {
		return err
	}
	records, err := m.d.paxosTxIDs()
	for i := 0; i < len(records) && err == nil; i++ {
		err = m.RemoveRecord(records[i])
	}
	return err
}

// SetPromise replaces last-promised-epoch, unless that has a number which is no lower.
func (m *Mender) SetPromise(e Epoch) error {
	if old, found, err := smallfile.ReadPersistentLong(m.d.fs, m.d.promised.Path); err == nil && found && Epoch(old) >= e {
		return nil
	}
	return m.replace(promisedName, smallfile.FormatLong(int64(e)))
}

// GrantVote is Dir.GrantVote with a note.
func (m *Mender) GrantVote(note string) error { return m.d.grantVote(strings.Map(printable, note)) }

// SetCommitted replaces committed-txid.
func (m *Mender) SetCommitted(t TxID) error {
	tmp := m.d.segmentPath(mendingName)
	if err := m.d.removeIfThere(tmp); err != nil {
		return err
	}
	if err := smallfile.WriteBestEffortLong(m.d.fs, tmp, int64(t)); err != nil {
		return err
	}
	return m.promote(committedName)
}

// SetVersion replaces VERSION.
func (m *Mender) SetVersion(info StorageInfo) error {
	return m.replace(versionName, formatVersion(info, m.now))
}

// RemoveRecord removes the recovery record of the segment at first, if it has one.
func (m *Mender) RemoveRecord(first TxID) error {
	return m.remove(paxosDirName + "/" + PaxosName(first))
}

// RemoveSegment removes a segment's file and its recovery record.
func (m *Mender) RemoveSegment(s Segment) error {
	if err := m.RemoveRecord(s.First); err != nil {
		return err
	}
	return m.remove(s.Name)
}

// Install makes what write writes the file of a segment. The old file's second name in previous/ gets it too.
func (m *Mender) Install(s Segment, write func(io.Writer) error) error {
	fsys, tmp := m.d.fs, m.d.segmentPath(mendingName)
	if err := m.d.removeIfThere(tmp); err != nil {
		return err
	}
	f, err := fsys.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	if err = write(io.NewOffsetWriter(f, 0)); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, fsys.Remove(tmp))
	}
	previous := m.d.path(previousName)
	old, oldErr := fsys.Stat(m.d.segmentPath(s.Name))
	if second, err := fsys.Stat(previous + "/" + s.Name); oldErr == nil && err == nil && fsys.SameFile(old, second) {
		link := previous + "/" + mendingName
		if err := errors.Join(m.d.removeIfThere(link), fsys.Link(tmp, link)); err != nil {
			return err
		}
		if err := errors.Join(fsys.Rename(link, previous+"/"+s.Name), fsys.SyncDir(previous)); err != nil {
			return err
		}
	}
	return m.promote(s.Name)
}

func (m *Mender) promote(name string) error {
	if err := m.keep(name); err != nil {
		return err
	}
	if err := m.d.fs.Rename(m.d.segmentPath(mendingName), m.d.segmentPath(name)); err != nil {
		return err
	}
	return m.d.fs.SyncDir(m.d.CurrentDir())
}

// MoveAside leaves a journal that is not formatted.
func (m *Mender) MoveAside() error {
	if err := m.makeKept(); err != nil {
		return err
	}
	for _, name := range []string{previousName, currentName, voteName} {
		if err := m.d.fs.Rename(m.d.path(name), m.kept+"/"+name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := errors.Join(m.d.fs.SyncDir(m.kept), m.d.syncRoot()); err != nil {
			return err
		}
	}
	return nil
}

// CheckPutIn is the rule of Intake for a file that is not in the directory yet: it returns why the segment s must not join segs, nil if
// it may. read is called if that depends on the file's last operation.
func CheckPutIn(s Segment, segs []Segment, committed TxID, read func() (vfs.File, editlog.Scan, error)) error {
	why := misfit(s, segs, false, Bounds{Writing: InvalidTxID, Committed: committed})
	if !errors.Is(why, errNoEnd) {
		return why
	}
	file, scan, err := read()
	if err != nil {
		return fmt.Errorf("it cannot be read: %w", err)
	}
	if endsSegment(file, scan) {
		return nil
	}
	return why
}
