package journaltest

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"
	"testing"

	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// ErrDisk is the error injected for a failing disk.
var ErrDisk = errors.New("input/output error")

// UpgradedInfo is the StorageInfo that tests pass to DoUpgrade.
var UpgradedInfo = storage.StorageInfo{LayoutVersion: Layout, CTime: Info.CTime + 1}

// An Opener opens the journal ns1 in fsys and arranges for it to be closed when the test ends.
type Opener func(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) Journal

// A journalCall makes a call as writer w on a journal that was set up by Fill.
type journalCall func(t *testing.T, j Journal, w *Writer) error

// faultCalls returns the mutating calls to test, by name. Each prepare function runs before any fault is injected.
func faultCalls() map[string]struct{ prepare, call journalCall } {
	none := func(*testing.T, Journal, *Writer) error { return nil }
	lag := func(_ *testing.T, j Journal, w *Writer) error { // leaves transactions 9 and 10 unsynced
		w.Committed = 10
		return j.Write(w.Info(), Writes(4, 9, 10))
	}
	recovery := func(t *testing.T, j Journal, w *Writer) error {
		*w = *NewWriter(t, j, 2)
		_, err := j.PrepareRecovery(w.Info(), 4)
		return err
	}
	accept := func(end storage.TxID) journalCall {
		return func(t *testing.T, j Journal, w *Writer) error {
			return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: end, InProgress: true}, "copy")
		}
	}
	admin := func(call func(j Journal) error) journalCall {
		return func(_ *testing.T, j Journal, _ *Writer) error { return call(j) }
	}
	upgrade := func(j Journal) error { return j.DoUpgrade(UpgradedInfo) }
	upgraded := admin(func(j Journal) error { return errors.Join(j.DoPreUpgrade(), upgrade(j)) })
	return map[string]struct{ prepare, call journalCall }{
		"newEpoch": {lag, func(_ *testing.T, j Journal, w *Writer) error {
			_, _, err := j.NewEpoch(Info, 3, "10.0.0.1")
			return err
		}},
		"heartbeat of a new epoch": {none, func(_ *testing.T, j Journal, w *Writer) error {
			w.Epoch, w.Committed = 4, 8
			return j.Heartbeat(w.Info())
		}},
		"journal":            {none, func(_ *testing.T, j Journal, w *Writer) error { return j.Write(w.Info(), Writes(4, 9, 10)) }},
		"journal, committed": {none, lag},
		"startLogSegment": {lag, func(_ *testing.T, j Journal, w *Writer) error {
			w.Epoch++
			return j.StartLogSegment(w.Info(), 11, Layout)
		}},
		"startLogSegment over one transaction": {
			func(t *testing.T, j Journal, w *Writer) error {
				Must(t, j.StartLogSegment(w.Info(), 9, Layout))
				return j.Write(w.Info(), Writes(9, 9, 9))
			},
			func(_ *testing.T, j Journal, w *Writer) error { return j.StartLogSegment(w.Info(), 9, Layout) },
		},
		"finalizeLogSegment":               {lag, func(_ *testing.T, j Journal, w *Writer) error { return j.FinalizeLogSegment(w.Info(), 4, 10) }},
		"finalizeLogSegment of a recovery": {recovery, func(_ *testing.T, j Journal, w *Writer) error { return j.FinalizeLogSegment(w.Info(), 4, 8) }},
		"prepareRecovery": {lag, func(_ *testing.T, j Journal, w *Writer) error {
			_, err := j.PrepareRecovery(w.Info(), 4)
			return err
		}},
		"acceptRecovery":                    {recovery, accept(9)},
		"acceptRecovery without a download": {recovery, accept(8)},
		"purgeLogs": {
			func(_ *testing.T, j Journal, w *Writer) error { return j.StartLogSegment(w.Info(), 9, Layout) },
			func(_ *testing.T, j Journal, w *Writer) error { return j.PurgeLogsOlderThan(w.Info(), 4) },
		},
		"discardSegments": {none, admin(func(j Journal) error { return j.DiscardSegments(4) })},
		"format": {none, admin(func(j Journal) error {
			r, force := FormatRequest(), true
			r.Force = &force
			return j.Format(r)
		})},
		"doPreUpgrade": {lag, admin(Journal.DoPreUpgrade)},
		"doUpgrade":    {admin(Journal.DoPreUpgrade), admin(upgrade)},
		"doFinalize":   {upgraded, admin(Journal.DoFinalize)},
		"doRollback":   {upgraded, admin(Journal.DoRollback)},
	}
}

// Sampled is the stride for tests that fail each disk operation in turn. Those tests are not concurrent, so they try
// only a sample of the operations under the race detector.
var Sampled = map[bool]int{false: 1, true: 7}[Race]

// FailEachOperation fails each disk operation of each mutating call in turn, and checks that the journal stays
// consistent with its disk and accepts a new writer.
func FailEachOperation(t *testing.T, open Opener) {
	for name, c := range faultCalls() {
		t.Run(name, func(t *testing.T) {
			for i, fault := range []error{ErrDisk, &memfs.Lost{Err: ErrDisk}} {
				n := 1
				for failCall(t, open, c.prepare, c.call, n, fault) {
					n += Sampled
				}
				if i == 0 && n == 1 {
					t.Error("no operation failed")
				}
			}
		})
	}
}

// failCall fails the nth disk operation of call and checks the journal afterwards. It returns false if the call has
// fewer than n operations.
func failCall(t *testing.T, open Opener, prepare, call journalCall, n int, fault error) bool {
	t.Helper()
	mem := memfs.New()
	Must(t, mem.MkdirAll(EditsDir, 0o755))
	mem = Everything(mem)
	armed, count, lost := false, 0, errors.As(fault, new(*memfs.Lost)) // A vfs.Lost fault applies only to syncs.
	var failed memfs.Op
	fsys := memfs.Inject(mem, func(op memfs.Op) error {
		if !armed || lost && !strings.HasPrefix(op.Kind, "sync") {
			return nil
		}
		if count++; count != n {
			return nil
		}
		failed = op
		return fault
	})
	accepted := storage.TxID(9)
	fetcher := FetchFunc(func(ctx context.Context, url string, dst io.Writer) (int64, error) {
		return FetchBytes(SegmentFile(4, accepted))(ctx, url, dst)
	})
	if strings.Contains(t.Name(), "without") {
		accepted = 8 // The segment is downloaded anyway if the local copy is marked bad.
	}
	j := open(t, fsys, fetcher)
	w := Fill(t, j)
	Must(t, prepare(t, j, w))
	promised := j.Snapshot().Promised
	armed = true
	err := call(t, j, w)
	armed = false
	if count < n {
		Must(t, err)
		return false
	}
	what := failed.Kind + " " + path.Base(failed.Path) + ": "
	if err != nil && !errors.Is(err, ErrDisk) && !strings.Contains(err.Error(), ErrDisk.Error()) {
		t.Errorf("%sthe error does not mention the injected fault: %v", what, err)
	}
	if !j.Snapshot().Formatted() { // Retrying the call completes the interrupted change.
		w.Serial += 100
		_ = call(t, j, w)
	}
	if _, err := j.LastPromisedEpoch(); err != nil { // This rereads an epoch that was unreadable.
		t.Errorf("%sthe epoch stays unreadable: %v", what, err)
	}
	CheckAgainstDisk(t, what, j, mem, open)
	if !strings.HasSuffix(t.Name(), "/format") {
		if err == nil {
			promised = max(promised, j.Snapshot().Promised)
		}
		if s := open(t, mem.CrashClone(nil), NoFetch).Snapshot(); s.Promised < promised {
			t.Errorf("%sa power cut lowered the promised epoch to %d from %d", what, s.Promised, promised)
		}
	}
	w = NewWriter(t, j, 50)
	if err := errors.Join(j.StartLogSegment(w.Info(), 100, Layout), j.Write(w.Info(), Writes(100, 100, 102)),
		j.FinalizeLogSegment(w.Info(), 100, 102)); err != nil {
		t.Errorf("%sthe next writer failed: %v", what, err)
	}
	Must(t, j.Close())
	return true
}
