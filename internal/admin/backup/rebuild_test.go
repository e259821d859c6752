package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs/memfs"
)

// withOlderImages returns a fixture whose backup has these entries, followed by the tail 13-14:
//
//	1: 1-3   2: 4-6   3: 7-9   4: image 0   5: image 3   6: 10-12   7: image 6
//
// A first backup with --name-dir saves its images in that order. The NameNodes have only the last one.
func withOlderImages(t *testing.T) *fixture {
	w := newFixture(t)
	w.setCluster(0, ".1. .2. .3.").wantSave("ok")
	w.setCluster(3, ".1. .2. .3.").wantSave("ok")
	w.setCluster(6, ".1. .2. .3. .4. .5+").wantSave("ok")
	return w
}

func entryPath(number int, file string) string {
	return fmt.Sprintf("/saved/ns1/%010d/%s", number, file)
}

func imagePath(number, txid int) string {
	return entryPath(number, fmt.Sprintf("fsimage_%019d.zst", txid))
}

func (w *fixture) wantHealthy(spans string) {
	w.Helper()
	if c := verify(w.T, w.Target); fmt.Sprint(c.Spans) != spans || len(c.Problems) > 0 {
		w.Errorf("restorable: %v, want %s; problems %q", c.Spans, spans, c.Problems)
	}
}

func (w *fixture) wantNothingSetAside() {
	w.Helper()
	if n := len(mustOpenChain(w.T, w.Target).setAside); n > 0 {
		w.Errorf("%d entries are set aside", n)
	}
}

// wantOnlyOwnImages checks that each image of the chain has the content that the fake NameNodes serve for its txid.
func (w *fixture) wantOnlyOwnImages() {
	w.Helper()
	c, err := w.Catalog(w.Context(), "ns1")
	nodetest.Must(w.T, err)
	for _, span := range c.Spans() {
		for _, e := range span.images {
			var content strings.Builder
			if err := c.Unpack(w.Context(), e, &content); err == nil && content.String() != fmt.Sprint("image ", e.Last) {
				w.Errorf("%s has %q", e.FileName(), &content)
			}
		}
	}
}

// replaceData replaces a data file with a valid compressed file.
func (w *fixture) replaceData(file string, content []byte) {
	nodetest.Must(w.T, w.store.RemoveAll(file))
	nodetest.Must(w.T, w.store.Write(file, func(out io.Writer) error {
		return new(chain).pack(w.Context(), new(Entry), out, fillFrom(bytes.NewReader(content)))
	}))
}

// TestHealingRetainsOlderImages: whichever needed entry.json is damaged, and however, each txid can be restored afterwards.
func TestHealingRetainsOlderImages(t *testing.T) {
	for _, numbers := range [][]int{{3}, {5}, {6}, {7}, {2, 3}, {1, 2, 3}, {3, 5}, {3, 6}, {6, 7}} {
		for _, how := range []string{"gone", "cut", "changed"} {
			t.Run(fmt.Sprint(numbers, how), func(t *testing.T) {
				w := withOlderImages(t)
				for _, number := range numbers {
					w.damage(entryPath(number, entryFile), how)
				}
				if len(numbers) == 2 && numbers[0] == 3 && how != "changed" {
					// No hash links image 0 to the rest of the backup any more.
					w.save()
					if !strings.Contains(fmt.Sprint(w.saved.Problems), "is corrupt, and is not repaired") {
						t.Errorf("problems: %q", w.saved.Problems)
					}
					w.wantNothingSetAside()
					return
				}
				w.wantSave("ok")
				w.wantHealthy("[0-14]")
				w.wantOnlyOwnImages()
			})
		}
	}
}

// TestHealingFillsInLostSegments: a segment whose data is lost as well comes from the JournalNodes, even if they list no segments.
func TestHealingFillsInLostSegments(t *testing.T) {
	for _, unlisted := range []bool{false, true} {
		w := withOlderImages(t)
		for number := 1; number <= 3; number++ {
			nodetest.Must(t, w.store.RemoveAll(entryPath(number, "")))
		}
		for i := range w.Nodes {
			w.Nodes[i].Unlisted = unlisted
		}
		w.wantSave("ok")
		w.wantHealthy("[0-14]")
	}
}

// TestHealingRetainsTimes: retention and restores to a time depend on when an entry was saved.
func TestHealingRetainsTimes(t *testing.T) {
	w := withOlderImages(t)
	before := verify(t, w.Target).Spans[0].Began
	w.damage(entryPath(3, entryFile), "cut")
	w.wantSave("ok")
	if after := verify(t, w.Target).Spans[0].Began; !after.Equal(before) {
		t.Errorf("the first image was saved at %v, and now at %v", before, after)
	}
}

// TestHealingRetainsTheTail: the saved in-progress segment stays restorable although the JournalNodes cannot supply it.
func TestHealingRetainsTheTail(t *testing.T) {
	w := withOlderImages(t)
	w.damage(entryPath(3, entryFile), "cut")
	w.setCluster(6, ".1. .2. .3. .4. .+").save()
	w.wantHealthy("[0-14]")
}

// TestHealingLeavesNoGap: if the JournalNodes have purged the segment before the damaged entry, a later entry or the tail must show that
// the two belong together. Otherwise nothing is set aside.
func TestHealingLeavesNoGap(t *testing.T) {
	for later, want := range map[string]string{" .3.": "[0-9]", " .3+": "[0-8]", "": ""} {
		w := newFixture(t)
		w.setCluster(0, ".1.").wantSave("ok")
		w.setCluster(0, ".1. .2."+later).wantSave("ok")
		w.damage(entryPath(3, entryFile), "cut")
		w.setCluster(6, "___ .2."+later)
		if want == "" {
			w.wantSave("failed: cannot read the backup's newest entries")
			w.wantNothingSetAside()
			continue
		}
		w.wantSave("ok")
		w.wantHealthy(want)
	}
}

// TestHealingRetainsAGap: the healed entries do not bridge a gap that the backup had.
func TestHealingRetainsAGap(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(4, "___ .2. .3.").wantSave("gap")
	w.damage(entryPath(3, entryFile), "cut")
	w.setCluster(9, ".1. .2. .3.").wantSave("ok")
	w.wantSpans("[0-3 4-9]")
}

// TestHealingOfOldestImage: an image whose own entry.json is damaged is retained if a NameNode or the remains of that file vouch for it.
func TestHealingOfOldestImage(t *testing.T) {
	for _, tt := range []struct {
		how    string
		newest int64
		healed bool
	}{{"gone", 3, true}, {"cut", 3, true}, {"changed", 6, true}, {"gone", 6, false}, {"cut", 6, false}} {
		t.Run(fmt.Sprint(tt), func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(3, ".1. .2.").wantSave("ok")
			w.setCluster(3, ".1. .2. .3.").wantSave("ok")
			w.damage(entryPath(3, entryFile), tt.how)
			w.setCluster(tt.newest, ".1. .2. .3.")
			if tt.healed {
				w.wantSave("ok")
				w.wantHealthy("[3-9]")
				return
			}
			w.wantSave("the backup's entry 3 is corrupt, and is not repaired")
			w.wantNothingSetAside()
			w.wantRestorable(9)
			w.wantSave("ok")
		})
	}
}

// TestHealingWaitsForDataNode: an image that is only on a DataNode that is down is not dropped.
func TestHealingWaitsForDataNode(t *testing.T) {
	w := withOlderImages(t)
	w.damage(entryPath(3, entryFile), "cut")
	working := w.store
	w.store = watchedStore{working, func(name string) error {
		if name == path.Base(imagePath(4, 0)) {
			return filestore.ErrNoReplica
		}
		return nil
	}}
	w.session = new(Session)
	w.wantSave("the backup's entry 3 is corrupt, and is not repaired")
	w.store = working
	w.wantSave("the backup's entry 3 is corrupt, and is not repaired") // The same session waits before it reads everything again.
	w.session.postponed.at = time.Now().Add(-recheckInterval)
	w.wantSave("ok")
	w.wantHealthy("[0-14]")
	if images := errtest.Value(w.Catalog(t.Context(), "ns1"))(t).Spans()[0].images; len(images) != 3 {
		t.Errorf("%d images are left", len(images))
	}
}

// TestHealingTakesNoOtherContent: healing never turns a file with other content into a valid entry.
func TestHealingTakesNoOtherContent(t *testing.T) {
	// copyImageEntry replaces entry 4 with that of another backup, and makes it the last entry.
	copyImageEntry := func(w *fixture, blockPool string) {
		other := newFixture(w.T).setCluster(0, ".7. .8. .9.")
		for i := range other.NameNodes {
			other.NameNodes[i].BlockPoolID, other.NameNodes[i].Image = blockPool, "other"
		}
		other.wantSave("ok")
		for _, file := range []string{entryPath(4, entryFile), imagePath(4, 0)} {
			data, err := smallfile.Read(other.mem, file)
			nodetest.Must(w.T, err)
			nodetest.Must(w.T, smallfile.ReplaceUnsynced(w.mem, file, data))
		}
		for _, dir := range []string{entryPath(5, ""), entryPath(6, ""), entryPath(7, ""), "/saved/ns1/tail"} {
			nodetest.Must(w.T, w.store.RemoveAll(dir))
		}
	}
	for name, tt := range map[string]struct {
		damaged int
		change  func(*fixture)
	}{
		"a wrong hash":                    {3, func(w *fixture) { w.replaceData(imagePath(4, 0), []byte("other")) }},
		"an older image without its hash": {5, func(w *fixture) { w.replaceData(imagePath(5, 3), []byte("other")) }},
		"the newest without its hash":     {7, func(w *fixture) { w.replaceData(imagePath(7, 6), []byte("other")) }},
		"another history":                 {3, func(w *fixture) { copyImageEntry(w, "BP-1") }},
		"another namespace":               {3, func(w *fixture) { copyImageEntry(w, "BP-2") }},
	} {
		for _, how := range []string{"gone", "changed"} {
			t.Run(name+", "+how, func(t *testing.T) {
				w := withOlderImages(t)
				tt.change(w)
				w.damage(entryPath(tt.damaged, entryFile), how)
				w.save()
				if len(mustOpenChain(t, w.Target).setAside) > 0 {
					w.wantOnlyOwnImages()
				}
			})
		}
	}
}

// TestHealingRetainsAbandonedHistory: an intact segment is not replaced with the different one of a cluster that was restored.
func TestHealingRetainsAbandonedHistory(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(0, ".1. .2.").wantSave("ok")
	w.damage(entryPath(3, entryFile), "cut")
	w.setCluster(0, ".1. .8.").wantSave("refused")
	w.wantNothingSetAside()
}

// TestHealingSurvivesKill: wherever the healing stops, the next backup completes it, and no file of an entry is deleted. Until then, a
// restore does not mistake an earlier txid for the latest.
func TestHealingSurvivesKill(t *testing.T) {
	w := withOlderImages(t)
	w.damage(entryPath(3, entryFile), "cut")
	var disks []*memfs.Mem
	w.Target = memTarget(memfs.Inject(w.mem, func(op memfs.Op) error {
		if op.Kind == "syncdir" || op.Kind == "rename" {
			disks = append(disks, w.mem.CrashClone(nil), w.mem.CrashReordered(func() bool { return true }))
		}
		return nil
	}))
	w.wantSave("ok")
	for i, disk := range disks {
		w.Target = memTarget(disk)
		if c, err := w.Catalog(t.Context(), "ns1"); err != nil || c.LastTxID() != 14 && !c.MayHaveLaterEdits() {
			t.Errorf("the backup seems to end early: %v", err)
		}
		w.wantSave("ok")
		w.wantHealthy("[0-14]")
		names, _ := w.store.List("/saved/ns1")
		if c := mustOpenChain(t, w.Target); len(c.setAside) != 5 || strings.Contains(fmt.Sprint(names), rebuiltPrefix) {
			t.Errorf("the target has %v", names)
		}
		if t.Failed() {
			t.Fatalf("at point %d of %d", i, len(disks))
		}
	}
}

// TestHealingByTwoProcesses: replacements that arrive after another process has installed its own are discarded.
func TestHealingByTwoProcesses(t *testing.T) {
	w := withOlderImages(t)
	w.damage(entryPath(3, entryFile), "cut")
	w.wantSave("ok")
	nodetest.Must(t, w.store.MkdirAll("/saved/ns1/rebuilt-1/0000000003"))
	w.wantSave("ok")
	w.wantHealthy("[0-14]")
}

// A forgetfulStore cannot read the entry.json of entry 3, whatever is written there.
type forgetfulStore struct{ filestore.Store }

func (s forgetfulStore) Read(name string, use func(io.Reader) error) error {
	if name == entryPath(3, entryFile) {
		return filestore.ErrChecksums
	}
	return s.Store.Read(name, use)
}

// TestHealingOnFailingDisk: a backup replaces the same entries only once, even if the new ones are corrupt too.
func TestHealingOnFailingDisk(t *testing.T) {
	w := withOlderImages(t)
	w.store = forgetfulStore{w.store}
	w.wantSave("txid 14 cannot be restored")
	if n := len(mustOpenChain(t, w.Target).setAside); n != 5 {
		t.Errorf("%d entries are set aside", n)
	}
}

// rebuildFrom returns the rebuild of the entries from a number on, before it has examined them.
func (w *fixture) rebuildFrom(number int) *rebuild {
	c := mustOpenChain(w.T, w.Target)
	r := &rebuild{chain: c, live: NewLiveCluster(w.source(), Identity{})}
	nodetest.Must(w.T, r.findStart(number))
	_, err := r.live.poll(w.Context(), func(*nameNode) bool { return true })
	nodetest.Must(w.T, errors.Join(err, r.listOldEntries()))
	return r
}

// unlocked lets the cluster answer until the test ends.
func (w *fixture) unlocked() *fixture {
	w.session = new(Session)
	w.Unlock()
	w.Cleanup(w.Lock)
	return w
}

// TestRebuildChoosesSegments: the new entries continue the kept ones unless the old entries show a gap, and reach the old ones' end.
func TestRebuildChoosesSegments(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(0, ".1. .2. .3. .").unlocked()
	segment := func(number int, first, last, contiguousFrom storage.TxID) *oldEntry {
		return &oldEntry{Number: number, Range: txids(first, last), ContiguousFrom: contiguousFrom}
	}
	image := &oldEntry{Number: 1, Range: txids(3, 3), Origin: new(Origin)}
	for _, c := range []struct {
		from int
		old  []*oldEntry
		want string
	}{
		{1, []*oldEntry{image, segment(2, 4, 6, 0)}, "4 [4-6] <nil>"},
		{3, []*oldEntry{segment(3, 7, 9, 0)}, "7 [7-9] <nil>"},
		{3, []*oldEntry{segment(4, 7, 9, 0)}, "1 [4-6 7-9] <nil>"},
		{3, []*oldEntry{segment(5, 10, 10, 1)}, "1 [4-6 7-9 10-10] <nil>"},
		{3, []*oldEntry{segment(6, 11, 11, 1)}, "0 [] the JournalNodes have no segment that starts at txid 11"},
		{3, []*oldEntry{segment(3, 4, 6, 1), segment(4, 10, 10, 10)}, "0 [] the entries from 3 on contain a gap"},
	} {
		r := w.rebuildFrom(c.from)
		r.old = c.old
		from, segments, err := r.chooseSegments(t.Context(), c.old[len(c.old)-1].Last, nil)
		if got := fmt.Sprint(from, " ", segments, " ", err); got != c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}

// TestRebuildDropsOnlyReplaceableImages: without kept entries, an image of unknown origin may go only if a NameNode offers its txid.
func TestRebuildDropsOnlyReplaceableImages(t *testing.T) {
	w := newFixture(t).setCluster(3, ".1.").unlocked()
	for txid, wantLoss := range map[storage.TxID]bool{3: false, 0: true} {
		r := w.rebuildFrom(1)
		r.old = []*oldEntry{{Range: txids(txid, txid), Origin: new(Origin)}}
		if _, err := r.chooseImages(t.Context(), 1); errors.As(err, new(lossError)) != wantLoss {
			t.Errorf("image %d: %v", txid, err)
		}
	}
}

// TestRebuildExamines: a NameNode vouches for its image, the remains of entry.json only for the links that they contain, and an
// empty file for nothing. A file that may not be read is not taken for a corrupt one.
func TestRebuildExamines(t *testing.T) {
	w := withOlderImages(t)
	fifth := errtest.Value(mustOpenChain(t, w.Target).readEntry(5))(t)
	w.damage(entryPath(5, entryFile), "gone")
	nodetest.Must(t, filestore.WriteText(w.store, entryPath(5, ""), entryFile, fifth.SHA256))
	w.damage(entryPath(7, entryFile), "gone")
	r := w.unlocked().rebuildFrom(5)
	nodetest.Must(t, r.examine(t.Context()))
	if r.old[0].proven || !r.old[2].proven {
		t.Errorf("image 3 is proven: %t; image 6: %t", r.old[0].proven, r.old[2].proven)
	}

	w.replaceData(imagePath(7, 6), nil)
	r = w.rebuildFrom(7)
	if err := r.examine(t.Context()); err != nil || r.old[0].dataErr == nil {
		t.Errorf("an empty image: %v, %v", err, r.old[0].dataErr)
	}
	w.store = watchedStore{w.store, func(string) error { return syscall.EACCES }}
	if err := w.rebuildFrom(7).examine(t.Context()); !errors.Is(err, syscall.EACCES) {
		t.Errorf("an image that may not be read: %v", err)
	}
}

// TestRebuildLinksOnlyTheNextTail: a tail is not linked to a segment that ends before its predecessor.
func TestRebuildLinksOnlyTheNextTail(t *testing.T) {
	w := withOlderImages(t)
	nodetest.Must(t, w.store.RemoveAll(entryPath(6, "")))
	nodetest.Must(t, w.unlocked().rebuildFrom(3).run(t.Context(), "/saved/new"))
	if names, err := w.store.List("/saved/new"); err != nil || slices.Contains(names, "tail") {
		t.Errorf("%q, %v", names, err)
	}
}

// TestHealingOfSpecialChains: a backup also heals if it has no segment, has been pruned, or has lost its last entry's files altogether.
func TestHealingOfSpecialChains(t *testing.T) {
	w := newFixture(t).setCluster(0, ".12+")
	w.wantSave("ok")
	w.damage(entryPath(1, entryFile), "changed")
	w.wantSave("ok")
	w.wantHealthy("[0-3]")

	w = newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(6, ".1. .2. .3.").wantSave("ok")
	w.setCluster(6, ".1. .2. .3. .4.").wantSave("ok")
	errtest.Value(w.Prune(t.Context(), "ns1", -time.Since(time.Unix(0, 0)), time.Now()))(t) // The edits are from 1970.
	w.damage(entryPath(6, entryFile), "gone")
	w.damage(entryPath(6, txids(10, 12).Segment().Name+".zst"), "gone")
	w.wantSave("ok")
	w.wantHealthy("[6-12]")

	c := mustOpenChain(t, w.Target)
	for _, number := range c.numbers {
		nodetest.Must(t, w.store.RemoveAll(c.entryDir(number)))
	}
	w.wantSave("failed")
}

// TestHealingInOwnNamespace: an existing backup there is healed, although a new one would be refused.
func TestHealingInOwnNamespace(t *testing.T) {
	w := withOlderImages(t)
	w.nameNodes = []string{errtest.Value(configuredNameNodes(t.Context(), w.Admin, w.Admin.Journals[0]))(t)[0].rpcAddress}
	w.damage(entryPath(3, entryFile), "cut")
	w.wantSave("the backup is not safe")
	w.wantHealthy("[0-14]")
}
