package backup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

func (w *world) wantTails(want string) {
	w.Helper()
	names, _ := w.list("/saved/ns1/tail")
	for i := range names {
		names[i] = strings.TrimLeft(names[i], "0")
	}
	if got := strings.Join(names, " "); got != want {
		w.Errorf("tails %q, want %q", got, want)
	}
}

// keepRunning makes the backups rounds of one process.
func (w *world) keepRunning() {
	w.session = new(Session)
	w.Cleanup(w.session.Close)
}

// TestTail: the open segment is saved as far as it is settled. It is replaced only by a longer one, or by its segment.
func TestTail(t *testing.T) {
	for name, tt := range map[string]struct {
		change             func(*world)
		want, spans, tails string
	}{
		"idle":             {func(*world) {}, "ok", "[0-6]", "6"},
		"longer":           {func(w *world) { w.set(0, ".1. .23c4+") }, "ok", "[0-8]", "8"},
		"rolled":           {func(w *world) { w.set(0, ".1. .23. .+") }, "ok", "[0-8]", "8"},
		"finalized":        {func(w *world) { w.set(0, ".1. .23") }, "ok", "[0-6]", ""},
		"on one node only": {func(w *world) { w.nodes[0].open.Last, w.nodes[0].inOpen = 7, segment(4, ".234") }, "ok", "[0-6]", "6"},
		"one is down":      {func(w *world) { w.set(0, ".1. .234+").nodes[0].down = true }, "ok", "[0-7]", "7"},
		"no NameNode":      {func(w *world) { clear(w.set(0, ".1. .234+").nameNodes[:]) }, "no NameNode can be read", "[0-7]", "7"},
		"not listed": {func(w *world) {
			for i := range w.set(0, ".1. .23. .4+").nodes {
				w.nodes[i].unlisted = true
			}
		}, "ok", "[0-9]", "9"},
		"an election has stopped": {func(w *world) { w.set(0, ".1. .234+").nodes[0].fenced, w.nodes[1].fenced = true, true },
			"txids 7-7 are not saved", "[0-6]", "6"},
		"shorter":             {func(w *world) { w.set(0, ".1. .2+") }, "the journal ends before txid 6", "[0-6]", "6"},
		"another open one":    {func(w *world) { w.set(0, ".1. .245+") }, "refused: the open segment does not begin with", "[0-6]", "6"},
		"restored into it":    {func(w *world) { w.set(0, ".1. .2 .5.") }, "refused: segment 4-5 does not begin with", "[0-6]", "6"},
		"its segment is gone": {func(w *world) { w.set(8, "___ _____ .5. .+") }, "gap: txids 7-8", "[0-6 8-12]", "12"},
	} {
		for _, running := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", running ", running), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				if running {
					w.keepRunning()
				}
				w.set(0, ".1. .23+").wantSave("ok")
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

// The fixture is what the code of 0cdd994 made of the log ".1. .23+".
func TestTailOf0cdd994(t *testing.T) {
	w := newWorld(t)
	w.Target = &Target{store: localStore{vfs.OS()}, root: t.TempDir()}
	nodetest.Must(t, os.CopyFS(w.root, os.DirFS("testdata/0cdd994")))
	w.wantSpans("[0-6]")
	plan, err := w.plan("6")
	nodetest.Must(t, err)
	nodetest.Must(t, plan.Write(t.Context(), noProgress))
	w.set(0, ".1. .245+").wantSave("refused: the open segment does not begin with")
	w.set(0, ".1. .234. .5+").wantSave("ok")
	w.wantSpans("[0-10]")
}

func TestTailOfAnotherHistory(t *testing.T) {
	w := newWorld(t)
	w.keepRunning()
	w.set(0, ".1. .+").wantSave("ok")
	w.set(0, ".2. .3+").wantSave("refused: jn0 has other transactions in segment 1-3")
	w.wantSpans("[0-4]")
}

// TestTailIsReplacedDuringARestore: a restore that has planned with a tail gets those bytes, also from what has replaced it.
func TestTailIsReplacedDuringARestore(t *testing.T) {
	for _, later := range []string{".1. .23+", ".1. .234+", ".1. .234. .5+"} {
		w := newWorld(t)
		w.set(0, ".1. .23+").wantSave("ok")
		p, err := w.plan("6")
		nodetest.Must(t, err)
		w.set(0, later).wantSave("ok")
		out := localStore{vfs.NewMem()}
		nodetest.Must(t, p.write(t.Context(), out, noProgress))
		nodetest.Must(t, out.read(p.Dir+"/current/"+txids(4, 6).Segment().Name, func(r io.Reader) error {
			got, err := io.ReadAll(r)
			if !bytes.Equal(got, segment(4, ".23")) {
				t.Errorf("%s: other bytes", later)
			}
			return err
		}))
	}
}

// TestTailAfterAFault: whichever call of the target fails, the tail that was saved stays, and the next backup goes on.
func TestTailAfterAFault(t *testing.T) {
	for at, hit := 0, true; hit; at++ {
		w := newWorld(t)
		w.set(0, ".1. .23+").wantSave("ok")
		calls := 0
		w.Target = inMemory(vfs.Inject(w.mem, func(op vfs.Op) error {
			if calls == 0 && op.Kind != "mkdir" {
				return nil
			}
			if calls++; calls > at {
				return io.ErrClosedPipe
			}
			return nil
		}))
		w.set(0, ".1. .234+").save()
		hit, w.Target = calls > at, inMemory(w.mem)
		if c := verify(t, w.Target); len(c.Problems) > 0 || c.Spans[0].Last < 6 {
			t.Errorf("after call %d: %+v", at, c)
		}
		w.wantSave("ok")
		w.wantTails("7")
	}
}

// TestLargeImage: segments and tails go on while an image is being saved.
func TestLargeImage(t *testing.T) {
	w := newWorld(t)
	w.keepRunning()
	w.set(0, ".1. .+").wantSave("ok")
	w.session.Open = func(context.Context) (*Target, error) { return w.Target, nil }
	sent := make(chan struct{})
	slow := func(r *http.Request) {
		if strings.HasSuffix(r.FormValue("storageInfo"), "CID-test") && r.URL.Path == "/imagetransfer" {
			select {
			case <-sent:
			case <-r.Context().Done():
			}
		}
	}
	w.asked.Store(&slow)
	w.set(3, ".1. .2+").wantSave("ok")
	w.set(3, ".1. .2. .3+").wantSave("ok")
	w.wantSpans("[0-8]")
	close(sent)
	w.session.Wait = time.Hour
	if w.wantSave("ok"); w.saved.Images != 1 || *w.saved.Image != 3 {
		t.Errorf("%+v", w.saved)
	}
	if p, err := w.plan("latest"); err != nil || p.Image != 3 || p.TxID != 8 || len(verify(t, w.Target).Problems) > 0 {
		t.Errorf("%+v, %v", p, err)
	}
}
