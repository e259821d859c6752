package admin

import (
	"testing"

	"gojn/storage"
)

func TestListRanges(t *testing.T) {
	var ranges []storage.Range
	for i := range storage.TxID(4) {
		ranges = append(ranges, storage.Range{First: 2 * i, Last: 2*i + 1})
	}
	if got := FormatRanges(ranges); got != "0-1, 2-3, 4-5, and 1 more" {
		t.Error(got)
	}
}

// TestThreeRangesAreListedInFull: omitted ranges are mentioned only if there are any.
func TestThreeRangesAreListedInFull(t *testing.T) {
	if got := FormatRanges([]storage.Range{{First: 1, Last: 2}, {First: 4, Last: 5}, {First: 7, Last: 8}}); got != "1-2, 4-5, 7-8" {
		t.Error(got)
	}
}

// TestOverlap: segments overlap if they share even one txid, but not if they are adjacent.
func TestOverlap(t *testing.T) {
	for first, want := range map[storage.TxID]bool{9: true, 10: true, 11: false} {
		segments := []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}, {First: first, Last: 15}}
		if a, b, found := Overlap(segments); found != want || (found && (a != segments[1] || b != segments[2])) {
			t.Errorf("%v: %v, %v, %t", segments, a, b, found)
		}
	}
}
