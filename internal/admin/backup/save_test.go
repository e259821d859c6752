package backup

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

func TestSave(t *testing.T) {
	damage := func(w *fixture, nodes int) {
		for _, n := range w.Nodes[:nodes] {
			n.Segments[txids(4, 6)][30]++
		}
	}
	for name, tt := range map[string]struct {
		change      func(*fixture)
		want, spans string
	}{
		"plain":                {func(*fixture) {}, "ok", "[0-9]"},
		"two copies damaged":   {func(w *fixture) { damage(w, 2) }, "ok", "[0-9]"},
		"all damaged":          {func(w *fixture) { damage(w, 3) }, "failed: segment 4-6: no node has", "[0-3]"},
		"damaged before image": {func(w *fixture) { damage(w.setCluster(6, ".1. .2. .3."), 3) }, "gap: txids 4-6", "[0-3 6-9]"},
		"not committed": {func(w *fixture) { w.Nodes[0].Segments[txids(10, 11)] = backuptest.EncodeSegment(10, "..") },
			"ok", "[0-9]"},
		"nodes contradict": {func(w *fixture) { w.Nodes[0].Segments[txids(5, 6)] = backuptest.EncodeSegment(5, "..") },
			"failed: the JournalNodes have conflicting", "[0-3]"},
		"purged":              {func(w *fixture) { w.setCluster(7, "______ .3.") }, "gap: txids 4-6", "[0-3 7-9]"},
		"purged, image ahead": {func(w *fixture) { w.setCluster(10, "______ .3.") }, "gap: txids 4-6", "[0-3]"},
		"one node left":       {func(w *fixture) { w.Nodes[0].Down, w.Nodes[1].Down = true, true }, "only 1 of 3", "[0-9]"},
		"one left, with a gap": {func(w *fixture) { w.setCluster(6, ".1. ___ .3.").Nodes[0].Down, w.Nodes[1].Down = true, true },
			"failed: cannot continue", "[0-3]"},
		"no NameNode":       {func(w *fixture) { clear(w.NameNodes[:]) }, "no NameNode can be queried", "[0-9]"},
		"one image damaged": {func(w *fixture) { w.setCluster(6, ".1. .2.").NameNodes[0].Damaged = true }, "ok", "[0-6]"},
		"only image damaged": {func(w *fixture) { w.NameNodes[1].TxID, w.NameNodes[1].Damaged = 6, true },
			"failed: cannot save fsimage", "[0-9]"},
		"formatted again": {func(w *fixture) { w.NameNodes[0].BlockPoolID = "BP-2" },
			"refused: NameNode a has a different namespace", "[0-3]"},
		"upgraded": {func(w *fixture) { w.NameNodes[1].TxID, w.NameNodes[1].CTime = 3, 1 },
			"refused: NameNode b has cTime 1", "[0-3]"},
		"one foreign node": {func(w *fixture) {
			w.Nodes[0].Foreign, w.Nodes[0].Segments[txids(1, 3)] = true, backuptest.EncodeSegment(1, "xxx")
		}, "ok", "[0-9]"},
		"foreign nodes": {func(w *fixture) { w.Nodes[0].Foreign, w.Nodes[1].Foreign = true, true },
			"refused: the JournalNodes have a different", "[0-3]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(0, ".1.").wantSave("ok")
			tt.change(w.setCluster(0, ".1. .2. .3."))
			w.wantSave(tt.want)
			w.wantSpans(tt.spans)
		})
	}
}

func TestFirstSave(t *testing.T) {
	w := newFixture(t)
	w.wantSave("failed: no NameNode can be queried")
	w.setCluster(0, "").wantSave("no finalized segment")
	w.setCluster(7, "___ .1.").wantSave("txids 4-6 cannot be restored, because the backup has no fsimage")
	w.setCluster(7, "___ .1. ...").wantSave("ok")
	w.wantSpans("[7-9]")
}

// TestFirstSaveWithoutARoll: a journal with only an in-progress segment, as on a new or restored cluster, can be backed
// up. Later backups continue from there, and refuse a diverged cluster.
func TestFirstSaveWithoutARoll(t *testing.T) {
	for _, image := range []int64{0, 3} {
		for _, how := range []string{"once", "running", "unlisted"} {
			t.Run(fmt.Sprint(image, how), func(t *testing.T) {
				w := newFixture(t)
				if how == "running" {
					w.shareSession()
				}
				for i := range w.Nodes {
					w.Nodes[i].Unlisted = how == "unlisted"
				}
				step := func(log, want string, last int64, images int) {
					t.Helper()
					w.setCluster(image, strings.Repeat("_", int(image))+" "+log).wantSave(want)
					w.wantSpans(fmt.Sprintf("[%d-%d]", image, image+last))
					if c := verify(t, w.Target); len(c.Problems) > 0 || w.saved.Images != images || w.saved.UpTo.IsZero() == (want == "ok") {
						t.Errorf("%s: %+v, %q", log, w.saved, c.Problems)
					}
				}
				step(".+", "ok", 1, 1)
				step(".+", "ok", 1, 0)
				step(".12+", "ok", 3, 0)
				w.wantRestorable(storage.TxID(image + 2))
				step(".12. .+", "ok", 5, 0)
				step(".12. .3+", "ok", 6, 0)
				step(".45. .67+", "refused: ", 6, 0)
			})
		}
	}
}

func TestAfterAFirstSaveWithoutARoll(t *testing.T) {
	for name, tt := range map[string]struct {
		change      func(*fixture)
		want, spans string
	}{
		"another open segment": {func(w *fixture) { w.setCluster(0, ".23+") },
			"refused: the in-progress segment on the JournalNodes differs", "[0-2]"},
		"another segment": {func(w *fixture) { w.setCluster(0, ".2. .+") },
			"refused: segment 1-3 on the JournalNodes differs", "[0-2]"},
		"a checkpoint": {func(w *fixture) { w.setCluster(3, ".1. .+") }, "ok", "[0-4]"},
		"purged":       {func(w *fixture) { w.setCluster(4, "____ .2. .+") }, "gap: txids 3-4", "[0-2 4-8]"},
		"the fsimage is gone": {func(w *fixture) {
			nodetest.Must(w.T, w.store.RemoveAll("/saved/ns1/0000000001/fsimage_0000000000000000000.zst"))
			w.wantSave("ok")
			w.setCluster(0, ".12+")
		}, "ok", "[0-3]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(0, ".1+").wantSave("ok")
			tt.change(w)
			w.wantSave(tt.want)
			w.wantSpans(tt.spans)
		})
	}
}

func TestFirstImageIsSlow(t *testing.T) {
	for _, later := range []string{".12+", ".1."} {
		w := newFixture(t)
		w.shareSession()
		w.session.OpenTarget = func(context.Context) (*Target, error) { return w.Target, nil }
		sent := make(chan struct{})
		w.OnRequest.Store(new(func(r *http.Request) {
			if strings.HasSuffix(r.FormValue("storageInfo"), "CID-test") && r.URL.Path == "/imagetransfer" {
				<-sent
			}
		}))
		w.setCluster(0, ".1+").wantSave("nothing can be restored until")
		close(sent)
		w.session.ImageWait = time.Hour
		w.setCluster(0, later).wantSave("ok")
		w.wantSpans("[0-3]")
	}
}
