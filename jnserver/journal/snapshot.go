package journal

import (
	"errors"
	"fmt"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/storage"
	"gojn/storage/vfs"
)

// Snapshot is the state of a journal as readers see it. It is consistent and immutable, and getting it waits for no disk or writer.
type Snapshot struct {
	Root  string
	State storage.State
	Info  storage.StorageInfo
	// Problem is why a journal that has something on disk is not served; nil if there is no such reason.
	Problem error
	// Suspicion is why a journal that is not formatted may have lost its VERSION.
	Suspicion error
	// Vote is whether this node takes part in elections and recoveries.
	Vote storage.Vote
	// PutIn is set if files that an operator has put in keep the node from voting, whatever Vote says. It names the reason and the remedy:
	// see storage.Dir.PutIn.
	PutIn    error
	Promised storage.Epoch
	Writer   storage.Epoch
	// EpochErr is why an epoch file could not be read; the epochs are not valid then.
	EpochErr error
	// Committed is a lower bound of the committed txid, valid if CommittedKnown. CommittedErr is set if committed-txid is unreadable.
	Committed      storage.TxID
	CommittedKnown bool
	CommittedErr   error
	// Segments are the segment files in current/, sorted by first txid.
	Segments []storage.Segment
	// Highest is the last transaction written here that readers may see: synced, or known to be committed. 0 if none.
	Highest storage.TxID
	// HighestIn is the first txid of the segment that holds Highest, or InvalidTxID if no segment here holds it.
	HighestIn storage.TxID
	// Writing is the first transaction of the open segment, if IsWriting.
	Writing   storage.TxID
	IsWriting bool
	// KeepFrom is the highest minTxIdToKeep of a purge since the journal was loaded, 0 if there was none. It is lowered when earlier txids
	// are written again.
	KeepFrom storage.TxID
	// Bad are the segments that cannot be trusted here, see Trust.
	Bad []BadSegment
	// Disputes are the files that a finalized segment contradicts, on another node or on this one. The node leaves them unchanged.
	Disputes []storage.Damage
	// Discarded are the txids that rollbacks of rolling upgrades have dropped.
	Discarded []storage.Discarded
	// LastWrite is when the last batch was written by this process; zero if none was.
	LastWrite time.Time
	// Space is what is known of the space on the disk.
	Space Space
	// generation changes when the directory's content is replaced (storage.Dir.Generation).
	generation uint64
	// passed and overheard are copies of Journal.passed and fence.overheard.
	passed, overheard storage.TxID
	// While a segment is being rewritten, outdated is closed as soon as the journal has a newer snapshot. See rewrite.go.
	rewriting rewritten
	outdated  chan struct{}
	of        *Journal
}

// Space is what a journal knows of the free space on its disk. It is updated when the journal is opened or inspected, starts a segment, or
// refuses a call for lack of space. Health checks use this stored value, so that they do not wait for a disk that hangs.
type Space struct {
	// Problem is why the journal accepts no edits, or may soon be unable to record a promised epoch. Otherwise it is nil.
	Problem error
	Reserve storage.ReserveState
	// Free is what the file system reported at the time AsOf. AsOf is zero if there has been no report.
	Free vfs.FSInfo
	AsOf time.Time
}

// Full reports whether Problem is a lack of space, and not only a reserve that cannot be made.
func (s Space) Full() bool {
	f, _ := errors.AsType[fault.Fault](s.Problem)
	return f.Kind == fault.DiskFull
}

// Formatted reports whether the journal can be used (Java JNStorage.isFormatted).
func (s *Snapshot) Formatted() bool { return s.State == storage.Normal }

// Votes reports whether this node takes part in elections and recoveries.
func (s *Snapshot) Votes() bool { return !s.Vote.Withheld && s.PutIn == nil }

// CommittedTxID is Committed with Hadoop's sentinel for "unknown".
func (s *Snapshot) CommittedTxID() storage.TxID {
	if !s.CommittedKnown {
		return storage.InvalidTxID
	}
	return s.Committed
}

// Lag is how many transactions are known to be committed and are not here.
func (s *Snapshot) Lag() int64 {
	if !s.CommittedKnown || s.Committed == 0 {
		return 0
	}
	return max(int64(s.Committed-s.Highest), 0)
}

func (s *Snapshot) checkFormatted(jid string) error {
	if s.Formatted() {
		return nil
	}
	text := fmt.Sprintf("Journal %s not formatted ; journal id: %s", storageDirectory(s.Root), jid)
	if s.Problem != nil {
		text += " (" + s.Problem.Error() + ")"
	}
	return &javaerr.Error{Class: javaerr.JournalNotFormatted, Message: text, Cause: s.Problem}
}

// publish makes the journal's present state visible to readers. Called with mu held, after each change.
func (j *Journal) publish() {
	j.tellVote()
	j.show(j.state())
}

// show replaces the snapshot, and wakes the calls that wait in waitWhile.
func (j *Journal) show(s *Snapshot) {
	if j.rewrite != nil {
		s.rewriting, s.outdated, s.of = rewritten{j.rewrite.Segment}, make(chan struct{}), j
	}
	if old := j.snapshot.Swap(s); old != nil && old.outdated != nil {
		close(old.outdated)
	}
}

func (j *Journal) state() *Snapshot {
	s := &Snapshot{
		Root:           j.dir.Root(),
		State:          j.dir.State(),
		Info:           j.dir.Info(),
		Problem:        j.dir.Problem(),
		Suspicion:      j.dir.Suspicion(),
		Vote:           j.dir.Vote(),
		PutIn:          j.dir.PutIn(),
		Disputes:       j.dir.Disputes(),
		Promised:       j.fence.promised,
		Writer:         j.fence.writer,
		EpochErr:       j.epochErr,
		Committed:      j.fence.committed,
		CommittedKnown: j.fence.committedKnown,
		CommittedErr:   j.committedErr,
		Segments:       j.dir.Segments(),
		Highest:        j.highest,
		HighestIn:      j.highestIn,
		KeepFrom:       j.keepFrom,
		Bad:            j.trust.bad,
		Discarded:      j.discarded,
		LastWrite:      j.lastWrite,
		Space:          j.add.Space.Space(),
		generation:     j.dir.Generation(),
		passed:         j.passed,
		overheard:      j.fence.overheard,
	}
	if j.open != nil {
		s.Writing, s.IsWriting = j.open.first, true
	}
	return s
}
