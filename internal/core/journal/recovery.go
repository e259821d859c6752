package journal

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
)

// RecoveryAnswer is the answer to prepareRecovery.
type RecoveryAnswer struct {
	// Segment is what is here of the segment, or what was accepted for it earlier; nil if there is nothing.
	Segment *SegmentState
	// AcceptedIn is the epoch in which Segment was accepted, if HasAccepted.
	AcceptedIn  storage.Epoch
	HasAccepted bool
	LastWriter  storage.Epoch
	// Committed is left out of the answer unless HasCommitted.
	Committed    storage.TxID
	HasCommitted bool
}

// PrepareRecovery is PrepareRecoveryContext without a context.
func (j *Journal) PrepareRecovery(r RequestInfo, first storage.TxID) (RecoveryAnswer, error) {
	return j.PrepareRecoveryContext(context.Background(), r, first)
}

// PrepareRecoveryContext returns what this node has of a segment (Java Journal.prepareRecovery). One that cannot be trusted is
// repaired first. If that fails and it is in progress, the answer is an IOException, and so the node takes no part. What it
// reports of a segment in progress is durable.
func (j *Journal) PrepareRecoveryContext(ctx context.Context, r RequestInfo, first storage.TxID) (answer RecoveryAnswer, err error) {
	const op = "prepareRecovery"
	repair := false
	err = j.withLock(op, verifies(first), func() (err error) {
		if err := j.begin(r); err != nil {
			return err
		}
		reason := "recovery of segment " + first.String()
		j.abortSegment(reason)
		if err := j.checkVote(); err != nil {
			return err
		}
		// The half-made directory has no recovery records: what was accepted earlier would be missing.
		if err := j.abandonUpgrade(reason); err != nil {
			return err
		}
		answer, err = j.recoveryAnswer(first)
		if _, bad := j.trust.of(first); bad && j.add.Repairs != nil {
			repair = true
			return nil
		}
		return j.prepared(first, answer, err)
	})
	if repair && err == nil {
		j.add.Repairs.ForRecovery(ctx, first, r.Epoch)
		err = j.withLock(op, verifies(first), func() (err error) {
			if j.fence.promised != r.Epoch || j.fence.serial != r.Serial {
				return refuse(javaerr.IOException, "The recovery of segment %d in epoch %d went on while this node repaired it", first, r.Epoch)
			}
			answer, err = j.recoveryAnswer(first)
			return j.prepared(first, answer, err)
		})
	}
	if err != nil {
		return RecoveryAnswer{}, err
	}
	return answer, nil
}

// prepared reports an answer, unless there is an error instead.
func (j *Journal) prepared(first storage.TxID, answer RecoveryAnswer, err error) error {
	if err == nil {
		j.emit(RecoveryPrepared{First: first, Answer: answer})
	}
	return err
}

// recoveryAnswer completes an accept that was interrupted, and looks at the segment.
func (j *Journal) recoveryAnswer(first storage.TxID) (answer RecoveryAnswer, err error) {
	record, accepted, err := j.paxos(first)
	if err != nil {
		return answer, err
	}
	if accepted {
		replaced, err := j.dir.CompleteAccept(record)
		if err != nil {
			return answer, err
		}
		if replaced {
			j.replaced(record)
		}
	}
	state, err := j.stateForRecovery(first)
	if err != nil {
		return answer, err
	}
	answer = RecoveryAnswer{
		LastWriter: j.fence.writer,
		Committed:  j.fence.committed, HasCommitted: j.fence.committedKnown,
		Segment: state,
	}
	if !accepted || state != nil && !state.InProgress {
		return answer, nil
	}
	if state == nil || state.End != record.End {
		reason := fmt.Sprintf("Segment %d was accepted up to txid %d in epoch %d but what is on disk is %s",
			first, record.End, record.AcceptedIn, describe(state))
		if state == nil || state.End < record.End {
			j.mark(first, Damaged, reason)
		}
		return answer, refuse(javaerr.IOException, "%s: this node takes no part in the recovery", reason)
	}
	answer.Segment = &SegmentState{Start: record.Start, End: record.End, InProgress: record.InProgress}
	answer.AcceptedIn, answer.HasAccepted = record.AcceptedIn, true
	return answer, nil
}

// paxos reads the recovery record of a segment; Java prints a record that does not fit its name with the journal's id.
func (j *Journal) paxos(first storage.TxID) (storage.PaxosRecord, bool, error) {
	record, ok, err := j.dir.Paxos(first)
	if err != nil && javaerr.ClassOf(err) == javaerr.IllegalState {
		err = refuse(javaerr.IllegalState, "%w", err)
	}
	return record, ok, err
}

// stateForRecovery is what this node has of a segment, nil for nothing. It is an error where the node must abstain, as the segment
// cannot be trusted here (see Trust). What is left of a damaged one in progress is no answer, not even with a committed txid after
// it: that trails the last acknowledged batch, so a node that has just reached it would win the recovery, and the batch be lost.
func (j *Journal) stateForRecovery(first storage.TxID) (*SegmentState, error) {
	state, err := j.examine(first)
	bad, isBad := j.trust.of(first)
	if !isBad {
		return state, err
	}
	if bad.offered && state != nil && !state.InProgress {
		return state, nil
	}
	if err != nil { // what fails now, not what has failed first
		bad.Reason = err.Error()
	}
	if bad.NotRepaired != nil {
		bad.Reason += "; not repaired: " + bad.NotRepaired.Error()
	}
	return nil, refuse(javaerr.IOException, "Log segment %s/%s is %s here (%s): this node takes no part in the recovery",
		j.dir.CurrentDir(), bad.Name, bad.Trust, bad.Reason)
}

// examine reads a segment and decides whether it can be trusted (Java Journal.getSegmentInfo). What it finds is on the disk, and
// readers are shown nothing else. It is nil if there is no file or no transaction in it. An empty file is set aside, unless this
// process has written more.
func (j *Journal) examine(first storage.TxID) (*SegmentState, error) {
	seg, exists, err := j.find(first)
	if err != nil {
		return nil, err
	}
	_, had := j.trust.written[first]
	if !exists {
		if had {
			j.markMissing(first)
		}
		return nil, nil
	}
	if !seg.InProgress && j.dir.Sound(seg) {
		j.verified(first, seg.Last)
		return &SegmentState{Start: first, End: seg.Last}, nil
	}
	scan, err := j.scan(seg)
	switch {
	case !seg.InProgress:
		return &SegmentState{Start: first, End: seg.Last}, err
	case err != nil:
		return nil, err
	case scan.HasTxns():
		return &SegmentState{Start: first, End: scan.End, InProgress: true}, nil
	}
	if bad, _ := j.trust.of(first); had || bad.Trust == Damaged {
		return nil, nil
	}
	if err := j.dir.SetAside(seg, storage.SuffixEmpty); err != nil {
		return nil, err
	}
	j.trust.forget(first) // what was unverified was never acknowledged
	j.emit(SegmentSetAside{Name: seg.Name, Suffix: storage.SuffixEmpty})
	return nil, nil
}

// AcceptRecovery brings a segment to the state that the recovering writer has chosen (Java Journal.acceptRecovery),
// downloading it from fromURL if what is here differs. The order is: the copy complete, scanned and durable; the paxos
// record, which is the commit point; the rename. A crash after the record is finished by CompleteAccept on the next open or
// prepareRecovery.
func (j *Journal) AcceptRecovery(ctx context.Context, r RequestInfo, accept SegmentState, fromURL string) error {
	if err := j.env.Fetcher.CheckURL(fromURL); err != nil {
		return err
	}
	return j.withWriter(ctx, opAccept, r, accept.Start, func() error {
		if err := j.begin(r); err != nil {
			return err
		}
		reason := "recovery of segment " + accept.Start.String()
		j.abortSegment(reason)
		if err := j.abandonUpgrade(reason); err != nil {
			return err
		}
		plan, err := j.planAccept(r, accept)
		if err != nil {
			return err
		}
		record := storage.PaxosRecord{Start: accept.Start, End: accept.End, InProgress: accept.InProgress, AcceptedIn: r.Epoch}
		var download *storage.Download
		from := fromURL
		if plan.download {
			if download, from, err = j.download(ctx, accept, r.Epoch, fromURL); err != nil {
				return err
			}
		}
		if err := j.dir.SetPaxos(record); err != nil {
			if download != nil {
				_ = download.Abandon() // err is what the caller must see
			}
			return err
		}
		if plan.download {
			if err := download.Promote(record); err != nil {
				return err
			}
		}
		j.edits.DropFrom(accept.End + 1)
		if plan.highest != j.highest {
			j.setHighest(accept.Start, plan.highest)
		}
		if plan.download {
			j.replaced(record)
		}
		j.emit(RecoveryAccepted{State: accept, Epoch: r.Epoch, Downloaded: plan.download, From: from})
		return nil
	})
}

// replaced forgets what was known of a segment whose file gave way to an accepted copy. If the highest transaction was in
// it, or no later segment is here, that is now the copy's end, whatever the old file had held.
func (j *Journal) replaced(r storage.PaxosRecord) {
	j.edits.DropFrom(r.Start)
	j.trust.forget(r.Start)
	segments := j.dir.Segments()
	if j.highestIn == r.Start || len(segments) > 0 && segments[len(segments)-1].First == r.Start {
		j.setHighest(r.Start, r.End)
	}
}

// planAccept looks at what is here and applies the rules, in Java's order.
func (j *Journal) planAccept(r RequestInfo, accept SegmentState) (acceptPlan, error) {
	if err := checkAcceptRange(accept); err != nil {
		return acceptPlan{}, err
	}
	record, accepted, err := j.paxos(accept.Start)
	if err != nil && !errors.Is(err, storage.ErrContradiction) { // such a one is replaced: whatever it said is of no later epoch
		return acceptPlan{}, err
	}
	if accepted {
		if err := checkPaxosOrder(record, accept, r.Epoch); err != nil {
			return acceptPlan{}, err
		}
	}
	state, err := j.examine(accept.Start)
	_, bad := j.trust.of(accept.Start)
	if err != nil && !bad { // of a segment known to be bad nothing is needed: a copy replaces it
		return acceptPlan{}, err
	}
	if state == nil && !bad && accept.InProgress {
		if err := j.checkUndecided(accept); err != nil {
			return acceptPlan{}, err
		}
	}
	if state == nil && bad {
		// Nothing can be read of what was here. It still held something, which must not be cut off below the committed txid.
		state = &SegmentState{Start: accept.Start, End: accept.Start - 1, InProgress: true}
	}
	return acceptRules(j.fence, accept, state, bad, j.highest)
}

// checkUndecided refuses a copy in progress of a segment that this node lacks, if a writer has started the next one here after all
// that is committed. A majority had finalized the segment then, and a recovery that hears one of them chooses its copy. So one has
// forgotten, as this node if it was wiped and has got its vote by that start. The copy may have a batch that was dropped, at txids
// that were acknowledged with other edits. Java accepts it.
func (j *Journal) checkUndecided(accept SegmentState) error {
	next := j.fence.committedTxID() + 1
	if next <= accept.Start {
		return nil
	}
	if started, err := j.lastStarted(); err != nil || started != next {
		return err
	}
	return refuse(javaerr.IOException, "Cannot accept segment %s: a NameNode has started segment %d here, so a node that this recovery "+
		"has not heard has finalized it. To fix it, start the other nodes", accept, next)
}

func describe(s *SegmentState) string {
	if s == nil {
		return "nothing"
	}
	return s.String()
}

// SegmentState is what two nodes agree on in a recovery (Java SegmentStateProto).
type SegmentState struct {
	Start, End storage.TxID
	InProgress bool
}

func (s SegmentState) contains(t storage.TxID) bool { return s.Start <= t && t <= s.End }

// String is protobuf's short text form, as Java prints it in messages.
func (s SegmentState) String() string {
	return fmt.Sprintf("startTxId: %d endTxId: %d isInProgress: %t", s.Start, s.End, s.InProgress)
}

// acceptPlan is how an accepted state is brought about: what is here now, and whether a copy must be fetched.
type acceptPlan struct {
	download bool
	highest  storage.TxID // the highest written txid once it is done
}

// checkAcceptRange is the first check of Java's Journal.acceptRecovery.
func checkAcceptRange(accept SegmentState) error {
	// Java takes a negative start, and then makes a file whose name it cannot read back.
	if accept.End <= 0 || accept.End < accept.Start || accept.Start < 0 {
		return refuse(javaerr.IllegalArgument, "bad recovery state for segment %d: %s", accept.Start, accept)
	}
	return nil
}

// checkPaxosOrder is the second: what was accepted in a later epoch stays.
func checkPaxosOrder(previous storage.PaxosRecord, accept SegmentState, epoch storage.Epoch) error {
	if previous.AcceptedIn <= epoch {
		return nil
	}
	proposed := storage.PaxosRecord{Start: accept.Start, End: accept.End, InProgress: accept.InProgress, AcceptedIn: epoch}
	return refuse(javaerr.Assertion, "Bad paxos transition, out-of-order epochs.\nOld: %s\nNew: %s", paxosText(previous), paxosText(proposed))
}

// acceptRules are the remaining rules of Java's Journal.acceptRecovery. current is the segment as it is on disk, nil if there is
// none; bad: it cannot be trusted, so that a copy replaces one in progress even if the end is the same. The new highest txid is
// for after success; Java takes it before the download and keeps it if that fails.
func acceptRules(f fence, accept SegmentState, current *SegmentState, bad bool, highest storage.TxID) (acceptPlan, error) {
	plan := acceptPlan{highest: highest}
	if current == nil {
		plan.download = true
		plan.highest = max(highest, accept.End)
		return plan, nil
	}
	if current.End == accept.End && (!bad || !current.InProgress) {
		return plan, nil
	}
	plan.download = true
	committed := f.committedTxID()
	// A damaged file once held more than its prefix, so every committed transaction from its start on counts as held.
	held := current.contains(committed) || bad && committed > accept.End
	if held && !accept.contains(committed) {
		return plan, refuse(javaerr.Assertion, "Cannot replace segment %s with new segment %s: would discard already-committed txn %d",
			*current, accept, committed)
	}
	if !current.InProgress {
		return plan, refuse(javaerr.Assertion, "Should never be asked to synchronize a different log on top of an already-finalized segment")
	}
	if current.contains(highest) || bad && highest >= current.Start {
		plan.highest = accept.End
	}
	return plan, nil
}

func paxosText(r storage.PaxosRecord) string {
	return fmt.Sprintf("segmentState { startTxId: %d endTxId: %d isInProgress: %t } acceptedInEpoch: %d", r.Start, r.End, r.InProgress, r.AcceptedIn)
}
