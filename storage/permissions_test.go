package storage_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func wantMode(t *testing.T, fsys vfs.FS, name string, want fs.FileMode) {
	t.Helper()
	info, err := fsys.Stat(name)
	if st.Must(t, err); info.Mode().Perm() != want {
		t.Errorf("%s has mode %o, want %o", name, info.Mode().Perm(), want)
	}
}

// TestUpgradeKeepsPermissions: the new current/ has the mode of the old one before it gets any edits, but no other group gains access.
func TestUpgradeKeepsPermissions(t *testing.T) {
	for _, c := range []struct {
		mode, want fs.FileMode
		otherGroup bool
	}{{0o700, 0o700, false}, {0o750, 0o750, false}, {0o755, 0o755, false}, {0o750, 0o700, true}} {
		if c.otherGroup && os.Getuid() != 0 {
			continue // Only root may choose any group.
		}
		var ops []string
		options := st.OsOptions(filepath.Join(t.TempDir(), "ns1"))
		options.FS = memfs.Inject(options.FS, func(op memfs.Op) error {
			if slices.Contains([]string{"chmod", "syncdir", "link"}, op.Kind) {
				ops = append(ops, op.Kind)
			}
			return nil
		})
		d, err := storage.Open(options)
		st.Must(t, err)
		t.Cleanup(func() { _ = d.Close() })
		st.Must(t, d.Format(st.FixtureInfo, true))
		st.Write(t, d, 1, 2)
		st.Finalize(t, d, 1, 2)
		if st.Must(t, os.Chmod(d.CurrentDir(), c.mode)); c.otherGroup {
			st.Must(t, os.Chown(d.CurrentDir(), -1, 4711))
		}
		ops = nil
		st.Must(t, d.PreUpgrade())
		if link := slices.Index(ops, "link"); link < 2 || !slices.Equal(ops[link-2:link], []string{"chmod", "syncdir"}) {
			t.Errorf("the mode is not durable before the first link: %q", ops)
		}
		st.Must(t, d.Upgrade(st.UpgradedInfo))
		wantMode(t, vfs.OS(), d.CurrentDir(), c.want)
		wantMode(t, vfs.OS(), d.Path(storage.PreviousName), c.mode)
	}
}

// TestReplacementKeepsPermissions: neither a draft nor a recovery's download is open to anybody who could not read the file that it replaces.
func TestReplacementKeepsPermissions(t *testing.T) {
	const segment = st.CurrentDir + "/edits_inprogress_0000000000000000007"
	r := newRecovery(t, st.SegmentFile(7, 8))
	putPrivateFile := func() {
		st.WriteTo(t, r.mem, segment, []byte(st.SegmentFile(7, 7)))
		st.Must(t, r.mem.Chmod(segment, 0o600))
	}
	putPrivateFile()
	r.finish()
	st.Must(t, r.w.Promote(st.AcceptedRecord))
	wantMode(t, r.mem, segment, 0o600)

	putPrivateFile()
	draft := storage.NewDraft(r.mem, st.RootDir+"/draft")
	_, err := draft.Write([]byte("edits"))
	st.Must(t, errors.Join(err, draft.Finish(), storage.FilesOf(r.mem, st.RootDir).Place(storage.OnCall("a test"), draft, segment)))
	wantMode(t, r.mem, segment, 0o600)
}
