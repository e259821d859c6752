package peerwatch

import "testing"

// TestRetireCommandQuotesTheID: a journal ID cannot add a command to the hint.
func TestRetireCommandQuotesTheID(t *testing.T) {
	if got := retireCommand("a;reboot $(x)"); got != `"journalnode retire 'a;reboot $(x)'"` {
		t.Error(got)
	}
}
