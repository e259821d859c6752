package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
)

// In a recovery a finalized segment beats every open one, so a file's name can cut acknowledged transactions off: a NameNode that
// died has 1-19 where the nodes have acknowledged 20. A file is adopted only where its end is decided already:
//
//   - A later segment is here. No writer starts one before a majority has finalized what comes before it.
//   - This process has had that very range.
//   - It is committed and ends with OP_END_LOG_SEGMENT, after which its writer added nothing. Being committed alone is no proof:
//     1-19 is, too.
//
// Everything else is renamed, as the next start believes every name.

// errNoEnd is the objection of misfit that a file's content, or a later file, may still remove.
var errNoEnd = errors.New("no later segment is here and it does not end with OP_END_LOG_SEGMENT, so other nodes may have more of it")

// Bounds is what a journal knows beside its files.
type Bounds struct {
	Writing   TxID // the first txid of the open segment, InvalidTxID if none
	Committed TxID // InvalidTxID if not known
	// Closing: this is the last look before the next start.
	Closing bool
}

// misfit returns why s must not join segs, nil if it may once it is whole. had: it was among them before.
func misfit(s Segment, segs []Segment, had bool, b Bounds) error {
	if s.InProgress {
		return errors.New("it is not finalized")
	}
	if other, overlaps := overlapping(segs, s); overlaps {
		return fmt.Errorf("it overlaps %s", other.Name)
	}
	var newest Segment
	if len(segs) > 0 {
		newest = segs[len(segs)-1]
	}
	switch {
	case b.Writing != InvalidTxID && s.Last >= b.Writing:
		return fmt.Errorf("a NameNode is writing %s", InProgressName(b.Writing))
	case newest.First > s.Last:
		return nil
	case newest.InProgress && (newest.First == s.First || !had):
		return fmt.Errorf("only a recovery can decide where %s ends", newest.Name)
	case had:
		return nil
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
}

// Rejection is a file that was renamed to Name + SuffixRejected.
type Rejection struct {
	Name   string
	Reason error
}

// Decide adopts and rejects those of files, which are newest first, of which enough is known.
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
		if f.replaces && !has(d.Segments(), f.Segment) || !f.replaces && d.owns(f.Segment) {
			continue
		}
		why := misfit(f.Segment, d.Segments(), has(d.vanished, f.Segment), b)
		if len(fit) > 0 && (why == nil || errors.Is(why, errNoEnd)) { // they are later ones, unless they overlap
			why = misfit(f.Segment, fit, false, b)
		}
		if errors.Is(why, errNoEnd) && f.ended || f.replaces {
			why = nil
		}
		same, statErr := d.isFile(f.Name, f.info)
		overdue := same && d.o.Now().Sub(f.since) >= patience && !f.replaces
		switch {
		case statErr != nil:
			err = statErr
		case why == nil && f.whole && same && f.replaces:
			d.statuses.Delete(f.Name)
			delete(in.files, f.Segment)
			done.Replaced = append(done.Replaced, f.Segment)
		case why == nil && f.whole && same:
			fit = with(fit, f.Segment)
		case why != nil && (!errors.Is(why, errNoEnd) || (f.whole || f.unfit != nil) && (overdue || b.Closing)):
			done.Rejected = append(done.Rejected, Rejection{f.Name, why})
		case f.unfit != nil && overdue && (f.sure || !f.toRead || errors.Is(f.unfit, fs.ErrPermission)):
			done.Rejected = append(done.Rejected, Rejection{f.Name, f.unfit})
		default:
			done.Waiting = append(done.Waiting, f)
		}
	}
	return done, errors.Join(err, in.reject(&done), in.adopt(&done, fit))
}

// reject renames the files of done.Rejected, and leaves only those in the list that it has renamed.
func (in *Intake) reject(done *Decided) (err error) {
	d := in.d
	done.Rejected = slices.DeleteFunc(done.Rejected, func(r Rejection) bool {
		name := d.segmentPath(r.Name)
		failed := d.fs.Rename(name, name+SuffixRejected)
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
