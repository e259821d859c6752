package fsck

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestCompareSources_UnreadableCopy: an unreadable copy neither proves a shared history nor hides a later conflict.
func TestCompareSources_UnreadableCopy(t *testing.T) {
	root := newJournal(t, map[string]string{segmentB: segment(6, 4) + string(frame.Encode(3, 10, []byte("other")))})
	from := newRepair(t, root, newJournal(t, nil)).From
	nodetest.Must(t, os.Remove(root+"/current/"+segmentA))
	for i := range from {
		if differs, telling, err := compareSources(t.Context(), from[i], from[1-i]); differs.Name != segmentB || telling || !errors.Is(err, editlog.ErrDiffers) {
			t.Errorf("source %d: %v, %t, %v", i, differs, telling, err)
		}
	}
}

// TestCopyChangesAfterThePlan: a repair fails if a copy loses transactions after the plan was made.
func TestCopyChangesAfterThePlan(t *testing.T) {
	root := newJournal(t, nil)
	all, errs := openCopies(t.Context(), finalizedByRange(newRepair(t, root).From...)[storage.Range{First: 1, Last: 5}])
	defer all.close()
	nodetest.Must(t, errors.Join(errs...))
	write := all.compare(1).mergeIntact(5)
	nodetest.Must(t, os.WriteFile(root+"/current/"+segmentA, []byte(segment(1, 3)+strings.Repeat("\xff", 1000)), 0o644))
	if write(io.Discard) == nil {
		t.Error("a part of the segment was written without an error")
	}
}
