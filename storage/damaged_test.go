package storage_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestInspect_Unreadable: Inspect reports a segment as damaged if reading it fails, but not if opening it fails.
func TestInspect_Unreadable(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	fail := ""
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == fail {
			return syscall.EIO
		}
		return nil
	}))
	seg, _, err := d.Find(4)
	st.Must(t, err)
	for kind, want := range map[string]bool{"": false, "open": false, "readat": true} {
		fail = kind
		if found := d.Inspect(seg); (found != nil) != want {
			t.Errorf("when %s fails, Inspect = %+v", kind, found)
		}
	}
}

// TestInspectAndScrub: both checks name a file's defect and leave no file open. A scrub that is stopped, or finds no file, reports nothing.
func TestInspectAndScrub(t *testing.T) {
	d := openSpied(t, st.Formatted(t).Put(st.Finalized(4, 6), st.SegmentFile(4, 5)))
	s, files, goOn := finalizedFrom(4, 6), d.files, func(int) bool { return true }
	for _, found := range []*storage.Damage{d.Inspect(s), d.Scrub(s, goOn)} {
		if found == nil || !strings.HasPrefix(found.Reason, "the finalized file "+s.Name) || strings.Contains(found.Reason, "cannot be read") {
			t.Errorf("a short file: %+v", found)
		}
	}
	stopped, gone := d.Scrub(s, func(int) bool { return false }), d.Scrub(finalizedFrom(10, 12), goOn)
	if stopped != nil || gone != nil || d.files != files {
		t.Errorf("stopped: %v, without a file: %v, %d files left open", stopped, gone, d.files-files)
	}
	if got := st.OpenSegment.NotWhole(errors.New("it is short")); got != st.OpenSegment.Name+" is short" {
		t.Errorf("NotWhole of an in-progress segment = %s", got)
	}
}
