package fulldisk

import (
	"fmt"
	"strings"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A failedCall records a call that failed for lack of disk space.
type failedCall struct {
	op  string
	err error
}

// A Watch tracks the disk space of a journal. It implements journal.SpaceWatch. Its methods must be called with the
// journal's lock held.
type Watch struct {
	room         *Room
	emit         func(journal.Event)
	space        journal.Space
	failed       failedCall
	rollSpaceErr error // non-nil if the last inspection found too little space for a roll
}

// NewWatch returns a Watch for the journal.
func NewWatch(j journal.Access, room *Room) *Watch { return &Watch{room: room, emit: j.Emit} }

// Space returns the latest information about the journal's disk space.
func (w *Watch) Space() journal.Space { return w.space }

// AfterCall records the result of a call. An out-of-space error is remembered until the same operation succeeds, a new
// segment starts, the journal is formatted, or a test write succeeds.
func (w *Watch) AfterCall(op string, begins bool, err error) {
	switch {
	case vfs.NoSpace(err):
		w.failed = failedCall{op, err}
		w.measure()
	case err == nil && (begins || op == w.failed.op):
		w.failed = failedCall{}
		w.measure()
	}
	w.UpdateProblem()
}

// measure updates the free space from Statfs.
func (w *Watch) measure() {
	if info, err := w.room.dir.Statfs(); err == nil {
		w.space.Free = info
		w.space.AsOf = w.room.dir.Now()
	}
}

// RecordFreeSpace records the free space that an inspection measured without holding the journal's lock. If it is too
// little for a roll, RecordFreeSpace deletes the files prepared for the next segment and measures again, because they
// may occupy the very space that seems to be lacking.
func (w *Watch) RecordFreeSpace(free vfs.FSInfo, asOf time.Time) {
	if !asOf.Before(w.space.AsOf) { // otherwise a newer measurement exists
		w.space.Free = free
		w.space.AsOf = asOf
	}
	for w.room.CheckRoom(w.space.Free) != nil {
		if !w.room.dir.FreePrepared() {
			break
		}
		w.measure()
	}
	w.rollSpaceErr = w.room.CheckRoom(w.space.Free)
}

// HasRoom reports whether the last inspection found enough space for a roll.
func (w *Watch) HasRoom() bool { return w.rollSpaceErr == nil }

// HasFailure reports whether a call has run out of space, or refilling the reserve has failed, and the failure is still
// unresolved.
func (w *Watch) HasFailure() bool { return w.failed.err != nil || w.room.State().Err != nil }

// ClearFailure clears the recorded out-of-space error after a successful test write.
func (w *Watch) ClearFailure() { w.failed = failedCall{} }

// UpdateProblem recomputes Space.Problem and emits an event if it has changed.
func (w *Watch) UpdateProblem() {
	was := w.space.Problem
	root := w.room.dir.Root()
	w.space.Reserve = w.room.State()
	w.space.Problem = spaceProblem(root, w.failed, w.space.Reserve, w.space.Free)
	if w.rollSpaceErr != nil && !w.space.Full() {
		w.space.Problem = diskFullError(root, w.rollSpaceErr.Error())
	}
	switch now := w.space.Problem; {
	case now != nil && (was == nil || was.Error() != now.Error()):
		w.emit(journal.SpaceShort{Problem: now, Free: w.space.Free, ReserveLeft: w.space.Reserve.Left})
	case now == nil && was != nil:
		w.emit(journal.SpaceBack{Free: w.space.Free})
	}
}

// spaceProblem returns an error that describes the shortage of space, or nil if there is none. An incomplete reserve is
// not a problem as long as the disk has space for it, because the next segment refills it.
func spaceProblem(root string, failed failedCall, r storage.ReserveState, free vfs.FSInfo) error {
	var details []string
	if failed.err != nil {
		details = append(details, fmt.Sprintf("the %s call was refused: %v", failed.op, failed.err))
	}
	cannotRefill := r.Short() && free.FreeBytes < uint64(r.Want-r.Left)
	if r.Err != nil || cannotRefill {
		text := fmt.Sprintf("the reserve file %s has %d of %d bytes", r.Path, r.Left, r.Want)
		if r.Err != nil && (failed.err == nil || !vfs.NoSpace(r.Err)) {
			text += ": " + r.Err.Error()
		}
		details = append(details, text)
	}
	switch {
	case len(details) == 0:
		return nil
	case failed.err == nil && r.Err != nil && !vfs.NoSpace(r.Err):
		return fault.NoReserve.Errorf("no space is kept in reserve for a full disk: %s. The node tries again at each roll",
			strings.Join(details, "; "))
	}
	return diskFullError(root, strings.Join(details, "; "))
}

func diskFullError(root, details string) error {
	return fault.DiskFull.Errorf("the disk is full: %s", details).WithRemedy(root)
}
