package storage_test

import (
	"testing"

	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
)

// TestPreparedFilesNeedTheLock: a directory that is closed may be another process's, so nothing is prepared or removed in it.
func TestPreparedFilesNeedTheLock(t *testing.T) {
	mem := st.Formatted(t).Settled()
	d := st.MustOpen(t, mem)
	if !d.RoomToPrepare() {
		t.Error("an open directory prepares nothing")
	}
	d.PrepareWriterEpoch(9)
	st.Must(t, d.Close())
	if d.RoomToPrepare() {
		t.Error("a closed directory prepares files")
	}
	st.MustOpen(t, mem).PrepareWriterEpoch(10)
	st.Must(t, d.Close())
	if there, err := storage.Exists(mem, st.RootDir+"/gojn.next/epoch"); !there {
		t.Errorf("the other process's file is gone: %v", err)
	}
}
