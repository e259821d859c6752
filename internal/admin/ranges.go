package admin

import (
	"cmp"
	"fmt"

	"gojn/storage"
)

// Range is the transactions from First to Last: a finalized segment, or a gap.
type Range struct {
	First storage.TxID `json:"first"`
	Last  storage.TxID `json:"last"`
}

func (r Range) String() string { return fmt.Sprintf("%d-%d", r.First, r.Last) }

// Segment is the finalized segment of that range.
func (r Range) Segment() storage.Segment {
	return storage.Segment{First: r.First, Last: r.Last, Name: storage.FinalizedName(r.First, r.Last)}
}

// CompareRanges sorts ranges in ascending order.
func CompareRanges(a, b Range) int {
	return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
}

// Finalized returns the ranges of those segments that are.
func Finalized(segments []storage.Segment) []Range {
	var ranges []Range
	for _, s := range segments {
		if !s.InProgress {
			ranges = append(ranges, Range{s.First, s.Last})
		}
	}
	return ranges
}

// Overlap returns the first two of the ascending segments that have a transaction in common.
func Overlap(segments []Range) (a, b Range, found bool) {
	for i := 1; i < len(segments); i++ {
		if segments[i].First <= segments[i-1].Last {
			return segments[i-1], segments[i], true
		}
	}
	return a, b, false
}

// Without returns the parts of r that none of the ascending segments has.
func (r Range) Without(segments []Range) []Range {
	var gaps []Range
	for _, s := range segments {
		if s.First > r.Last {
			break
		}
		if s.First > r.First {
			gaps = append(gaps, Range{r.First, s.First - 1})
		}
		if s.Last >= r.Last {
			return gaps
		}
		r.First = max(r.First, s.Last+1)
	}
	if r.First <= r.Last {
		gaps = append(gaps, r)
	}
	return gaps
}
