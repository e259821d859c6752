package admin

import (
	"fmt"
	"strings"

	"gojn/storage"
)

// Finalized returns the txid ranges of the finalized segments in the list.
func Finalized(segments []storage.Segment) []storage.Range {
	var ranges []storage.Range
	for _, s := range segments {
		if !s.InProgress {
			ranges = append(ranges, storage.Range{First: s.First, Last: s.Last})
		}
	}
	return ranges
}

// Overlap returns the first two segments that share a txid. The segments must be sorted in ascending order.
func Overlap(segments []storage.Range) (a, b storage.Range, found bool) {
	for i := 1; i < len(segments); i++ {
		if segments[i].First <= segments[i-1].Last {
			return segments[i-1], segments[i], true
		}
	}
	return a, b, false
}

// FormatRanges formats the first three ranges for a message, followed by the number of ranges omitted, if any.
func FormatRanges(ranges []storage.Range) string {
	const maxListed = 3
	var names []string
	for _, r := range ranges[:min(maxListed, len(ranges))] {
		names = append(names, r.String())
	}
	if len(ranges) > maxListed {
		names = append(names, fmt.Sprintf("and %d more", len(ranges)-maxListed))
	}
	return strings.Join(names, ", ")
}
