package fetch

import (
	"cmp"
	"slices"

	"gojn/jnserver/journal"
	"gojn/storage"
)

// A SyncOffer describes the segments of a journal that one other node can provide.
type SyncOffer struct {
	// Segments lists the node's finalized segments.
	Segments []storage.Range
	// Committed is the node's committed txid, or InvalidTxID if the node did not report one.
	Committed storage.TxID
}

// A SegmentRange is the txid range of a finalized segment, as given by its file name.
type SegmentRange = storage.Range

// A MissingSegment is a finalized segment that other nodes have and this node lacks.
type MissingSegment struct {
	SegmentRange
	// From lists the indexes of the offers that contain the segment, in ascending order.
	From []int
}

// A SyncPlan classifies the segments that this node lacks. Each list is sorted by txid.
type SyncPlan struct {
	// Fetch lists the segments that are known to be committed and can be downloaded.
	Fetch []MissingSegment
	// Replace lists the committed segments whose local files are damaged. Package repair handles them.
	Replace []MissingSegment
	// Waiting lists the segments that cannot be fetched until this node learns that they are committed.
	Waiting []MissingSegment
	// Disputed lists the segments that need an operator's attention because they conflict with another missing segment,
	// a local in-progress segment, or the range of a damaged local segment.
	Disputed []MissingSegment
	// Committed is the committed txid on which the plan is based, or InvalidTxID if it is unknown.
	Committed storage.TxID
}

// planSync compares the txid ranges of the local segments with those of all offers. (Java's
// JournalNodeSyncer.getMissingLogList compares only first txids, with one peer at a time.)
//
// An offered segment is ignored if it has been purged locally or reaches the segment that the NameNode is writing. It
// is also not fetched if it overlaps a local finalized segment, with two exceptions: it has exactly the range of a
// damaged segment, or it completes a local file that is too short.
func planSync(s journal.State, offers []SyncOffer) SyncPlan {
	local := make([]storage.Range, 0, len(s.Segments))
	var open []storage.TxID // first txids of the in-progress segments
	for _, seg := range s.Segments {
		if seg.InProgress {
			open = append(open, seg.First)
		} else {
			local = append(local, storage.Range{First: seg.First, Last: seg.Last})
		}
	}
	damaged := s.Damaged()
	missing := make(offersByRange)
	overlapDamaged := make(offersByRange)
	for i, o := range offers {
		for _, r := range o.Segments {
			invalid := r.First < 0 || r.Last < r.First || r.Last > maxSyncTxID
			purged := r.Last < s.KeepFrom
			reachesOpenSegment := s.IsWriting && r.Last >= s.Writing
			switch {
			case invalid || purged || reachesOpenSegment, insideInProgress(s, r.First):
			// Ignore the segment.
			case slices.Contains(damaged, r) || !overlapsAny(local, r) || completesShortSegment(s, r):
				missing.add(r, i)
			case slices.ContainsFunc(damaged, r.Overlaps):
				overlapDamaged.add(r, i)
			}
		}
	}
	plan := SyncPlan{Committed: knownCommitted(s, maxCommitted(offers))}
	for _, m := range missing.sorted() {
		switch {
		case m.Last > plan.Committed:
			plan.Waiting = append(plan.Waiting, m)
		case slices.Contains(damaged, m.SegmentRange):
			plan.Replace = append(plan.Replace, m)
		default:
			plan.Fetch = append(plan.Fetch, m)
		}
	}
	// Waiting segments are not checked for conflicts, so that one file with a bogus range cannot block all downloads.
	plan.Fetch, plan.Disputed = splitDisputed(plan.Fetch, open)
	for _, m := range overlapDamaged.sorted() {
		disputes := func(d storage.Range) bool { return d.Overlaps(m.SegmentRange) && missing[d] == nil }
		if m.Last <= plan.Committed && slices.ContainsFunc(damaged, disputes) {
			plan.Disputed = append(plan.Disputed, m)
		}
	}
	slices.SortFunc(plan.Disputed, compareMissing)
	return plan
}

// insideInProgress reports whether the newest segment is in progress and contains tx other than as its first
// transaction. Fetching a segment that starts at tx would hide the in-progress file from the next recovery. Such a
// segment must wait until a finalized segment has replaced that file, which proves that a recovery discarded the local
// version of tx.
func insideInProgress(s journal.State, tx storage.TxID) bool {
	if tx <= s.HighestIn || tx > s.Highest {
		return false
	}
	seg, ok := s.SegmentAt(s.HighestIn)
	return ok && seg.InProgress
}

func completesShortSegment(s journal.State, r storage.Range) bool {
	_, ok := storage.CutShort(s.Segments, r)
	return ok
}

// offersByRange maps each segment to the indexes of the offers that contain it.
type offersByRange map[storage.Range][]int

func (o offersByRange) add(r storage.Range, i int) {
	if have := o[r]; len(have) == 0 || have[len(have)-1] != i {
		o[r] = append(have, i)
	}
}

func (o offersByRange) sorted() []MissingSegment {
	list := make([]MissingSegment, 0, len(o))
	for r, i := range o {
		list = append(list, MissingSegment{r, i})
	}
	slices.SortFunc(list, compareMissing)
	return list
}

func compareMissing(a, b MissingSegment) int {
	return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
}

// splitDisputed splits missing into the segments that can be fetched and those that conflict with each other or with a
// local in-progress segment.
func splitDisputed(missing []MissingSegment, open []storage.TxID) (good, disputed []MissingSegment) {
	for i, marked := range findConflicts(missing, open) {
		if marked {
			disputed = append(disputed, missing[i])
		} else {
			good = append(good, missing[i])
		}
	}
	return good, disputed
}

// maxSyncTxID is the highest txid accepted from another node. Package storage applies the same limit to committed-txid.
const maxSyncTxID = storage.TxID(1) << 48

// overlapsAny reports whether r overlaps one of the local ranges, which must be sorted by first txid.
func overlapsAny(local []storage.Range, r storage.Range) bool {
	end, _ := slices.BinarySearchFunc(local, r.Last+1, func(l storage.Range, t storage.TxID) int {
		return cmp.Compare(l.First, t)
	})
	// Earlier ranges also end earlier, unless the local segments overlap each other. That case is left to the checks in
	// BeginPromotion.
	return end > 0 && local[end-1].Overlaps(r)
}

// findConflicts reports, for each segment in the sorted list missing, whether it overlaps another segment in the list
// or whether an in-progress segment starts inside it.
func findConflicts(missing []MissingSegment, open []storage.TxID) []bool {
	marked := make([]bool, len(missing))
	reach := -1 // index of the segment with the highest last txid so far
	for i, m := range missing {
		if reach >= 0 && missing[reach].Overlaps(m.SegmentRange) {
			marked[reach], marked[i] = true, true
		}
		if reach < 0 || m.Last > missing[reach].Last {
			reach = i
		}
		if slices.ContainsFunc(open, func(first storage.TxID) bool { return m.First < first && first <= m.Last }) {
			marked[i] = true
		}
	}
	return marked
}

// maxCommitted returns the highest committed txid in offers. A txid that any node knows to be committed is committed
// for the whole cluster.
func maxCommitted(offers []SyncOffer) storage.TxID {
	peersCommitted := storage.InvalidTxID
	for _, o := range offers {
		peersCommitted = max(peersCommitted, o.Committed)
	}
	return peersCommitted
}

// knownCommitted returns the txid up to which downloaded segments may be installed. As in Java's
// Journal.moveTmpSegmentToCurrent, this is normally the node's own committed txid. A higher committed txid in a call
// that the node rejected for its low epoch (s.Overheard) takes precedence.
//
// A wiped node that has no committed txid uses peersCommitted, whereas the Java JournalNode waits for a NameNode. A
// journal that a NameNode has just formatted does not rely on its peers, because they may be about to be formatted too.
func knownCommitted(s journal.State, peersCommitted storage.TxID) storage.TxID {
	switch own := s.CommittedTxID(); {
	case s.CommittedErr != nil:
		return storage.InvalidTxID
	case s.Overheard > max(own, 0):
		return s.Overheard
	case own != storage.InvalidTxID || s.Vote == (storage.Vote{}):
		return own
	}
	return peersCommitted
}
