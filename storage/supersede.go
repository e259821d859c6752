package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Two segments with the same first txid make every later lookup of that txid fail. Yet a fetch from another node, an operator, Java's
// JournalNodeSyncer or a crash of this node can leave a finalized segment beside an in-progress segment. The finalized segment stays out of
// the index until supersede has set the in-progress segment aside.
//
// That is allowed only if the two files have the same bytes at each txid that both contain. Matching names, namespace and epochs prove
// nothing, because they also match on a cloned cluster and on a node that has missed a rollback. Any transactions that the in-progress file
// has beyond the end of the finalized segment were dropped by a recovery.

// beside returns the finalized segments of list that have the same first txid as an in-progress segment of segs.
func beside(list, segs []Segment) []Segment {
	return WithoutFunc(list, func(s Segment) bool { return s.InProgress || InProgressAt(segs, s.First).Name == "" })
}

// InProgressAt returns the in-progress segment that begins at first, or the zero value if there is no such segment.
func InProgressAt(segs []Segment, first TxID) Segment {
	for _, s := range SegmentsAt(segs, first) {
		if s.InProgress {
			return s
		}
	}
	return Segment{}
}

// CutShort returns the finalized segment of segs, if any, that is a shortened version of r: both begin at the same txid, but only r reaches
// the next segment. Such a file is the last segment of a NameNode that died, which an operator has copied into the journal.
func CutShort(segs []Segment, r Range) (Segment, bool) {
	same := SegmentsAt(segs, r.First)
	if len(same) != 1 || same[0].InProgress || same[0].Last >= r.Last || NextAfter(segs, r.First) != r.Last+1 {
		return Segment{}, false
	}
	return same[0], true
}

// ErrDisputed is wrapped by the error for a copy of a segment that is refused because it contradicts the readable part of the local file.
var ErrDisputed = errors.New("the copy contradicts what can still be read of the damaged segment")

// Comparison is what Compare has found out about the local file.
type Comparison struct {
	Info fs.FileInfo
	// goesOn is true if the local file has the transaction that follows the end of the finalized segment.
	goesOn bool
}

// Compare compares the file of the local segment own with the finalized segment other, whose file is at path. The error wraps ErrDisputed
// if the files have different bytes at some txid, or if it is unclear which transactions own has.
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
	case err != nil && mine.Unreadable() != nil: // a read error can make equal files seem to differ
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

// disputeError says that a finalized segment contradicts a local file. It wraps ErrDisputed.
type disputeError struct {
	own, other Segment
	cause      error
}

func (e *disputeError) Error() string {
	if errors.Is(e.cause, editlog.ErrUnclear) {
		return fmt.Sprintf("the local file %s cannot be compared with %s (%v)", e.own.Name, e.other.Name, e.cause)
	}
	return fmt.Sprintf("the local file %s and %s contain different edits for the same txids (%v)", e.own.Name, e.other.Name, e.cause)
}

func (e *disputeError) Unwrap() []error { return []error{ErrDisputed, e.cause} }

// noteDispute records err for Disputes if it is a disputeError. from tells the operator where the contradicting file is.
func (d *Dir) noteDispute(err error, from string) {
	if e, ok := errors.AsType[*disputeError](err); ok {
		reason := fmt.Sprintf("%v. The second file is %s. Both were left unchanged: one may come from a clone of this cluster, "+
			"or from before a rollback. Check dfs.namenode.shared.edits.dir on this node, and compare the files", e, from)
		others := slices.DeleteFunc(d.Disputes(), func(o Damage) bool { return o.Segment == e.own })
		d.disputes = append(others, Damage{Segment: e.own, Reason: reason})
	}
}

// Disputes returns the local files that a finalized segment contradicts. A file is reported for as long as it is in the index or in
// PutIn.Waiting.
func (d *Dir) Disputes() []Damage {
	return slices.DeleteFunc(slices.Clone(d.disputes), func(o Damage) bool {
		return !Contains(d.Segments(), o.Segment) && !Contains(d.add.PutIn.Waiting(), o.Segment)
	})
}

// supersedeFound compares finalized segments that a start has found with the in-progress segments beside them, and calls supersede. The
// origin of the finalized files is unknown. So a finalized file that would cut off transactions must prove that the segment ends there: it
// must reach the next segment or end with OP_END_LOG_SEGMENT. Otherwise it is treated like a file that an operator has put in while the
// node runs.
func (d *Dir) supersedeFound(finals []Segment) {
	for _, final := range finals {
		c, err := d.Compare(InProgressAt(d.Segments(), final.First), final, d.SegmentPath(final.Name))
		if errors.Is(err, ErrDisputed) { // either file may be right, so both are listed and lookups fail, as in Java
			d.noteDispute(err, "in the same directory")
			d.publish(With(d.Segments(), final))
			continue
		}
		if err == nil && c.goesOn && !d.reachesNext(final, With(d.Segments(), finals...)) && !d.endsSegment(final) {
			if d.add.PutIn.SetAside(final) {
				d.unsynced = true
			}
			continue
		}
		if err == nil {
			_, _ = d.supersede([]Segment{final})
		}
		if !Contains(d.Segments(), final) { // the in-progress segment stays in use until a later attempt succeeds
			d.unlisted = With(d.unlisted, final)
		}
	}
}

// reachesNext reports whether the segment of segs that follows s begins right after it, and is not empty.
func (v View) reachesNext(s Segment, segs []Segment) bool {
	return NextAfter(segs, s.First) == s.Last+1 && !v.LooksEmpty(InProgressAt(segs, s.Last+1))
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

// supersede puts finalized segments into the index in place of the in-progress segments with the same first txid. It removes the recovery
// records of those segments, renames the in-progress files to .stale, and returns the renamed segments. The caller must have compared the
// files. A finalized file that lacks transactions of its range supersedes nothing. The renames are not synced.
func (d *Dir) supersede(finals []Segment) (aside []Segment, err error) {
	for _, final := range finals {
		if !d.Verified(final) {
			scan, err := d.Scan(final)
			if err != nil {
				return aside, err
			}
			if !final.holds(scan) { // either file may be right, so both are listed and lookups fail
				d.publish(With(d.Segments(), final))
				continue
			}
		}
		// Remove the record first: after a failure, supersede is tried again only if the in-progress segment still exists.
		if err := d.DeletePaxos(final.First); err != nil {
			return aside, err
		}
		inProgress := func(s Segment) bool { return s.InProgress && s.First == final.First }
		why := OnProof("the finalized segment %s supersedes this in-progress segment", final.Name)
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

// showArrived moves the segments of d.arrived into the index; their names must be durable by now. It returns the in-progress segments that
// they have superseded.
func (d *Dir) showArrived() (aside []Segment, err error) {
	if len(d.arrived) == 0 { // avoid a copy of the index
		return nil, nil
	}
	twins := beside(d.arrived, d.Segments())
	d.publish(With(d.Segments(), Without(d.arrived, twins)...))
	d.arrived = nil
	if aside, err = d.supersede(twins); err != nil {
		d.arrived = Without(twins, d.Segments())
	}
	if len(aside) > 0 { // sync now: after a power cut, a start could not always prove that it may repeat the renames
		syncErr := d.SyncCurrent()
		d.unsynced, err = syncErr != nil, errors.Join(err, syncErr)
	}
	return aside, err
}
