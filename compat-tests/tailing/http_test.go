package tailing

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/scenarios"
)

// TestTail_OverHTTP: a standby tails the open segment over HTTP if the nodes have no edits cache. Like Java
// JournalNodes without dfs.ha.tail-edits.in-progress, the nodes reject getJournaledEdits. In a mixed quorum, the Java
// nodes do have a cache.
func TestTail_OverHTTP(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, scenarios.InProgressTailing)
}
