package journal_test

import (
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
)

// TestFaults: a failed disk operation fails at most the call that made it. The journal's state still matches its files, whatever it
// acknowledged survives a power cut, and it serves the next writer. The crash tests cover more faults and call sequences.
func TestFaults(t *testing.T) {
	jt.FailEachOperation(t, func(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) jt.Journal {
		return jt.Open(t, jt.NewEnv(fsys, fetcher))
	})
}
