package storage_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

// TestCheckSmallFiles_ReadsOnlyAfterAChange: files that were in order are not read again until one changes, even if it keeps its inode,
// size and time of modification. A fault is then reported each time.
func TestCheckSmallFiles_ReadsOnlyAfterAChange(t *testing.T) {
	o, opened, ahead := osOptions(filepath.Join(t.TempDir(), "ns1")), 0, -time.Hour
	o.Now = func() time.Time { return time.Now().Add(ahead) }
	o.FS = vfs.Inject(o.FS, func(op vfs.Op) error {
		if op.Kind == "open" {
			opened++
		}
		return nil
	})
	d, err := storage.Open(o)
	must(t, err)
	defer d.Close()
	must(t, d.Format(fixtureInfo, true))
	must(t, d.SetPromisedEpoch(3))
	must(t, d.SetWriterEpoch(3))
	check := func(reads bool, fault string) {
		t.Helper()
		opened = 0
		if err := d.CheckSmallFiles(); opened > 0 != reads || (err == nil) != (fault == "") || err != nil && !strings.Contains(err.Error(), fault) {
			t.Errorf("%d files were opened: %v", opened, err)
		}
	}
	check(true, "")
	check(true, "") // they are too young
	ahead = time.Hour
	check(true, "")
	check(false, "")

	time.Sleep(20 * time.Millisecond) // a tick of the kernel's clock
	name := filepath.Join(d.CurrentDir(), "last-promised-epoch")
	before, err := os.Stat(name)
	must(t, err)
	must(t, os.WriteFile(name, []byte("4\n"), 0o600))
	must(t, os.Chtimes(name, before.ModTime(), before.ModTime()))
	check(true, "has 4")
	check(true, "has 4")
}
