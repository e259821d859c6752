package storage_test

import (
	"os"
	"testing"

	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
)

// TestRewriteReplacesALeftCopy: a copy that could not be removed earlier does not keep the next rewrite from making its own.
func TestRewriteReplacesALeftCopy(t *testing.T) {
	mem := st.Formatted(t).Settled()
	d := st.MustOpen(t, mem)
	left, err := mem.OpenFile(d.SegmentPath("gojn.renewed"), os.O_RDWR|os.O_CREATE, 0o666)
	st.Must(t, err)
	st.Must(t, left.Close())
	s := d.Segments()[0]
	before, err := mem.Stat(d.SegmentPath(s.Name))
	st.Must(t, err)
	_, err = d.Scan(s)
	st.Must(t, err)
	after, err := mem.Stat(d.SegmentPath(s.Name))
	st.Must(t, err)
	if there, _ := storage.Exists(mem, left.Name()); there || mem.SameFile(before, after) {
		t.Errorf("no new copy has replaced the segment; the old copy is there: %t", there)
	}
}
