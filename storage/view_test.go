package storage_test

import (
	"io/fs"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestViewReportsEachFailure: a reader gets each error of the disk, and no file stays open.
func TestViewReportsEachFailure(t *testing.T) {
	spiedCall{run: (*spiedDir).CheckReadable, harmless: "close .*"}.failEach(t)
	spiedCall{run: func(d *spiedDir) error { _, err := d.ListSegments(); return err }}.failEach(t)
	spiedCall{run: func(d *spiedDir) error {
		r, err := d.OpenAsItIs(st.OpenSegment)
		if err != nil {
			return err
		}
		return r.File.Close()
	}}.failEach(t)
}

// TestReadersNeedNoVersion: CheckReadable succeeds if VERSION is missing or access to it is denied, but fails if current/ is missing.
func TestReadersNeedNoVersion(t *testing.T) {
	for _, err := range []error{fs.ErrNotExist, fs.ErrPermission} {
		st.Must(t, storage.ViewOf(memfs.Inject(st.Formatted(t).Mem, func(op memfs.Op) error {
			if op.Kind == "open" {
				return err
			}
			return nil
		}), st.RootDir).CheckReadable())
	}
	if storage.ViewOf(st.NewDisk(t).Mem, st.RootDir).CheckReadable() == nil {
		t.Error("a directory without current/ is readable")
	}
}

func TestFileThatIsGoneDoesNotLookEmpty(t *testing.T) {
	if storage.ViewOf(st.NewDisk(t).Mem, st.RootDir).LooksEmpty(st.OpenSegment) {
		t.Error("LooksEmpty = true for a missing file")
	}
}
