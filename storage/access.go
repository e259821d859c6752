package storage

import (
	"errors"
	"io/fs"
	"slices"
	"time"

	"gojn/storage/vfs"
)

// TimeGrain is how coarse a file's modification time may be: a change that soon after the last change may leave the time as it is.
const TimeGrain = 2 * time.Second

// Access is all that an extension gets of a Dir: the methods of View, which only read, and the methods in this file. None of them lets the
// caller choose an epoch or the committed txid, grant the vote, or run a NameNode's call. View.FS does allow any write, so
// internal/testing/archtest lists the extensions that replace or remove files themselves.
type Access struct {
	*view
	d *Dir
}

// view lets Access embed the Dir's View in a field that no extension can assign to.
type view = View

// The following methods may be called from any goroutine.

// Data is the directory on the plain file system, which never takes from the reserve for a full disk. It is for the bytes of edits, and for
// goroutines other than the one that uses the Dir.
func (a Access) Data() View { return a.dataFiles().View }

// DeleteData is Files.Delete on the file system of Data.
func (a Access) DeleteData(why Reason, path string) error { return a.dataFiles().Delete(why, path) }

func (a Access) dataFiles() Files { return Files{ViewOf(a.d.data, a.root), a.d.alterer} }

// Now is Options.Now.
func (a Access) Now() time.Time { return a.d.o.Now() }

// Padding returns as many bytes of padding as the first block of a segment has. The caller must not change them.
func (a Access) Padding() []byte { return padding[:a.d.o.padding()] }

// Statfs is Dir.Statfs.
func (a Access) Statfs() (vfs.FSInfo, error) { return a.d.Statfs() }

// Segments is Dir.Segments.
func (a Access) Segments() []Segment { return a.d.Segments() }

// OpenSegment is Dir.OpenSegment.
func (a Access) OpenSegment(s Segment) (*SegmentReader, error) { return a.d.OpenSegment(s) }

// Inspect is Dir.Inspect.
func (a Access) Inspect(s Segment) *Damage { return a.d.Inspect(s) }

// Scrub is Dir.Scrub.
func (a Access) Scrub(s Segment, pace func(bytes int) bool) *Damage { return a.d.Scrub(s, pace) }

// FreePrepared is Dir.FreePrepared.
func (a Access) FreePrepared() bool { return a.d.FreePrepared() }

// All other methods belong to the goroutine that uses the Dir. The first group asks questions.

// State is Dir.State.
func (a Access) State() State { return a.d.State() }

// Steady reports whether the directory is formatted, and is not between doPreUpgrade and doUpgrade.
func (a Access) Steady() bool { return a.d.steady() }

// Info is Dir.Info.
func (a Access) Info() StorageInfo { return a.d.Info() }

// Generation is Dir.Generation.
func (a Access) Generation() uint64 { return a.d.Generation() }

// Vote is Dir.Vote.
func (a Access) Vote() Vote { return a.d.Vote() }

// WriterEpoch is Dir.WriterEpoch.
func (a Access) WriterEpoch() (Epoch, error) { return a.d.WriterEpoch() }

// Remembered returns the epoch that this process has read from the file PromisedName or WriterName, or has written there. It returns
// false if the process has done neither.
func (a Access) Remembered(name string) (Epoch, bool) { return a.d.remembered(name) }

// Lowered reports whether the file PromisedName or WriterName now has a lower epoch than Remembered returns.
func (a Access) Lowered(name string) bool { return a.d.lowered(name) }

// Paxos is Dir.Paxos.
func (a Access) Paxos(first TxID) (PaxosRecord, bool, error) { return a.d.Paxos(first) }

// Find is Dir.Find.
func (a Access) Find(first TxID) (Segment, bool, error) { return a.d.Find(first) }

// Stands is Dir.Stands.
func (a Access) Stands(found *Damage) bool { return a.d.Stands(found) }

// Owns reports whether a file with the name of s was made by this process, or was there when the directory was read.
func (a Access) Owns(s Segment) bool { return a.d.owns(s) }

// Had reports whether s was in the index until its file was removed.
func (a Access) Had(s Segment) bool { return Contains(a.d.vanished, s) }

// CheckLocked returns an error unless the Dir has taken the directory's lock.
func (a Access) CheckLocked() error { return a.d.checkLocked() }

// CheckSameDir returns an error if in_use.lock or VERSION was replaced. Unlike KeepLock it changes nothing.
func (a Access) CheckSameDir() error { return a.d.checkSameDir() }

// The second group changes files and leaves the index as it is.

// Move is Files.Move.
func (a Access) Move(why Reason, from, to string) error { return a.d.Move(why, from, to) }

// Delete is Files.Delete.
func (a Access) Delete(why Reason, path string) error { return a.d.Delete(why, path) }

// RemoveIfThere is Files.RemoveIfThere.
func (a Access) RemoveIfThere(path string) error { return a.d.RemoveIfThere(path) }

// SyncCurrent is Files.SyncCurrent.
func (a Access) SyncCurrent() error { return a.d.SyncCurrent() }

// WriteBack durably puts the Remembered epoch back into the file PromisedName or WriterName, if that file is Lowered.
func (a Access) WriteBack(name string) error { return a.d.writeBack(name) }

// PersistCommitted makes the committed txid durable.
func (a Access) PersistCommitted() error { return a.d.persistCommitted() }

// MakeEmpty durably makes dir the current/ of an empty journal that does not vote.
func (a Access) MakeEmpty(dir string, info StorageInfo) error { return a.d.makeEmpty(dir, info, false) }

// The last group changes the index, or what else the Dir knows.

// KeepLock is CheckLocked, and also looks whether in_use.lock is still the file that was locked.
func (a Access) KeepLock() error { return a.d.keepLock() }

// Settle is Dir.Settle.
func (a Access) Settle() error { return a.d.Settle() }

// NoteDispute records err for Dir.Disputes if it is the error with which Compare reports two files with different edits. from says where
// the other file is.
func (a Access) NoteDispute(err error, from string) { a.d.noteDispute(err, from) }

// SyncNames syncs current/. If the sync fails, the Dir repeats it before it next relies on the index.
func (a Access) SyncNames() error {
	err := a.d.SyncCurrent()
	a.d.unsynced = a.d.unsynced || err != nil
	return err
}

// SetAsideFor is Dir.SetAside with a reason.
func (a Access) SetAsideFor(why Reason, s Segment, suffix string) error {
	return a.d.setAside(why, s, suffix, a.d.change)
}

// FinishPurges must be called before segments from first on are moved in. Otherwise a crash could bring purged segments back beside the
// new ones.
func (a Access) FinishPurges(first TxID) error { return a.d.finishPurges(first) }

// MoveIn gives a draft the name of a finalized segment, without a sync. The segment joins the index with ShowMovedIn, or earlier if
// another method needs the index and syncs current/ itself.
func (a Access) MoveIn(why Reason, s Segment, draft *Draft) error {
	d := a.d
	if err := a.dataFiles().Place(why, draft, d.SegmentPath(s.Name)); err != nil {
		d.unlisted, d.unsettled = With(d.unlisted, s), true
		_ = d.settle() // If this fails, the next use of the index tries again.
		return err
	}
	if len(SegmentsAt(d.Segments(), s.First)) > 0 { // Only a verified file supersedes a segment in progress, and the caller has verified it.
		d.setVerified(s.Name)
	}
	d.arrived = With(d.arrived, s)
	return nil
}

// ShowMovedIn adds the segments of MoveIn to the index. The caller has synced current/, and synced is the result of that sync. aside are
// the segments in progress that the new segments have superseded.
func (a Access) ShowMovedIn(moved []Segment, synced error) (aside []Segment, err error) {
	d := a.d
	if err = synced; err == nil {
		aside, err = d.showArrived()
	}
	if err != nil {
		d.unsettled = true
		_ = d.settle() // If this fails, the next use of the index tries again.
	} else if d.unsynced { // A settle since MoveIn may have added the segments, and failed to sync its renames.
		err = d.settle()
	}
	if last := lastFinalized(d.Segments()); synced == nil && slices.Contains(moved, last) {
		d.setFinal(last.Name)
	}
	return aside, err
}

// Adopt adds finalized segments to the index whose files are in current/ already, whole and durable. aside is as for ShowMovedIn.
func (a Access) Adopt(files []Segment) (aside []Segment, err error) {
	d := a.d
	for _, s := range files {
		for _, twin := range SegmentsAt(d.Segments(), s.First) {
			if errors.Is(d.Present(twin), fs.ErrNotExist) { // The operator has removed the node's own file.
				d.statuses.Delete(twin.Name)
				d.publish(Without(d.Segments(), []Segment{twin}))
			}
			d.setVerified(s.Name) // Otherwise the new file would be rewritten while the writer waits.
		}
	}
	d.arrived, d.vanished = files, Without(d.vanished, files)
	return d.showArrived()
}

// Forget drops what is known of the file of a segment, because an operator has put another file in its place.
func (a Access) Forget(s Segment) { a.d.statuses.Delete(s.Name) }

// Install durably puts a draft in the place of a segment's file. After an error either the old file or the new file has the name.
func (a Access) Install(why Reason, s Segment, draft *Draft) error {
	d := a.d
	d.statusOf(s.Name).failed() // The segment is not trusted until it is known which file has the name.
	place := func() error { return a.dataFiles().Place(why, draft, d.SegmentPath(s.Name)) }
	if err := d.change(place, func(segs []Segment) []Segment { return With(segs, s) }); err != nil {
		return err
	}
	if s.InProgress {
		d.setVerified(s.Name)
	} else if s == lastFinalized(d.Segments()) {
		d.setFinal(s.Name)
	}
	return nil
}

// TakeRoot must be called before Exchange. It creates and locks a missing root, and undoes a doPreUpgrade that no doUpgrade has followed.
func (a Access) TakeRoot() error {
	if err := a.d.createRoot(); err != nil {
		return err
	}
	_, err := a.d.AbandonUpgrade()
	return err
}

// Exchange runs a change that puts another journal in the place of current/, and then reads the directory again.
func (a Access) Exchange(change func() error) error {
	err := a.d.leaveCurrent()
	if err == nil {
		a.d.statuses.Clear() // The segments' names will belong to other files.
		err = change()
	}
	return errors.Join(err, a.d.load())
}
