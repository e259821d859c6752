// Package watched has the fixture for tests of a whole journal whose files are added, removed or corrupted while it runs.
package watched

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/internal/extension/fetch"
	"gojn/internal/testing/frame"
	"gojn/jnserver/journal"
	"gojn/jnserver/journaltest"
	"gojn/storage/vfs"
)

// A Node is a running journal whose files a test changes as an operator would. It starts with the finalized
// segments 1-3, 4-6, and 7-9.
type Node struct {
	T      *testing.T
	Mem    *vfs.Mem
	Clock  *journaltest.Clock
	Env    journal.Env
	J      *journal.Journal
	W      *journaltest.Writer
	Hook   func(vfs.Op) error
	Events []string // events about files
}

// New formats and writes the journal.
func New(t *testing.T) *Node {
	t.Helper()
	n := &Node{T: t, Mem: vfs.NewMem(), Clock: journaltest.NewClock()}
	n.Mem.SetClock(n.Clock.Now)
	n.Env = journaltest.NewEnv(vfs.Inject(n.Mem, func(op vfs.Op) error {
		if n.Hook == nil {
			return nil
		}
		return n.Hook(op)
	}), journaltest.NoFetch)
	n.Env.Clock, n.Env.WatchFiles = n.Clock, true
	n.Env.Events = func(_ string, e journal.Event) {
		switch e := e.(type) {
		case journal.FileAdopted:
			n.Events = append(n.Events, "adopted "+journaltest.ShortNames(e.Name))
		case journal.FileWaits:
			n.Events = append(n.Events, "waits "+journaltest.ShortNames(e.Name+": "+e.Reason))
		case journal.FileRejected:
			n.Events = append(n.Events, "rejected "+journaltest.ShortNames(e.Name+": "+e.Reason))
		}
	}
	n.J = journaltest.Open(t, n.Env)
	journaltest.Must(t, n.J.Format(journaltest.FormatRequest()))
	n.W = journaltest.NewWriter(t, n.J, 1)
	for first := storage.TxID(1); first < 9; first += 3 {
		n.Open(first, first+2)
		n.Finalize(first, first+2)
	}
	n.Clock.Advance(time.Second)
	return n
}

// Open starts a segment, and writes its transactions.
func (n *Node) Open(first, last storage.TxID) {
	journaltest.Must(n.T, n.J.StartLogSegment(n.W.Info(), first, journaltest.Layout))
	journaltest.Must(n.T, n.J.Write(n.W.Info(), journaltest.Writes(first, first, last)))
	n.W.Committed = last
}

// Finalize finalizes a segment.
func (n *Node) Finalize(first, last storage.TxID) {
	journaltest.Must(n.T, n.J.FinalizeLogSegment(n.W.Info(), first, last))
}

// Restart closes the journal, and opens it again.
func (n *Node) Restart() {
	journaltest.Must(n.T, n.J.Close())
	n.J = journaltest.Open(n.T, n.Env)
}

// FinalPath returns the path of a finalized segment.
func FinalPath(first, last storage.TxID) string {
	return coretest.CurrentDir + storage.FinalizedName(first, last)
}

// Put adds a finalized segment's file.
func (n *Node) Put(first, last storage.TxID) {
	journaltest.WriteFile(n.T, n.Mem, FinalPath(first, last), journaltest.SegmentFile(first, last))
}

// PutEnded adds a segment file that ends with OP_END_LOG_SEGMENT.
func (n *Node) PutEnded(first, last storage.TxID) {
	end := frame.Encode(23, last, nil)
	journaltest.WriteFile(n.T, n.Mem, FinalPath(first, last), append(journaltest.SegmentFile(first, last-1), end...))
}

// Remove removes a finalized segment's file.
func (n *Node) Remove(first, last storage.TxID) {
	journaltest.Must(n.T, n.Mem.Remove(FinalPath(first, last)))
}

// Tick advances the clock by the given number of seconds, calling CheckFiles once per second.
func (n *Node) Tick(seconds int) {
	n.T.Helper()
	for range seconds {
		n.Clock.Advance(time.Second)
		journaltest.Must(n.T, n.J.CheckFiles(n.T.Context()))
	}
}

// WantManifest checks the segments that the journal lists.
func (n *Node) WantManifest(want string) {
	n.T.Helper()
	m, err := n.J.EditLogManifest(1, true)
	journaltest.Must(n.T, err)
	if got := fmt.Sprint(m.Logs); got != "["+want+"]" {
		n.T.Errorf("the manifest is %s, want [%s]; events %q", got, want, n.Events)
	}
}

// WantFile checks that current/ contains the named file. The txids in name have no leading zeros.
func (n *Node) WantFile(name string) {
	n.T.Helper()
	if all := strings.Fields(journaltest.ShortNames(strings.Join(journaltest.Names(n.T, n.Mem, coretest.CurrentDir), " "))); !slices.Contains(all, name) {
		n.T.Errorf("there is no %s: %s", name, all)
	}
}

// WantEvents checks that the events since the previous call start with the given prefixes.
func (n *Node) WantEvents(want ...string) {
	n.T.Helper()
	if !slices.EqualFunc(n.Events, want, strings.HasPrefix) {
		n.T.Errorf("events %q, want %q", n.Events, want)
	}
	n.Events = nil
}

// VerifiedDownload returns a verified download of the segment with txids first through last.
func VerifiedDownload(t testing.TB, j *journal.Journal, first, last storage.TxID) *fetch.Download {
	t.Helper()
	base, err := j.SyncBase()
	journaltest.Must(t, err)
	w, err := j.BeginSync(base, storage.Range{First: first, Last: last})
	journaltest.Must(t, err)
	_, err = w.Write(journaltest.SegmentFile(first, last))
	journaltest.Must(t, err)
	journaltest.Must(t, w.Verify())
	return w
}

// SyncIn downloads and promotes one segment. It returns an error if the journal refuses the segment.
func SyncIn(t testing.TB, j *journal.Journal, peersCommitted, first, last storage.TxID) error {
	t.Helper()
	w := VerifiedDownload(t, j, first, last)
	refused, err := j.PromoteSynced([]*fetch.Download{w}, peersCommitted)
	journaltest.Must(t, err)
	journaltest.Must(t, j.EndSync(w))
	return refused[0]
}
