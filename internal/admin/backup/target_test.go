package backup

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/hdfstest"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// TestReadErrorIsNotCorruption: no command reports an intact backup as corrupt, whichever read fails, once or
// permanently.
func TestReadErrorIsNotCorruption(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1. .2. .3+")
	w.wantSave("ok")
	for name, command := range map[string]func() ([]string, error){
		"verify": func() ([]string, error) { c, err := w.Verify(t.Context(), "ns1", noProgress); return c.Problems, err },
		"list":   func() ([]string, error) { l, err := w.List(t.Context(), "ns1"); return l.Problems, err },
		"backup": func() ([]string, error) {
			if got := w.save(); strings.Contains(got, "corrupt") {
				return nil, errors.New(got)
			}
			return append(w.saved.Notes, w.saved.Problems...), nil
		},
	} {
		for _, lasting := range []bool{false, true} {
			for at, reads := 1, 1; at <= reads+1; at++ {
				reads = 0
				fails := func() bool { reads++; return reads == at || lasting && reads > at }
				w.Target = memTarget(backuptest.FailingFS{FS: w.mem, Fails: fails})
				if problems, err := command(); len(problems) > 0 || filestore.IsDamage(err) {
					t.Errorf("%s, read %d: %q, %v", name, at, problems, err)
				}
			}
		}
	}
}

type writeOnlyFS struct{ vfs.FS }

func (f writeOnlyFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag == os.O_RDONLY && strings.HasSuffix(name, ".zst") {
		return nil, syscall.EIO
	}
	return f.FS.OpenFile(name, flag, perm)
}

// TestFirstEntryIsReadBack: a backup to a write-only target fails, whether it starts with a segment or an image, and
// fails again on a second run.
func TestFirstEntryIsReadBack(t *testing.T) {
	for _, log := range []string{".1. .2+", ".1+"} {
		w := newFixture(t).setCluster(0, log)
		w.Target = memTarget(writeOnlyFS{w.mem})
		for range 2 {
			if got := w.save(); !strings.HasPrefix(got, "failed") || !strings.Contains(got, "cannot be read back") {
				t.Errorf("%s: %s", log, got)
			}
		}
	}
}

// TestJournalDirSuggestsParent: if the target is a journal's directory within a backup, the error names the parent
// directory, as a URL if it is in HDFS. Other directories get no such advice.
func TestJournalDirSuggestsParent(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1. .2+")
	w.wantSave("ok")
	nodetest.Must(t, w.store.MkdirAll("/unrelated/0000000001"))
	hdfs := "hdfs://" + hdfstest.NameNode(t, nil)
	conf := hadoopconf.Options{ConfDir: nodetest.ConfDir(t, map[string]string{"fs.viewfs.mounttable.all.link./a": hdfs + "/saved"})}
	const advice = "specify the parent directory, "
	for _, c := range []struct{ name, journal, want string }{
		{"/saved/ns1", "", advice + "/saved"},
		{"/saved/ns1/", "ns1", advice + "/saved"},
		{hdfs + "/saved/ns1/", "", advice + hdfs + "/saved"},
		{hdfs + "/saved/ns1", "ns1", advice + hdfs + "/saved"},
		{"viewfs://all/a/ns1", "", advice + hdfs + "/saved"},
		{"/saved", "ns2", "has no backup of the journal ns2"},
		{"/saved/ns1/0000000001", "", "has no backup"},
		{"/unrelated", "", "has no backup"},
	} {
		target, err := Open(t.Context(), c.name, conf)
		nodetest.Must(t, err)
		// The fake NameNode cannot list directories, so every target reads the fixture's files.
		nodetest.Must(t, target.Close())
		target.store = w.store
		if _, err := target.Journals(strings.Fields(c.journal)); err == nil || !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%s, journal %q: %v; want %q", c.name, c.journal, err, c.want)
		}
	}
}
