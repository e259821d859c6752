package monitor

import (
	"fmt"
	"testing"

	"gojn/internal/fault"
	"gojn/jnserver/health"
)

// TestSummarizeJournals: the status line lists unhealthy journals before healthy ones.
func TestSummarizeJournals(t *testing.T) {
	many := make([]health.Journal, maxListedNames+1)
	for i := range many {
		many[i] = health.Journal{JournalID: fmt.Sprint("j", i), Formatted: true, Writing: true}
	}
	for want, journals := range map[string][]health.Journal{
		"no journals yet": nil,
		"4 journals, 3 of them unhealthy: b (cannot be read), c (damaged segment), d (the active NameNode was refused), a (not formatted)" +
			"; not receiving edits: c": {
			{JournalID: "a"}, {JournalID: "b", Faults: fault.List{{Kind: fault.Unreadable}}},
			{JournalID: "c", Formatted: true, Faults: fault.List{{Kind: fault.Damaged}}},
			{JournalID: "d", Faults: fault.List{{Kind: fault.RefusedWriter}}},
		},
		"9 journals: j0, j1, j2, j3, j4, j5, j6, j7, ...": many,
	} {
		if got := summarizeJournals(journals); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
