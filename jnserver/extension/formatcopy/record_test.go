package formatcopy_test

import (
	"testing"

	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestNothingReplaced: neither a copy without edits nor one from before the last undo counts as a replaced journal.
func TestNothingReplaced(t *testing.T) {
	if k, found := storage.LongestReplaced([]storage.KeptCopy{{Holds: storage.Summary{Last: 9}}, {Undo: new(storage.FormatUndo)}, {}}); found {
		t.Errorf("%+v", k)
	}
}

// TestTidyRemovesOnlyIncompleteCopies: a record without a journal is deleted, and an unrelated directory is left alone.
func TestTidyRemovesOnlyIncompleteCopies(t *testing.T) {
	mem := st.Formatted(t).Put("gojn.replaced.1/replaced.json", "{}").Mkdir("2024").DurableCopy()
	if dropped, err := jnservertest.MustOpen(t, mem).Copies.Tidy(false, alwaysContinue); err != nil || len(dropped) > 0 {
		t.Errorf("dropped %v, %v", dropped, err)
	}
	st.WantRootEntries(t, mem, "2024", "current", "in_use.lock")
}

func TestReplacedUpTo(t *testing.T) {
	type records = []storage.KeptCopy
	copyOf := func(namespace int32, last storage.TxID) storage.KeptCopy {
		return storage.KeptCopy{Holds: storage.Summary{Namespace: storage.Namespace{NamespaceID: namespace}, Last: last}}
	}
	undo := storage.KeptCopy{Undo: new(storage.FormatUndo)}
	for want, kept := range map[storage.TxID]records{
		0: {copyOf(2, 9)},
		3: {copyOf(1, 9), undo, copyOf(1, 3)},
		5: {copyOf(1, 5), copyOf(2, 9), copyOf(1, 3)},
	} {
		if got := storage.ReplacedUpTo(kept, storage.Namespace{NamespaceID: 1}); got != want {
			t.Errorf("got txid %d, want %d", got, want)
		}
	}
}
