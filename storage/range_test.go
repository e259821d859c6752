package storage

import (
	"fmt"
	"math"
	"testing"
)

func TestWithout(t *testing.T) {
	for want, segments := range map[string][]Range{
		"[10-20]":                   {{1, 9}, {21, 30}},
		"[]":                        {{5, 12}, {13, math.MaxInt64}},
		"[10-10 20-20]":             {{11, 19}},
		"[10-19]":                   {{20, 20}},
		"[11-20]":                   {{10, 10}, {25, 30}},
		"[16-20]":                   {{10, 15}, {11, 12}},
		"[10-10 12-12 14-14 16-20]": {{11, 11}, {13, 13}, {15, 15}},
	} {
		if got := fmt.Sprint(Range{First: 10, Last: 20}.Without(segments)); got != want {
			t.Errorf("10-20 without %v: %q, want %q", segments, got, want)
		}
	}
	if got := (Range{First: 10, Last: math.MaxInt64}).Without([]Range{{10, math.MaxInt64}}); len(got) > 0 {
		t.Errorf("a range up to the largest txid, without itself: %v", got)
	}
}
