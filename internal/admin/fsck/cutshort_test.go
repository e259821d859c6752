package fsck

import (
	"testing"

	"gojn/internal/admin"
)

// TestListedBy: only a node that names a segment in progress has one.
func TestListedBy(t *testing.T) {
	if got := listedBy(admin.Node{}, admin.Node{Segment: 11}); len(got) != 1 || got[0].Name != segmentOpen {
		t.Errorf("%v", got)
	}
}
