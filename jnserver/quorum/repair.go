package quorum

import (
	"errors"
	"fmt"
	"slices"

	"gojn/storage"
)

// This file contains the rules for repairing a stopped node. A repair never guesses an epoch: if the node's state is in
// doubt, the node loses its vote as if it had been wiped, but keeps its segments.

// Files holds the values of the metadata files in a journal's directory, and the list of its segments.
type Files struct{ storage.Contents }

// OpenSegment returns the newest segment and reports whether it is in progress and has no finalized counterpart.
func (f Files) OpenSegment() (storage.Segment, bool) {
	if len(f.Segments) == 0 {
		return storage.Segment{}, false
	}
	s := f.Segments[len(f.Segments)-1]
	return s, !f.FinalizedAt(s.First)
}

// FinalizedAt reports whether a finalized segment begins at first.
func (f Files) FinalizedAt(first storage.TxID) bool {
	return slices.ContainsFunc(f.Segments, func(s storage.Segment) bool { return s.First == first && !s.InProgress })
}

// Contradiction returns an error if the writer's epoch or the epoch of a recovery record exceeds the promised epoch.
func (f Files) Contradiction() error {
	if f.PromisedErr != nil {
		return nil //nolint:nilerr // PromisedErr is reported separately
	}
	if f.Writer > f.Promised {
		return fmt.Errorf("last-promised-epoch has %d but last-writer-epoch has %d: one of them is corrupt", f.Promised, f.Writer)
	}
	for _, r := range f.Records {
		if r.AcceptedIn > f.Promised {
			return fmt.Errorf("last-promised-epoch has %d but paxos/%d was accepted in epoch %d: one of them is corrupt",
				f.Promised, r.Start, r.AcceptedIn)
		}
	}
	return nil
}

// MissingFile describes a file that is missing although the other files prove that it existed, or returns "" if there is none.
// The missing file does not prevent a node from starting.
func (f Files) MissingFile() string {
	open, writing := f.OpenSegment()
	accepted := slices.ContainsFunc(f.Records, func(r storage.RecordFile) bool { return r.Start == open.First })
	switch {
	case !f.HasPromise && (len(f.Segments) > 0 || f.Committed > 0):
		return "last-promised-epoch is missing: without it gojn takes no part in failovers, " +
			"and the Java JournalNode could accept a fenced NameNode"
	case writing && !accepted && f.Writer == 0 && f.WriterErr == nil && !f.Marked:
		return "last-writer-epoch is missing, although a NameNode has started " + open.Name
	case f.Writer > 0 && len(f.Segments) == 0 && !f.Aside:
		return fmt.Sprintf("the directory has no segment files, although the NameNode of epoch %d started a segment here", f.Writer)
	}
	return ""
}

// StoppedNode holds the input to [PlanRepair]: the state of a stopped node and of its peers.
type StoppedNode struct {
	Files
	// Foreign, if not empty, explains why the node's epochs belong to another cluster or to a diverged edit log.
	// Dropped is set if the repair discards segments of that log.
	Foreign string
	Dropped bool
	// WentBack is set if the operator has declared the directory to be an old copy. Lost is set if the node belongs to
	// a majority that has lost edits or promises; see [Loss].
	WentBack, Lost bool
	// TailUnrepairable is set if the in-progress segment is corrupt and no other copy can repair or replace it.
	TailUnrepairable bool
	// Incomplete is set if a finalized segment from another node could not be installed.
	Incomplete bool

	// Nodes is the size of the cluster, or 0 if no node was queried. Identified is set if the stopped node has been
	// identified in the list of nodes.
	Nodes      int
	Identified bool
	Others     []Neighbor
	Tail       Tail
	// AcceptLoss lets the repair proceed without unresponsive nodes, and without transactions of which no copy exists.
	AcceptLoss bool
}

// A Neighbor is a peer of the stopped node. Its Error is set unless it has listed its segments and belongs to the same
// namespace.
type Neighbor struct {
	Node
	// Down is set if the peer did not respond at all. Votes is set if the peer reports that it votes and is not known
	// to belong to another namespace.
	Down, Votes bool
}

// A Tail describes the segment that follows the last segment finalized on any node.
type Tail struct {
	First  storage.TxID
	Copies []TailCopy
	// ReadErr explains why some node's copy is missing from Copies. Dispute describes how two copies contradict each
	// other. Either may be nil.
	ReadErr, Dispute error
}

// A TailCopy describes one copy of the last, unfinalized segment.
type TailCopy struct {
	// Last is the highest txid that can be read from this copy or filled in from another.
	Last storage.TxID
	// Damage is set if the file has a corrupt region that no other copy can repair. The region may hide transactions
	// after Last.
	Damage error
	// Outside is set if the copy comes from a NameNode or a backup. It may then contain transactions that no
	// JournalNode has acknowledged.
	Outside bool
}

// VoteOutcome indicates whether a node votes after a repair and, if it does not, gives the reason.
type VoteOutcome int

// These are the possible outcomes for the vote. Their order matters; see DependsOnRepair.
const (
	StillVotes           VoteOutcome = iota // the node keeps its vote
	RestoredByWriter                        // the node votes again when a writer starts a segment on it
	NotWithdrawnByRepair                    // no NameNode can start, but the vote stays withheld because no repair withdrew it
	PeerUnavailable                         // a node that could not be queried may have more edits
	Disputed                                // copies of the last segment contradict each other
	EndUnknown                              // the last segment may have been longer than any remaining copy
	SegmentMissing                          // the node lacks a finalized segment
	RestoredByRepair                        // the repair restores the vote
)

// DependsOnRepair reports whether it is up to the repair to restore the vote, because no NameNode can start otherwise. The node
// must then obtain every edit that any other node has, even those not known to be committed.
func (r VoteOutcome) DependsOnRepair() bool { return r >= PeerUnavailable }

// A RepairPlan lists the steps that repair a stopped node, in the order of its fields.
type RepairPlan struct {
	// WipeReason, if not empty, explains why the node must be treated as wiped from now on. VoteWithdrawn is set if this repair or
	// an earlier one has withdrawn a vote that the node had.
	WipeReason    string
	VoteWithdrawn bool
	// Promise is the node's new promised epoch. It is never lower than the old one.
	Promise storage.Epoch
	// Committed is the node's new committed txid, or storage.InvalidTxID to leave it unchanged. GivenUp is the range of
	// committed transactions that are abandoned because no copy contains them.
	Committed storage.TxID
	GivenUp   storage.Range

	Vote VoteOutcome
	// Why explains the outcomes [PeerUnavailable], [Disputed] and [EndUnknown]. With [RestoredByRepair], it is non-nil
	// if AcceptLoss has overridden a sign that transactions of the last segment may be lost.
	Why error
	// If the vote is restored, the node finalizes the last segment at txid End, unless that would leave it empty, and
	// then promises the epoch Fence.
	End   storage.TxID
	Fence storage.Epoch
}

// PlanRepair returns the plan for repairing a stopped node.
func PlanRepair(s StoppedNode) RepairPlan {
	p := RepairPlan{WipeReason: s.wipeReason(), VoteWithdrawn: s.Forgot, Promise: s.Promised, End: s.lastRecoverable()}
	p.Committed, p.GivenUp = s.newCommitted()
	if p.WipeReason == "" && !s.Withheld {
		return p
	}
	if p.WipeReason != "" {
		_, writing := s.OpenSegment()
		mayHaveVoted := !s.Withheld || s.Writer > 0 || s.WriterErr != nil || writing
		p.VoteWithdrawn = s.Forgot || mayHaveVoted
	}
	p.Promise = s.epochToPromise(p.WipeReason != "")
	if p.Committed != storage.InvalidTxID {
		s.Committed = p.Committed
	}
	p.Vote, p.Why = s.decideVote(p.VoteWithdrawn)
	if p.Vote == RestoredByRepair {
		p.Fence = p.Promise + 1 // fence any NameNode still in a recovery, which may end the segment at a different txid
	}
	return p
}

// wipeReason explains why the node's record of its promises and acknowledged edits cannot be trusted. It returns "" if
// the record can be trusted, or if the metadata is intact and the node has no vote to lose.
func (s StoppedNode) wipeReason() string {
	open, _ := s.OpenSegment()
	switch {
	case s.Foreign != "":
		return s.Foreign
	case s.PromisedErr != nil:
		return "last-promised-epoch is corrupt"
	case s.WriterErr != nil:
		return "last-writer-epoch is corrupt"
	case s.Contradiction() != nil:
		return "the node's epochs contradict each other"
	case slices.ContainsFunc(s.Records, func(r storage.RecordFile) bool { return r.Err != nil && !s.FinalizedAt(r.Start) }):
		return "a recovery record is corrupt"
	case s.MissingFile() != "":
		return "epoch or segment files are missing"
	case s.Withheld:
		return ""
	case s.WentBack:
		return "the directory was reverted to an older state"
	case s.Lost:
		return "the node has lost committed edits or a promised epoch"
	case s.AcceptLoss && s.Committed > s.lastRecoverable():
		return "the node has lost edits"
	case s.AcceptLoss && s.TailUnrepairable:
		return open.Name + " is corrupt"
	}
	return ""
}

// MayLackEdits reports whether the node, whose log ends at txid last, may have lost edits that it had acknowledged. A corrupt
// metadata file alone loses none. The reason for an earlier repair is not recorded, so after one only an in-progress segment
// with the last edits shows that the node has retained its own.
func (s StoppedNode) MayLackEdits(last storage.TxID) bool {
	_, writing := s.OpenSegment()
	if s.Withheld && (!writing || last < s.lastRecoverable()) {
		return true
	}
	return s.WentBack || s.Lost || s.Dropped || s.TailUnrepairable || s.Committed > last || len(s.Segments) == 0
}

// epochToPromise returns the last promised epoch that a repair writes for a node that does not vote. The result must be high enough to
// keep fenced NameNodes out, so it is the highest epoch that this node or a responding peer is known to have promised.
//
// It must not be too high either, or the node would reject the active NameNode. A corrupt file could hold any number, so the node's writer
// epoch and the epochs of its accepted recoveries count only if its own promise is missing or unreadable, or if the other nodes are too few
// for a NameNode to be active.
func (s StoppedNode) epochToPromise(wiped bool) storage.Epoch {
	known := []storage.Epoch{s.ForgotAt}
	if wiped { // if all nodes had promised 0, they would mistake the cluster for a new one and vote
		known = append(known, 1)
	}
	if s.PromisedErr != nil || !s.HasPromise || s.othersLackMajority() {
		known = append(known, s.Writer)
		for _, r := range s.Records {
			known = append(known, r.AcceptedIn)
		}
	}
	for _, n := range s.respondingPeers() {
		known = append(known, n.Promised)
	}
	known = slices.DeleteFunc(known, func(e storage.Epoch) bool { return e > storage.MaxLearned })
	return slices.Max(append(known, s.Promised))
}

// newCommitted returns a new committed txid, derived from the segments, if the node's own is unreadable or covers edits
// that the repair drops or abandons. It returns storage.InvalidTxID if no change is needed. The givenUp result is the
// range of committed transactions that AcceptLoss abandons.
func (s StoppedNode) newCommitted() (proven storage.TxID, givenUp storage.Range) {
	if len(s.Segments) > 0 {
		proven = s.Segments[len(s.Segments)-1].First - 1
	}
	switch {
	case s.CommittedErr != nil, s.Dropped && s.Committed > proven:
		return proven, givenUp
	case s.AcceptLoss && s.Committed > s.lastRecoverable():
		return proven, storage.Range{First: s.lastRecoverable() + 1, Last: s.Committed}
	}
	return storage.InvalidTxID, givenUp
}

// lastRecoverable returns the highest txid that the repair can recover.
func (s StoppedNode) lastRecoverable() storage.TxID {
	end := s.Tail.First - 1
	for _, c := range s.Tail.Copies {
		if !c.Outside || s.AcceptLoss {
			end = max(end, c.Last)
		}
	}
	return end
}

// decideVote decides whether the repair restores the node's vote. The forgot argument reports whether a repair withdrew
// the vote.
//
// The vote is restored only if the other nodes cannot elect a writer on their own. Every majority then includes this
// node or another one repaired in the same way, so no edit is lost provided that this node has them all. Its last
// segment must also be finalized: the node has lost its writer epoch, so a recovery would rank its in-progress copy
// below any other node's, even a shorter one.
func (s StoppedNode) decideVote(forgot bool) (VoteOutcome, error) {
	unheard := s.CheckAllResponded()
	doubt := s.checkTailComplete()
	switch {
	case !s.othersLackMajority():
		return RestoredByWriter, nil
	case !forgot: // a newly joined node may be unknown to a NameNode that is still writing
		return NotWithdrawnByRepair, nil
	case unheard != nil && (!s.AcceptLoss || len(s.respondingPeers()) == len(s.Others)):
		// AcceptLoss covers only nodes that cannot be queried.
		return PeerUnavailable, unheard
	case s.Tail.Dispute != nil:
		return Disputed, s.Tail.Dispute
	case doubt != nil && !s.AcceptLoss:
		return EndUnknown, doubt
	case s.Incomplete:
		return SegmentMissing, nil
	}
	return RestoredByRepair, doubt
}

// checkTailComplete returns an error if transactions may have been acknowledged beyond those in the copies of the last
// segment.
func (s StoppedNode) checkTailComplete() error {
	committed := max(s.Committed, Committed(s.respondingPeers()))
	if committed > s.lastRecoverable() {
		missing := storage.Range{First: s.lastRecoverable() + 1, Last: committed}
		return fmt.Errorf("txids %s were committed, but no node has them", missing)
	}
	for _, c := range s.Tail.Copies {
		if c.Damage != nil && !c.Outside {
			return c.Damage
		}
	}
	return s.Tail.ReadErr
}

// othersLackMajority reports whether the other nodes are known to be too few to elect a writer.
func (s StoppedNode) othersLackMajority() bool {
	return s.Nodes > 0 && s.PotentialVoters() < Majority(s.Nodes)
}

// PotentialVoters returns the number of other nodes that vote, or may vote once they are up. With AcceptLoss, nodes that are
// down are not counted. A node that reports that it votes is counted even if its segments cannot be listed, since it
// may be serving a NameNode.
func (s StoppedNode) PotentialVoters() (voters int) {
	for _, n := range s.Others {
		if n.Votes || (n.Down && !s.AcceptLoss) {
			voters++
		}
	}
	return voters
}

// CheckAllResponded returns an error unless all other nodes are known to have responded.
func (s StoppedNode) CheckAllResponded() error {
	for _, n := range s.Others {
		if n.Error != "" {
			return fmt.Errorf("%s may have more edits, and cannot be queried (%s)", n.Name, n.Error)
		}
	}
	if !s.Identified {
		return errors.New("cannot tell which JournalNode this directory belongs to: run the command with that node's site files")
	}
	return nil
}

func (s StoppedNode) respondingPeers() (nodes []Node) {
	for _, n := range s.Others {
		if n.Error == "" {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}
