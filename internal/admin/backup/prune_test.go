package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const day = 24 * time.Hour

func onDay(n int) time.Time {
	return time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(n) * day)
}

// appendEntries appends the described entries to the target. "4-6@2" is a segment written and saved on day 2, "4-6@2/0"
// is a segment saved on day 2 but written on day 0, and "6@2" is an image saved on day 2. A jump in the txids is
// recorded as a gap.
func appendEntries(t *testing.T, target *Target, entries string) *Target {
	t.Helper()
	c, err := target.openChain("ns1")
	nodetest.Must(t, err)
	head, err := c.readHead()
	nodetest.Must(t, err)
	var end storage.TxID
	nodetest.Must(t, c.walkBack(head, func(e *Entry) bool { end = max(end, e.Last); return true }))
	for word := range strings.FieldsSeq(entries) {
		e := &Entry{Format: entryFormat, Number: 1, ContiguousFrom: 1}
		if head != nil {
			e.Number, e.PreviousHash, e.ContiguousFrom, e.Identity = head.Number+1, head.hash, head.ContiguousFrom, head.Identity
		}
		var saved, written int
		if n, _ := fmt.Sscanf(word, "%d-%d@%d/%d", &e.First, &e.Last, &saved, &written); n < 3 {
			_, err := fmt.Sscanf(word, "%d@%d", &e.First, &saved)
			nodetest.Must(t, err)
			e.Last, e.Origin = e.First, new(Origin)
		} else {
			if e.Latest = onDay(saved); n == 4 {
				e.Latest = onDay(written)
			}
			if e.First != end+1 {
				e.ContiguousFrom = e.First
			}
			end = e.Last
		}
		e.Saved, head = onDay(saved), e
		nodetest.Must(t, filestore.CreateDirWithParents(c.store, c.entryDir(e.Number), func(tmp string) error {
			nodetest.Must(t, c.store.Write(path.Join(tmp, e.FileName()+".zst"), func(w io.Writer) error {
				return c.pack(t.Context(), e, w, func(w io.Writer) error { _, err := io.WriteString(w, word); return err })
			}))
			text, err := e.seal()
			return errors.Join(err, filestore.WriteText(c.store, tmp, entryFile, text))
		}))
	}
	return target
}

const threeImages = "1-3@0 0@0 4-6@10 6@10 7-9@20 10-12@20 8@20 13-15@45"

func prune(t *testing.T, target *Target, today int) (Pruned, error) {
	return target.Prune(t.Context(), "ns1", 30*day, onDay(today))
}

func wantContents(t *testing.T, target *Target, want string) {
	t.Helper()
	if c := verify(t, target); fmt.Sprint(c.Spans, c.Problems) != want {
		t.Errorf("%v %v, want %s", c.Spans, c.Problems, want)
	}
}

// TestPrune: Prune retains the newest intact image that is old enough by both the local and the NameNode's clock, and
// everything after it.
func TestPrune(t *testing.T) {
	for _, c := range []struct {
		name, entries string
		today         int
		lost          string // file to delete before pruning
		want          string
	}{
		{"no image is old enough", threeImages, 29, "", "[0-15] []"},
		{"only the first is", threeImages, 39, "", "[0-15] []"},
		{"at the very time", threeImages, 40, "", "[6-15] []"},
		{"in the middle of a segment", threeImages + " 16-18@50", 50, "", "[8-18] []"},
		{"a damaged image", threeImages + " 16-18@50", 50, "0000000007/fsimage_0000000000000000008.zst", "[6-18] [entry 7: "},
		{"no whole image", "1-3@0 4-6@1 6@1 7-9@50", 50, "0000000003/fsimage_0000000000000000006.zst", "[] [entry 3: "},
		{"an unreadable segment that the image needs", threeImages + " 16-18@50", 50, "0000000005/entry.json", "[6-6 8-8] [entry 5: "},
		{"damage that goes", threeImages, 40, "0000000001/entry.json", "[6-15] []"},
		{"a gap that goes", "1-3@0 0@0 7-9@1 9@1 10-12@40", 40, "", "[9-12] []"},
		{"a gap that stays", "1-3@0 0@0 4-6@1 6@1 10-12@2 12@20 13-15@40", 40, "", "[6-6 12-15] [gap: txids 7-11"},
		{"an older image that was saved later", "1-3@0 4-6@0 7-9@0 9@0 2@1 10-12@40", 40, "", "[9-12] []"},
		{"an fsimage just before its stretch", "1-3@0 0@0 7-9@1 6@1 10-12@40", 40, "", "[6-12] []"},
		{"a young image after old segments", "1-3@0 0@0 4-6@1 6@1 7-9@2 9@20 10-12@40", 40, "", "[6-12] []"},
		{"a day without operations", "1-3@0 0@0 4-6@10 6@10 7-9@39", 40, "", "[6-9] []"},
		{"the clock jumps ahead", threeImages + " 16-18@9000/45 18@9000", 9000, "", "[6-18] []"},
		{"the clock is set back", threeImages, -9000, "", "[0-15] []"},
		{"the clock was behind", "1-3@-900/20 0@-900 4-6@-900/21 6@-900 7-9@40", 40, "", "[0-9] []"},
		{"the clock was ahead", "1-3@0 0@0 4-6@900/1 6@900 7-9@2 9@2 10-12@40", 40, "", "[9-12] []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := appendEntries(t, memTarget(memfs.New()), c.entries)
			if c.lost != "" {
				nodetest.Must(t, target.store.RemoveAll("/saved/ns1/"+c.lost))
			}
			for range 2 {
				_, err := prune(t, target, c.today)
				nodetest.Must(t, err)
				got := verify(t, target)
				if !strings.HasPrefix(fmt.Sprint(got.Spans, got.Problems), c.want) {
					t.Errorf("%v %v, want %s", got.Spans, got.Problems, c.want)
				}
				if names, _ := target.store.List("/saved/ns1"); len(names) > got.Entries+1 {
					t.Errorf("left: %v", names)
				}
			}
		})
	}
}

// TestPruneSurvivesFaults: after a kill, a power failure or an error at any file operation, the backup is still valid
// and the next Prune finishes the work.
func TestPruneSurvivesFaults(t *testing.T) {
	whole := memfs.New()
	_, err := prune(t, appendEntries(t, memTarget(whole), threeImages+" 16-18@50"), 40)
	nodetest.Must(t, err)
	for at := 1; ; at++ {
		mem, count := whole.CrashClone(nil), 0
		disks := []*memfs.Mem{mem}
		_, _ = prune(t, memTarget(memfs.Inject(mem, func(memfs.Op) error {
			if count++; count == at {
				keep := false
				disks = append(disks, mem.CrashClone(nil), mem.CrashReordered(func() bool { keep = !keep; return keep }),
					mem.CrashReordered(func() bool { keep = !keep; return !keep }))
			}
			if count >= at {
				return syscall.EIO
			}
			return nil
		})), 50)
		for _, disk := range disks {
			target := memTarget(disk)
			if c := verify(t, target); len(c.Problems) > 0 || len(c.Spans) != 1 || c.Spans[0].First > 8 || c.Spans[0].Last != 18 {
				t.Fatalf("operation %d: %v %v", at, c.Spans, c.Problems)
			}
			_, err := prune(t, target, 50)
			if names, _ := target.store.List("/saved/ns1"); err != nil || len(names) != 6 || names[0] != "0000000005" {
				t.Fatalf("operation %d: %v, %v", at, err, names)
			}
		}
		if at > count {
			return
		}
	}
}

// TestMissingFirstEntries: missing first entries count as corruption unless Prune recorded their removal, and a start
// record from another chain causes no removal.
func TestMissingFirstEntries(t *testing.T) {
	for _, c := range []struct{ lost, want string }{
		{"0000000003", "entries 3-3 are missing"}, {startRecord{3, 6}.name(), "entries 1-2 are missing"}, {startRecord{3, 6}.name() + "/hash", "entry 3: start-"},
	} {
		target := appendEntries(t, memTarget(memfs.New()), threeImages)
		_, err := prune(t, target, 40)
		nodetest.Must(t, errors.Join(err, target.store.RemoveAll("/saved/ns1/"+c.lost)))
		if got := fmt.Sprint(verify(t, target).Problems); !strings.Contains(got, c.want) {
			t.Errorf("without %s: %s", c.lost, got)
		}
	}
	target := appendEntries(t, memTarget(memfs.New()), threeImages)
	nodetest.Must(t, filestore.CreateDirWithParents(target.store, "/saved/ns1/"+startRecord{3, 6}.name(), func(tmp string) error {
		return filestore.WriteText(target.store, tmp, startFile, "other\n")
	}))
	_, err := prune(t, target, 40)
	if names, _ := target.store.List("/saved/ns1"); err == nil || names[0] != "0000000001" || len(verify(t, target).Problems) == 0 {
		t.Errorf("%v; %v", err, names)
	}
}

// TestConcurrentPrune: Verify, List and Prune report no corruption if another process prunes concurrently, and reading
// a removed entry returns errPruned.
func TestConcurrentPrune(t *testing.T) {
	whole := memfs.New()
	appendEntries(t, memTarget(whole), threeImages+" 16-18@50")
	for name, do := range map[string]func(*Target) error{
		"verify": func(target *Target) error { return problemsError(verify(t, target).Problems) },
		"list": func(target *Target) error {
			l, err := target.List(t.Context(), "ns1")
			return errors.Join(err, problemsError(l.Problems))
		},
		"prune": func(target *Target) error {
			p, err := prune(t, target, 40)
			return errors.Join(err, problemsError(p.Problems))
		},
	} {
		for at, count := 1, 1; at <= count; at++ {
			mem := whole.CrashClone(nil)
			count = 0
			if err := do(memTarget(memfs.Inject(mem, func(memfs.Op) error {
				if count++; count == at {
					_, err := prune(t, memTarget(mem), 50)
					nodetest.Must(t, err)
				}
				return nil
			}))); err != nil {
				t.Errorf("%s, operation %d: %v", name, at, err)
			}
			if at <= count {
				wantContents(t, memTarget(mem), "[8-18] []")
			}
		}
	}
	c, err := memTarget(whole).loadCatalog(t.Context(), "ns1")
	nodetest.Must(t, err)
	_, err = prune(t, memTarget(whole), 50)
	nodetest.Must(t, err)
	if err := c.unpack(t.Context(), c.Runs[0][1], io.Discard); !errors.Is(err, errPruned) {
		t.Error(err)
	}
}

func problemsError(problems []string) error {
	if len(problems) > 0 {
		return fmt.Errorf("%q", problems)
	}
	return nil
}

// TestBackupFromEarlierVersion: a backup written by an earlier version can be continued, pruned and restored. Commit
// 4046bf5 created the fixture from the log in twoImages.
func TestBackupFromEarlierVersion(t *testing.T) {
	w := newFixture(t)
	w.Target = &Target{store: filestore.Local{FS: vfs.OS()}, root: t.TempDir()}
	nodetest.Must(t, os.CopyFS(w.root, os.DirFS("testdata/4046bf5")))
	w.wantSpans("[0-9]")
	old, err := w.loadCatalog(t.Context(), "ns1")
	nodetest.Must(t, err)
	var last bytes.Buffer // the nodes must serve exactly the saved bytes
	nodetest.Must(t, old.unpack(t.Context(), old.Runs[0][3], &last))
	w.setCluster(7, "___ ___ .3. .4.")
	for _, n := range w.Nodes {
		n.Segments[txids(7, 9)] = last.Bytes()
	}
	w.wantSave("ok")
	w.wantSpans("[0-12]")

	pruned, err := w.Prune(t.Context(), "ns1", day, time.Now().Add(2*day))
	if err != nil || pruned.Entries != 0 {
		t.Errorf("its operations are of 1970, so the clock is not believed: %+v, %v", pruned, err)
	}
	c, err := appendEntries(t, w.Target, "13-15@0").openChain("ns1")
	nodetest.Must(t, err)
	if pruned, err = w.Prune(t.Context(), "ns1", day, onDay(0)); err != nil || pruned.Entries != 3 || pruned.Image != 7 {
		t.Errorf("%+v, %v", pruned, err)
	}
	nodetest.Must(t, w.store.RemoveAll(c.entryDir(c.numbers[len(c.numbers)-1]))) // no node has this segment
	w.setCluster(14, "___ ___ ___ .4. .5.").wantSave("ok")
	wantContents(t, w.Target, "[7-15] []")
	w.wantRestorable(8)
}

// TestPruneWithoutNewStartRecord: Prune fails if it cannot write the start record, and writes none if there is nothing
// to remove.
func TestPruneWithoutNewStartRecord(t *testing.T) {
	mem := memfs.New()
	target := appendEntries(t, memTarget(mem), threeImages)
	if p, err := prune(t, failingTarget(mem, "rename"), 40); !errors.Is(err, syscall.EIO) || p.Entries != 0 {
		t.Errorf("%+v, %v", p, err)
	}
	_, err := prune(t, target, 39)
	if names, _ := target.store.List("/saved/ns1"); err != nil || len(names) != 8 {
		t.Errorf("%v, %v", names, err)
	}
}

// TestRetryIfPrunedGivesUp: a reader gives up after concurrent pruning has interrupted it five times, and a canceled
// context is not attributed to pruning.
func TestRetryIfPrunedGivesUp(t *testing.T) {
	tries := 0
	if _, err := retryIfPruned(func() (int, error) {
		if tries++; tries > 5 {
			return 0, nil
		}
		return 0, errPruned
	}); !errors.Is(err, errPruned) {
		t.Errorf("%d tries: %v", tries, err)
	}
	target := appendEntries(t, memTarget(memfs.New()), threeImages)
	c := mustOpenChain(t, target)
	_, err := prune(t, target, 40)
	nodetest.Must(t, err)
	if err := c.entryError(1, entryFile, context.Canceled); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
