package storage

import (
	"errors"
	"io/fs"
	"slices"
	"time"
)

// TimeGrain is how coarse a file's time may be: a change that soon after the last one may leave the time as it is.
const TimeGrain = 2 * time.Second

// Access is a Dir with the operations that only additions need. They are all the ways in which an addition changes the index, or what
// is known of a segment's file. Except for Data, Now and Padding they belong to the goroutine that uses the Dir.
type Access struct{ *Dir }

// Data is the directory on the plain file system: for the bytes of edits, and for other goroutines.
func (a Access) Data() Files { return Files{ViewOf(a.data, a.root), a.alterer} }

// Now is Options.Now.
func (a Access) Now() time.Time { return a.o.Now() }

// Padding is as long as the first block of a segment. It must not be changed.
func (a Access) Padding() []byte { return padding[:a.o.padding()] }

// Steady reports whether the directory is formatted, and not between the halves of an upgrade.
func (a Access) Steady() bool { return a.steady() }

// CheckLocked returns an error unless the Dir has taken the directory's lock.
func (a Access) CheckLocked() error { return a.checkLocked() }

// KeepLock is CheckLocked, and looks whether in_use.lock is still the file that was locked.
func (a Access) KeepLock() error { return a.keepLock() }

// CheckSameDir returns an error if in_use.lock or VERSION was replaced. Unlike KeepLock it changes nothing.
func (a Access) CheckSameDir() error { return a.checkSameDir() }

// Owns reports whether a file with the name of s is this process's, or was there when the directory was read.
func (a Access) Owns(s Segment) bool { return a.owns(s) }

// Had reports whether s was in the index until its file was removed.
func (a Access) Had(s Segment) bool { return Contains(a.vanished, s) }

// Remembered returns the epoch that this process has read from PromisedName or WriterName, or has written there; false if it has not.
func (a Access) Remembered(name string) (Epoch, bool) {
	f := &a.promised
	if name == WriterName {
		f = &a.writer
	}
	if !f.Cached() {
		return 0, false
	}
	e, _ := f.Get() // from memory
	return Epoch(e), true
}

// PersistCommitted makes the committed txid durable.
func (a Access) PersistCommitted() error { return a.persistCommitted() }

// NoteDispute records err for Disputes if it is the dispute of a Compare. from says where the other file is.
func (a Access) NoteDispute(err error, from string) { a.noteDispute(err, from) }

// SyncNames syncs current/. If that fails it is repeated before the next decision.
func (a Access) SyncNames() error {
	err := a.SyncCurrent()
	a.unsynced = a.unsynced || err != nil
	return err
}

// SetAsideFor is Dir.SetAside with a reason.
func (a Access) SetAsideFor(why Reason, s Segment, suffix string) error {
	return a.setAside(why, s, suffix, a.change)
}

// FinishPurges comes before segments from first on are moved in: a crash would bring purged ones back beside them.
func (a Access) FinishPurges(first TxID) error { return a.finishPurges(first) }

// MoveIn gives a draft the name of a finalized segment, and waits for no disk. The segment joins the index with ShowMovedIn, or
// when something else needs the index first and syncs current/ itself.
func (a Access) MoveIn(why Reason, s Segment, draft *Draft) error {
	if err := a.Data().Place(why, draft, a.SegmentPath(s.Name)); err != nil {
		a.unlisted, a.unsettled = With(a.unlisted, s), true
		_ = a.settle() // tried again before the next use
		return err
	}
	if len(SegmentsAt(a.Segments(), s.First)) > 0 { // what supersedes one in progress was verified just now
		a.setVerified(s.Name)
	}
	a.arrived = With(a.arrived, s)
	return nil
}

// ShowMovedIn follows MoveIn and the caller's sync of current/, whose result is synced. aside are the segments in progress that the new
// ones have superseded.
func (a Access) ShowMovedIn(moved []Segment, synced error) (aside []Segment, err error) {
	if err = synced; err == nil {
		aside, err = a.showArrived()
	}
	if err != nil {
		a.unsettled = true
		_ = a.settle() // tries again, now or before the next use
	} else if a.unsynced { // a settle since MoveIn may have shown them, and failed to sync its renames
		err = a.settle()
	}
	if last := lastFinalized(a.Segments()); synced == nil && slices.Contains(moved, last) {
		a.setFinal(last.Name)
	}
	return aside, err
}

// Adopt puts finalized files into the index that are in current/ already, whole and durable. aside is as for ShowMovedIn.
func (a Access) Adopt(files []Segment) (aside []Segment, err error) {
	for _, s := range files {
		for _, twin := range SegmentsAt(a.Segments(), s.First) {
			if errors.Is(a.Present(twin), fs.ErrNotExist) { // the operator has removed it
				a.statuses.Delete(twin.Name)
				a.publish(Without(a.Segments(), []Segment{twin}))
			}
			a.setVerified(s.Name) // or it would be written once more while the writer waits
		}
	}
	a.arrived, a.vanished = files, Without(a.vanished, files)
	return a.showArrived()
}

// Forget drops what is known of the file of a segment, as an operator has put another one over it.
func (a Access) Forget(s Segment) { a.statuses.Delete(s.Name) }

// Install puts a draft in the place of a segment's file, durably. After an error the old file or the new one has the name.
func (a Access) Install(why Reason, s Segment, draft *Draft) error {
	a.statusOf(s.Name).failed() // until it is known which file has the name
	place := func() error { return a.Data().Place(why, draft, a.SegmentPath(s.Name)) }
	if err := a.change(place, func(segs []Segment) []Segment { return With(segs, s) }); err != nil {
		return err
	}
	if s.InProgress {
		a.setVerified(s.Name)
	} else if s == lastFinalized(a.Segments()) {
		a.setFinal(s.Name)
	}
	return nil
}

// MakeEmpty makes dir the current/ of an empty journal that does not vote, durably.
func (a Access) MakeEmpty(dir string, info StorageInfo) error { return a.makeEmpty(dir, info, false) }

// TakeRoot comes before Exchange. It creates and locks a missing root, and undoes half an upgrade.
func (a Access) TakeRoot() error {
	if err := a.createRoot(); err != nil {
		return err
	}
	_, err := a.AbandonUpgrade()
	return err
}

// Exchange runs a change that puts another journal in the place of current/, and then reads the directory again.
func (a Access) Exchange(change func() error) error {
	err := a.leaveCurrent()
	if err == nil {
		a.statuses.Clear() // the names will belong to other files
		err = change()
	}
	return errors.Join(err, a.load())
}
