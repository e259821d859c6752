package journal

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// RecoveryAnswer is the answer to prepareRecovery.
type RecoveryAnswer struct {
	// Segment is the state of this node's copy, or the state that an earlier recovery has accepted. It is nil if there is no copy.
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

// PrepareRecoveryContext returns the state of this node's copy of a segment (Java Journal.prepareRecovery). A segment that cannot be
// trusted is repaired first. If the repair fails and the segment is in progress or missing, the call returns an IOException, so the node
// abstains from the recovery. The reported transactions of an in-progress segment are durable.
func (j *Journal) PrepareRecoveryContext(ctx context.Context, r RequestInfo, first storage.TxID) (answer RecoveryAnswer, err error) {
	const op = "prepareRecovery"
	repair := false
	err = j.withLock(op, rewrites(first), func() (err error) {
		if err := j.begin(r); err != nil {
			return err
		}
		j.noteRecovery(r, recoveredEnd{end: first - 1}) // no other call follows if no node of the majority has the segment
		reason := "recovery of segment " + first.String()
		j.abortSegment(reason)
		if err := j.checkVote(); err != nil {
			return err
		}
		// After doPreUpgrade, current/ has no recovery records, so the answer would omit what an earlier recovery has accepted.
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
		err = j.withLock(op, rewrites(first), func() (err error) {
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

// prepared emits RecoveryPrepared if err is nil, and returns err. If there is a copy to recover, only the next call says where it ends.
func (j *Journal) prepared(first storage.TxID, answer RecoveryAnswer, err error) error {
	if answer.Segment != nil {
		j.recovered = notRecovered
	}
	if err == nil {
		j.emit(RecoveryPrepared{First: first, Answer: answer})
	}
	return err
}

// recoveryAnswer completes an interrupted acceptRecovery, if there is one, and builds the answer to prepareRecovery.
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

// paxos reads the recovery record of a segment. If the record does not match its file name, the error gets the journal's id, as in Java.
func (j *Journal) paxos(first storage.TxID) (storage.PaxosRecord, bool, error) {
	record, ok, err := j.dir.Paxos(first)
	if err != nil && javaerr.ClassOf(err) == javaerr.IllegalState {
		err = refuse(javaerr.IllegalState, "%w", err)
	}
	return record, ok, err
}

// stateForRecovery returns the state of this node's copy of a segment, or nil if there is no copy. It returns an error if the node must
// abstain because the copy cannot be trusted (see Trust). The readable part of a damaged in-progress segment is never reported, not even
// together with a higher committed txid. The committed txid trails the last acknowledged batch, so a copy that just reaches it could win
// the recovery, and that batch would be lost.
func (j *Journal) stateForRecovery(first storage.TxID) (*SegmentState, error) {
	state, err := j.examine(first)
	bad, isBad := j.trust.of(first)
	if !isBad {
		return state, err
	}
	if bad.offered && state != nil && !state.InProgress {
		return state, nil
	}
	if err != nil { // report the current error instead of the first one
		bad.Reason = err.Error()
	}
	if bad.NotRepaired != nil {
		bad.Reason += "; not repaired: " + bad.NotRepaired.Error()
	}
	return nil, refuse(javaerr.IOException, "Log segment %s/%s is %s here (%s): this node takes no part in the recovery",
		j.dir.CurrentDir(), bad.Name, bad.Trust, bad.Reason)
}

// examine returns the state of a segment and updates its Trust (Java Journal.getSegmentInfo). The transactions that it reports are durable,
// and readers see no others. The state is nil if there is no file, or if an in-progress file has no transaction. Such an empty file is set
// aside, unless it is damaged or this process has written transactions to it.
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
	if !seg.InProgress && j.dir.Verified(seg) {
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
	j.trust.forget(first) // the file may have been Unverified, but nothing in it was acknowledged
	j.emit(SegmentSetAside{Name: seg.Name, Suffix: storage.SuffixEmpty})
	return nil, nil
}

// AcceptRecovery brings a segment to the state that the recovering writer has chosen (Java Journal.acceptRecovery). If the local copy
// differs, it downloads the segment from fromURL. The download is first scanned and synced. Then the recovery record is written to paxos/,
// which is the commit point. Last, the download is renamed over the segment. After a crash between the last two steps,
// storage.Dir.CompleteAccept does the rename at the next start or prepareRecovery.
func (j *Journal) AcceptRecovery(ctx context.Context, r RequestInfo, accept SegmentState, fromURL string) error {
	if err := j.env.Fetcher.CheckURL(fromURL); err != nil {
		return err
	}
	return j.withWriter(ctx, OpAccept, r, accept.Start, func() error {
		if err := j.begin(r); err != nil {
			return err
		}
		j.noteRecovery(r, recoveredEnd{end: accept.End, chosen: true, inProgress: accept.InProgress})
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
		if err := j.recordAccept(plan, record); err != nil {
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
		j.noteRecovery(r, recoveredEnd{end: accept.End, chosen: true, accepted: true, inProgress: accept.InProgress})
		j.emit(RecoveryAccepted{State: accept, Epoch: r.Epoch, Downloaded: plan.download, From: from})
		return nil
	})
}

// recordAccept makes the decision of a recovery durable. A finalized segment is that decision already: prepareRecovery reports it and
// ignores a record, which would cost two syncs to write. Java writes the record in any case.
func (j *Journal) recordAccept(plan acceptPlan, record storage.PaxosRecord) error {
	if plan.finalized {
		return j.dir.DropObsoletePaxos(record.Start) // also makes the segment's name durable, if the sync after its rename has failed
	}
	return j.dir.SetPaxos(record)
}

// replaced drops the cached edits and the Trust of a segment whose file was replaced by an accepted copy. If the segment held the highest
// txid or is the last segment, the copy's end becomes the highest txid, wherever the old file ended.
func (j *Journal) replaced(r storage.PaxosRecord) {
	j.edits.DropFrom(r.Start)
	j.trust.forget(r.Start)
	segments := j.dir.Segments()
	if j.highestIn == r.Start || len(segments) > 0 && segments[len(segments)-1].First == r.Start {
		j.setHighest(r.Start, r.End)
	}
}

// planAccept examines the local copy and its recovery record, and applies the checks of acceptRecovery in Java's order.
func (j *Journal) planAccept(r RequestInfo, accept SegmentState) (acceptPlan, error) {
	if err := checkAcceptRange(accept); err != nil {
		return acceptPlan{}, err
	}
	record, accepted, err := j.paxos(accept.Start)
	if err != nil && !errors.Is(err, storage.ErrContradiction) { // a contradictory record is replaced: it cannot be of a later epoch
		return acceptPlan{}, err
	}
	if accepted {
		if err := checkPaxosOrder(record, accept, r.Epoch); err != nil {
			return acceptPlan{}, err
		}
	}
	state, err := j.examine(accept.Start)
	_, bad := j.trust.of(accept.Start)
	if err != nil && !bad { // an untrusted segment need not be readable: the download replaces it
		return acceptPlan{}, err
	}
	if state == nil && !bad && accept.InProgress {
		if err := j.checkUndecided(accept); err != nil {
			return acceptPlan{}, err
		}
	}
	if state == nil && bad {
		// The local copy is unreadable but did hold transactions, so acceptRules must still check that no committed txid is cut off.
		state = &SegmentState{Start: accept.Start, End: accept.Start - 1, InProgress: true}
	}
	return acceptRules(j.fence, accept, state, bad, j.highest)
}

// checkUndecided refuses an in-progress copy of a segment that this node lacks, if a writer has started a later segment here, directly
// after the committed txid. By then a majority had finalized the segment, and a recovery that hears any node of that majority chooses the
// finalized copy. So one of those nodes must have lost its copy: for example this node, if it was wiped and regained its vote through that
// startLogSegment. The in-progress copy may contain a dropped batch, at txids that were later acknowledged with other edits. Java accepts
// the copy.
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

// SegmentState is the range and status of a segment, on which the nodes agree in a recovery (Java SegmentStateProto).
type SegmentState struct {
	Start, End storage.TxID
	InProgress bool
}

func (s SegmentState) contains(t storage.TxID) bool { return s.Start <= t && t <= s.End }

// String is protobuf's short text form, as Java prints it in messages.
func (s SegmentState) String() string {
	return fmt.Sprintf("startTxId: %d endTxId: %d isInProgress: %t", s.Start, s.End, s.InProgress)
}

// acceptPlan says what acceptRecovery must do to reach the accepted state.
type acceptPlan struct {
	download  bool
	finalized bool         // the accepted range is finalized here, and verified to be on the disk
	highest   storage.TxID // the highest written txid after the call has succeeded
}

// checkAcceptRange is the first check of Java's Journal.acceptRecovery.
func checkAcceptRange(accept SegmentState) error {
	// Java accepts a negative start, and then creates a file whose name it cannot parse.
	if accept.End <= 0 || accept.End < accept.Start || accept.Start < 0 {
		return refuse(javaerr.IllegalArgument, "bad recovery state for segment %d: %s", accept.Start, accept)
	}
	return nil
}

// checkPaxosOrder is the second check of Java's Journal.acceptRecovery: a recovery record of a later epoch is never replaced.
func checkPaxosOrder(previous storage.PaxosRecord, accept SegmentState, epoch storage.Epoch) error {
	if previous.AcceptedIn <= epoch {
		return nil
	}
	proposed := storage.PaxosRecord{Start: accept.Start, End: accept.End, InProgress: accept.InProgress, AcceptedIn: epoch}
	return refuse(javaerr.Assertion, "Bad paxos transition, out-of-order epochs.\nOld: %s\nNew: %s", paxosText(previous), paxosText(proposed))
}

// acceptRules applies the remaining rules of Java's Journal.acceptRecovery. current is the segment as it is on disk, nil if there is none.
// bad means that the segment cannot be trusted; an in-progress segment is then downloaded even if it has the accepted end. The plan's
// highest txid applies only after success, whereas Java sets it before the download and keeps it if the download fails.
func acceptRules(f fence, accept SegmentState, current *SegmentState, bad bool, highest storage.TxID) (acceptPlan, error) {
	plan := acceptPlan{highest: highest}
	if current == nil {
		plan.download = true
		plan.highest = max(highest, accept.End)
		return plan, nil
	}
	if current.End == accept.End && (!bad || !current.InProgress) {
		plan.finalized = !current.InProgress && !bad
		return plan, nil
	}
	plan.download = true
	committed := f.committedTxID()
	// A damaged file once held more than can be read now, so assume that it held every committed transaction from its start on.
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
