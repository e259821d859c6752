package admin

import (
	"fmt"
	"strings"

	"gojn/internal/core/storage"
)

// Finalized returns the ranges of those segments that are.
func Finalized(segments []storage.Segment) []storage.Range {
	var ranges []storage.Range
	for _, s := range segments {
		if !s.InProgress {
			ranges = append(ranges, storage.Range{First: s.First, Last: s.Last})
		}
	}
	return ranges
}

// Overlap returns the first two of the ascending segments that have a transaction in common.
func Overlap(segments []storage.Range) (a, b storage.Range, found bool) {
	for i := 1; i < len(segments); i++ {
		if segments[i].First <= segments[i-1].Last {
			return segments[i-1], segments[i], true
		}
	}
	return a, b, false
}

// ListRanges names the first few ranges.
func ListRanges(ranges []storage.Range) string {
	const most = 3
	var names []string
	for _, r := range ranges[:min(most, len(ranges))] {
		names = append(names, r.String())
	}
	if len(ranges) > most {
		names = append(names, fmt.Sprintf("and %d more", len(ranges)-most))
	}
	return strings.Join(names, ", ")
}
