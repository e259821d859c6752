package journal_test

import (
	"testing"

	"gojn/internal/core/journal"
	"gojn/internal/core/journal/coretest"
	"gojn/storage/vfs"
)

// TestFaults: a failed operation of the disk costs at most its call: the journal agrees with its files, keeps its promises through a
// power cut, and serves the next writer. The crash tests do this with more faults and histories.
func TestFaults(t *testing.T) {
	coretest.FailEachOperation(t, func(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) coretest.Journal {
		return openJournal(t, newEnv(fsys, fetcher))
	})
}
