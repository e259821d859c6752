package backup

import (
	"path"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestSaveRepairsNeededFiles: a backup succeeds only if the files needed to restore the latest transaction are present.
// It replaces missing or truncated files where it can.
func TestSaveRepairsNeededFiles(t *testing.T) {
	const (
		first   = "0000000001/edits_0000000000000000001-0000000000000000003.zst"
		second  = "0000000002/edits_0000000000000000004-0000000000000000006.zst"
		image   = "0000000003/fsimage_0000000000000000003.zst"
		third   = "0000000004/edits_0000000000000000007-0000000000000000009.zst"
		tail    = "tail/0000000000000000011/edits_0000000000000000010-0000000000000000011.zst"
		log     = ".1. .2. .3. .4+"
		damaged = "txid 11 cannot be restored"
	)
	for name, tt := range map[string]struct {
		file      string
		image     int64
		log, want string
	}{
		"not needed":                       {first, 3, log, "ok"},
		"the fsimage":                      {image, 3, log, "ok"},
		"the fsimage, and the next is far": {image, 11, log, damaged},
		"a segment":                        {third, 3, log, "ok"},
		"a segment before the image's":     {second, 3, log, "ok"},
		"a purged segment":                 {second, 3, "___ ___ .3. .4+", damaged},
		"the same, with a later image":     {second, 6, "___ ___ .3. .4+", "ok"},
		"the tail":                         {tail, 3, log, "ok"},
		"the tail's entry":                 {path.Dir(tail) + "/entry.json", 3, log, "ok"},
		"the same, and the nodes' is cut":  {path.Dir(tail) + "/entry.json", 3, ".1. .2. .3. .+", "the saved in-progress segment up to txid 11 is corrupt"},
		"the image's entry":                {path.Dir(image) + "/entry.json", 3, log, damaged},
		"the same, with a later one":       {path.Dir(image) + "/entry.json", 6, log, "ok"},
	} {
		for how, cut := range map[string]bool{"gone": false, "cut": true} {
			t.Run(name+" is "+how, func(t *testing.T) {
				w := newFixture(t)
				w.setCluster(3, ".1. .2.").wantSave("ok")
				w.setCluster(3, log).wantSave("ok")
				file := "/saved/ns1/" + tt.file
				_, err := w.store.Size(file)
				nodetest.Must(t, err)
				if nodetest.Must(t, w.store.RemoveAll(file)); cut {
					nodetest.Must(t, writeText(w.store, "/", file, "x"))
				}
				w.setCluster(tt.image, tt.log)
				for range 2 {
					w.wantSave(tt.want)
				}
				if p, err := w.plan("latest"); (err == nil && p.TxID == 11) != (tt.want == "ok") || w.saved.UpTo.IsZero() == (tt.want == "ok") {
					t.Errorf("restore: %v; saved up to %v", err, w.saved.UpTo)
				}
			})
		}
	}
}
