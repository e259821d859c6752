package journal

import (
	"errors"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// A NameNode begins its first segment after the last txid that it has applied. It does not compare that txid with the end of its own
// recovery, and it goes on if it cannot read the journal (HDFS-5058). Java's node accepts the segment wherever it begins. This file refuses
// a segment that is known not to continue the log. A new writer is one that sends no committed txid, as none of its edits is acknowledged.

// cannotStart begins each of these refusals. Operators search the manual for it.
const cannotStart = "Can't start a log segment at txid %d: "

// These errors classify the refusals of a new writer for errors.Is. Their texts are not part of the refusal.
var (
	ErrWriterBehind = errors.New("the NameNode lacks edits that the journal has")
	ErrWriterAhead  = errors.New("the NameNode has applied edits that the journal has dropped")
)

// refuseWriter refuses a new writer's segment. The kind is ErrWriterBehind or ErrWriterAhead.
func refuseWriter(kind error, format string, args ...any) error {
	err := javaerr.New(javaerr.IllegalState, format, args...)
	err.Cause = kind
	return &refusal{err}
}

// seeStatus ends a refusal whose remedy depends on the other nodes and NameNodes.
const seeStatus = ". Run 'journalnode status'"

// recoveredEnd is where the recovery of the promised epoch ends the log. It is kept only in memory.
type recoveredEnd struct {
	end storage.TxID
	// chosen means that the writer has named this end. Otherwise the node has inferred it, and may have missed a later call.
	chosen bool
	// accepted means that acceptRecovery has succeeded, so that this node has the chosen copy.
	accepted bool
	// inProgress means that the chosen copy was in progress. Then no majority had finalized the segment, and no later one was started.
	inProgress bool
}

var notRecovered = recoveredEnd{end: storage.InvalidTxID}

// An undoneUpgrade records that this process has rolled an upgrade back. It is kept only in memory, until the next upgrade or format.
type undoneUpgrade struct {
	cTime    int64         // the journal's cTime before the rollback
	promised storage.Epoch // the promised epoch at the rollback; any later writer has a higher one
}

// initializationEpoch is the epoch with which -initializeSharedEdits copies a NameNode's edits into the journal that it has formatted.
const initializationEpoch storage.Epoch = 1

// checkContinues refuses a segment that would replace edits or skip txids.
func (j *Journal) checkContinues(r RequestInfo, first storage.TxID) error {
	const lacksEdits = ". The NameNode lacks edits, and would overwrite them" + seeStatus
	// A wiped node may have no other sign of the edits than the committed txid. A NameNode checks that only if some node has a segment.
	if committed := j.fence.committedTxID(); !r.HasCommitted && first <= committed && first > 0 {
		return refuseWriter(ErrWriterBehind, cannotStart+"txid %d is committed"+lacksEdits, first, committed)
	}
	for _, s := range overwritten(j.dir.Segments(), first, !r.HasCommitted) {
		switch _, stillHere, err := j.find(s.First); {
		case err != nil:
			return err
		case !stillHere:
		case r.HasCommitted:
			return refuse(javaerr.IllegalState, cannotStart+"%s is finalized. This node has another history than the NameNode: "+
				"run 'journalnode fsck'", first, s.Name)
		default:
			return refuseWriter(ErrWriterBehind, cannotStart+"%s is finalized"+lacksEdits, first, s.Name)
		}
	}
	if r.HasCommitted {
		return nil
	}
	if j.recovered.chosen && first <= j.recovered.end { // this node has failed to finalize the segment
		return refuseWriter(ErrWriterBehind, cannotStart+"its recovery has ended at txid %d"+lacksEdits, first, j.recovered.end)
	}
	return j.checkGap(first)
}

// overwritten returns the finalized segments whose txids a segment at first would use again.
//
// A writer that is not new may send a start that is late, so only a segment around first counts. Even that does not count once a later
// segment begins inside it, which Java's node allows. A refusal would then save no edit, and would abort the only NameNode that can
// still save the namespace.
func overwritten(segs []storage.Segment, first storage.TxID, newWriter bool) (found []storage.Segment) {
	for _, s := range segs {
		if s.InProgress || s.Last < first {
			continue
		}
		next := storage.NextAfter(segs, s.First)
		overlapped := next != storage.InvalidTxID && next < first
		if newWriter || s.First < first && !overlapped {
			found = append(found, s)
		}
	}
	return found
}

// checkGap refuses a new writer that has applied transactions which a recovery, a rollback or a format has dropped. It accepts any other
// gap: after the nodes were restored from a snapshot, the NameNode that is ahead has the only copy of the edits.
//
// A rollback or a format counts only if this node has seen it, and a NameNode has written since. Otherwise a refusal would protect no
// edit, and ZKFC would activate the NameNode that is behind.
func (j *Journal) checkGap(first storage.TxID) error {
	end := j.recovered.end
	if j.recovered == notRecovered || first <= end+1 || first == j.gapAllowed {
		return nil
	}
	const (
		ahead    = cannotStart + "the log ends at txid %d, and "
		override = ". If the JournalNodes have lost edits that the NameNode has, see 'journalnode allow-gap --help'"
	)
	if d, ok := storage.DiscardOf(j.discarded, first-1); ok && end >= d.First {
		return refuseWriter(ErrWriterAhead, ahead+"the NameNode has applied txid %d, which a rollback has discarded (txids %s)"+
			seeStatus+override, first, end, first-1, d.Range)
	}
	info := j.dir.Info()
	replaced := j.add.ReplacedUpTo(info.Namespace())
	if first-1 <= replaced && j.fence.writer > initializationEpoch {
		return refuseWriter(ErrWriterAhead, ahead+"the NameNode has applied txid %d, which a format has replaced (txids up to %d). "+
			"Either the NameNode is outdated, or the format was a mistake: see 'journalnode undo-format --help'"+override,
			first, end, first-1, replaced)
	}
	// By HTTP a standby reads a segment's first transaction even if only one node has it. If no such segment can exist, the NameNode has
	// the extra transaction from its own directory.
	skipsOne := first == end+2
	if skipsOne && !j.recovered.inProgress {
		return refuseWriter(ErrWriterAhead, ahead+"the NameNode has applied txid %d, which its recovery has not found"+
			seeStatus+override, first, end, first-1)
	}
	// A later cTime alone proves nothing, because an upgrade without HA leaves the journal's cTime behind for good.
	missedRollback := j.electedCTime > info.CTime && j.electedCTime == j.undone.cTime
	if missedRollback && j.fence.writer > j.undone.promised && !skipsOne {
		return refuseWriter(ErrWriterAhead, ahead+"the NameNode has applied txid %d with a later cTime than the journal's (%d, not %d). "+
			"Either it has missed the rollback of an upgrade, or the JournalNodes have missed the upgrade or were restored from a snapshot"+
			override, first, end, first-1, j.electedCTime, info.CTime)
	}
	if j.recovered.chosen && !j.Snapshot().Votes() { // it would record the gap as committed, although the others may refuse the writer
		return refuse(javaerr.IllegalState, ahead+"this node does not vote, so it leaves the gap to the other nodes until the next roll",
			first, end)
	}
	return nil
}

// noteRecovery records where the recovery of the promised epoch ends, as far as a call shows that. Later calls correct it.
func (j *Journal) noteRecovery(r RequestInfo, end recoveredEnd) {
	if r.Epoch != j.fence.writer {
		j.recovered = end
	}
}

// recallRecovery stands in for noteRecovery where no call says where the log ends: after a restart during a takeover, and after an election
// that has found no transaction here. If the node is merely behind, it may refuse a good writer, but only until the next roll or election.
func (j *Journal) recallRecovery() error {
	if j.fence.promised == j.fence.writer || j.dir.Vote() != (storage.Vote{}) {
		return nil // no takeover is under way, or this node is new and may have its promise from the others
	}
	started, err := j.lastStarted()
	segs := j.dir.Segments()
	last := len(segs) - 1
	for last >= 0 && j.dir.LooksEmpty(segs[last]) { // a start sets these aside only when it has verified them
		last--
	}
	switch {
	case last >= 0 && !segs[last].InProgress:
		j.recovered.end = segs[last].Last
	case started != storage.InvalidTxID && (last < 0 || started > segs[last].First):
		j.recovered.end = started - 1
	}
	return err
}

// endTakeover forgets what was known for a writer's first segment.
func (j *Journal) endTakeover() {
	j.recovered = notRecovered
	j.electedCTime = 0
}

// AllowGap lets a new writer begin at first although checkGap would refuse it (journalnode allow-gap). The permission is kept only in
// memory. It survives a start at first, because the other nodes may not have their permission yet, and has no effect once first is
// committed. It ends when a segment is started at another txid, and when txids are discarded or the journal is replaced.
func (j *Journal) AllowGap(first storage.TxID) error {
	return j.withLockSilent("allow-gap", func() error {
		if err := j.checkUsable(); err != nil {
			return err
		}
		if first <= j.fence.committedTxID() || len(overwritten(j.dir.Segments(), first, true)) > 0 {
			return refuse(javaerr.IllegalArgument, "A segment at txid %d would overwrite committed edits instead of leaving a gap", first)
		}
		j.gapAllowed = first
		return nil
	})
}

// setEmptyAside sets the segments aside that begin within r and have no transaction. A node that has missed a recovery accepts a start
// that the other nodes refuse, and the empty file would then hide the real segment or keep it from being fetched.
func (j *Journal) setEmptyAside(r storage.Range) error {
	for _, s := range j.dir.Segments() {
		open := j.open != nil && j.open.first == s.First
		if s.First < r.First || s.First > r.Last || open || !j.dir.LooksEmpty(s) {
			continue
		}
		if _, err := j.examine(s.First); err != nil {
			return err
		}
	}
	return nil
}
