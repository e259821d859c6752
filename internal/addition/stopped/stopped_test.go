package stopped_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"gojn/internal/addition/dirtest"
	"gojn/internal/addition/fetch"
	"gojn/internal/addition/stopped"
	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/vfs"
)

// TestPromiseKeepsTheMarkOfARepair: a node that is started between the steps of a repair leaves the note that the repair has taken its vote.
func TestPromiseKeepsTheMarkOfARepair(t *testing.T) {
	mem := st.Formatted(t).Remove("current/last-promised-epoch").Settled()
	r, err := stopped.Lock(mem, st.RootDir, "a test", time.Time{})
	st.Must(t, err)
	st.Must(t, errors.Join(r.Wipe(true, 3), r.Close()))
	d := dirtest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.SetPromisedEpoch(2), d.Close()))
	if c, err := storage.ViewOf(mem, st.RootDir).Contents(); err != nil || !c.Withheld || !c.Forgot || c.ForgotAt != 3 {
		t.Errorf("%+v, %v", c, err)
	}
}

// TestJournalWithANameNodesVersion: a journal into which a NameNode's VERSION was copied is damaged, and can be locked for a repair.
func TestJournalWithANameNodesVersion(t *testing.T) {
	disk := st.NewDisk(t).Served("3.4.2").Put("current/VERSION", "storageType=NAME_NODE\n")
	r, err := stopped.Lock(disk.Mem, st.RootDir, "1@host", st.FixedNow())
	st.Must(t, err)
	st.Must(t, r.Close())
}

// TestOthersDirectoryIsNotRepaired: the directory of a NameNode or a DataNode is not locked for a repair, and no addition changes it.
func TestOthersDirectoryIsNotRepaired(t *testing.T) {
	dirtest.Rig.LeavesOthersAlone(t, func(fsys vfs.FS) error {
		_, err := stopped.Lock(fsys, st.RootDir, "1@host", st.FixedNow())
		return err
	})
}

// TestNodeStartsDuringInstall: a repair replaces no segment if its lock was removed, or the file was changed, while it wrote the copy.
func TestNodeStartsDuringInstall(t *testing.T) {
	segment := storage.Range{First: 4, Last: 6}.Segment()
	path := st.RootDir + "/current/" + segment.Name
	for name, want := range map[string]error{st.RootDir + "/in_use.lock": storage.ErrLostLock, path: fetch.ErrSyncSkipped} {
		mem := st.Formatted(t).Settled()
		r, err := stopped.Lock(mem, st.RootDir, "a test", st.FixedNow())
		st.Must(t, err)
		err = r.Install(segment, func(w io.Writer) error {
			_, err := w.Write([]byte("copy"))
			return errors.Join(err, mem.Remove(name))
		})
		if info, statErr := mem.Stat(path); !errors.Is(err, want) || statErr == nil && info.Size() == int64(len("copy")) {
			t.Errorf("without %s: %v, want %v and no copy", name, err, want)
		}
		st.Must(t, r.Close())
	}
}

// TestInstallDuringAnUpgrade: the segment's second name in previous/ gets the copy too, and a segment that was missing gets none there.
func TestInstallDuringAnUpgrade(t *testing.T) {
	mem := st.Formatted(t).Settled()
	d := dirtest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo), d.Close()))
	r, err := stopped.Lock(mem, st.RootDir, "a test", st.FixedNow())
	st.Must(t, err)
	segment := storage.Range{First: 4, Last: 6}.Segment()
	installs := func(text, inPrevious string) {
		t.Helper()
		st.Must(t, r.Install(segment, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		}))
		for dir, want := range map[string]string{"/current/": text, "/previous/": inPrevious} {
			if got := st.ReadFrom(t, mem, st.RootDir+dir+segment.Name); got != want {
				t.Errorf("%s has %q, want %q", dir, got, want)
			}
		}
	}
	installs("first", "first")
	st.Must(t, r.RemoveSegment(segment))
	installs("second", "first")
	st.Must(t, r.Close())
}
