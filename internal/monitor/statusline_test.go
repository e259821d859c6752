package monitor

import (
	"fmt"
	"io"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/journal"
)

// TestSummarizeJournals: the status line lists unhealthy journals before healthy ones.
func TestSummarizeJournals(t *testing.T) {
	many := make([]jnserver.JournalHealth, maxListedNames+1)
	for i := range many {
		many[i] = jnserver.JournalHealth{JournalID: fmt.Sprint("j", i), Formatted: true, Participation: jnserver.Participation{Writing: true}}
	}
	for want, health := range map[string][]jnserver.JournalHealth{
		"no journals yet": nil,
		"4 journals, 3 of them unhealthy: b (cannot be read), c (damaged segment), d (the active NameNode was refused), a (not formatted)" +
			"; not receiving edits: c": {
			{JournalID: "a"}, {JournalID: "b", OpenError: io.ErrUnexpectedEOF},
			{JournalID: "c", Formatted: true, Bad: make([]journal.BadSegment, 1)},
			{JournalID: "d", WriterError: io.ErrClosedPipe},
		},
		"9 journals: j0, j1, j2, j3, j4, j5, j6, j7, ...": many,
	} {
		if got := summarizeJournals(health); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
