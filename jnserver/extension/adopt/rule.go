package adopt

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A recovery prefers a finalized segment to any in-progress segment, so adopting a file that is too short can discard
// acknowledged transactions. For example, a crashed NameNode may hold edits_1-19 although the JournalNodes have
// acknowledged txid 20. A file is therefore adopted only if one of the following proves where the segment ends:
//
//   - The next local segment starts directly after the file and is not empty. A NameNode writes to a
//     segment only after a majority has accepted its first txid.
//   - The file ends with OP_END_LOG_SEGMENT, which is the last operation that a NameNode writes to a
//     segment, and it is also committed or followed by a later segment. Without that operation,
//     neither is enough: edits_1-19 may be committed and followed by a later segment too.
//   - This process had exactly the same range in its index earlier.
//
// A finalized file that conflicts with the node's own segments is rejected. It must be renamed, because the node trusts
// file names at startup. A file that is neither adopted nor rejected is left unchanged and is used after the next
// restart, as the Java JournalNode would use it. See vote.go for how such waiting files affect failovers.

// errEndUnproven means that a file can be adopted only if it turns out to end with OP_END_LOG_SEGMENT.
var errEndUnproven = errors.New(
	"the file may be incomplete: it does not end with OP_END_LOG_SEGMENT, and no segment with edits directly follows it")

// A conflictError reports that a file conflicts with the node's own segments.
type conflictError struct{ error }

func conflict(format string, args ...any) error { return conflictError{fmt.Errorf(format, args...)} }

// Bounds holds the in-memory state of a journal that limits which files can be adopted.
type Bounds struct {
	Writing   storage.TxID // the first txid of the segment being written, InvalidTxID if none
	Committed storage.TxID // InvalidTxID if not known
}

// checkRange returns an error if the txid range of s does not allow s to be added to segs. It does not examine the
// file's contents. The had argument reports whether s was in the index earlier.
func checkRange(s storage.Segment, segs []storage.Segment, had bool, b Bounds) error {
	if s.InProgress {
		return errors.New("the file is an in-progress segment")
	}
	if other, overlaps := storage.Overlapping(segs, s); overlaps {
		return conflict("the file overlaps %s", other.Name)
	}
	var newest storage.Segment
	if len(segs) > 0 {
		newest = segs[len(segs)-1]
	}
	switch next := storage.NextAfter(segs, s.First); {
	case b.Writing != storage.InvalidTxID && s.Last >= b.Writing:
		return conflict("the file's txids conflict with %s, which a NameNode is writing", storage.InProgressName(b.Writing))
	case newest.InProgress && newest.First == s.First:
		return conflict("%s is still in progress, and only a NameNode's recovery can decide where it ends", newest.Name)
	case had, next == s.Last+1:
		return nil
	case next != storage.InvalidTxID:
		return errEndUnproven
	case newest.InProgress:
		return fmt.Errorf("%s is still in progress, and only a NameNode's recovery can decide where it ends", newest.Name)
	case s.Last > b.Committed:
		return fmt.Errorf("the file's last txid %d is not known to be committed, and no later segment exists", s.Last)
	}
	return errEndUnproven
}

// Decided describes the actions that Decide took. It is valid even if Decide returns an error.
type Decided struct {
	// Adopted lists the segments that were added to the index. Replaced lists the damaged segments whose files are
	// intact again.
	Adopted, Replaced []storage.Segment
	// Stale lists the in-progress segments that adopted segments superseded.
	Stale    []storage.Segment
	Rejected []Rejection
	// Waiting lists the files that still need Check or cannot be adopted yet.
	Waiting []*Newcomer
	// Left lists the waiting files that have stopped changing but cannot be used. A file is reported only once, unless
	// it changes again.
	Left []Rejection
}

// A Rejection names a file that is not used and gives the reason. The files in Decided.Rejected have been renamed to
// Name + storage.SuffixRejected.
type Rejection struct {
	Name   string
	Reason error
}

// Decide adopts or rejects each file about which enough is known, and leaves the other files waiting. The files must be
// sorted newest first.
func (in *Intake) Decide(files []*Newcomer, b Bounds) (done Decided, err error) {
	d := in.dir
	if !d.Steady() {
		return done, nil
	}
	if err := d.CheckLocked(); err != nil {
		return done, err
	}
	if err := errors.Join(d.Settle(), d.CheckSameDir()); err != nil {
		return done, err
	}
	if d.Vote().Withheld && b.Committed == storage.InvalidTxID {
		// A wiped node takes no part in recoveries, so a file that is too short cannot discard edits.
		b.Committed = math.MaxInt64
	}
	var adoptable []storage.Segment
	for _, f := range files {
		if !in.needsDecision(f) {
			continue
		}
		why := in.checkAdoptable(f, adoptable, b)
		same, statErr := d.IsFile(f.Name, f.info)
		ready := why == nil && f.verified && same
		switch {
		case statErr != nil:
			err = statErr
		case ready && f.replacesDamaged:
			d.Forget(f.Segment)
			delete(in.files, f.Segment)
			done.Replaced = append(done.Replaced, f.Segment)
		case ready:
			adoptable = storage.With(adoptable, f.Segment)
		case in.guard.shouldReject(why):
			done.Rejected = append(done.Rejected, Rejection{f.Name, why})
		case same || d.Present(f.Segment) == nil:
			done.Waiting = append(done.Waiting, f)
			d.NoteDispute(f.verifyErr, "in the same directory")
			why = cmp.Or(f.verifyErr, why)
			reportable := why != nil && !f.replacesDamaged && !f.reported
			if reportable && d.Now().Sub(f.since) >= storage.TimeGrain {
				f.reported = true
				done.Left = append(done.Left, Rejection{f.Name, why})
			}
		}
	}
	otherWaiting := storage.Without(in.guard.Waiting(), newSegments(files))
	in.guard.setWaiting(storage.With(otherWaiting, newSegments(done.Waiting)...))
	rejectErr := in.reject(&done)
	adoptErr := in.adopt(&done, adoptable)
	return done, errors.Join(err, rejectErr, adoptErr)
}

// needsDecision reports whether f is still a candidate for adoption. It is not if the file has vanished, is one of
// the node's own files, or would replace a segment that has left the index.
func (in *Intake) needsDecision(f *Newcomer) bool {
	if f.info == nil {
		return false
	}
	if f.replacesDamaged {
		return storage.Contains(in.dir.Segments(), f.Segment)
	}
	return !in.dir.Owns(f.Segment)
}

// checkAdoptable returns an error if the adoption rules do not allow f. It checks f against the indexed segments and
// against the later files that are about to be adopted.
func (in *Intake) checkAdoptable(f *Newcomer, adoptable []storage.Segment, b Bounds) error {
	if f.replacesDamaged {
		return nil
	}
	had := in.dir.Had(f.Segment)
	why := checkRange(f.Segment, in.dir.Segments(), had, b)
	if why == nil && !had && in.dir.LooksEmpty(storage.InProgressAt(in.dir.Segments(), f.Last+1)) {
		why = errEndUnproven
	}
	if _, conflicts := errors.AsType[conflictError](why); !conflicts && len(adoptable) > 0 {
		againstLater := checkRange(f.Segment, adoptable, had, b)
		if why != nil || !errors.Is(againstLater, errEndUnproven) {
			why = againstLater
		}
	}
	if errors.Is(why, errEndUnproven) && f.hasEndOp {
		return nil
	}
	return why
}

// newSegments returns the sorted segments of files, omitting replacements for damaged segments.
func newSegments(files []*Newcomer) (segs []storage.Segment) {
	for _, f := range files {
		if !f.replacesDamaged {
			segs = append(segs, f.Segment)
		}
	}
	slices.SortFunc(segs, storage.CompareSegments)
	return segs
}

// shouldReject reports whether a file that cannot be adopted for the given reason should be renamed. Nothing is renamed
// in a wiped journal, because an operator may be restoring the old directory, which is at least as authoritative as the
// current files.
func (g *Guard) shouldReject(why error) bool {
	_, conflicts := errors.AsType[conflictError](why)
	return conflicts && !g.dir.Vote().Withheld
}

// SetAside rejects a file that was left out of the index at startup, if the file conflicts with the node's segments. It
// reports whether it renamed the file. Otherwise the Intake finds the file later.
func (g *Guard) SetAside(s storage.Segment) bool {
	why := checkRange(s, g.dir.Segments(), false, Bounds{Writing: storage.InvalidTxID})
	if !g.shouldReject(why) {
		return false
	}
	return g.reject(s.Name, why) == nil
}

// reject renames a file so that it is not used after a restart. The caller must sync the directory.
func (g *Guard) reject(name string, why error) error {
	if err := g.recordRefusal(name + storage.SuffixRejected); err != nil {
		return err
	}
	path := g.dir.SegmentPath(name)
	return g.dir.Move(storage.OnProof("the manually added file was rejected: %v", why), path, path+storage.SuffixRejected)
}

// reject renames the files in done.Rejected, and drops from that list any file that it could not rename.
func (in *Intake) reject(done *Decided) (err error) {
	done.Rejected = slices.DeleteFunc(done.Rejected, func(r Rejection) bool {
		failed := in.guard.reject(r.Name, r.Reason)
		if failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = fmt.Errorf("the manually added file %s was rejected (%w), but cannot be renamed: %w", r.Name, r.Reason, failed)
		}
		return failed != nil
	})
	if len(done.Rejected) == 0 {
		return err
	}
	return errors.Join(err, in.dir.SyncNames())
}

// adopt adds verified and synced files to the index.
func (in *Intake) adopt(done *Decided, adoptable []storage.Segment) (err error) {
	if len(adoptable) == 0 {
		return nil
	}
	for _, s := range adoptable {
		delete(in.files, s)
	}
	done.Stale, err = in.dir.Adopt(adoptable)
	notIndexed := func(s storage.Segment) bool { return !storage.Contains(in.dir.Segments(), s) }
	done.Adopted = storage.WithoutFunc(adoptable, notIndexed)
	return err
}

// Check applies the adoption rules to a file that is not in the directory yet. It returns an error if segment s must
// not be added to segs. It calls read only if the result depends on the file's last operation.
//
// Check is more lenient than an Intake because an operator has chosen the file explicitly. If a later segment exists,
// the file may be incomplete (see storage.CutShort).
func Check(s storage.Segment, segs []storage.Segment, committed storage.TxID, read func() (vfs.File, editlog.Scan, error)) error {
	why := checkRange(s, segs, false, Bounds{Writing: storage.InvalidTxID, Committed: committed})
	if !errors.Is(why, errEndUnproven) {
		return why
	}
	if storage.NextAfter(segs, s.First) != storage.InvalidTxID {
		return nil
	}
	file, scan, err := read()
	if err != nil {
		return fmt.Errorf("the file cannot be read: %w", err)
	}
	if storage.EndsSegment(file, scan) {
		return nil
	}
	return why
}
