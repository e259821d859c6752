package monitor

import (
	"os"
	"testing"
)

// TestWithHostName: the page names the node's host, even if the node listens on all addresses.
func TestWithHostName(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]string{
		"0.0.0.0:8485": host + ":8485", "[::]:8485": host + ":8485", ":8485": host + ":8485",
		"jn1:8485": "jn1:8485", "127.0.0.1:8485": "127.0.0.1:8485", "": "",
	} {
		if got := withHostName(address); got != want {
			t.Errorf("%q: %q, want %q", address, got, want)
		}
	}
}
