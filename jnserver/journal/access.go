package journal

import (
	"context"
	"slices"
	"time"

	"gojn/storage"
)

// Access is all that an extension gets of a Journal. None of its methods runs a NameNode's call, or lets the caller set an epoch or the
// committed txid, or write to the open segment.
type Access struct{ j *Journal }

// State is a Snapshot with the fields and methods that only extensions need.
type State struct {
	*Snapshot
	// Generation is storage.Dir.Generation.
	Generation uint64
	// Overheard is the highest committed txid in the calls that were refused for too low an epoch, or 0 if there was no such call.
	Overheard storage.TxID
}

func stateOf(s *Snapshot) State { return State{s, s.generation, s.overheard} }

// SegmentAt is the segment that begins at first. A finalized segment is preferred to a segment in progress.
func (s State) SegmentAt(first storage.TxID) (storage.Segment, bool) { return s.segmentAt(first, true) }

// IsDamaged reports whether the segment at first is known to be Damaged.
func (s State) IsDamaged(first storage.TxID) bool { return s.isDamaged(first) }

// CheckFormatted returns a JournalNotFormattedException unless the journal of that id is formatted.
func (s State) CheckFormatted(jid string) error { return s.checkFormatted(jid) }

// The following methods may be called from any goroutine.

// ID is Journal.ID.
func (a Access) ID() string { return a.j.ID() }

// OpenSegment is Journal.OpenSegment.
func (a Access) OpenSegment(first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error) {
	return a.j.OpenSegment(first, inProgressOK)
}

// DropMissing is Journal.DropMissing, which takes the journal's lock.
func (a Access) DropMissing() error { return a.j.DropMissing() }

// Published is the state that readers see.
func (a Access) Published() State { return stateOf(a.j.Snapshot()) }

// Verified waits until no segment is being rewritten, and then returns Published. The only error is ErrClosed.
func (a Access) Verified() (State, error) {
	s, err := a.j.waitWhile(context.Background(), rewritesAny)
	if err != nil {
		return State{}, err
	}
	return stateOf(s), nil
}

// Env has the Fetcher and the Within of the journal's Env. It lacks the other fields, so that no extension can change the edits cache.
func (a Access) Env() Env { return Env{Fetcher: a.j.env.Fetcher, Within: a.j.env.Within} }

// Closed reports whether Close was called.
func (a Access) Closed() bool { return a.j.closed.Load() }

// Within is Env.Within.
func (a Access) Within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return a.j.within(ctx, limit)
}

// Background is Env.Background.
func (a Access) Background(task func()) { a.j.background(task) }

// Change runs call under the journal's lock once the directory is loaded, and publishes the new state. call runs a second time if it has
// found that in_use.lock was lost.
func (a Access) Change(call func() error) error { return a.j.withLockSilent(opSync, call) }

// Hold is like Change, but runs call whatever the directory's state is, and also after Close.
func (a Access) Hold(call func()) {
	a.j.mu.Lock()
	defer a.j.unlock()
	if call(); !a.Closed() {
		a.j.publish()
	}
}

// All other methods need the journal's lock. They are for use within Change and Hold.

// State is the state at this moment.
func (a Access) State() State { return stateOf(a.j.state()) }

// CheckUsable returns an error if the journal is not formatted, or if its epochs or its committed txid cannot be read.
func (a Access) CheckUsable() error { return a.j.checkUsable() }

// Emit reports an event.
func (a Access) Emit(e Event) { a.j.emit(e) }

// Refresh notices that the directory was emptied, that the file of an epoch or of the committed txid was repaired, or that the vote
// was withdrawn.
func (a Access) Refresh() {
	if a.j.noticeEmptied(); a.j.dir.State() != storage.Normal {
		return
	}
	if a.j.epochErr != nil || a.j.committedErr != nil {
		a.j.readFence()
	}
	a.j.dir.NoticeVote()
}

// CheckNewest is storage.Dir.CheckNewest with the open segment.
func (a Access) CheckNewest() (storage.Segment, error) {
	if a.j.open == nil {
		return a.j.dir.CheckNewest(nil)
	}
	return a.j.dir.CheckNewest(a.j.open.w)
}

// Untrusted is a segment that cannot be trusted and is not being written.
type Untrusted struct {
	storage.Segment
	// Gone is set if the segment is finalized and has no file.
	Gone bool
	// End is where the segment must end, InvalidTxID if only its file can tell.
	End storage.TxID
}

// FindUntrusted returns the segment at first, nil unless it is Untrusted.
func (a Access) FindUntrusted(first storage.TxID) (*Untrusted, error) {
	seg, here, err := a.j.find(first)
	if err != nil || !a.IsUntrusted(first) {
		return nil, err
	}
	if bad, _ := a.j.trust.of(first); !here {
		seg, _ = storage.ParseSegmentName(bad.Name)
	}
	u := &Untrusted{Segment: seg, Gone: !here && !seg.InProgress, End: seg.Last}
	if seg.InProgress {
		record, accepted, err := a.j.paxos(first)
		if err != nil {
			return nil, err
		}
		if had, ok := a.j.trust.written[first]; accepted {
			u.End = record.End
		} else if ok {
			u.End = had.last
		}
	}
	return u, nil
}

// IsUntrusted reports whether the segment at first is Untrusted, without a look at the disk.
func (a Access) IsUntrusted(first storage.TxID) bool {
	_, bad := a.j.trust.of(first)
	return bad && (a.j.open == nil || a.j.open.first != first)
}

// MarkDamaged records that the file of a finalized segment is damaged.
func (a Access) MarkDamaged(first storage.TxID, reason string) { a.j.mark(first, Damaged, reason) }

// NotRepaired records why the repair of the segment at first has failed, unless the segment can be trusted by now.
func (a Access) NotRepaired(first storage.TxID, why error) {
	if i := slices.IndexFunc(a.j.trust.bad, func(b BadSegment) bool { return b.First == first }); i >= 0 {
		a.j.trust.bad = slices.Clone(a.j.trust.bad)
		a.j.trust.bad[i].NotRepaired = why
		a.j.publish()
		a.j.emit(RepairFailed{Name: a.j.trust.bad[i].Name, Err: why})
	}
}

// Arrived records a finalized segment whose whole file has come from another node or from an operator.
func (a Access) Arrived(first, last storage.TxID) {
	a.j.trust.finalized(first, last)
	if last >= a.j.highest || a.j.highestIn == first {
		a.j.setHighest(first, last)
	}
}

// SetEmptyAside sets the segments in progress aside that begin within r and have no transaction, unless they are open.
func (a Access) SetEmptyAside(r storage.Range) error { return a.j.setEmptyAside(r) }

// Superseded records segments in progress that finalized segments have replaced.
func (a Access) Superseded(aside []storage.Segment) {
	for _, s := range aside {
		if a.j.highestIn == s.First { // Otherwise the edits cache has gone on to later segments.
			a.j.edits.DropFrom(s.First) // A recovery on other nodes may have dropped the cached edits.
		}
		a.j.emit(SegmentSetAside{Name: s.Name, Suffix: storage.SuffixStale})
	}
}

// Repaired records a segment in progress whose file is whole up to last now.
func (a Access) Repaired(first, last storage.TxID) {
	a.j.trust.forget(first)
	if last < first {
		if a.j.highestIn == first {
			a.j.setHighest(storage.InvalidTxID, first-1)
		}
		return
	}
	a.j.trust.written[first] = written{last: last}
	if a.j.highestIn == first || last >= a.j.highest {
		a.j.setHighest(first, last)
	}
}
