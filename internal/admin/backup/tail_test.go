package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func (w *fixture) wantTails(want string) {
	w.Helper()
	names, _ := w.store.List("/saved/ns1/tail")
	for i := range names {
		names[i] = strings.TrimLeft(names[i], "0")
	}
	if got := strings.Join(names, " "); got != want {
		w.Errorf("tails %q, want %q", got, want)
	}
}

// shareSession makes later backups share a Session, like the rounds of one long-running process.
func (w *fixture) shareSession() {
	w.session = new(Session)
	w.Cleanup(w.session.Close)
}

// TestSaveInProgressSegment: the committed prefix of the in-progress segment is saved. It is replaced only by a longer
// prefix or by the finalized segment.
func TestSaveInProgressSegment(t *testing.T) {
	for name, tt := range map[string]struct {
		change             func(*fixture)
		want, spans, tails string
	}{
		"idle":      {func(*fixture) {}, "ok", "[0-6]", "6"},
		"longer":    {func(w *fixture) { w.setCluster(0, ".1. .23c4+") }, "ok", "[0-8]", "8"},
		"rolled":    {func(w *fixture) { w.setCluster(0, ".1. .23. .+") }, "ok", "[0-8]", "8"},
		"finalized": {func(w *fixture) { w.setCluster(0, ".1. .23") }, "ok", "[0-6]", ""},
		"on one node only": {func(w *fixture) {
			w.Nodes[0].Open.Last, w.Nodes[0].OpenContent = 7, backuptest.EncodeSegment(4, ".234")
		}, "ok", "[0-6]", "6"},
		"one is down": {func(w *fixture) { w.setCluster(0, ".1. .234+").Nodes[0].Down = true }, "ok", "[0-7]", "7"},
		"no NameNode": {func(w *fixture) { clear(w.setCluster(0, ".1. .234+").NameNodes[:]) },
			"no NameNode can be queried", "[0-7]", "7"},
		"not listed": {func(w *fixture) {
			for i := range w.setCluster(0, ".1. .23. .4+").Nodes {
				w.Nodes[i].Unlisted = true
			}
		}, "ok", "[0-9]", "9"},
		"an election has stopped": {func(w *fixture) { w.setCluster(0, ".1. .234+").Nodes[0].Fenced, w.Nodes[1].Fenced = true, true },
			"txids 7-7 are not saved", "[0-6]", "6"},
		"shorter": {func(w *fixture) { w.setCluster(0, ".1. .2+") }, "the journal ends before txid 6", "[0-6]", "6"},
		"another open one": {func(w *fixture) { w.setCluster(0, ".1. .245+") },
			"refused: the in-progress segment on the JournalNodes differs", "[0-6]", "6"},
		"restored into it": {func(w *fixture) { w.setCluster(0, ".1. .2 .5.") },
			"refused: segment 4-5 on the JournalNodes differs", "[0-6]", "6"},
		"its segment is gone": {func(w *fixture) { w.setCluster(8, "___ _____ .5. .+") }, "gap: txids 7-8", "[0-6 8-12]", "12"},
	} {
		for _, running := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", running ", running), func(t *testing.T) {
				t.Parallel()
				w := newFixture(t)
				if running {
					w.shareSession()
				}
				w.setCluster(0, ".1. .23+").wantSave("ok")
				tt.change(w)
				w.wantSave(tt.want)
				w.wantSpans(tt.spans)
				w.wantTails(tt.tails)
				if proved := tt.want == "ok" || name == "no NameNode" || name == "its segment is gone"; w.saved.UpTo.IsZero() == proved {
					t.Errorf("saved up to %v", w.saved.UpTo)
				}
			})
		}
	}
}

// TestTailFromEarlierVersion: a tail written by an earlier version can be restored and continued. Commit 0cdd994
// created the fixture from the log ".1. .23+".
func TestTailFromEarlierVersion(t *testing.T) {
	w := newFixture(t)
	w.Target = &Target{store: filestore.Local{FS: vfs.OS()}, root: t.TempDir()}
	nodetest.Must(t, os.CopyFS(w.root, os.DirFS("testdata/0cdd994")))
	w.wantSpans("[0-6]")
	w.wantRestorable(6)
	w.setCluster(0, ".1. .245+").wantSave("refused: the in-progress segment on the JournalNodes differs")
	w.setCluster(0, ".1. .234. .5+").wantSave("ok")
	w.wantSpans("[0-10]")
}

func TestSaveRefusesTailOfDivergedCluster(t *testing.T) {
	w := newFixture(t)
	w.shareSession()
	w.setCluster(0, ".1. .+").wantSave("ok")
	w.setCluster(0, ".2. .3+").wantSave("refused: jn0 has transactions in segment 1-3")
	w.wantSpans("[0-4]")
}

// TestTailIsReplacedDuringARestore: a restore reads the planned transactions even if a backup has replaced the tail
// since the catalog was loaded.
func TestTailIsReplacedDuringARestore(t *testing.T) {
	for _, later := range []string{".1. .23+", ".1. .234+", ".1. .234. .5+"} {
		w := newFixture(t)
		w.setCluster(0, ".1. .23+").wantSave("ok")
		c, err := w.Catalog(t.Context(), "ns1")
		nodetest.Must(t, err)
		w.setCluster(0, later).wantSave("ok")
		var got bytes.Buffer
		nodetest.Must(t, c.Unpack(t.Context(), c.EntriesToRestore(6)[2], &got))
		if !bytes.Equal(got.Bytes(), backuptest.EncodeSegment(4, ".23")) {
			t.Errorf("%s: other bytes", later)
		}
	}
}

// TestTailAfterAFault: whichever file operation fails, the saved tail is not lost and the next backup succeeds.
func TestTailAfterAFault(t *testing.T) {
	for at, hit := 0, true; hit; at++ {
		w := newFixture(t)
		w.setCluster(0, ".1. .23+").wantSave("ok")
		calls := 0
		w.Target = memTarget(memfs.Inject(w.mem, func(op memfs.Op) error {
			if calls == 0 && op.Kind != "mkdir" {
				return nil
			}
			if calls++; calls > at {
				return io.ErrClosedPipe
			}
			return nil
		}))
		w.setCluster(0, ".1. .234+").save()
		hit, w.Target = calls > at, memTarget(w.mem)
		if c := verify(t, w.Target); len(c.Problems) > 0 || c.Spans[0].Last < 6 {
			t.Errorf("after call %d: %+v", at, c)
		}
		w.wantSave("ok")
		w.wantTails("7")
	}
}

// TestSaveContinuesDuringImageTransfer: edits are still saved while a slow image transfer is in progress.
func TestSaveContinuesDuringImageTransfer(t *testing.T) {
	w := newFixture(t)
	w.shareSession()
	w.setCluster(0, ".1. .+").wantSave("ok")
	w.session.OpenTarget = func(context.Context) (*Target, error) { return w.Target, nil }
	sent := make(chan struct{})
	slow := func(r *http.Request) {
		if strings.HasSuffix(r.FormValue("storageInfo"), "CID-test") && r.URL.Path == "/imagetransfer" {
			select {
			case <-sent:
			case <-r.Context().Done():
			}
		}
	}
	w.OnRequest.Store(&slow)
	w.setCluster(3, ".1. .2+").wantSave("ok")
	w.setCluster(3, ".1. .2. .3+").wantSave("ok")
	w.wantSpans("[0-8]")
	close(sent)
	w.session.ImageWait = time.Hour
	if w.wantSave("ok"); w.saved.Images != 1 || *w.saved.Image != 3 {
		t.Errorf("%+v", w.saved)
	}
	if image, err := w.readToRestore(8); err != nil || image != 3 || len(verify(t, w.Target).Problems) > 0 {
		t.Errorf("image %d, %v", image, err)
	}
}

// addTailTo saves a tail with a transaction for each byte of content.
func addTailTo(t *testing.T, c *chain, content string) (*Entry, error) {
	t.Helper()
	head := mustReadHead(t, c)
	e := &Entry{Range: txids(head.Last+1, head.Last+storage.TxID(len(content)))}
	return e, c.writeTail(t.Context(), head, e, fillFrom(strings.NewReader(content)))
}

// TestMisplacedTail: a second backup cannot overwrite a tail, and a renamed tail or a numbered entry is not accepted as
// a tail.
func TestMisplacedTail(t *testing.T) {
	c := mustOpenChain(t, appendEntries(t, memTarget(memfs.New()), "1-3@0"))
	_, err := addTailTo(t, c, "ab")
	nodetest.Must(t, err)
	if _, err := addTailTo(t, c, "cd"); !filestore.Refused(err) {
		t.Errorf("a second backup: %v", err)
	}
	for _, move := range [][2]string{{c.tailDir(5), c.tailDir(2)}, {c.entryDir(1), c.tailDir(3)}} {
		nodetest.Must(t, c.store.RenameDir(move[0], move[1]))
		if _, err := c.newestTail(0); !strings.Contains(fmt.Sprint(err), "the file is misplaced") {
			t.Errorf("%v: %v", move, err)
		}
	}
}

// TestReadTailAfterConcurrentAppend: entries and a tail saved after a reader has listed the chain are not reported as
// corruption, and the reader finds the finalized segment that has replaced a tail.
func TestReadTailAfterConcurrentAppend(t *testing.T) {
	target := appendEntries(t, memTarget(memfs.New()), "1-3@0")
	c := mustOpenChain(t, target)
	_, err := addTailTo(t, mustOpenChain(t, appendEntries(t, target, "4-6@0 7-9@0")), "ab")
	nodetest.Must(t, err)
	if e, err := c.tailAfter(mustReadHead(t, c)); e != nil || err != nil {
		t.Errorf("the tail: %+v, %v", e, err)
	}
	if e, err := c.findTailReplacement(&Entry{Range: txids(7, 8)}); err != nil || e == nil || e.Number != 3 {
		t.Errorf("the successor: %+v, %v", e, err)
	}
}

// TestUnpackTailFails: a tail with the wrong content or a missing file counts as corruption, but an inaccessible target
// does not. Only a missing file causes a search for the tail's replacement.
func TestUnpackTailFails(t *testing.T) {
	mem := memfs.New()
	c := mustOpenChain(t, appendEntries(t, memTarget(mem), "1-3@0"))
	e, err := addTailTo(t, c, "ab")
	nodetest.Must(t, err)
	other := *e
	other.SHA256 = "other"
	if err := c.unpack(t.Context(), &other, io.Discard); !filestore.IsDamage(err) {
		t.Errorf("other bytes: %v", err)
	}
	_, err = addTailTo(t, c, "abc")
	nodetest.Must(t, err)
	fsys, failing := st.FailingAt(mem, "open", e.FileName()+".zst")
	c.store, *failing = filestore.Local{FS: fsys}, true
	if err := c.unpack(t.Context(), e, io.Discard); !errors.Is(err, syscall.EIO) {
		t.Errorf("a file that cannot be opened: %v", err)
	}
	*failing = false
	nodetest.Must(t, c.store.RemoveAll(c.tailsDir()))
	if err := c.unpack(t.Context(), e, io.Discard); !isNotExist(err) {
		t.Errorf("no file: %v", err)
	}
	c.store = failingTarget(mem, "readdir").store
	if err := c.unpack(t.Context(), e, io.Discard); !errors.Is(err, syscall.EIO) {
		t.Errorf("no file and no listing: %v", err)
	}
}
