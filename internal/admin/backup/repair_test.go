package backup

import (
	"io"
	"path"
	"testing"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

// TestSaveRepairsNeededFiles: a backup succeeds only if the files needed to restore the latest transaction are intact.
// It replaces missing, truncated or changed files where it can.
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
		"the image's entry":                {path.Dir(image) + "/entry.json", 3, log, "ok"},
		"the same, after a purge":          {path.Dir(image) + "/entry.json", 3, "___ ___ ___ .4+", damaged},
		"the newest entry":                 {path.Dir(third) + "/entry.json", 3, log, "ok"},
		"the newest entry, after a purge":  {path.Dir(third) + "/entry.json", 3, "___ ___ ___ .4+", "failed: cannot read the backup's newest"},
	} {
		for _, how := range []string{"gone", "cut", "changed"} {
			t.Run(name+" is "+how, func(t *testing.T) {
				w := newFixture(t)
				w.setCluster(3, ".1. .2.").wantSave("ok")
				w.setCluster(3, log).wantSave("ok")
				file := "/saved/ns1/" + tt.file
				w.damage(file, how)
				w.setCluster(tt.image, tt.log)
				for range 2 {
					w.wantSave(tt.want)
				}
				if _, err := w.readToRestore(11); (err == nil) != (tt.want == "ok") || w.saved.UpTo.IsZero() == (tt.want == "ok") {
					t.Errorf("restore: %v; saved up to %v", err, w.saved.UpTo)
				}
				if w.saved.Unsafe == (tt.want == "ok") {
					t.Errorf("unsafe: %t", w.saved.Unsafe)
				}
			})
		}
	}
}

// TestSaveRepairsOnlyWithSameContent: a damaged file is not replaced by one that has the same txids and length, but other content.
func TestSaveRepairsOnlyWithSameContent(t *testing.T) {
	for file, change := range map[string]func(*fixture){
		"0000000002/edits_0000000000000000004-0000000000000000006.zst": func(w *fixture) { w.setCluster(3, ".1. .9. .3. .4+") },
		"0000000003/fsimage_0000000000000000003.zst":                   func(w *fixture) { w.NameNodes[0].Image, w.NameNodes[1].Image = "other 3", "other 3" },
	} {
		t.Run(path.Base(file), func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(3, ".1. .2.").wantSave("ok")
			w.setCluster(3, ".1. .2. .3. .4+").wantSave("ok")
			w.damage("/saved/ns1/"+file, "gone")
			change(w)
			outcome := w.save()
			if _, err := w.store.Size("/saved/ns1/" + file); err == nil {
				t.Errorf("the file is back after: %s", outcome)
			}
		})
	}
}

// TestFileLooksIntact: a file is read only if it has neither the recorded size nor the size with which it was last verified.
func TestFileLooksIntact(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1.")
	w.wantSave("ok")
	reads := 0
	w.store = watchedStore{w.store, func(string) error { reads++; return nil }}
	s := &saver{Session: new(Session), live: new(LiveCluster), chain: mustOpenChain(t, w.Target)}
	e := errtest.Value(s.chain.readEntry(1))(t)
	want := func(recordedSize int64, intact bool, wantReads int) {
		t.Helper()
		e.CompressedSize, reads = recordedSize, 0
		if got, err := s.fileLooksIntact(t.Context(), e); got != intact || err != nil || reads != wantReads {
			t.Errorf("intact %t after %d reads: %v", got, reads, err)
		}
	}
	size := e.CompressedSize
	want(size, true, 0)
	want(0, true, 0) // Earlier versions recorded none.
	want(size+1, true, 1)
	want(size+1, true, 0)
	w.damage(s.dataFilePath(e), "cut")
	want(size, false, 1)
	w.damage(s.dataFilePath(e), "gone")
	nodetest.Must(t, filestore.WriteText(w.store, "/", s.dataFilePath(e), ""))
	want(0, false, 1)

	s.damaged = []*Entry{{Origin: new(Origin), CompressedSize: 5}}
	if repaired, err := s.repairImage(&Entry{CompressedSize: 6}, "/download"); repaired || err != nil {
		t.Errorf("an image was replaced by one of another size: %v", err)
	}
}

// TestOneRoundRepairsAllNeededFiles: that includes an image and a segment together, but not a segment that ends at the image.
func TestOneRoundRepairsAllNeededFiles(t *testing.T) {
	w := newFixture(t).setCluster(6, ".1. .2.")
	w.wantSave("ok")
	for _, how := range []string{"changed", "gone"} {
		w.damage(entryPath(2, txids(4, 6).Segment().Name+".zst"), how)
		if w.wantSave("ok"); len(w.saved.Notes) > 0 {
			t.Errorf("%s: %q", how, w.saved.Notes)
		}
	}

	w = newFixture(t).setCluster(0, ".1.")
	w.wantSave("ok")
	w.damage(entryPath(1, txids(1, 3).Segment().Name+".zst"), "gone")
	w.damage(imagePath(2, 0), "gone")
	w.runContinuously(func(string) error { return nil })
	w.round("ok")
	w.wantHealthy("[0-3]")
}

// damage removes a file of the backup, cuts it short, or changes one of its bytes.
func (w *fixture) damage(file, how string) {
	w.Helper()
	var content []byte
	nodetest.Must(w.T, w.store.Read(file, func(r io.Reader) (err error) {
		content, err = io.ReadAll(r)
		return err
	}))
	nodetest.Must(w.T, w.store.RemoveAll(file))
	switch how {
	case "gone":
		return
	case "cut":
		content = content[:1]
	default:
		content[len(content)*2/3] ^= 1
	}
	nodetest.Must(w.T, filestore.WriteText(w.store, "/", file, string(content)))
}
