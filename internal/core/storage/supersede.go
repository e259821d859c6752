package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Two segments of one first transaction make every later lookup fail. A fetch, an operator, Java's syncer and a crash of ours put a
// finalized one beside one in progress. The finalized one is left out of the index until supersede has set the other one aside.
//
// That needs the same bytes at each txid that both have. Names, namespace and epochs are also those of a copy of the cluster, and of
// a node that has missed a rollback. What the file in progress has after the other's end is a tail that a recovery has dropped.

// beside are the finalized segments of a list that have the same first transaction as one in progress in segs.
func beside(list, segs []Segment) []Segment {
	return WithoutFunc(list, func(s Segment) bool { return s.InProgress || InProgressAt(segs, s.First).Name == "" })
}

// InProgressAt is the zero value if no segment in progress begins at first.
func InProgressAt(segs []Segment, first TxID) Segment {
	for _, s := range SegmentsAt(segs, first) {
		if s.InProgress {
			return s
		}
	}
	return Segment{}
}

// CutShort returns the finalized segment of segs that r completes, if there is one: both begin alike, and only r reaches the next
// segment. It is the last file of a NameNode that died, put in by an operator.
func CutShort(segs []Segment, r Range) (Segment, bool) {
	same := SegmentsAt(segs, r.First)
	if len(same) != 1 || same[0].InProgress || same[0].Last >= r.Last || NextAfter(segs, r.First) != r.Last+1 {
		return Segment{}, false
	}
	return same[0], true
}

// ErrDisputed is wrapped where another copy is not used because it contradicts what can still be read here.
var ErrDisputed = errors.New("the copy contradicts what can still be read of the damaged segment")

// Comparison is what Compare has found out about a file here.
type Comparison struct {
	Info fs.FileInfo
	// goesOn: it has the transaction after the other's last.
	goesOn bool
}

// Compare compares the file of own with the finalized segment other, whose file is at path. The error wraps ErrDisputed if they have
// other bytes at a txid, or if it is not clear what own has.
func (v View) Compare(own, other Segment, path string) (c Comparison, err error) {
	here, info, err := v.OpenToRead(v.SegmentPath(own.Name))
	if err != nil {
		return c, err
	}
	defer func() { _ = here.Close() }()
	there, otherInfo, err := v.OpenToRead(path)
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
	c = Comparison{Info: info, goesOn: mine.Has(other.Last + 1)}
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
		return !Contains(d.Segments(), o.Segment) && !Contains(d.add.PutIn.Waiting(), o.Segment)
	})
}

// supersedeFound is supersede for finalized segments that a start has found beside those in progress. Nothing says who has put
// them there. One that would cut transactions off must show that it ends the segment; if it cannot, it is treated as
// one that was put in while the node runs.
func (d *Dir) supersedeFound(finals []Segment) {
	for _, final := range finals {
		c, err := d.Compare(InProgressAt(d.Segments(), final.First), final, d.SegmentPath(final.Name))
		if errors.Is(err, ErrDisputed) { // as in Java, lookups fail: which of the two counts is not known
			d.noteDispute(err, "beside it")
			d.publish(With(d.Segments(), final))
			continue
		}
		if err == nil && c.goesOn && NextAfter(With(d.Segments(), finals...), final.First) != final.Last+1 && !d.endsSegment(final) {
			if d.add.PutIn.SetAside(final) {
				d.unsynced = true
			}
			continue
		}
		if err == nil {
			_, _ = d.supersede([]Segment{final})
		}
		if !Contains(d.Segments(), final) { // until that works, the one in progress counts
			d.unlisted = With(d.unlisted, final)
		}
	}
}

// endsSegment reports whether the file of a segment can be read and ends with OP_END_LOG_SEGMENT.
func (v View) endsSegment(s Segment) bool {
	f, info, err := v.OpenToRead(v.SegmentPath(s.Name))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	scan, err := CheckFinalized(s, f, info.Size())
	return err == nil && EndsSegment(f, scan)
}

// EndsSegment reports whether the last transaction of a file is OP_END_LOG_SEGMENT, which has no body.
func EndsSegment(file vfs.File, scan editlog.Scan) bool {
	const opEndLogSegment, length = 23, editlog.MinFrameLen
	b := make([]byte, length)
	if n, _ := file.ReadAt(b, scan.EndOffset-length); n < length {
		return false
	}
	frame, err := editlog.ParseFrame(b)
	return err == nil && b[0] == opEndLogSegment && frame.TxID == scan.End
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
				d.publish(With(d.Segments(), final))
				continue
			}
		}
		if err := d.DeletePaxos(final.First); err != nil { // first, as a segment that is still there is tried again
			return aside, err
		}
		inProgress := func(s Segment) bool { return s.InProgress && s.First == final.First }
		why := OnProof("the segment is finalized as %s, which does not contradict it", final.Name)
		for _, s := range SegmentsAt(d.Segments(), final.First) {
			if name := d.SegmentPath(s.Name); inProgress(s) {
				if err := d.alter(why, renaming(d.fs, name, name+SuffixStale)); err != nil {
					return aside, err
				}
				d.statuses.Delete(s.Name)
				aside = append(aside, s)
			}
		}
		d.publish(With(WithoutFunc(d.Segments(), inProgress), final))
	}
	return aside, nil
}

// showArrived puts segments into the index whose names are durable now.
func (d *Dir) showArrived() (aside []Segment, err error) {
	twins := beside(d.arrived, d.Segments())
	d.publish(With(d.Segments(), Without(d.arrived, twins)...))
	d.arrived = nil
	if aside, err = d.supersede(twins); err != nil {
		d.arrived = Without(twins, d.Segments())
	}
	if len(aside) > 0 { // a start could not always tell that it may repeat the renames
		syncErr := d.SyncCurrent()
		d.unsynced, err = syncErr != nil, errors.Join(err, syncErr)
	}
	return aside, err
}
