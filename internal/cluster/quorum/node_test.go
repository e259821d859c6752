package quorum

import "testing"

// TestOthersString: the text gives each node's promised epoch and voting state, or the error from querying it.
func TestOthersString(t *testing.T) {
	const want = "jn2: last promised epoch 2, has been written to by a NameNode; " +
		"jn3: last promised epoch 2, takes no part in failovers; jn4: last promised epoch 2; down"
	if got := parseOthers("iaj-").String(); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
