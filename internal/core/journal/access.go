package journal

import (
	"context"
	"slices"
	"time"

	"gojn/internal/core/storage"
)

// Access is a journal with the operations that only additions need. They are all the ways in which an addition changes what the journal
// knows. None of them touches an epoch, the committed txid or the open segment.
type Access struct{ *Journal }

// State is a Snapshot with what only additions need of it.
type State struct {
	*Snapshot
	// Generation is storage.Dir.Generation.
	Generation uint64
	// Overheard is the most that a NameNode with too low an epoch has called committed, 0 if none has.
	Overheard storage.TxID
}

func stateOf(s *Snapshot) State { return State{s, s.generation, s.overheard} }

// SegmentAt is the segment that begins at first. A finalized one beats one in progress.
func (s State) SegmentAt(first storage.TxID) (storage.Segment, bool) { return s.segmentAt(first, true) }

// IsDamaged reports whether the segment at first is known to be Damaged.
func (s State) IsDamaged(first storage.TxID) bool { return s.isDamaged(first) }

// CheckFormatted returns a JournalNotFormattedException unless the journal of that id is formatted.
func (s State) CheckFormatted(jid string) error { return s.checkFormatted(jid) }

// These may be called from any goroutine.

// Published is the state that readers see.
func (a Access) Published() State { return stateOf(a.Snapshot()) }

// Verified is Published once no segment is being verified. The error is ErrClosed.
func (a Access) Verified() (State, error) {
	s, err := a.waitWhile(context.Background(), verifiesAny)
	if err != nil {
		return State{}, err
	}
	return stateOf(s), nil
}

// Env is what the journal was opened with.
func (a Access) Env() Env { return a.env }

// Closed reports whether Close was called.
func (a Access) Closed() bool { return a.closed.Load() }

// Within is Env.Within.
func (a Access) Within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return a.within(ctx, limit)
}

// Background is Env.Background.
func (a Access) Background(task func()) { a.background(task) }

// Change runs a call alone, with the directory in order, and publishes its result. The call runs once more if it has found the
// directory's lock lost.
func (a Access) Change(call func() error) error { return a.withLockSilent(opSync, call) }

// Hold is Change for what runs whatever the directory's state is, also after Close.
func (a Access) Hold(call func()) {
	a.mu.Lock()
	defer a.unlock()
	if call(); !a.Closed() {
		a.publish()
	}
}

// The rest needs the journal's lock: it is for use within Change and Hold.

// State is the state at this moment.
func (a Access) State() State { return stateOf(a.state()) }

// CheckUsable returns an error if the journal is not formatted, or its small files cannot be read.
func (a Access) CheckUsable() error { return a.checkUsable() }

// Emit reports an event.
func (a Access) Emit(e Event) { a.emit(e) }

// Refresh notices that the directory was emptied, that a small file was repaired, or that the vote was taken.
func (a Access) Refresh() {
	if a.noticeEmptied(); a.dir.State() != storage.Normal {
		return
	}
	if a.epochErr != nil || a.committedErr != nil {
		a.readFence()
	}
	a.dir.NoticeVote()
}

// CheckNewest is storage.Dir.CheckNewest with the open segment.
func (a Access) CheckNewest() (storage.Segment, error) {
	if a.open == nil {
		return a.dir.CheckNewest(nil)
	}
	return a.dir.CheckNewest(a.open.w)
}

// Untrusted is a segment that cannot be trusted and is not being written.
type Untrusted struct {
	storage.Segment
	// Gone: it is finalized, and has no file.
	Gone bool
	// End is where the segment must end, InvalidTxID if only its file can tell.
	End storage.TxID
}

// FindUntrusted returns the segment at first, nil unless it is Untrusted.
func (a Access) FindUntrusted(first storage.TxID) (*Untrusted, error) {
	seg, here, err := a.find(first)
	if err != nil || !a.IsUntrusted(first) {
		return nil, err
	}
	if bad, _ := a.trust.of(first); !here {
		seg, _ = storage.ParseSegmentName(bad.Name)
	}
	u := &Untrusted{Segment: seg, Gone: !here && !seg.InProgress, End: seg.Last}
	if seg.InProgress {
		record, accepted, err := a.paxos(first)
		if err != nil {
			return nil, err
		}
		if had, ok := a.trust.written[first]; accepted {
			u.End = record.End
		} else if ok {
			u.End = had.last
		}
	}
	return u, nil
}

// IsUntrusted reports whether the segment at first is Untrusted, without a look at the disk.
func (a Access) IsUntrusted(first storage.TxID) bool {
	_, bad := a.trust.of(first)
	return bad && (a.open == nil || a.open.first != first)
}

// MarkDamaged records that the file of a finalized segment is damaged.
func (a Access) MarkDamaged(first storage.TxID, reason string) { a.mark(first, Damaged, reason) }

// NotRepaired records why the repair of the segment at first has failed, unless that can be trusted by now.
func (a Access) NotRepaired(first storage.TxID, why error) {
	if i := slices.IndexFunc(a.trust.bad, func(b BadSegment) bool { return b.First == first }); i >= 0 {
		a.trust.bad = slices.Clone(a.trust.bad)
		a.trust.bad[i].NotRepaired = why
		a.publish()
		a.emit(RepairFailed{Name: a.trust.bad[i].Name, Err: why})
	}
}

// Arrived records a finalized segment whose whole file has come from elsewhere.
func (a Access) Arrived(first, last storage.TxID) {
	a.trust.finalized(first, last)
	if last >= a.highest || a.highestIn == first {
		a.setHighest(first, last)
	}
}

// Superseded records segments in progress that finalized ones have replaced.
func (a Access) Superseded(aside []storage.Segment) {
	for _, s := range aside {
		if a.highestIn == s.First { // else the cache has gone on to later segments
			a.edits.DropFrom(s.First) // what it held was decided elsewhere
		}
		a.emit(SegmentSetAside{Name: s.Name, Suffix: storage.SuffixStale})
	}
}

// Repaired records a segment in progress whose file is whole up to last now.
func (a Access) Repaired(first, last storage.TxID) {
	a.trust.forget(first)
	if last < first {
		if a.highestIn == first {
			a.setHighest(storage.InvalidTxID, first-1)
		}
		return
	}
	a.trust.written[first] = written{last: last}
	if a.highestIn == first || last >= a.highest {
		a.setHighest(first, last)
	}
}
