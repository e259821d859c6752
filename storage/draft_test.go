package storage_test

import (
	"errors"
	"io/fs"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestDraft: a draft can be renamed into place only after Finish succeeds, and rejects writes after Finish or after an error.
func TestDraft(t *testing.T) {
	const from, to = st.RootDir + "/draft", st.RootDir + "/placed"
	for _, fails := range []string{"", "writeat", "sync"} {
		mem := st.NewDisk(t).DurableCopy()
		fsys, failing := st.FailingAt(mem, fails, "draft")
		files := storage.FilesOf(fsys, st.RootDir)
		w, why := storage.NewDraft(fsys, from), storage.OnCall("a test")
		_, err := w.Write([]byte("edits"))
		st.Must(t, err)
		if files.Place(why, w, to) == nil || st.Exists(t, mem, to) {
			t.Fatal("a draft that is not finished was placed")
		}

		*failing = true
		_, writeErr := w.Write(nil)
		if err := errors.Join(writeErr, w.Finish()); (err == nil) != (fails == "") || w.Finished() != (fails == "") {
			t.Errorf("%q fails: %v, finished: %t", fails, err, w.Finished())
		}
		*failing = false
		if n, err := w.Write([]byte("more")); n != 0 || err == nil || st.ReadFrom(t, mem, from) != "edits" {
			t.Errorf("%q fails: %d more bytes were written: %v", fails, n, err)
		}
		if w.Finish() == nil {
			t.Errorf("%q fails: a second Finish succeeds", fails)
		}
		if err := files.Place(why, w, to); (err == nil) != (fails == "") || st.Exists(t, mem, to) != (fails == "") {
			t.Errorf("when %q fails, Place = %v", fails, err)
		}
		st.Must(t, w.Close())
	}
}

// TestDraftClosesItsFile: Finish and Close both close the draft's file and return any error from closing it.
func TestDraftClosesItsFile(t *testing.T) {
	for _, end := range []func(*storage.Draft) error{(*storage.Draft).Finish, (*storage.Draft).Close} {
		d := openSpied(t, st.NewDisk(t))
		w := storage.NewDraft(d.FS(), d.Path("draft"))
		st.Must(t, errorOfPair(w.Write([]byte("edits"))))
		d.fail("close", "draft")
		d.wantEIO(end(w))
		if _, err := w.ReadAt(make([]byte, 1), 0); !errors.Is(err, fs.ErrClosed) || w.Finished() {
			t.Errorf("a later read: %v, finished: %t", err, w.Finished())
		}
	}
}
