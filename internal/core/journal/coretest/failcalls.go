package coretest

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"
	"testing"

	"gojn/internal/core/journal"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// ErrDisk is the error of a disk that fails.
var ErrDisk = errors.New("input/output error")

// UpgradedInfo is what Info is upgraded to.
var UpgradedInfo = storage.StorageInfo{LayoutVersion: Layout, CTime: Info.CTime + 1}

// Opener opens the journal ns1 in fsys until the test ends.
type Opener func(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) Journal

// journalCall is a call on the journal of Fill, by its writer.
type journalCall func(t *testing.T, j Journal, w *Writer) error

// faultCalls are the calls that change something; prepare is done before anything fails.
func faultCalls() map[string]struct{ prepare, call journalCall } {
	none := func(*testing.T, Journal, *Writer) error { return nil }
	lag := func(_ *testing.T, j Journal, w *Writer) error { // leaves 9 and 10 without a sync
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

// Sampled is the step from one operation to the next: where nothing runs at the same time the race detector gets a sample.
var Sampled = map[bool]int{false: 1, true: 7}[Race]

// FailEachOperation makes each call that changes something once for each of its operations on the disk, which fails.
func FailEachOperation(t *testing.T, open Opener) {
	for name, c := range faultCalls() {
		t.Run(name, func(t *testing.T) {
			for i, fault := range []error{ErrDisk, &vfs.Lost{Err: ErrDisk}} {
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

// failCall fails the n-th operation of a call; false if it has fewer.
func failCall(t *testing.T, open Opener, prepare, call journalCall, n int, fault error) bool {
	t.Helper()
	mem := vfs.NewMem()
	Must(t, mem.MkdirAll(EditsDir, 0o755))
	mem = Everything(mem)
	armed, count, lost := false, 0, errors.As(fault, new(*vfs.Lost)) // which only a sync can have
	var failed vfs.Op
	fsys := vfs.Inject(mem, func(op vfs.Op) error {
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
		accepted = 8 // it is downloaded all the same if the segment became bad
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
		t.Errorf("%sthe answer does not name the fault: %v", what, err)
	}
	if !j.Snapshot().Formatted() { // the call, made again, completes the change
		w.Serial += 100
		_ = call(t, j, w)
	}
	if _, err := j.LastPromisedEpoch(); err != nil { // reads again what could not be read
		t.Errorf("%sthe epoch stays unreadable: %v", what, err)
	}
	CheckAgainstDisk(t, what, j, mem, open)
	if !strings.HasSuffix(t.Name(), "/format") {
		if err == nil {
			promised = max(promised, j.Snapshot().Promised)
		}
		if s := open(t, mem.CrashClone(nil), NoFetch).Snapshot(); s.Promised < promised {
			t.Errorf("%safter a power cut epoch %d is promised, it was %d", what, s.Promised, promised)
		}
	}
	w = NewWriter(t, j, 50)
	if err := errors.Join(j.StartLogSegment(w.Info(), 100, Layout), j.Write(w.Info(), Writes(100, 100, 102)),
		j.FinalizeLogSegment(w.Info(), 100, 102)); err != nil {
		t.Errorf("%sthe next writer: %v", what, err)
	}
	Must(t, j.Close())
	return true
}
