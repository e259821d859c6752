package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// TestNewBackupRefusedInStorageDir: a new backup is refused inside the directory of a journal or a NameNode, even
// through a symbolic link. An existing backup there can be continued.
func TestNewBackupRefusedInStorageDir(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"jn/ns1/current/VERSION": "storageType=JOURNAL_NODE", "nn/current/VERSION": "storageType=NAME_NODE",
		"damaged/current/VERSION": "\x00", "damaged/current/seen_txid": "", "moved/VERSION": "storageType=NAME_NODE",
		"dn/current/VERSION": "storageType=DATA_NODE", "dn/in_use.lock": "", "linked/other": "", "edits/other": ""} {
		nodetest.Must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		nodetest.WriteFile(t, name, text)
	}
	nodetest.Must(t, os.Symlink("nn/current", "link"))
	nodetest.Must(t, os.Symlink("../jn/ns1", "linked/ns1"))
	w := newFixture(t).setCluster(0, ".1.")
	w.Admin.Settings.EditsDir, _ = filepath.Abs("edits")
	open := func(name string) {
		var err error
		w.Target, err = Open(t.Context(), name, hadoopconf.Options{})
		nodetest.Must(t, err)
	}
	for _, name := range []string{"jn", "jn/ns1", "jn/ns1/current/new/deep", "nn", "link/new", "linked", "damaged", "moved", "edits"} {
		open(name)
		if got := w.save(); !strings.HasPrefix(got, "refused") || !strings.Contains(got, "is the directory of") || containsBackup(name) {
			t.Errorf("%s: %s", name, got)
		}
	}
	for _, name := range []string{".", "jn/saved", "edits/saved", "dn/saved"} {
		open(name)
		w.wantSave("ok")
	}
	nodetest.Must(t, os.Rename("jn/saved", "nn/saved"))
	open("nn/saved")
	w.setCluster(0, ".1. .2.").wantSave("ok")
	w.Admin.Journals[0].ID = "second"
	if err := w.checkNewBackup(w.source()); err != nil {
		t.Error(err)
	}
}

// TestTargetInOwnNamespace: a new backup there is refused, whether the URL names a NameNode or something else, such as a router. An
// existing one is continued, but is not safe.
func TestTargetInOwnNamespace(t *testing.T) {
	for name, inside := range map[string]func(*fixture){
		"by address": func(w *fixture) {
			all, err := configuredNameNodes(t.Context(), w.Admin, w.Admin.Journals[0])
			nodetest.Must(t, err)
			w.nameNodes = []string{all[0].rpcAddress}
		},
		"by block pool": func(w *fixture) { w.blockPool = func() string { return "BP-1" } },
	} {
		w := newFixture(t).setCluster(0, ".1.")
		inside(w)
		w.wantSave("refused: the target is in the namespace")
		if left, _ := w.store.List(w.root); len(left) > 0 {
			t.Errorf("%s: %v is left", name, left)
		}
		w.nameNodes, w.blockPool = nil, func() string { return "BP-2" }
		w.wantSave("ok")
		inside(w)
		if w.setCluster(0, ".1. .2.").wantSave("the backup is not safe"); w.saved.Last != 6 || !w.saved.Unsafe {
			t.Errorf("%s: %+v", name, w.saved)
		}
	}
}
