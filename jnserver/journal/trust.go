package journal

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gojn/storage"
	"gojn/storage/editlog"
)

// Trust is what this node knows about the integrity of a segment's file. Recoveries, the manifest, /getJournal, the syncer and health
// checks all depend on it. The method mark lowers it, and verified restores it. It is reset when the file is replaced or purged.
//
//	            | served to recoveries, readers | becomes OK through
//	OK          | yes                           |
//	Unverified  | if finalized                  | a successful sync: prepareRecovery rewrites the file first
//	Damaged     | if finalized                  | a repair, or the download of acceptRecovery
//	Missing     | no                            | a repair, that download, or the return of the file
//
// If a segment is not served, prepareRecovery returns an error. The node thus abstains, and the NameNode chooses among the nodes that have
// the transactions. A finalized segment is served even if it is damaged, because its name still says where it ends, and a NameNode checks
// what it reads. If no node served the file, "namenode -recover" would lose the whole segment.
type Trust int

const (
	// OK means that the file has every transaction that this node has acknowledged in it or, if it is finalized, that its name covers.
	OK Trust = iota
	// Unverified means that a sync has failed, or that the file could not be rewritten after a restart. The page cache may then show data
	// that the disk lacks.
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
	// offered means that the segment is finalized and its file exists, so it is still served to recoveries and readers.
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

// Damaged returns the ranges of the finalized segments whose files are known to be damaged, in ascending order.
func (s *Snapshot) Damaged() []storage.Range {
	if len(s.Bad) == 0 {
		return nil
	}
	var list []storage.Range
	for _, seg := range s.Segments {
		// Java may have left a file name without leading zeros. A fetched copy gets the usual name, and would not replace that file.
		if s.isDamaged(seg.First) && !seg.InProgress && seg.Name == storage.FinalizedName(seg.First, seg.Last) {
			list = append(list, storage.Range{First: seg.First, Last: seg.Last})
		}
	}
	return list
}

// notOffered reports whether the segment at first is withheld from readers, and why.
func (s *Snapshot) notOffered(first storage.TxID) (reason string, bad bool) {
	for _, b := range s.Bad {
		if b.First == first && !b.offered {
			return b.Reason, true
		}
	}
	return "", false
}

// segmentTrust is a journal's in-memory record of where its segments must end and which of them cannot be trusted.
type segmentTrust struct {
	// written has the ends of the segments that this process has written or finalized, keyed by first txid. A file that ends earlier has
	// lost transactions. Only in-progress segments and the last finalized one are kept, because no recovery concerns older ones.
	written map[storage.TxID]written
	bad     []BadSegment // replaced, never changed in place: snapshots share it
}

// written records the last txid that this node has had in a segment.
type written struct {
	last      storage.TxID
	finalized bool
}

// of returns the entry for the segment at first, and whether that segment is untrusted.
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

// finalized records that a segment is finalized and intact. It forgets earlier finalized segments that are Unverified, because no recovery
// will ask for them.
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

// forget drops all records of a segment whose file was replaced or deliberately removed.
func (t *segmentTrust) forget(first storage.TxID) {
	delete(t.written, first)
	t.bad = slices.DeleteFunc(slices.Clone(t.bad), func(b BadSegment) bool { return b.First == first })
}

// forgetRemoved forgets each segment that has no file and for which onPurpose is true, so that a purged or discarded segment is not
// reported as Missing.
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

// assess sets the Trust of a segment from the result of scanning its file. A good scan does not make a Damaged segment OK again: the
// damaged place may be readable this time, but other bytes may have changed.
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

// knowsEnd reports whether the journal knows, without relying on the file, where an in-progress segment must end. It does if this process
// has written the segment, or if a recovery record ends the segment at end.
func (j *Journal) knowsEnd(first, end storage.TxID) bool {
	if _, had := j.trust.written[first]; had {
		return true
	}
	record, accepted, err := j.dir.Paxos(first)
	return err == nil && (accepted && record.End == end || !accepted && j.lastOpened == first)
}

// distrust lowers the Trust of a segment if an error of writing, syncing or reading casts doubt on its file. Most errors do not.
func (j *Journal) distrust(first storage.TxID, err error) {
	switch {
	case errors.Is(err, editlog.ErrFeatureFlags), errors.Is(err, editlog.ErrOldLayout): // no NameNode writes such a header
		j.mark(first, Damaged, err.Error())
	case errors.Is(err, storage.ErrUnverified) && errors.Is(err, fs.ErrNotExist):
		j.mark(first, Missing, err.Error())
	case errors.Is(err, storage.ErrSyncFailed), errors.Is(err, storage.ErrUnverified):
		j.mark(first, Unverified, err.Error())
	}
}

// markMissing records that a segment has no file although this process has written it.
func (j *Journal) markMissing(first storage.TxID) {
	j.mark(first, Missing, fmt.Sprintf("%s is gone but this node has acknowledged txid %s", j.fileName(first), j.trust.written[first].last))
}

// mark records that a segment cannot be trusted. An existing entry and its reason are kept unless the new state is more serious, in the
// order Unverified, Missing, Damaged.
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

// verified makes an Unverified or Missing segment OK again, after its file was read from the disk up to txid end.
func (j *Journal) verified(first, end storage.TxID) {
	if bad, known := j.trust.of(first); !known || bad.Trust == Damaged {
		return
	}
	j.trust.bad = slices.DeleteFunc(slices.Clone(j.trust.bad), func(b BadSegment) bool { return b.First == first })
	if end > j.highest { // a restart would find this end too
		j.setHighest(first, end)
	}
	j.emit(SegmentTrusted{First: first, End: end})
}

// fileName returns the file name of the segment at first, even if the file was removed.
func (j *Journal) fileName(first storage.TxID) string {
	if seg, ok, err := j.dir.Find(first); ok && err == nil {
		return seg.Name
	}
	if had := j.trust.written[first]; had.finalized {
		return storage.FinalizedName(first, had.last)
	}
	return storage.InProgressName(first)
}

// scan reads a segment from the disk and sets its Trust. The segment must not be open for writing.
func (j *Journal) scan(seg storage.Segment) (editlog.Scan, error) {
	scan, err := j.dir.Scan(seg)
	j.assess(seg, scan, err)
	return scan, err
}

// lastSegment finds the last segment that has transactions, and sets empty ones aside (Java Journal.scanStorageForLatestEdits). The
// transactions up to end are durable, whichever process wrote them. A segment that this process has written is returned even if its file is
// damaged or gone, so that the NameNode recovers that segment and this node abstains. end is InvalidTxID if the file is gone, or is in
// progress and has no readable transaction.
func (j *Journal) lastSegment() (first, end storage.TxID, ok bool, err error) {
	seg, scan, ok, err := j.dir.LatestSegment(slices.Collect(maps.Keys(j.trust.written))...)
	if !ok && err != nil {
		return 0, storage.InvalidTxID, false, err
	}
	if ok {
		j.assess(seg, scan, err)
		if _, bad := j.trust.of(seg.First); err != nil && !bad { // the error is not the file's fault, such as a lack of descriptors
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
