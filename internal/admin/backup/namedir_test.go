package backup

import (
	"crypto/md5"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

// TestFirstSaveCopiesOlderImages: a first backup saves the older images in a NameNode's directory if they are intact,
// share the cluster's history, and connect to the JournalNodes' segments.
func TestFirstSaveCopiesOlderImages(t *testing.T) {
	write := func(name, text string) { nodetest.WriteFile(t, name, text) }
	image := func(dir string, txid int) string { return fmt.Sprintf("%s/fsimage_%019d", dir, txid) }
	remove := func(name string) { nodetest.Must(t, os.Remove(name)) }
	const version = "storageType=NAME_NODE\nnamespaceID=4711\ncTime=0\nlayoutVersion=-66\nclusterID=CID-test\nblockpoolID=BP-1\n"
	second := "/" + txids(4, 6).Segment().Name
	for name, tt := range map[string]struct {
		change      func(w *fixture, dir string)
		want, spans string
	}{
		"named": {func(*fixture, string) {}, "ok", "[0-12]"},
		"configured": {func(w *fixture, dir string) {
			w.nameDirs = nil
			nn := func(key string) string { text, _, _ := w.Admin.Conf.Trimmed(key); return text }
			w.Admin = backuptest.OpenAdmin(w.T, "dfs.namenode.rpc-address", nn("dfs.namenode.rpc-address"),
				"dfs.namenode.http-address", nn("dfs.namenode.http-address.ns1.a"), "dfs.namenode.name.dir", "/none, file://"+filepath.Dir(dir))
			w.Admin.Settings.Security.Kerberos = true
		}, "ok", "[0-12]"},
		"not listed": {func(w *fixture, _ string) {
			for i := range w.Nodes {
				w.Nodes[i].Unlisted = true
			}
		}, "ok", "[0-12]"},
		"missing":        {func(w *fixture, dir string) { w.nameDirs[0] += "/none" }, "older fsimages are not backed up", "[9-12]"},
		"upgraded since": {func(_ *fixture, dir string) { write(dir+"/VERSION", version+"cTime=1\n") }, "older fsimages", "[9-12]"},
		"a damaged image": {func(_ *fixture, dir string) { write(image(dir, 0), "x") },
			"cannot save fsimage_0000000000000000000", "[3-12]"},
		"a damaged segment": {func(_ *fixture, dir string) { write(dir+second, "x") }, "the fsimage at txid 3 is skipped", "[9-12]"},
		"a segment without its last batch": {func(_ *fixture, dir string) {
			remove(dir + second)
			write(dir+"/"+txids(4, 5).Segment().Name, string(backuptest.EncodeSegment(4, ".2")))
		}, "the fsimage at txid 3 is skipped", "[9-12]"},
		"proved by a segment": {func(_ *fixture, dir string) { remove(image(dir, 9)) }, "ok", "[0-12]"},
		"another history": {func(_ *fixture, dir string) {
			remove(image(dir, 9))
			write(image(dir, 6), "other")
			write(image(dir, 6)+".md5", fmt.Sprintf("%x *fsimage\n", md5.Sum([]byte("other"))))
			write(dir+"/"+txids(7, 9).Segment().Name, string(backuptest.EncodeSegment(7, ".8.")))
		}, "older fsimages are not backed up", "[9-12]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t).setCluster(9, "___ ___ .3. .4.")
			w.nameDirs = []string{t.TempDir()}
			dir := w.nameDirs[0] + "/current"
			nodetest.Must(t, os.Mkdir(dir, 0o700))
			write(dir+"/VERSION", version)
			for txid, word := range map[int]string{0: ".1.", 3: ".2.", 6: ".3.", 9: ""} {
				if text := fmt.Sprint("image ", txid); txid != 6 {
					write(image(dir, txid), text)
					write(image(dir, txid)+".md5", fmt.Sprintf("%x *fsimage\n", md5.Sum([]byte(text))))
				}
				if r := txids(storage.TxID(txid+1), storage.TxID(txid+3)); word != "" {
					write(dir+"/"+r.Segment().Name, string(backuptest.EncodeSegment(r.First, word)))
				}
			}
			tt.change(w, dir)
			w.wantSave(tt.want)
			w.wantSpans(tt.spans)
			if w.wantSave("ok"); w.saved.Images > 0 || *w.saved.Image != 9 {
				t.Errorf("the second backup: %+v", w.saved)
			}
		})
	}
}
