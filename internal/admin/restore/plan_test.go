package restore

import (
	"context"
	"crypto/md5"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/admin/backup"
	"gojn/internal/base/compat"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage/smallfile"
	"gojn/storage/vfs/memfs"
)

func TestWriteIsAtomic(t *testing.T) {
	p, err := twoImages(t).plan("8")
	nodetest.Must(t, err)
	p.script.now = time.Unix(1<<32, 0)
	counters, _ := counter(1<<52).segment(nodetest.LayoutVersion, 9)
	const image = "fsimage_0000000000000000007"
	want := map[string]string{
		"VERSION":                   "storageType=NAME_NODE\nnamespaceID=4711\ncTime=0\nlayoutVersion=-66\nclusterID=CID-test\nblockpoolID=BP-1\n",
		"seen_txid":                 "13\n",
		txids(9, 13).Segment().Name: string(counters),
		image:                       "image 7",
		image + ".md5":              fmt.Sprintf("%x *%s\n", md5.Sum([]byte("image 7")), image),
		txids(8, 8).Segment().Name:  string(backuptest.EncodeSegment(8, "3")),
	}
	wantWhole := func(disk *memfs.Mem) {
		got := make(map[string]string)
		files, _ := disk.ReadDir(p.Dir + "/current")
		for _, f := range files {
			data, _ := smallfile.Read(disk, p.Dir+"/current/"+f.Name())
			got[f.Name()] = string(data)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatal(diff)
		}
	}
	mem := memfs.New()
	nodetest.Must(t, p.writeDirectory(t.Context(), memfs.Inject(mem, func(memfs.Op) error {
		if _, err := mem.Stat(p.Dir); err == nil {
			wantWhole(mem)
		}
		return nil
	}), noProgress))
	wantWhole(mem.CrashClone(nil))
}

func TestFailedWriteLeavesNoFiles(t *testing.T) {
	p, err := twoImages(t).plan("5")
	nodetest.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err = p.Write(ctx, func(done, _ int) {
		if done == 2 {
			cancel()
		}
	})
	if left, _ := os.ReadDir(path.Dir(p.Dir)); err == nil || len(left) > 0 {
		t.Errorf("interrupted: %v, %v", err, left)
	}
	nodetest.Must(t, os.MkdirAll(p.Dir+"/current", 0o700))
	err = p.Write(t.Context(), noProgress)
	if left, _ := os.ReadDir(p.Dir + "/current"); err == nil || len(left) > 0 {
		t.Errorf("the directory was made meanwhile: %v, %v", err, left)
	}
}

func TestPlanChoosesImage(t *testing.T) {
	w := twoImages(t)
	if p, err := w.plan("7"); err != nil || p.Image != 7 || p.Segments != 0 {
		t.Errorf("at an image: %+v, %v", p, err)
	}
	nodetest.Must(t, w.mem.Remove("/saved/ns1/0000000005/fsimage_0000000000000000007.zst"))
	if p, err := w.plan("7"); err != nil || p.Image != 0 || p.Segments != 3 || len(p.Warnings) != 5 {
		t.Errorf("without that image: %+v, %v", p, err)
	}
}

// TestRefusalsNameTheirCause: a txid counts as too early only if the backup is intact and can restore later ones.
func TestRefusalsNameTheirCause(t *testing.T) {
	w := newFixture(t)
	w.setCluster(6, ".1. .2. .3.").wantSave("ok")
	c, empty := catalog{errtest.Value(w.Catalog(t.Context(), "ns1"))(t)}, catalog{new(backup.Catalog)}
	c.Problems = []string{"a file is corrupt"}
	for _, err := range []error{c.refuseTxID(2, Point{}), empty.refuseTxID(2, Point{}), empty.refuseTxID(2, Point{latest: true})} {
		if !strings.Contains(err.Error(), "has no fsimage at or below txid 2") {
			t.Error(err)
		}
	}
	for want, skipped := range map[string]int{"EOF": 1, "EOF (and 2 more files that cannot be read)": 3} {
		empty.Skipped = slices.Repeat([]error{io.EOF}, skipped)
		wantEqual(t, want, empty.preferAccessError(empty.refuseTxID(2, Point{})).Error())
	}
}

// TestScriptKnowsTheRelease: the script is written for the release of the last NameNode that has reported one.
func TestScriptKnowsTheRelease(t *testing.T) {
	images := []*backup.Entry{{Origin: &backup.Origin{Release: "2.7.7"}}, {Origin: new(backup.Origin)}}
	wantEqual(t, compat.VersionOf("2.7.7"), newScript(catalog{&backup.Catalog{Runs: [][]*backup.Entry{images}}}, images[1]).release)
}
