package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
)

// In a recovery a finalized segment beats every open one, so a file's name can cut acknowledged transactions off: a NameNode that
// died has 1-19 where the nodes have acknowledged 20. A file is adopted only where its end is decided already:
//
//   - The next segment here begins right after it. No writer starts one before a majority has finalized what comes before it.
//   - It ends with OP_END_LOG_SEGMENT, after which its writer added nothing, and it is committed or below a later segment. Either of
//     these alone is no proof: 1-19 is, too.
//   - This process has had that very range.
//
// A finalized file that conflicts with the node's own segments is rejected: it is renamed, as the next start believes every name.
// Every other file waits, unchanged, and counts from the next start on, as in Java. putin.go has what that means for the vote.

// errNoEnd is the objection of misfit that a file's content may remove.
var errNoEnd = errors.New("it neither ends with OP_END_LOG_SEGMENT nor where the next segment begins, so other nodes may have more of it")

// conflictError is the objection of misfit to a file that cannot stand beside the node's own.
type conflictError struct{ error }

func conflict(format string, args ...any) error { return conflictError{fmt.Errorf(format, args...)} }

// Bounds is what a journal knows beside its files.
type Bounds struct {
	Writing   TxID // the first txid of the open segment, InvalidTxID if none
	Committed TxID // InvalidTxID if not known
	// Deprecated: Closing has no effect.
	Closing bool
}

// misfit returns why s must not join segs, nil if it may once it is whole. had: it was among them before.
func misfit(s Segment, segs []Segment, had bool, b Bounds) error {
	if s.InProgress {
		return errors.New("it is not finalized")
	}
	if other, overlaps := overlapping(segs, s); overlaps {
		return conflict("it overlaps %s", other.Name)
	}
	var newest Segment
	if len(segs) > 0 {
		newest = segs[len(segs)-1]
	}
	switch next := nextAfter(segs, s.First); {
	case b.Writing != InvalidTxID && s.Last >= b.Writing:
		return conflict("a NameNode is writing %s", InProgressName(b.Writing))
	case newest.InProgress && newest.First == s.First:
		return conflict("only a recovery can decide where %s ends", newest.Name)
	case had, next == s.Last+1:
		return nil
	case next != InvalidTxID:
	case newest.InProgress:
		return fmt.Errorf("only a recovery can decide where %s ends", newest.Name)
	case s.Last > b.Committed:
		return fmt.Errorf("no later segment is here, and txid %d is not known to be committed", s.Last)
	}
	return errNoEnd
}

// Decided is what Decide has done, also before an error.
type Decided struct {
	// Adopted are in the index now. Replaced were there, and have whole files again.
	Adopted, Replaced []Segment
	// Stale were in progress and have been replaced by adopted ones.
	Stale    []Segment
	Rejected []Rejection
	// Waiting need Check, or more time.
	Waiting []*Newcomer
	// Left are those of Waiting that have stopped changing and do not count, each once.
	Left []Rejection
}

// Rejection is a file that does not count. One in Decided.Rejected was renamed to Name + SuffixRejected.
type Rejection struct {
	Name   string
	Reason error
}

// Decide adopts or rejects those of files, which are newest first, of which enough is known.
func (in *Intake) Decide(files []*Newcomer, b Bounds) (done Decided, err error) {
	d := in.d
	if d.state != Normal || d.before != nil {
		return done, nil
	}
	if err := d.checkLocked(); err != nil {
		return done, err
	}
	if err := errors.Join(d.settle(), d.checkSameDir()); err != nil {
		return done, err
	}
	if d.vote.Withheld && b.Committed == InvalidTxID { // a wiped node, whose files count in no recovery
		b.Committed = math.MaxInt64
	}
	var fit []Segment
	for _, f := range files {
		if f.info == nil || f.replaces && !has(d.Segments(), f.Segment) || !f.replaces && d.owns(f.Segment) {
			continue
		}
		why := in.objection(f, fit, b)
		same, statErr := d.isFile(f.Name, f.info)
		switch {
		case statErr != nil:
			err = statErr
		case why == nil && f.whole && same && f.replaces:
			d.statuses.Delete(f.Name)
			delete(in.files, f.Segment)
			done.Replaced = append(done.Replaced, f.Segment)
		case why == nil && f.whole && same:
			fit = with(fit, f.Segment)
		case d.rejects(why):
			done.Rejected = append(done.Rejected, Rejection{f.Name, why})
		case same || d.Present(f.Segment) == nil:
			done.Waiting = append(done.Waiting, f)
			d.noteDispute(f.unfit, "beside it")
			if why = cmp.Or(f.unfit, why); why != nil && !f.replaces && !f.told && d.o.Now().Sub(f.since) >= timeGrain {
				f.told, done.Left = true, append(done.Left, Rejection{f.Name, why})
			}
		}
	}
	d.setWaiting(with(without(d.waitingFiles(), newcomers(files)), newcomers(done.Waiting)...))
	return done, errors.Join(err, in.reject(&done), in.adopt(&done, fit))
}

// objection is misfit of a file beside the segments and the later files that are about to be adopted.
func (in *Intake) objection(f *Newcomer, fit []Segment, b Bounds) error {
	if f.replaces {
		return nil
	}
	had := has(in.d.vanished, f.Segment)
	why := misfit(f.Segment, in.d.Segments(), had, b)
	if _, conflicts := errors.AsType[conflictError](why); !conflicts && len(fit) > 0 {
		if beside := misfit(f.Segment, fit, had, b); why != nil || !errors.Is(beside, errNoEnd) {
			why = beside
		}
	}
	if errors.Is(why, errNoEnd) && f.ended {
		return nil
	}
	return why
}

// newcomers are the segments of those files that are not in the index, sorted.
func newcomers(files []*Newcomer) (segs []Segment) {
	for _, f := range files {
		if !f.replaces {
			segs = append(segs, f.Segment)
		}
	}
	slices.SortFunc(segs, compareSegments)
	return segs
}

// rejects reports whether an objection of misfit gets the file renamed. A wiped journal renames none: its old directory may be coming
// back, and nothing here is more its own than that.
func (d *Dir) rejects(why error) bool {
	_, conflicts := errors.AsType[conflictError](why)
	return conflicts && !d.vote.Withheld
}

// reject renames a file that must not count. The caller syncs the directory.
func (d *Dir) reject(name string, why error) error {
	if err := d.noteRefusal(name + SuffixRejected); err != nil {
		return err
	}
	path := d.segmentPath(name)
	return d.alter(onProof("it must not count, as %v", why), renaming(d.fs, path, path+SuffixRejected))
}

// reject renames the files of done.Rejected, and leaves only those in the list that it has renamed.
func (in *Intake) reject(done *Decided) (err error) {
	d := in.d
	done.Rejected = slices.DeleteFunc(done.Rejected, func(r Rejection) bool {
		failed := d.reject(r.Name, r.Reason)
		if failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = fmt.Errorf("%s must not count, as %w, and cannot be renamed: %w", r.Name, r.Reason, failed)
		}
		return failed != nil
	})
	if len(done.Rejected) == 0 {
		return err
	}
	if failed := d.syncCurrent(); failed != nil {
		d.unsynced = true
		return errors.Join(err, failed)
	}
	return err
}

// adopt puts files that are whole and durable into the index.
func (in *Intake) adopt(done *Decided, fit []Segment) (err error) {
	d := in.d
	if len(fit) == 0 {
		return nil
	}
	for _, s := range fit {
		delete(in.files, s)
		for _, twin := range segmentsAt(d.Segments(), s.First) {
			if errors.Is(d.Present(twin), fs.ErrNotExist) { // the operator has removed it
				d.statuses.Delete(twin.Name)
				d.publish(without(d.Segments(), []Segment{twin}))
			}
			d.setVerified(s.Name) // or it would be written once more while the writer waits
		}
	}
	d.arrived, d.vanished = fit, without(d.vanished, fit)
	done.Stale, err = d.showArrived()
	done.Adopted = withoutFunc(fit, func(s Segment) bool { return !has(d.Segments(), s) })
	return err
}
