package quorum

import "testing"

// TestOthersString: the text gives each node's promised epoch and voting state, or the error from querying it.
func TestOthersString(t *testing.T) {
	const want = "jn2: last promised epoch 2, a NameNode has written there; jn3: last promised epoch 2, does not vote; jn4: last promised epoch 2; down"
	if got := parseOthers("iaj-").String(); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
