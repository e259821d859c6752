package admin

import (
	"testing"

	"gojn/internal/core/storage"
)

// TestCommitted: without a node's word, a segment is committed if another one follows or most nodes have finalized it.
func TestCommitted(t *testing.T) {
	q := working(3)
	for i, want := range []int{10, 15} {
		q.Nodes[i].Segments, q.Nodes[i].Segment = append(q.Nodes[i].Segments, storage.Range{First: 11, Last: 15}), 0
		if got := q.Committed(); int(got) != want {
			t.Errorf("finalized on %d nodes: %d, want %d", i+1, got, want)
		}
	}
}
