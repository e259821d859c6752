package quorum

import "testing"

// TestOthersInWords: a refusal says of each other node what it has promised and what it counts for, or why that is not known.
func TestOthersInWords(t *testing.T) {
	const want = "jn2: last promised epoch 2, a NameNode has written there; jn3: last promised epoch 2, does not vote; jn4: last promised epoch 2; down"
	if got := others("iaj-").String(); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
