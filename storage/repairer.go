package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

const (
	// keptName is beside current/, where no node looks. It has a directory for each Repairer that has replaced something.
	keptName = "gojn.kept"
	// voteForgot is a gojn.vote that withholds the vote like any other text but voteGranted.
	voteForgot = voteWithheld + " by fsck, at epoch %d\n"
)

// Repairer changes the directory of a stopped node, also one that Open refuses. It keeps each file that it replaces or removes. What a
// method has changed is durable when it returns nil. Whether a change is safe is for the caller to decide.
type Repairer struct {
	d    *Dir // locked, and not loaded
	now  time.Time
	kept string
}

// NewRepairer locks the journal at root. The error wraps vfs.ErrLocked if a node has it open.
func NewRepairer(fsys vfs.FS, root, lockOwner string, now time.Time) (*Repairer, error) {
	d := &Dir{o: Options{Root: root}, fs: fsys, data: fsys}
	d.resetNumbers()
	var err error
	if d.lock, err = lockDir(fsys, root, lockOwner); err != nil {
		return nil, err
	}
	if err := d.syncVisible(); err != nil {
		return nil, errors.Join(err, d.lock.Close())
	}
	return &Repairer{d: d, now: now}, nil
}

// byRepairer is reported to nobody: the command has printed each step with its reason before the first is taken.
var byRepairer = onCommand("fsck --repair")

// Close releases the lock.
func (r *Repairer) Close() error { return r.d.lock.Close() }

// Kept is the directory with the old files, "" if there are none.
func (r *Repairer) Kept() string { return r.kept }

func (r *Repairer) makeKept() error {
	if r.kept != "" {
		return nil
	}
	if err := mkdirDurable(r.d.fs, r.d.path(keptName)); err != nil {
		return err
	}
	for at := r.now.UTC(); ; at = at.Add(time.Second) {
		name := r.d.path(keptName) + "/" + at.Format("20060102T150405Z")
		if err := r.d.fs.Mkdir(name, 0o700); err == nil {
			r.kept = name
			return r.d.fs.SyncDir(path.Dir(name))
		} else if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

// keep gives a file of current/ a second name, if it exists. Of a file that is replaced twice the first content stays.
func (r *Repairer) keep(name string) error {
	file := r.d.segmentPath(name)
	if there, err := exists(r.d.fs, file); err != nil || !there {
		return err
	}
	if err := r.makeKept(); err != nil {
		return err
	}
	if err := r.d.fs.Link(file, r.kept+"/"+strings.ReplaceAll(name, "/", "-")); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return r.d.fs.SyncDir(r.kept)
}

func (r *Repairer) remove(name string) error {
	if err := r.keep(name); err != nil {
		return err
	}
	file := r.d.segmentPath(name)
	if err := r.d.alter(byRepairer, removing(r.d.fs, file)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return r.d.fs.SyncDir(path.Dir(file))
}

func (r *Repairer) replace(name string, data []byte) error {
	if err := r.keep(name); err != nil {
		return err
	}
	_, err := smallfile.Replace(r.d.fs, r.d.segmentPath(name), data)
	return err
}

// Wipe makes the journal count as wiped, with all its segments: it loses the vote, the writer's epoch, which would give the vote back,
// and its recovery records. forgot is what Contents.Forgot will say. The promise is left to SetPromise, which must come later: with
// a writer's epoch a damaged promise is all that keeps the node from voting. known is noted for that, should this process be killed.
func (r *Repairer) Wipe(forgot bool, known Epoch) error {
	vote := voteWithheld + "\n"
	if forgot {
		vote = fmt.Sprintf(voteForgot, known)
	}
	if _, err := smallfile.Replace(r.d.fs, r.d.path(voteName), []byte(vote)); err != nil {
		return err
	}
	// It is not removed: during an upgrade a start would take that of previous/.
	if err := r.replace(writerName, smallfile.FormatLong(0)); err != nil {
		return err
	}
	if err := r.remove(refusedName); err != nil { // it would hold the vote back for the epoch that was just written
		return err
	}
	records, err := r.d.paxosTxIDs()
	for i := 0; i < len(records) && err == nil; i++ {
		err = r.RemoveRecord(records[i])
	}
	return err
}

// SetPromise replaces last-promised-epoch, unless that has a number which is no lower.
func (r *Repairer) SetPromise(e Epoch) error {
	if old, found, err := smallfile.ReadPersistentLong(r.d.fs, r.d.promised.Path); err == nil && found && Epoch(old) >= e {
		return nil
	}
	return r.replace(promisedName, smallfile.FormatLong(int64(e)))
}

// GrantVote is Dir.GrantVote with a note.
func (r *Repairer) GrantVote(note string) error { return r.d.grantVote(strings.Map(printable, note)) }

// SetCommitted replaces committed-txid.
func (r *Repairer) SetCommitted(t TxID) error {
	return r.replace(committedName, binary.BigEndian.AppendUint64(nil, uint64(t)))
}

// SetVersion replaces VERSION.
func (r *Repairer) SetVersion(info StorageInfo) error {
	return r.replace(versionName, formatVersion(info, r.now))
}

// RemoveRecord removes the recovery record of the segment at first, if it has one.
func (r *Repairer) RemoveRecord(first TxID) error {
	return r.remove(paxosDirName + "/" + PaxosName(first))
}

// RemoveSegment removes a segment's file and its recovery record.
func (r *Repairer) RemoveSegment(s Segment) error {
	if err := r.RemoveRecord(s.First); err != nil {
		return err
	}
	return r.remove(s.Name)
}

// Install makes what write writes the file of a segment, whole or not, as the Repair of a running node does. The old file's second name
// in previous/ gets it too.
func (r *Repairer) Install(s Segment, write func(io.Writer) error) (err error) {
	r.d.state = Normal // without a load, which would complete what a crash has left, and so change files that the caller has judged
	files, err := NewRepair(r.d, s, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, files.End(), r.d.ClearSync()) }()
	w := files.result
	if _, err := w.Write(nil); err != nil { // write may have nothing
		return err
	}
	if err := write(w); err != nil {
		return err
	}
	if err := errors.Join(w.file.Sync(), r.keep(s.Name)); err != nil {
		return err
	}
	w.verified = true
	return w.replace(byRepairer, "")
}

// MoveAside leaves a journal that is not formatted.
func (r *Repairer) MoveAside() error {
	if err := r.makeKept(); err != nil {
		return err
	}
	for _, name := range []string{previousName, currentName, voteName} {
		if err := r.d.alter(byRepairer, renaming(r.d.fs, r.d.path(name), r.kept+"/"+name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := errors.Join(r.d.fs.SyncDir(r.kept), r.d.syncRoot()); err != nil {
			return err
		}
	}
	return nil
}

// CheckPutIn is the rule of Intake for a file that is not in the directory yet: it returns why the segment s must not join segs, nil if
// it may. read is called if that depends on the file's last operation. An operator has named the file, so below a later segment it
// may also be one that is CutShort.
func CheckPutIn(s Segment, segs []Segment, committed TxID, read func() (vfs.File, editlog.Scan, error)) error {
	why := misfit(s, segs, false, Bounds{Writing: InvalidTxID, Committed: committed})
	if !errors.Is(why, errNoEnd) {
		return why
	}
	if nextAfter(segs, s.First) != InvalidTxID {
		return nil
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
