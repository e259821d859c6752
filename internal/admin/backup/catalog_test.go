package backup

import (
	"os"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/smallfile"
)

// twoImages returns a fixture whose backup contains segment 1-3, image 0, segments 4-6 and 7-9, and image 7.
func twoImages(t *testing.T) *fixture {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(7, ".1. .2. .3.").wantSave("ok")
	return w
}

func TestVerifyFindsEachChangedByte(t *testing.T) {
	w := twoImages(t)
	for _, name := range []string{entryFile, txids(4, 6).Segment().Name + ".zst"} {
		name = "/saved/ns1/0000000003/" + name
		data, err := smallfile.Read(w.mem, name)
		nodetest.Must(t, err)
		for at := range len(data) - 1 { // skip the final newline of entry.json
			disk := w.mem.CrashClone(nil)
			f, err := disk.OpenFile(name, os.O_WRONLY, 0)
			nodetest.Must(t, err)
			_, err = f.WriteAt([]byte{^data[at]}, int64(at))
			nodetest.Must(t, err)
			w.Target = memTarget(disk)
			w.wantSpans("[0-3 7-9]")
		}
	}
}

func TestVerifyFindsReplacedEntries(t *testing.T) {
	other := newFixture(t)
	other.setCluster(0, ".1.").wantSave("ok")
	other.setCluster(0, ".1. .8.").wantSave("ok")
	const dir = "/saved/ns1/0000000003/"
	content := txids(4, 6).Segment().Name + ".zst"
	for want, names := range map[string][]string{
		"its hash does not match": {content}, "the hash chain is broken": {content, entryFile}, "entries 3-3 are missing": nil,
	} {
		w := twoImages(t)
		for _, name := range names {
			data, err := smallfile.Read(other.mem, dir+name)
			nodetest.Must(t, err)
			nodetest.Must(t, smallfile.ReplaceUnsynced(w.mem, dir+name, data))
		}
		if names == nil {
			nodetest.Must(t, w.store.RemoveAll(dir))
		}
		w.wantSpans("[0-3 7-9]")
		if got := strings.Join(verify(t, w.Target).Problems, "; "); !strings.Contains(got, want) {
			t.Errorf("problems: %s\nwant %s", got, want)
		}
	}
}
