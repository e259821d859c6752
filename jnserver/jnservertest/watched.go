package jnservertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

// A Watched is a running journal whose files a test changes as an operator would. It starts with the finalized
// segments 1-3, 4-6, and 7-9.
type Watched struct {
	T      *testing.T
	Mem    *memfs.Mem
	Clock  *jt.Clock
	Env    jnserver.Env
	J      *jnserver.Journal
	W      *jt.Writer
	Hook   func(memfs.Op) error
	Events []string // events about files
}

// NewWatched formats and writes the journal.
func NewWatched(t *testing.T) *Watched {
	t.Helper()
	n := &Watched{T: t, Mem: memfs.New(), Clock: jt.NewClock()}
	n.Mem.SetClock(n.Clock.Now)
	n.Env = NewEnv(memfs.Inject(n.Mem, func(op memfs.Op) error {
		if n.Hook == nil {
			return nil
		}
		return n.Hook(op)
	}), jt.NoFetch)
	n.Env.Clock, n.Env.WatchFiles = n.Clock, true
	n.Env.Events = func(_ string, e journal.Event) {
		switch e := e.(type) {
		case journal.FileAdopted:
			n.Events = append(n.Events, "adopted "+ShortNames(e.Name))
		case journal.FileWaits:
			n.Events = append(n.Events, "waits "+ShortNames(e.Name+": "+e.Reason))
		case journal.FileRejected:
			n.Events = append(n.Events, "rejected "+ShortNames(e.Name+": "+e.Reason))
		}
	}
	n.J = Open(t, n.Env)
	jt.Must(t, n.J.Format(jt.FormatRequest()))
	n.W = jt.NewWriter(t, n.J, 1)
	for first := storage.TxID(1); first < 9; first += 3 {
		n.Open(first, first+2)
		n.Finalize(first, first+2)
	}
	n.Clock.Advance(time.Second)
	return n
}

// Open starts a segment, and writes its transactions.
func (n *Watched) Open(first, last storage.TxID) {
	jt.Must(n.T, n.J.StartLogSegment(n.W.Info(), first, jt.Layout))
	jt.Must(n.T, n.J.Write(n.W.Info(), jt.Writes(first, first, last)))
	n.W.Committed = last
}

// Finalize finalizes a segment.
func (n *Watched) Finalize(first, last storage.TxID) {
	jt.Must(n.T, n.J.FinalizeLogSegment(n.W.Info(), first, last))
}

// Restart closes the journal, and opens it again.
func (n *Watched) Restart() {
	jt.Must(n.T, n.J.Close())
	n.J = Open(n.T, n.Env)
}

// FinalPath returns the path of a finalized segment.
func FinalPath(first, last storage.TxID) string {
	return jt.CurrentDir + storage.FinalizedName(first, last)
}

// Put adds a finalized segment's file.
func (n *Watched) Put(first, last storage.TxID) {
	jt.WriteFile(n.T, n.Mem, FinalPath(first, last), jt.SegmentFile(first, last))
}

// PutEnded adds a segment file that ends with OP_END_LOG_SEGMENT.
func (n *Watched) PutEnded(first, last storage.TxID) {
	end := frame.Encode(23, last, nil)
	jt.WriteFile(n.T, n.Mem, FinalPath(first, last), append(jt.SegmentFile(first, last-1), end...))
}

// Remove removes a finalized segment's file.
func (n *Watched) Remove(first, last storage.TxID) {
	jt.Must(n.T, n.Mem.Remove(FinalPath(first, last)))
}

// Tick advances the clock by the given number of seconds, calling CheckFiles once per second.
func (n *Watched) Tick(seconds int) {
	n.T.Helper()
	for range seconds {
		n.Clock.Advance(time.Second)
		jt.Must(n.T, n.J.CheckFiles(n.T.Context()))
	}
}

// WantManifest checks the segments that the journal lists.
func (n *Watched) WantManifest(want string) {
	n.T.Helper()
	m, err := n.J.EditLogManifest(1, true)
	jt.Must(n.T, err)
	if got := fmt.Sprint(m.Logs); got != "["+want+"]" {
		n.T.Errorf("the manifest is %s, want [%s]; events %q", got, want, n.Events)
	}
}

// WantFile checks that current/ contains the named file. The txids in name have no leading zeros.
func (n *Watched) WantFile(name string) {
	n.T.Helper()
	if all := strings.Fields(ShortNames(strings.Join(jt.Names(n.T, n.Mem, jt.CurrentDir), " "))); !slices.Contains(all, name) {
		n.T.Errorf("there is no %s: %s", name, all)
	}
}

// WantEvents checks that the events since the previous call start with the given prefixes.
func (n *Watched) WantEvents(want ...string) {
	n.T.Helper()
	if !slices.EqualFunc(n.Events, want, strings.HasPrefix) {
		n.T.Errorf("events %q, want %q", n.Events, want)
	}
	n.Events = nil
}

// WatchedDownload returns a verified download of the segment with txids first through last.
func WatchedDownload(t testing.TB, j *jnserver.Journal, first, last storage.TxID) *fetch.Download {
	t.Helper()
	base, err := j.SyncBase()
	jt.Must(t, err)
	w, err := j.BeginSync(base, storage.Range{First: first, Last: last})
	jt.Must(t, err)
	_, err = w.Write(jt.SegmentFile(first, last))
	jt.Must(t, err)
	jt.Must(t, w.Verify())
	return w
}

// SyncIn downloads and promotes one segment. It returns an error if the journal refuses the segment.
func SyncIn(t testing.TB, j *jnserver.Journal, peersCommitted, first, last storage.TxID) error {
	t.Helper()
	w := WatchedDownload(t, j, first, last)
	refused, err := j.PromoteSynced([]*fetch.Download{w}, peersCommitted)
	jt.Must(t, err)
	jt.Must(t, j.EndSync(w))
	return refused[0]
}
