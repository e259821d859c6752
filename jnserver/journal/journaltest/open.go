package journaltest

import (
	"context"
	"testing"

	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// Journal is the interface that the helpers need. Journals with and without extensions implement it.
type Journal interface {
	Format(r journal.FormatRequest) error
	NewEpoch(info storage.StorageInfo, epoch storage.Epoch, client string) (lastSegment storage.TxID, ok bool, err error)
	Heartbeat(r journal.RequestInfo) error
	StartLogSegment(r journal.RequestInfo, first storage.TxID, layout int32) error
	Write(r journal.RequestInfo, b journal.Batch) error
	FinalizeLogSegment(r journal.RequestInfo, first, last storage.TxID) error
	PrepareRecovery(r journal.RequestInfo, first storage.TxID) (journal.RecoveryAnswer, error)
	AcceptRecovery(ctx context.Context, r journal.RequestInfo, accept journal.SegmentState, fromURL string) error
	PurgeLogsOlderThan(r journal.RequestInfo, min storage.TxID) error
	DiscardSegments(start storage.TxID) error
	DoPreUpgrade() error
	DoUpgrade(info storage.StorageInfo) error
	DoFinalize() error
	DoRollback() error
	LastPromisedEpoch() (storage.Epoch, error)
	EditLogManifest(since storage.TxID, inProgressOK bool) (journal.Manifest, error)
	OpenSegment(first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error)
	JournaledEdits(since storage.TxID, most int32) (editscache.Edits, error)
	Snapshot() *journal.Snapshot
	Close() error
}

// The options with which the tests open a directory.
const (
	CurrentPerm = 0o700
	LockOwner   = "4711@jn1.example.com"
)

// Env holds the dependencies and options for OpenJournal.
type Env struct {
	journal.Env
	FS           vfs.FS
	SyncedWrites bool
}

// NewEnv returns an Env with the given file system and fetcher, and a fake clock.
func NewEnv(fsys vfs.FS, fetcher journal.SegmentFetcher) Env {
	return Env{Clock: NewClock(), Fetcher: fetcher, FS: fsys}
}

// OpenJournal opens the journal in root without any extension.
func OpenJournal(env Env, jid, root string) (*journal.Journal, error) {
	o := storage.Options{FS: env.FS, Root: root, CurrentPerm: CurrentPerm, LockOwner: LockOwner, Now: env.Clock.Now, SyncedWrites: env.SyncedWrites}
	if env.Events != nil {
		o.Altered = func(a storage.Alteration) { env.Events(jid, journal.FileAltered(a)) }
	}
	dir, err := storage.Open(o)
	if err != nil {
		return nil, err
	}
	return journal.Open(env.Env, jid, dir)
}

// Open opens the journal ns1 without any extension. It is closed when the test ends.
func Open(t testing.TB, env Env) *journal.Journal {
	t.Helper()
	return OpenWith(t, OpenJournal, env)
}

// OpenWith is like Open but uses the given function to open the journal.
func OpenWith[E any, J Journal](t testing.TB, open func(env E, jid, root string) (J, error), env E) J {
	t.Helper()
	j, err := open(env, "ns1", Root)
	if err != nil {
		t.Fatalf("OpenJournal: %v", err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return j
}

// The current/ directory of the journal ns1, and the paths of Fill's segment 4 before and after it is finalized.
const (
	CurrentDir     = Root + "/current/"
	InProgressPath = CurrentDir + "edits_inprogress_0000000000000000004"
	FinalizedPath  = CurrentDir + "edits_0000000000000000004-0000000000000000008"
)

// Fill formats j and, in epoch 1, writes the finalized segment 1-3 and the in-progress segment 4-8. It returns the
// writer.
func Fill(t testing.TB, j Journal) *Writer {
	t.Helper()
	Must(t, j.Format(FormatRequest()))
	w := NewWriter(t, j, 1)
	Must(t, j.StartLogSegment(w.Info(), 1, Layout))
	Must(t, j.Write(w.Info(), Writes(1, 1, 3)))
	Must(t, j.FinalizeLogSegment(w.Info(), 1, 3))
	Must(t, j.StartLogSegment(w.Info(), 4, Layout))
	Must(t, j.Write(w.Info(), Writes(4, 4, 6)))
	w.Committed = 6
	Must(t, j.Write(w.Info(), Writes(4, 7, 8)))
	return w
}

// Written opens a journal, calls Fill on it, and returns the journal and its writer.
func Written(t testing.TB, env Env) (*journal.Journal, *Writer) {
	t.Helper()
	j := Open(t, env)
	return j, Fill(t, j)
}

// Wipe formats and closes j, then removes last-promised-epoch, as if the directory had been emptied and VERSION
// restored manually.
func Wipe(t testing.TB, j Journal, fsys vfs.FS) {
	t.Helper()
	Must(t, j.Format(FormatRequest()))
	Must(t, j.Close())
	Must(t, fsys.Remove(CurrentDir+"last-promised-epoch"))
	Must(t, fsys.SyncDir(Root+"/current"))
}

// Wiped returns a journal that was reopened with the given peers after Wipe, along with its disk and Env.
func Wiped(t testing.TB, peers journal.Peers) (*journal.Journal, *memfs.Mem, Env) {
	t.Helper()
	mem := memfs.New()
	env := NewEnv(mem, NoFetch)
	Wipe(t, Open(t, env), mem)
	env.Peers = peers
	return Open(t, env), mem, env
}

// RecordEvents wraps *listener so that it also appends each event of type E to the returned slice.
func RecordEvents[E journal.Event](listener *journal.Listener) *[]E {
	var all []E
	next := *listener
	*listener = func(jid string, e journal.Event) {
		if e, ok := e.(E); ok {
			all = append(all, e)
		}
		if next != nil {
			next(jid, e)
		}
	}
	return &all
}

// DiskAfterAccept returns the disk of a journal that was closed after Fill and an acceptRecovery of segment 4-8 in epoch 12.
func DiskAfterAccept(t *testing.T) *memfs.Mem {
	t.Helper()
	mem := memfs.New()
	j, _ := Written(t, NewEnv(mem, NoFetch))
	w := NewWriter(t, j, 12)
	Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8, InProgress: true}, "x"))
	Must(t, j.Close())
	return Everything(mem)
}
