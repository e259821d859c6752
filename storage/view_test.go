package storage_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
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

// TestMovedAside: only a former current/ shows a restore, even if it is empty. What an undone restore leaves behind does not.
func TestMovedAside(t *testing.T) {
	const first, second = "before-restore-20260301-140500", "before-restore-20260302-090000"
	for _, c := range []struct {
		dirs []string
		want string
	}{
		{nil, ""},
		{[]string{first, first + ".previous"}, first},
		{[]string{first, second, "current"}, second},
		{[]string{"undone-restore-20260301-140500.abc", first + ".previous", "before-restore-notes"}, ""},
	} {
		root := filepath.Join(t.TempDir(), "ns1")
		for _, dir := range c.dirs {
			if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if got := storage.ViewOf(vfs.OS(), root).MovedAside(); got != c.want {
			t.Errorf("%q: got %q, want %q", c.dirs, got, c.want)
		}
	}
}
