// Package offline modifies the directory of a stopped node on behalf of fsck --repair and undo-format. It works even on
// a directory with which the node would refuse to start. The caller must decide whether a change is safe.
package offline

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"strings"
	"time"

	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/fetch"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// backupDirName is the directory for backups of replaced and removed files. It lies next to current/, where
// JournalNodes ignore it. Each Dir creates its own timestamped subdirectory when needed.
const backupDirName = "gojn.kept"

// A Dir is the journal directory of a stopped node. It backs up each file in current/ that it replaces or removes. When
// a method returns nil, its changes are durable.
type Dir struct {
	files     storage.Files
	lock      vfs.File
	now       time.Time
	backupDir string
}

// Lock locks the journal at root. The error wraps vfs.ErrLocked if a node has the journal open. Lock does not complete
// operations that a crash interrupted, because that would change files that the caller has already examined.
func Lock(fsys vfs.FS, root, lockOwner string, now time.Time) (_ *Dir, err error) {
	r := WithoutLock(storage.FilesOf(fsys, root), now)
	r.lock, err = r.files.Lock(lockOwner)
	if err != nil {
		return nil, err
	}
	if err := r.files.SyncVisible(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// WithoutLock returns a Dir that holds no lock, for a directory that the caller protects with another lock. Close and
// Install must not be called on it.
func WithoutLock(files storage.Files, now time.Time) *Dir { return &Dir{files: files, now: now} }

// fsckReason is the reason given for file changes. It is never logged, because the command prints every step and its
// reason in advance.
var fsckReason = storage.OnCommand("fsck --repair")

// Close releases the lock.
func (r *Dir) Close() error { return r.lock.Close() }

// Kept returns the path of the backup directory, or "" if nothing has been backed up.
func (r *Dir) Kept() string { return r.backupDir }

func (r *Dir) makeBackupDir() error {
	if r.backupDir != "" {
		return nil
	}
	if err := storage.MkdirDurable(r.files.FS(), r.files.Path(backupDirName)); err != nil {
		return err
	}
	for at := r.now.UTC(); ; at = at.Add(time.Second) {
		name := r.files.Path(backupDirName) + "/" + at.Format("20060102T150405Z")
		err := r.files.FS().Mkdir(name, 0o700)
		if err == nil {
			r.backupDir = name
			return r.files.FS().SyncDir(path.Dir(name))
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

// backUp hard-links the named file in current/ into the backup directory, if the file exists. If a file is replaced
// twice, the backup retains its original contents.
func (r *Dir) backUp(name string) error {
	file := r.files.SegmentPath(name)
	if exists, err := storage.Exists(r.files.FS(), file); err != nil || !exists {
		return err
	}
	if err := r.makeBackupDir(); err != nil {
		return err
	}
	backup := r.backupDir + "/" + strings.ReplaceAll(name, "/", "-")
	err := r.files.FS().Link(file, backup)
	if errors.Is(err, fs.ErrPermission) { // Linux refuses to link another user's file, such as one that root has copied in.
		err = copyFile(r.files.FS(), file, backup)
	}
	if errors.Is(err, fs.ErrPermission) { // Only its owner may read the file.
		err = r.files.Move(fsckReason, file, backup)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return r.files.FS().SyncDir(r.backupDir)
}

// copyFile copies a file to a new name, and syncs the copy.
func copyFile(fsys vfs.FS, from, to string) error {
	source, err := fsys.OpenFile(from, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := fsys.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.NewOffsetWriter(target, 0), io.NewSectionReader(source, 0, math.MaxInt64))
	return errors.Join(err, target.Sync(), target.Close())
}

func (r *Dir) remove(name string) error {
	if err := r.backUp(name); err != nil {
		return err
	}
	file := r.files.SegmentPath(name)
	err := r.files.Delete(fsckReason, file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return r.files.FS().SyncDir(path.Dir(file))
}

func (r *Dir) replace(name string, data []byte) error {
	if err := r.backUp(name); err != nil {
		return err
	}
	_, err := smallfile.Replace(r.files.FS(), r.files.SegmentPath(name), data)
	return err
}

// Wipe keeps the journal out of failovers, as if the node had lost its disk, but retains its segments. It withholds the
// vote, resets the writer epoch to 0 (a journal with a writer epoch would vote again), and removes the recovery
// records. If forgot is true, Wipe also records that a repair withdrew the vote; see storage.Contents.Forgot.
//
// Wipe does not change the promised epoch. Call Wipe before SetPromise, because a damaged last-promised-epoch may be
// all that keeps the node from voting. The known argument is the epoch that SetPromise will record. For a repair,
// Wipe saves that epoch too, so that it survives if the process is killed between the two calls.
func (r *Dir) Wipe(forgot bool, known storage.Epoch) error {
	if err := r.files.WriteNoVote(forgot, known); err != nil {
		return err
	}
	// Reset the file instead of removing it. During an upgrade, the node would fall back to the file in previous/ at
	// startup.
	if err := r.replace(storage.WriterName, smallfile.FormatLong(0)); err != nil {
		return err
	}
	// The epoch in gojn.refused would not match the epoch that was just written, and so would keep blocking the vote.
	if err := r.remove(adopt.RefusedName); err != nil {
		return err
	}
	records, err := r.files.ListRecords()
	if err != nil {
		return err
	}
	for _, first := range records {
		if err := r.RemoveRecord(first); err != nil {
			return err
		}
	}
	return nil
}

// SetPromise durably raises last-promised-epoch to at least e.
func (r *Dir) SetPromise(e storage.Epoch) error {
	name := r.files.SegmentPath(storage.PromisedName)
	old, found, err := smallfile.ReadPersistentLong(r.files.FS(), name)
	if err == nil && found && storage.Epoch(old) >= e { // The node may have been killed before it synced that epoch.
		_, err = smallfile.Replace(r.files.FS(), name, smallfile.FormatLong(old))
		return err
	}
	return r.replace(storage.PromisedName, smallfile.FormatLong(int64(e)))
}

// GrantVote lets the journal take part in failovers again. See storage.Dir.GrantVote for the meaning of note.
func (r *Dir) GrantVote(note string) error { return r.files.WriteVote(note) }

// SetCommitted replaces committed-txid.
func (r *Dir) SetCommitted(t storage.TxID) error {
	return r.replace(storage.CommittedName, binary.BigEndian.AppendUint64(nil, uint64(t)))
}

// SetVersion replaces VERSION.
func (r *Dir) SetVersion(info storage.StorageInfo) error {
	return r.replace(storage.VersionName, storage.FormatVersion(info, r.now))
}

// RemoveRecord removes the recovery record, if any, of the segment that starts at txid first.
func (r *Dir) RemoveRecord(first storage.TxID) error {
	return r.remove(storage.PaxosDirName + "/" + storage.PaxosName(first))
}

// RemoveSegment removes a segment's file and its recovery record.
func (r *Dir) RemoveSegment(s storage.Segment) error {
	if err := r.RemoveRecord(s.First); err != nil {
		return err
	}
	return r.remove(s.Name)
}

// Install replaces or creates the file of segment s with the output of write, which it does not verify. As in a repair
// on a running node, a hard link to the old file in previous/ is replaced too.
func (r *Dir) Install(s storage.Segment, write func(io.Writer) error) error {
	if err := r.files.CheckLock(r.lock); err != nil {
		return err
	}
	err := fetch.ReplaceOffline(r.files, fsckReason, s, func(w io.Writer) error {
		if err := write(w); err != nil {
			return err
		}
		if err := r.files.CheckLock(r.lock); err != nil { // a node may have been started during the download
			return err
		}
		return r.backUp(s.Name)
	})
	if err != nil {
		return err
	}
	return r.files.SyncCurrent()
}

// MoveAside moves the entire journal into the backup directory, leaving the journal unformatted.
func (r *Dir) MoveAside() error {
	if err := r.makeBackupDir(); err != nil {
		return err
	}
	for _, name := range []string{storage.PreviousName, storage.CurrentName, storage.VoteName} {
		err := r.files.Move(fsckReason, r.files.Path(name), r.backupDir+"/"+name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := errors.Join(r.files.FS().SyncDir(r.backupDir), r.files.FS().SyncDir(r.files.Root())); err != nil {
			return err
		}
	}
	return nil
}
