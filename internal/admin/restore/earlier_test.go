package restore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gojn/internal/admin/backup"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/vfs"
)

// TestEarlierBackups: the backup that each release since 1.0.0 has written restores its fsimages and edits byte for byte, and can
// be continued. scripts/earlier-directory.sh has made them from the log ".12 .34 .5+".
func TestEarlierBackups(t *testing.T) {
	dirs, _ := filepath.Glob("../backup/testdata/earlier/*") // the pattern is valid
	if len(dirs) == 0 {
		t.Fatal("no backups")
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			w := newFixture(t)
			root := t.TempDir()
			w.Target = backup.NewTargetInFS(vfs.OS(), root)
			nodetest.Must(t, os.CopyFS(root, os.DirFS(dir)))
			w.wantSpans("[0-8]")
			w.wantRestored("3", "fsimage_0000000000000000000", "image 0", 1, ".12")
			w.wantRestored("8", "fsimage_0000000000000000006", "image 6", 7, ".5")
			w.setCluster(6, ".12 .34 .56 .7+").wantSave("ok")
			w.wantSpans("[0-11]")
		})
	}
}

// wantRestored restores the backup up to a txid, and checks the fsimage and the segment that starts at txid first.
func (w *fixture) wantRestored(to, imageName, image string, first storage.TxID, operations string) {
	w.Helper()
	plan := errtest.Value(w.plan(to))(w)
	nodetest.Must(w, plan.Write(w.Context(), noProgress))
	read := func(name string) []byte {
		return errtest.Value(os.ReadFile(filepath.Join(plan.Dir, "current", name)))(w)
	}
	if got := read(imageName); string(got) != image {
		w.Errorf("%s has %q", imageName, got)
	}
	name := storage.FinalizedName(first, first+storage.TxID(len(operations))-1)
	if got := read(name); !bytes.Equal(got, backuptest.EncodeSegment(first, operations)) {
		w.Errorf("%s has %x", name, got)
	}
}

func (w *fixture) wantSpans(want string) {
	w.Helper()
	if c, err := w.Verify(w.Context(), "ns1", noProgress); err != nil || fmt.Sprint(c.Spans) != want {
		w.Errorf("restorable: %v, want %s; problems %q, %v", c.Spans, want, c.Problems, err)
	}
}
