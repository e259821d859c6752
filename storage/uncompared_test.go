package storage_test

import (
	"slices"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestUncompared: the txids survive a power cut, other lines are ignored, and an empty list leaves no file.
func TestUncompared(t *testing.T) {
	const name = st.RootDir + "/gojn.uncompared"
	mem := st.Formatted(t).Put("gojn.uncompared", "3\nx\n").DurableCopy()
	view := storage.ViewOf(mem, st.RootDir)
	want := func(view storage.View, txids ...storage.TxID) {
		t.Helper()
		if got, err := storage.Uncompared(view); err != nil || !slices.Equal(got, txids) {
			t.Errorf("%v, %v, want %v", got, err, txids)
		}
	}
	want(view, 3)
	st.Must(t, storage.SetUncompared(view, []storage.TxID{5, 12}))
	want(storage.ViewOf(mem.CrashClone(nil), st.RootDir), 5, 12)
	st.Must(t, storage.SetUncompared(view, nil))
	if want(view); st.Exists(t, mem, name) {
		t.Error("an empty file is left")
	}
}
