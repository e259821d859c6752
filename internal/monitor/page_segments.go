package monitor

import (
	"slices"

	"gojn/jnserver/journal"
	"gojn/servlet"
	"gojn/storage"
)

// maxRanges limits the web UI to a journal's newest segment ranges. Each gap in the journal adds two ranges.
const maxRanges = 100

// segmentRanges summarizes a journal's segments by merging consecutive segments that are in the same state. It adds a
// Missing range for each gap between segments, and for any committed transactions beyond the last segment.
func segmentRanges(s *journal.Snapshot) []servlet.SegmentRange {
	var list []servlet.SegmentRange
	// next is the txid after the last range, or 0 at first. Transactions before the first segment were purged, so they
	// are not missing.
	next := storage.TxID(0)
	add := func(state servlet.SegmentState, first, last storage.TxID, segments int) {
		if n := len(list); n > 0 && list[n-1].State == state {
			list[n-1].Last = int64(last)
			list[n-1].Segments += segments
		} else {
			list = append(list, servlet.SegmentRange{State: state, First: int64(first), Last: int64(last), Segments: segments})
		}
		next = last + 1
	}
	for i, seg := range s.Segments {
		last := seg.Last
		if seg.InProgress {
			last = seg.First // a lower bound
			if s.HighestIn == seg.First {
				last = max(last, s.Highest)
			} else if i+1 < len(s.Segments) {
				last = max(last, s.Segments[i+1].First-1)
			}
		}
		if last < next {
			continue // An earlier range already covers this segment.
		}
		if next > 0 && seg.First > next {
			add(servlet.Missing, next, seg.First-1, 0)
		}
		add(segmentState(s, seg), seg.First, last, 1)
	}
	if s.CommittedKnown && next > 0 && s.Committed >= next {
		add(servlet.Missing, next, s.Committed, 0)
	}
	return slices.Clone(list[max(len(list)-maxRanges, 0):])
}

func segmentState(s *journal.Snapshot, seg storage.Segment) servlet.SegmentState {
	i := slices.IndexFunc(s.Bad, func(b journal.BadSegment) bool { return b.First == seg.First })
	switch {
	case i >= 0 && s.Bad[i].Trust == journal.Missing:
		return servlet.Missing
	case i >= 0:
		return servlet.Damaged
	case seg.InProgress:
		return servlet.InProgress
	}
	return servlet.Finalized
}
