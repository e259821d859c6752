package inspect_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestCheckSmallFiles_ReadsOnlyAfterAChange: files that passed the check are reread only after a change, which is
// detected even if the inode, size, and modification time stay the same. A problem is then reported on every call.
func TestCheckSmallFiles_ReadsOnlyAfterAChange(t *testing.T) {
	o, opened, ahead := st.OsOptions(filepath.Join(t.TempDir(), "ns1")), 0, -time.Hour
	o.Now = func() time.Time { return time.Now().Add(ahead) }
	o.FS = memfs.Inject(o.FS, func(op memfs.Op) error {
		if op.Kind == "open" {
			opened++
		}
		return nil
	})
	d, err := jnserver.OpenDir(o, fulldisk.ReserveSize{}, nil)
	st.Must(t, err)
	defer d.Close()
	st.Must(t, d.Format(st.FixtureInfo, true))
	st.Must(t, d.SetPromisedEpoch(3))
	st.Must(t, d.SetWriterEpoch(3))
	check := func(reads bool, fault string) {
		t.Helper()
		opened = 0
		if err := d.Disk.CheckSmallFiles(); opened > 0 != reads || (err == nil) != (fault == "") || err != nil && !strings.Contains(err.Error(), fault) {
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
	st.Must(t, err)
	st.Must(t, os.WriteFile(name, []byte("4\n"), 0o600))
	st.Must(t, os.Chtimes(name, before.ModTime(), before.ModTime()))
	check(true, "contains epoch 4")
	check(true, "contains epoch 4")
}

// TestDamagedRecordIsFound: CheckSmallFiles detects a corrupt recovery record of the newest segment before a recovery
// needs it.
func TestDamagedRecordIsFound(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	st.Write(t, d.Dir, 901, 902)
	st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 901, End: 902, InProgress: true}))
	st.Must(t, d.Disk.CheckSmallFiles())
	st.WriteTo(t, mem, st.CurrentDir+"/paxos/"+storage.PaxosName(901), []byte("?"))
	if err := d.Disk.CheckSmallFiles(); err == nil || !strings.Contains(err.Error(), "cannot be read") {
		t.Error(err)
	}
}
