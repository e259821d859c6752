package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/storage/editlog"
)

// Two segments of one first transaction make every later lookup fail. A fetch, an operator, Java's syncer and a crash of ours put a
// finalized one beside one in progress. The finalized one is left out of the index until supersede has set the other one aside.
//
// That needs the same bytes at each txid that both have. Names, namespace and epochs are also those of a copy of the cluster, and of
// a node that has missed a rollback. What the file in progress has after the other's end is a tail that a recovery has dropped.

// beside are the finalized segments of a list that have the same first transaction as one in progress in segs.
func beside(list, segs []Segment) []Segment {
	return withoutFunc(list, func(s Segment) bool { return s.InProgress || inProgressAt(segs, s.First).Name == "" })
}

// inProgressAt is the zero value if no segment in progress begins at first.
func inProgressAt(segs []Segment, first TxID) Segment {
	for _, s := range segmentsAt(segs, first) {
		if s.InProgress {
			return s
		}
	}
	return Segment{}
}

// CutShort returns the finalized segment of segs that r completes, if there is one: both begin alike, and only r reaches the next
// segment. It is the last file of a NameNode that died, put in by an operator.
func CutShort(segs []Segment, r Range) (Segment, bool) {
	same := segmentsAt(segs, r.First)
	if len(same) != 1 || same[0].InProgress || same[0].Last >= r.Last || nextAfter(segs, r.First) != r.Last+1 {
		return Segment{}, false
	}
	return same[0], true
}

// comparison is what compare has found out about a file here.
type comparison struct {
	info fs.FileInfo
	// goesOn: it has the transaction after the other's last.
	goesOn bool
}

// compare compares the file of own with the finalized segment other, whose file is at path. The error wraps ErrDisputed if they have
// other bytes at a txid, or if it is not clear what own has. It may be called from any goroutine.
func (d *Dir) compare(own, other Segment, path string) (c comparison, err error) {
	here, info, err := d.openToCompare(d.segmentPath(own.Name))
	if err != nil {
		return c, err
	}
	defer func() { _ = here.Close() }()
	there, otherInfo, err := d.openToCompare(path)
	if err != nil {
		return c, err
	}
	defer func() { _ = there.Close() }()
	theirs, err := editlog.ReadCopy(there, otherInfo.Size(), own.First)
	if err != nil {
		return c, err
	}
	mine, err := editlog.ReadCopy(here, info.Size(), own.First)
	if err != nil {
		return c, &disputeError{own: own, other: other, cause: err}
	}
	c = comparison{info: info, goesOn: mine.Has(other.Last + 1)}
	_, err = mine.Compare(theirs, own.First)
	switch {
	case theirs.Unreadable() != nil:
		return c, theirs.Unreadable()
	case err != nil && mine.Unreadable() != nil: // what the disk has failed to read may seem to differ
		return c, mine.Unreadable()
	case !errors.Is(err, editlog.ErrDiffers):
		return c, err
	}
	// As long as a segment has only its first transaction, the next writer may start it again, also with another layout version.
	scan, scanErr := editlog.ScanSegment(here, info.Size())
	if scanErr == nil && scan.Txns <= 1 && scan.Tail != editlog.TailDamaged {
		return c, nil
	}
	return c, &disputeError{own: own, other: other, cause: err}
}

// disputeError is ErrDisputed for a file here that a finalized segment contradicts.
type disputeError struct {
	own, other Segment
	cause      error
}

func (e *disputeError) Error() string {
	if errors.Is(e.cause, editlog.ErrUnclear) {
		return fmt.Sprintf("%s here and %s cannot be compared (%v)", e.own.Name, e.other.Name, e.cause)
	}
	return fmt.Sprintf("%s here and %s have other edits at the same txids (%v)", e.own.Name, e.other.Name, e.cause)
}

func (e *disputeError) Unwrap() []error { return []error{ErrDisputed, e.cause} }

// noteDispute records err if it is a dispute. from says where the other file is.
func (d *Dir) noteDispute(err error, from string) {
	if e, ok := errors.AsType[*disputeError](err); ok {
		reason := fmt.Sprintf("%v. The second is %s, and neither is changed: one of them is of a copy of this cluster, or of a history "+
			"that a rollback has ended. Check dfs.namenode.shared.edits.dir on this node, and compare the files", e, from)
		others := slices.DeleteFunc(d.Disputes(), func(o Damage) bool { return o.Segment == e.own })
		d.disputes = append(others, Damage{Segment: e.own, Reason: reason})
	}
}

// Disputes returns the files here that a finalized segment contradicts, for as long as they are here.
func (d *Dir) Disputes() []Damage {
	return slices.DeleteFunc(slices.Clone(d.disputes), func(o Damage) bool {
		return !has(d.Segments(), o.Segment) && !has(d.waitingFiles(), o.Segment)
	})
}

// supersedeFound is supersede for finalized segments that a start has found beside those in progress. Nothing says who has put
// them there. One that would cut transactions off must show that it ends the segment; if it cannot, it is treated as
// one that was put in while the node runs.
func (d *Dir) supersedeFound(finals []Segment) {
	for _, final := range finals {
		c, err := d.compare(inProgressAt(d.Segments(), final.First), final, d.segmentPath(final.Name))
		if errors.Is(err, ErrDisputed) { // as in Java, lookups fail: which of the two counts is not known
			d.noteDispute(err, "beside it")
			d.publish(with(d.Segments(), final))
			continue
		}
		if err == nil && c.goesOn && nextAfter(with(d.Segments(), finals...), final.First) != final.Last+1 && !d.endsSegment(final) {
			why := misfit(final, d.Segments(), false, Bounds{Writing: InvalidTxID})
			if d.rejects(why) && d.reject(final.Name, why) == nil { // else the Intake finds it
				d.unsynced = true
			}
			continue
		}
		if err == nil {
			_, _ = d.supersede([]Segment{final})
		}
		if !has(d.Segments(), final) { // until that works, the one in progress counts
			d.unlisted = with(d.unlisted, final)
		}
	}
}

// endsSegment reports whether the file of a segment can be read and ends with OP_END_LOG_SEGMENT.
func (d *Dir) endsSegment(s Segment) bool {
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	scan, err := CheckFinalized(s, f, info.Size())
	return err == nil && endsSegment(f, scan)
}

// supersede puts finalized segments into the index in place of those in progress with the same first transaction, which it renames
// to .stale, without their recovery records. The caller has compared them. A finalized one that has lost what its name says
// supersedes nothing. The renames are not synced.
func (d *Dir) supersede(finals []Segment) (aside []Segment, err error) {
	for _, final := range finals {
		if !d.Sound(final) {
			scan, err := d.Scan(final)
			if err != nil {
				return aside, err
			}
			if !final.holds(scan) { // then lookups fail: which of the two counts is not known
				d.publish(with(d.Segments(), final))
				continue
			}
		}
		if err := d.DeletePaxos(final.First); err != nil { // first, as a segment that is still there is tried again
			return aside, err
		}
		inProgress := func(s Segment) bool { return s.InProgress && s.First == final.First }
		why := onProof("the segment is finalized as %s, which does not contradict it", final.Name)
		for _, s := range segmentsAt(d.Segments(), final.First) {
			if name := d.segmentPath(s.Name); inProgress(s) {
				if err := d.alter(why, renaming(d.fs, name, name+SuffixStale)); err != nil {
					return aside, err
				}
				d.statuses.Delete(s.Name)
				aside = append(aside, s)
			}
		}
		d.publish(with(withoutFunc(d.Segments(), inProgress), final))
	}
	return aside, nil
}
