package storage

import (
	"cmp"
	"fmt"
)

// Range is the transactions from First to Last: a finalized segment, or a gap.
type Range struct {
	First TxID `json:"first"`
	Last  TxID `json:"last"`
}

func (r Range) String() string { return fmt.Sprintf("%d-%d", r.First, r.Last) }

// Segment returns the finalized segment that covers exactly r.
func (r Range) Segment() Segment {
	return Segment{First: r.First, Last: r.Last, Name: FinalizedName(r.First, r.Last)}
}

// CompareRanges sorts ranges in ascending order.
func CompareRanges(a, b Range) int {
	return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
}

// Without returns the parts of r that no segment covers. The segments must be in ascending order.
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

// Overlaps reports whether r and o have a transaction in common.
func (r Range) Overlaps(o Range) bool { return r.First <= o.Last && o.First <= r.Last }
