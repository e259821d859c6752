package restore

import (
	"testing"
	"time"
)

// TestParsePoint_Times: ParsePoint accepts commonly pasted time formats, but only with an unambiguous zone.
func TestParsePoint_Times(t *testing.T) {
	want := time.Date(2026, 3, 1, 14, 5, 0, 0, time.UTC)
	for _, text := range []string{"2026-03-01T14:05:00Z", "2026-03-01 14:05:00 UTC", "2026-03-01 14:05 utc", "2026-03-01T14:05:00+0000",
		"2026-03-01 15:05:00 +0100", "2026-03-01 15:05+01", "2026-03-01 14:05:00,000 GMT", "2026-03-01 08:35:00 -05:30",
		"2026-03-01 15:05:00.0 +0100 CET"} {
		if p, err := ParsePoint(text); err != nil || !p.time.Equal(want) {
			t.Errorf("%s: %v, %v", text, p.time, err)
		}
	}
	for _, text := range []string{"2026-03-01 14:05:00", "2026-03-01 14:05:00 CST", "2026-03-01 14:05 UTC+1", "2026-03-01", "2026-02-30 14:05Z", ""} {
		if _, err := ParsePoint(text); err == nil {
			t.Errorf("%s is read", text)
		}
	}
}
