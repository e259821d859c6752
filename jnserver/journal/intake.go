package journal

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"gojn/storage"
)

// When the directory is looked at for files that an operator has put in, and what they mean to the journal. storage.Intake decides
// on them. A look takes the journal's lock only if it has found something, and never while it reads a file.

type (
	// FileAdopted is a finalized segment that an operator has put in, or over a damaged one. It is whole and durable.
	FileAdopted struct{ Name string }
	// FileRejected is a file that an operator has put in and that was renamed to Name + storage.SuffixRejected.
	FileRejected struct{ Name, Reason string }
	// FileWaits is a file that an operator has put in and that does not count before the next start, unless Reason ends.
	FileWaits struct{ Name, Reason string }
)

func (FileAdopted) event()  {}
func (FileRejected) event() {}
func (FileWaits) event()    {}

const (
	// lookWait is how long a call waits for a look: far less than a NameNode waits for the call.
	lookWait = 3 * time.Second
	// manyFiles is from how many segments on a listing is worth avoiding.
	manyFiles = 1000
)

type intake struct {
	*storage.Intake
	turn chan struct{} // full while a look runs
	slow atomic.Bool   // a call has waited for that look in vain: no other one does
}

// CheckFiles decides on the files that an operator has put into the directory, and notices removed ones. It is to be called
// about once a second, and costs one Stat while the directory is unchanged. Without Env.WatchFiles it does nothing.
func (j *Journal) CheckFiles(ctx context.Context) error {
	if !j.env.WatchFiles || !j.takeTurn(ctx) {
		return nil
	}
	defer j.endTurn()
	return j.look(ctx, false)
}

// lookForGap comes before a manifest from since on.
func (j *Journal) lookForGap(since storage.TxID) {
	if s := j.Snapshot(); j.env.WatchFiles && s.hasGap(since) {
		j.lookInTime(since > 0 || len(s.Segments) < manyFiles) // other nodes ask from 0 on in each round
	}
}

// lookBefore comes before each call. A recovery needs a newest segment that was put back, and must not leave another end of its
// segment beside it; the other two take segments from a listing.
func (j *Journal) lookBefore(op string) {
	if j.env.WatchFiles && (op == "newEpoch" || op == "doPreUpgrade" || op == "discardSegments") {
		j.lookInTime(true)
	}
}

// lookBeforeClose keeps from the next start what was put in just now and must not count.
func (j *Journal) lookBeforeClose() {
	if j.env.WatchFiles && j.takeTurn(context.Background()) {
		defer j.endTurn()
		_ = j.look(context.Background(), true) // the node stops all the same
	}
}

// rolling is called before a segment is started or finalized, and what it returns afterwards.
func (j *Journal) rolling() (done func()) {
	if !j.env.WatchFiles || len(j.dir.Segments()) < manyFiles {
		return func() {}
	}
	return j.intake.OwnChange()
}

// hasGap reports whether transactions from since on are known to exist and have no segment here that readers get.
func (s *Snapshot) hasGap(since storage.TxID) bool {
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

// lookInTime waits for a look, but not for a disk that hangs. CheckFiles meets and returns the errors.
func (j *Journal) lookInTime(eager bool) {
	if j.intake.slow.Load() {
		return
	}
	ctx := context.Background()
	if j.env.Within != nil {
		var cancel context.CancelFunc
		ctx, cancel = j.env.Within(ctx, lookWait)
		defer cancel()
	}
	if j.takeTurn(ctx) {
		done := make(chan struct{})
		j.background(func() {
			defer close(done)
			defer j.endTurn()
			_ = j.look(context.Background(), eager)
		})
		select {
		case <-done:
			return
		case <-ctx.Done():
		}
	}
	j.intake.slow.Store(true)
	select {
	case j.intake.turn <- struct{}{}: // it has ended just now
		j.endTurn()
	default:
	}
}

func (j *Journal) takeTurn(ctx context.Context) bool {
	select {
	case j.intake.turn <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (j *Journal) endTurn() {
	j.intake.slow.Store(false)
	<-j.intake.turn
}

func (j *Journal) look(ctx context.Context, eager bool) error {
	s := j.Snapshot()
	if !s.Formatted() || j.closed.Load() {
		return nil
	}
	files, missing, err := j.intake.Find(s.replaceable(), eager)
	if missing {
		err = errors.Join(err, j.DropMissing())
	}
	for some := range slices.Chunk(files, lookedAtOnce) {
		if ctx.Err() != nil {
			break
		}
		waiting, first := j.decide(some) // by their names: the node's own files are never read
		checked := j.intake.Check(waiting)
		_, second := j.decide(waiting)
		err = errors.Join(err, first, checked, second)
	}
	if errors.Is(err, ErrClosed) {
		return nil
	}
	return err
}

// replaceable are the finalized segments that a whole file under the same name makes good again.
func (s *Snapshot) replaceable() (segs []storage.Segment) {
	if len(s.Bad) == 0 {
		return nil
	}
	for _, seg := range s.Segments {
		if !seg.InProgress && slices.ContainsFunc(s.Bad, func(b BadSegment) bool { return b.First == seg.First && b.Trust != Unverified }) {
			segs = append(segs, seg)
		}
	}
	return segs
}

func (j *Journal) decide(files []*storage.Newcomer) (waiting []*storage.Newcomer, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	err = j.withLockSilent(opSync, func() error {
		bounds := storage.Bounds{Writing: storage.InvalidTxID, Committed: j.fence.committedTxID()}
		if j.open != nil {
			bounds.Writing = j.open.first
		}
		done, err := j.intake.Decide(files, bounds)
		for _, r := range done.Rejected {
			j.emit(FileRejected{Name: r.Name, Reason: r.Reason.Error()})
		}
		for _, r := range done.Left {
			j.emit(FileWaits{Name: r.Name, Reason: r.Reason.Error()})
		}
		j.setAside(done.Stale)
		for _, s := range slices.Concat(done.Adopted, done.Replaced) {
			_, wasBad := j.trust.of(s.First)
			if !wasBad && slices.Contains(done.Replaced, s) {
				continue // a repair was quicker
			}
			j.fetched(s.First, s.Last)
			j.emit(FileAdopted{Name: s.Name})
			if wasBad {
				j.emit(SegmentTrusted{First: s.First, End: s.Last})
			}
		}
		waiting = done.Waiting
		return err
	})
	return waiting, err
}
