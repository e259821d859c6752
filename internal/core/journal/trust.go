package journal

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// Trust is what this node knows of the file of a segment. Recoveries, the manifest, /getJournal, the filling of gaps and health go
// by it, and only mark and verified change it for a file that stays.
//
//	            | recoveries and readers get it | it ends with
//	OK          | yes                           |
//	Unverified  | if finalized                  | a sync that works: prepareRecovery writes the file again first
//	Damaged     | if finalized                  | a repair, or the copy of a recovery
//	Missing     | no                            | the same, or the file when it is back
//
// A recovery that gets nothing gets an error: this node abstains, so that a recovery chooses among those that have the
// transactions. The name of a finalized file says where it ends, whatever is left of it, and a NameNode checks what it reads: if
// no node sent it, "namenode -recover" would lose all of it.
type Trust int

const (
	// OK means that the file has all that was acknowledged here of the segment, or that its name says.
	OK Trust = iota
	// Unverified means that a sync has failed, or the file could not be written once more after a start: the page cache may show
	// what the disk lacks.
	Unverified
	// Damaged means that transactions that were written are changed or lost.
	Damaged
	// Missing means that the file was removed.
	Missing
)

func (t Trust) String() string { return [...]string{"ok", "unverified", "damaged", "missing"}[t] }

// BadSegment is a segment whose Trust is not OK.
type BadSegment struct {
	First  storage.TxID
	Name   string // file name inside current/
	Reason string
	Trust  Trust
	// NotRepaired is why the last repair has failed, nil before the first. It wraps storage.ErrDisputed if another node's copy
	// contradicts this one.
	NotRepaired error
	// offered: it is finalized and has a file, so that recoveries and readers get it all the same.
	offered bool
}

// Why is Reason and NotRepaired in one line.
func (b BadSegment) Why() string {
	if b.NotRepaired == nil {
		return b.Reason
	}
	return b.Reason + "; not repaired: " + strings.Join(strings.Fields(b.NotRepaired.Error()), " ")
}

// isDamaged reports whether the segment at first is known to be Damaged.
func (s *Snapshot) isDamaged(first storage.TxID) bool {
	return slices.ContainsFunc(s.Bad, func(b BadSegment) bool { return b.First == first && b.Trust == Damaged })
}

// Damaged are the finalized segments, ascending, whose files are known to be damaged.
func (s *Snapshot) Damaged() []storage.Range {
	if len(s.Bad) == 0 {
		return nil
	}
	var list []storage.Range
	for _, seg := range s.Segments {
		// Java may have left a name without the zeros, which no copy would replace.
		if s.isDamaged(seg.First) && !seg.InProgress && seg.Name == storage.FinalizedName(seg.First, seg.Last) {
			list = append(list, storage.Range{First: seg.First, Last: seg.Last})
		}
	}
	return list
}

// notOffered returns the reason if readers do not get the segment at first.
func (s *Snapshot) notOffered(first storage.TxID) (reason string, bad bool) {
	for _, b := range s.Bad {
		if b.First == first && !b.offered {
			return b.Reason, true
		}
	}
	return "", false
}

// segmentTrust is what a journal remembers of its segments beside their files.
type segmentTrust struct {
	// written are the segments that this process has written or finalized, by their first transactions: those in progress, and the
	// last finalized one. Recoveries are about nothing before that. A file that ends earlier has lost transactions.
	written map[storage.TxID]written
	bad     []BadSegment // replaced, never changed in place: snapshots share it
}

// written is up to which transaction this node has had a segment.
type written struct {
	last      storage.TxID
	finalized bool
}

// of is the segment at first if it cannot be trusted.
func (t *segmentTrust) of(first storage.TxID) (BadSegment, bool) {
	i := slices.IndexFunc(t.bad, func(b BadSegment) bool { return b.First == first })
	if i < 0 {
		return BadSegment{}, false
	}
	return t.bad[i], true
}

// lost reports whether this process has written more of a segment than a scan has found.
func (t *segmentTrust) lost(first, end storage.TxID) bool {
	had, known := t.written[first]
	return known && had.last > end
}

// finalized records a segment that is complete here. Earlier ones that are unverified are forgotten: no recovery will ask.
func (t *segmentTrust) finalized(first, last storage.TxID) {
	t.bad = slices.DeleteFunc(slices.Clone(t.bad), func(b BadSegment) bool {
		return b.First == first || b.offered && b.Trust == Unverified && b.First < first
	})
	delete(t.written, first)
	for later := range t.written {
		if later > first {
			return
		}
	}
	t.written = map[storage.TxID]written{first: {last, true}}
}

// forget drops all that is known of a segment whose file gave way to another one.
func (t *segmentTrust) forget(first storage.TxID) {
	delete(t.written, first)
	t.bad = slices.DeleteFunc(slices.Clone(t.bad), func(b BadSegment) bool { return b.First == first })
}

// forgetRemoved drops what is known of those segments without a file that were taken out of the log on purpose.
func (j *Journal) forgetRemoved(onPurpose func(first storage.TxID, had written) bool) {
	known := maps.Clone(j.trust.written)
	for _, b := range j.trust.bad {
		if _, ok := known[b.First]; !ok {
			known[b.First] = written{last: b.First}
		}
	}
	for first, had := range known {
		if _, here, err := j.dir.Find(first); !here && err == nil && onPurpose(first, had) {
			j.trust.forget(first)
		}
	}
}

// assess decides the Trust of a segment by what reading it from the disk has shown, a scan or an error. What is Damaged does not
// become OK again: it may be read well the next time, but something else may have changed.
func (j *Journal) assess(seg storage.Segment, scan editlog.Scan, err error) {
	switch {
	case err != nil:
		j.distrust(seg.First, err)
	case seg.InProgress:
		j.assessInProgress(seg, scan)
	default:
		if why := scan.Holds(seg.First, seg.Last); why != nil {
			j.mark(seg.First, Damaged, seg.NotWhole(why))
		} else {
			j.verified(seg.First, seg.Last)
		}
	}
}

func (j *Journal) assessInProgress(seg storage.Segment, scan editlog.Scan) {
	end := scanEnd(scan)
	scan.Garbled = scan.Garbled && !j.knowsEnd(seg.First, end)
	switch why := scan.Covers(seg.First); {
	case why != nil:
		j.mark(seg.First, Damaged, seg.NotWhole(why))
	case j.trust.lost(seg.First, end):
		j.mark(seg.First, Damaged, fmt.Sprintf("%s ends at txid %s on disk but this node has acknowledged txid %s", seg.Name, end, j.trust.written[seg.First].last))
	case scan.HasTxns():
		j.verified(seg.First, end)
	}
}

// knowsEnd reports whether it is known apart from the file where a segment in progress must end: this process has written it, or
// a recovery has ended it at end.
func (j *Journal) knowsEnd(first, end storage.TxID) bool {
	if _, had := j.trust.written[first]; had {
		return true
	}
	record, accepted, err := j.dir.Paxos(first)
	return err == nil && (accepted && record.End == end || !accepted && j.lastOpened == first)
}

// distrust records what an error of writing, syncing or reading says of a segment. Most say nothing of it.
func (j *Journal) distrust(first storage.TxID, err error) {
	switch {
	case errors.Is(err, editlog.ErrFeatureFlags), errors.Is(err, editlog.ErrOldLayout): // no NameNode writes such a header
		j.mark(first, Damaged, err.Error())
	case errors.Is(err, storage.ErrUnproven) && errors.Is(err, fs.ErrNotExist):
		j.mark(first, Missing, err.Error())
	case errors.Is(err, storage.ErrSyncFailed), errors.Is(err, storage.ErrUnproven):
		j.mark(first, Unverified, err.Error())
	}
}

// markMissing records that a segment has no file although this process has written it.
func (j *Journal) markMissing(first storage.TxID) {
	j.mark(first, Missing, fmt.Sprintf("%s is gone but this node has acknowledged txid %s", j.fileName(first), j.trust.written[first].last))
}

// mark keeps the first reason, unless more is known now.
func (j *Journal) mark(first storage.TxID, trust Trust, reason string) {
	before, known := j.trust.of(first)
	if known && (before.Trust == trust || before.Trust == Damaged || trust == Unverified) {
		return
	}
	if known {
		reason += "; before that: " + before.Reason
	}
	seg, here, err := j.dir.Find(first)
	bad := BadSegment{First: first, Name: j.fileName(first), Reason: reason, Trust: trust}
	bad.offered = trust != Missing && here && err == nil && !seg.InProgress
	j.trust.bad = append(slices.DeleteFunc(slices.Clone(j.trust.bad), func(b BadSegment) bool { return b.First == first }), bad)
	j.emit(SegmentBad{First: first, Reason: reason})
}

// verified ends that a segment is Unverified or Missing, as it was read from the disk up to end.
func (j *Journal) verified(first, end storage.TxID) {
	if bad, known := j.trust.of(first); !known || bad.Trust == Damaged {
		return
	}
	j.trust.bad = slices.DeleteFunc(slices.Clone(j.trust.bad), func(b BadSegment) bool { return b.First == first })
	if end > j.highest { // as after a restart
		j.setHighest(first, end)
	}
	j.emit(SegmentTrusted{First: first, End: end})
}

// fileName is the name of the file of the segment at first, also if that was removed.
func (j *Journal) fileName(first storage.TxID) string {
	if seg, ok, err := j.dir.Find(first); ok && err == nil {
		return seg.Name
	}
	if had := j.trust.written[first]; had.finalized {
		return storage.FinalizedName(first, had.last)
	}
	return storage.InProgressName(first)
}

// scan reads a segment that is not being written from the disk, and decides its Trust.
func (j *Journal) scan(seg storage.Segment) (editlog.Scan, error) {
	scan, err := j.dir.Scan(seg)
	j.assess(seg, scan, err)
	return scan, err
}

// lastSegment finds the last segment that has transactions, and sets empty ones aside (Java Journal.scanStorageForLatestEdits).
// What it found up to end is durable, whoever wrote it. One that this process has written counts as here also if its file is
// damaged or gone, with end as InvalidTxID: its recovery is asked for, and this node abstains.
func (j *Journal) lastSegment() (first, end storage.TxID, ok bool, err error) {
	seg, scan, ok, err := j.dir.LatestSegment(slices.Collect(maps.Keys(j.trust.written))...)
	if !ok && err != nil {
		return 0, storage.InvalidTxID, false, err
	}
	if ok {
		j.assess(seg, scan, err)
		if _, bad := j.trust.of(seg.First); err != nil && !bad { // it says nothing of the segment, as a lack of descriptors
			return 0, storage.InvalidTxID, false, err
		}
	}
	first, end = seg.First, scanEnd(scan)
	j.layout = cmp.Or(j.layout, scan.LayoutVersion)
	if ok && !seg.InProgress {
		end = seg.Last
		j.trust.written[first] = written{end, true}
	}
	for had := range j.trust.written {
		if !ok || had > first {
			first, end, ok = had, storage.InvalidTxID, true
		}
	}
	if ok && (seg.Name == "" || first != seg.First) {
		j.markMissing(first)
	}
	return first, end, ok, nil
}
