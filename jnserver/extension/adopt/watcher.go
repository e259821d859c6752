package adopt

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"gojn/jnserver/journal"
	"gojn/storage"
)

const (
	// scanTimeout is how long an RPC waits for a directory scan. It is far shorter than the NameNode's RPC timeouts.
	scanTimeout = 3 * time.Second
	// largeDirSegments is the number of segments at which listing the directory becomes expensive enough to avoid.
	largeDirSegments = 1000
)

// A Watcher decides when to scan the directory of a running journal, and reports the results to the journal. It
// implements journal.Intake. A scan acquires the journal's lock only if it finds something, and does not hold the lock
// while it verifies a file.
type Watcher struct {
	journal  journal.Access
	intake   *Intake
	scanSem  chan struct{} // semaphore, held during a scan
	timedOut atomic.Bool   // an RPC timed out waiting for the current scan, so later RPCs do not wait
}

// NewWatcher returns a Watcher for the journal.
func NewWatcher(j journal.Access, g *Guard) *Watcher {
	return &Watcher{journal: j, intake: NewIntake(g), scanSem: make(chan struct{}, 1)}
}

// CheckFiles scans the directory for files that an operator has added or removed. It should be called about once a
// second. If the directory is unchanged and no file is waiting or damaged, it costs a single Stat.
func (w *Watcher) CheckFiles(ctx context.Context) error {
	if !w.beginScan(ctx) {
		return nil
	}
	defer w.endScan()
	return w.scan(ctx, false)
}

// LookForGap scans the directory if a manifest that starts at txid since would contain a gap.
func (w *Watcher) LookForGap(since storage.TxID) {
	if s := w.journal.Published(); hasGap(s.Snapshot, since) {
		// Peers request a manifest from txid 0 in every sync round, which is too often to list a large directory.
		eager := since > 0 || len(s.Segments) < largeDirSegments
		w.scanWithTimeout(eager)
	}
}

// Look scans the directory, waiting at most scanTimeout for the scan to finish.
func (w *Watcher) Look() { w.scanWithTimeout(true) }

// BeforeClose runs a final scan, so that a conflicting file added just before shutdown is not used after the restart.
func (w *Watcher) BeforeClose() {
	if w.beginScan(context.Background()) {
		defer w.endScan()
		_ = w.scan(context.Background(), true) // the node is shutting down regardless
	}
}

// OwnChange calls Intake.OwnChange if the directory is large enough that listing it is expensive.
func (w *Watcher) OwnChange() (done func()) {
	if len(w.intake.dir.Segments()) < largeDirSegments {
		return func() {}
	}
	return w.intake.OwnChange()
}

// hasGap reports whether any transaction at or after since is known to exist, but is in no local segment that readers
// can use.
func hasGap(s *journal.Snapshot, since storage.TxID) bool {
	next := max(since, 1)
	for i, seg := range s.Segments {
		switch {
		case seg.First > next:
			return true
		case !seg.InProgress:
			next = max(next, seg.Last+1)
		case i == len(s.Segments)-1:
			return false
		}
	}
	return next <= max(s.Highest, s.CommittedTxID())
}

// scanWithTimeout runs a scan in the background and waits at most scanTimeout for it, in case the disk hangs. It
// ignores errors, which the next call to CheckFiles encounters and returns.
func (w *Watcher) scanWithTimeout(eager bool) {
	if w.timedOut.Load() {
		return
	}
	ctx, cancel := w.journal.Within(context.Background(), scanTimeout)
	defer cancel()
	if w.beginScan(ctx) {
		done := make(chan struct{})
		w.journal.Background(func() {
			defer close(done)
			defer w.endScan()
			_ = w.scan(context.Background(), eager)
		})
		select {
		case <-done:
			return
		case <-ctx.Done():
		}
	}
	w.timedOut.Store(true)
	select {
	case w.scanSem <- struct{}{}: // the scan has just finished, so clear the flag again
		w.endScan()
	default:
	}
}

func (w *Watcher) beginScan(ctx context.Context) bool {
	select {
	case w.scanSem <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (w *Watcher) endScan() {
	w.timedOut.Store(false)
	<-w.scanSem
}

func (w *Watcher) scan(ctx context.Context, eager bool) error {
	s := w.journal.Published()
	if !s.Formatted() || w.journal.Closed() {
		return nil
	}
	files, missing, err := w.intake.Find(replaceableSegments(s.Snapshot), eager)
	if missing {
		err = errors.Join(err, w.journal.DropMissing())
	}
	for batch := range slices.Chunk(files, journal.LookedAtOnce) {
		if ctx.Err() != nil {
			break
		}
		waiting, firstErr := w.decide(batch) // decide by name first, to avoid reading the node's own files
		checkErr := w.intake.Check(waiting)
		_, secondErr := w.decide(waiting)
		err = errors.Join(err, firstErr, checkErr, secondErr)
	}
	if errors.Is(err, journal.ErrClosed) {
		return nil
	}
	return err
}

// replaceableSegments returns the damaged or missing finalized segments, which an operator can restore by copying in an
// intact file of the same name.
func replaceableSegments(s *journal.Snapshot) (segs []storage.Segment) {
	if len(s.Bad) == 0 {
		return nil
	}
	for _, seg := range s.Segments {
		damagedOrMissing := func(b journal.BadSegment) bool {
			return b.First == seg.First && b.Trust != journal.Unverified
		}
		if !seg.InProgress && slices.ContainsFunc(s.Bad, damagedOrMissing) {
			segs = append(segs, seg)
		}
	}
	return segs
}

// decide calls Intake.Decide under the journal's lock and reports the outcome to the journal. It returns the files that
// are still waiting.
func (w *Watcher) decide(files []*Newcomer) (waiting []*Newcomer, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	err = w.journal.Change(func() error {
		state := w.journal.State()
		bounds := Bounds{Writing: storage.InvalidTxID, Committed: state.CommittedTxID()}
		if state.IsWriting {
			bounds.Writing = state.Writing
		}
		done, err := w.intake.Decide(files, bounds)
		for _, r := range done.Rejected {
			w.journal.Emit(journal.FileRejected{Name: r.Name, Reason: r.Reason.Error()})
		}
		for _, r := range done.Left {
			w.journal.Emit(journal.FileWaits{Name: r.Name, Reason: r.Reason.Error()})
		}
		w.journal.Superseded(done.Stale)
		for _, s := range slices.Concat(done.Adopted, done.Replaced) {
			wasBad := w.journal.IsUntrusted(s.First)
			if !wasBad && slices.Contains(done.Replaced, s) {
				continue // a concurrent repair has already fixed the segment
			}
			w.journal.Arrived(s.First, s.Last)
			w.journal.Emit(journal.FileAdopted{Name: s.Name})
			if wasBad {
				w.journal.Emit(journal.SegmentTrusted{First: s.First, End: s.Last})
			}
		}
		waiting = done.Waiting
		return err
	})
	return waiting, err
}
