package monitor

import (
	"maps"
	"testing"

	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// TestCountSegments: each segment is counted once, so a damaged segment is not also counted as finalized.
func TestCountSegments(t *testing.T) {
	got := countSegments(&ScrapedJournal{Sync: &health.Sync{MissingSegments: 2}, Snapshot: &journal.Snapshot{
		State:    storage.Normal,
		Segments: []storage.Segment{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d", InProgress: true}},
		Bad:      []journal.BadSegment{{Name: "b"}},
	}})
	want := map[string]int{"finalized": 2, "in_progress": 1, "damaged": 1, "missing": 2, "waiting": 0, "disputed": 0}
	if !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
