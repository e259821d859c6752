package journal_test

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"testing"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	"gojn/storage/reserve"
	"gojn/storage/vfs"
)

// journalCall is a call on the journal of written, by its writer.
type journalCall func(t *testing.T, j *journal.Journal, w *writer) error

// faultCalls are the calls that change something; prepare is done before anything fails.
func faultCalls() map[string]struct{ prepare, call journalCall } {
	none := func(*testing.T, *journal.Journal, *writer) error { return nil }
	lag := func(_ *testing.T, j *journal.Journal, w *writer) error { // leaves 9 and 10 without a sync
		w.Committed = 10
		return j.Write(w.Info(), writes(4, 9, 10))
	}
	recovery := func(t *testing.T, j *journal.Journal, w *writer) error {
		*w = *newWriter(t, j, 2)
		_, err := j.PrepareRecovery(w.Info(), 4)
		return err
	}
	accept := func(end storage.TxID) journalCall {
		return func(t *testing.T, j *journal.Journal, w *writer) error {
			return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: end, InProgress: true}, "copy")
		}
	}
	admin := func(call func(j *journal.Journal) error) journalCall {
		return func(_ *testing.T, j *journal.Journal, _ *writer) error { return call(j) }
	}
	upgrade := func(j *journal.Journal) error { return j.DoUpgrade(upgradedInfo) }
	upgraded := admin(func(j *journal.Journal) error { return errors.Join(j.DoPreUpgrade(), upgrade(j)) })
	return map[string]struct{ prepare, call journalCall }{
		"newEpoch": {lag, func(_ *testing.T, j *journal.Journal, w *writer) error {
			_, _, err := j.NewEpoch(fixtureInfo, 3, "10.0.0.1")
			return err
		}},
		"heartbeat of a new epoch": {none, func(_ *testing.T, j *journal.Journal, w *writer) error {
			w.Epoch, w.Committed = 4, 8
			return j.Heartbeat(w.Info())
		}},
		"journal":            {none, func(_ *testing.T, j *journal.Journal, w *writer) error { return j.Write(w.Info(), writes(4, 9, 10)) }},
		"journal, committed": {none, lag},
		"startLogSegment": {lag, func(_ *testing.T, j *journal.Journal, w *writer) error {
			w.Epoch++
			return j.StartLogSegment(w.Info(), 11, layout)
		}},
		"startLogSegment over one transaction": {
			func(t *testing.T, j *journal.Journal, w *writer) error {
				must(t, j.StartLogSegment(w.Info(), 9, layout))
				return j.Write(w.Info(), writes(9, 9, 9))
			},
			func(_ *testing.T, j *journal.Journal, w *writer) error { return j.StartLogSegment(w.Info(), 9, layout) },
		},
		"finalizeLogSegment":               {lag, func(_ *testing.T, j *journal.Journal, w *writer) error { return j.FinalizeLogSegment(w.Info(), 4, 10) }},
		"finalizeLogSegment of a recovery": {recovery, func(_ *testing.T, j *journal.Journal, w *writer) error { return j.FinalizeLogSegment(w.Info(), 4, 8) }},
		"prepareRecovery": {lag, func(_ *testing.T, j *journal.Journal, w *writer) error {
			_, err := j.PrepareRecovery(w.Info(), 4)
			return err
		}},
		"acceptRecovery":                    {recovery, accept(9)},
		"acceptRecovery without a download": {recovery, accept(8)},
		"purgeLogs": {
			func(_ *testing.T, j *journal.Journal, w *writer) error { return j.StartLogSegment(w.Info(), 9, layout) },
			func(_ *testing.T, j *journal.Journal, w *writer) error { return j.PurgeLogsOlderThan(w.Info(), 4) },
		},
		"discardSegments": {none, admin(func(j *journal.Journal) error { return j.DiscardSegments(4) })},
		"format": {none, admin(func(j *journal.Journal) error {
			r, force := formatRequest(), true
			r.Force = &force
			return j.Format(r)
		})},
		"doPreUpgrade": {lag, admin((*journal.Journal).DoPreUpgrade)},
		"doUpgrade":    {admin((*journal.Journal).DoPreUpgrade), admin(upgrade)},
		"doFinalize":   {upgraded, admin((*journal.Journal).DoFinalize)},
		"doRollback":   {upgraded, admin((*journal.Journal).DoRollback)},
	}
}

// sampled is the step from one operation to the next: where nothing runs at the same time the race detector gets a sample.
var sampled = map[bool]int{false: 1, true: 7}[raceEnabled]

// TestFaults: a failed operation of the disk costs at most its call: the journal agrees with its files, keeps its promises through a
// power cut, and serves the next writer. The crash tests do this with more faults and histories.
func TestFaults(t *testing.T) {
	for name, c := range faultCalls() {
		t.Run(name, func(t *testing.T) {
			for i, fault := range []error{errDisk, &vfs.Lost{Err: errDisk}} {
				n := 1
				for failCall(t, c.prepare, c.call, n, fault) {
					n += sampled
				}
				if i == 0 && n == 1 {
					t.Error("no operation failed")
				}
			}
		})
	}
}

// failCall fails the n-th operation of a call; false if it has fewer.
func failCall(t *testing.T, prepare, call journalCall, n int, fault error) bool {
	t.Helper()
	mem := vfs.NewMem()
	must(t, mem.MkdirAll(editsDir, 0o755))
	mem = everything(mem)
	armed, count, lost := false, 0, errors.As(fault, new(*vfs.Lost)) // which only a sync can have
	var failed vfs.Op
	env := newEnv(vfs.Inject(mem, func(op vfs.Op) error {
		if !armed || lost && !strings.HasPrefix(op.Kind, "sync") {
			return nil
		}
		if count++; count != n {
			return nil
		}
		failed = op
		return fault
	}), nil)
	accepted := storage.TxID(9)
	env.Fetcher = fetchFunc(func(ctx context.Context, url string, dst io.Writer) (int64, error) {
		return fetchBytes(segmentFile(4, accepted))(ctx, url, dst)
	})
	if strings.Contains(t.Name(), "without") {
		accepted = 8 // it is downloaded all the same if the segment became bad
	}
	env.Reserve = reserve.Size{Promises: 64 << 10}
	j, w := written(t, env)
	must(t, prepare(t, j, w))
	promised := j.Snapshot().Promised
	armed = true
	err := call(t, j, w)
	armed = false
	if count < n {
		must(t, err)
		return false
	}
	what := failed.Kind + " " + path.Base(failed.Path) + ": "
	if err != nil && !errors.Is(err, errDisk) && !strings.Contains(err.Error(), errDisk.Error()) {
		t.Errorf("%sthe answer does not name the fault: %v", what, err)
	}
	if !j.Snapshot().Formatted() { // the call, made again, completes the change
		w.Serial += 100
		_ = call(t, j, w)
	}
	if _, err := j.LastPromisedEpoch(); err != nil { // reads again what could not be read
		t.Errorf("%sthe epoch stays unreadable: %v", what, err)
	}
	checkAgainstDisk(t, what, j, mem)
	if !strings.HasSuffix(t.Name(), "/format") {
		if err == nil {
			promised = max(promised, j.Snapshot().Promised)
		}
		if s := openJournal(t, newEnv(mem.CrashClone(nil), noFetch)).Snapshot(); s.Promised < promised {
			t.Errorf("%safter a power cut epoch %d is promised, it was %d", what, s.Promised, promised)
		}
	}
	w = newWriter(t, j, 50)
	if err := errors.Join(j.StartLogSegment(w.Info(), 100, layout), j.Write(w.Info(), writes(100, 100, 102)),
		j.FinalizeLogSegment(w.Info(), 100, 102)); err != nil {
		t.Errorf("%sthe next writer: %v", what, err)
	}
	must(t, j.Close())
	return true
}

// checkAgainstDisk compares what the journal shows with its files and with what a new process makes of them. An epoch whose write
// failed at its last step may count there already.
func checkAgainstDisk(t *testing.T, what string, j *journal.Journal, mem *vfs.Mem) {
	t.Helper()
	s, d := j.Snapshot(), openJournal(t, newEnv(everything(mem), noFetch)).Snapshot()
	if s.State != d.State || s.Info != d.Info || s.Promised > d.Promised || s.Writer > d.Writer {
		t.Errorf("%sthe journal is %v %v, promised %d, writer %d; for a new process %v %v, promised %d, writer %d", what,
			s.State, s.Info, s.Promised, s.Writer, d.State, d.Info, d.Promised, d.Writer)
	}
	var onDisk, shown []string
	for _, name := range names(t, mem, journalRoot+"/current") {
		if _, ok := storage.ParseSegmentName(name); ok {
			onDisk = append(onDisk, name)
		}
	}
	for _, seg := range s.Segments {
		shown = append(shown, seg.Name)
	}
	if slices.Sort(shown); s.Formatted() && !slices.Equal(onDisk, shown) {
		t.Errorf("%sthe journal shows %v, on disk are %v", what, shown, onDisk)
	}
	checkReadable(t, what, j)
}
