package formatcopy_test

import (
	"testing"

	"gojn/internal/addition/dirtest"
	"gojn/internal/addition/formatcopy"
	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
)

// TestNothingReplaced: neither a copy without edits nor one from before the last undo counts as a replaced journal.
func TestNothingReplaced(t *testing.T) {
	if k, found := formatcopy.Replaced([]formatcopy.Record{{Holds: storage.Summary{Last: 9}}, {Undo: new(formatcopy.Undo)}, {}}); found {
		t.Errorf("%+v", k)
	}
}

// TestWhatIsNoCopy: a record without a journal is deleted, and a directory whose name is not that of a copy is left alone.
func TestWhatIsNoCopy(t *testing.T) {
	mem := st.Formatted(t).Put("gojn.replaced.1/replaced.json", "{}").Mkdir("2024").Settled()
	if dropped, err := dirtest.MustOpen(t, mem).Copies.Tidy(false, toTheEnd); err != nil || len(dropped) > 0 {
		t.Errorf("dropped %v, %v", dropped, err)
	}
	st.WantTop(t, mem, "2024", "current", "in_use.lock")
}
