package quorum

import (
	"errors"
	"fmt"
	"slices"

	"gojn/internal/core/storage"
)

// The rules for the repair of a stopped node. It guesses no epoch: a node in doubt counts as wiped, and keeps its segments.

// Files are the small files of a journal's directory, and the names of its segments.
type Files struct{ storage.Contents }

// Open returns the newest segment if it is in progress and not finalized.
func (f Files) Open() (storage.Segment, bool) {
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

// Contradiction returns an error if an epoch is known here that was not promised.
func (f Files) Contradiction() error {
	if f.PromisedErr != nil {
		return nil //nolint:nilerr // that is reported by itself
	}
	if f.Writer > f.Promised {
		return fmt.Errorf("last-promised-epoch has %d but last-writer-epoch has %d: one of them is corrupt", f.Promised, f.Writer)
	}
	for _, r := range f.Records {
		if r.AcceptedIn > f.Promised {
			return fmt.Errorf("last-promised-epoch has %d but paxos/%d was accepted in epoch %d: one of them is corrupt", f.Promised, r.Start, r.AcceptedIn)
		}
	}
	return nil
}

// Gone returns what the other files prove to be gone, "" if nothing. A node starts without it.
func (f Files) Gone() string {
	open, writing := f.Open()
	accepted := slices.ContainsFunc(f.Records, func(r storage.RecordFile) bool { return r.Start == open.First })
	switch {
	case !f.HasPromise && (len(f.Segments) > 0 || f.Committed > 0):
		return "last-promised-epoch is missing: gojn does not vote without it, and the Java JournalNode would as if it had promised nothing"
	case writing && !accepted && f.Writer == 0 && f.WriterErr == nil && !f.Marked:
		return "last-writer-epoch is missing, although a NameNode has started " + open.Name
	case f.Writer > 0 && len(f.Segments) == 0 && !f.Aside:
		return fmt.Sprintf("it has no segment, although the NameNode of epoch %d has started one", f.Writer)
	}
	return ""
}

// Stopped is what is known of a stopped node and of those around it.
type Stopped struct {
	Files
	// Foreign is why its epochs are those of another cluster or history, "" if they are not. Dropped: it gives up segments of that.
	Foreign string
	Dropped bool
	// WentBack is the operator's word that the directory is an old copy. Lost: it is one of the nodes of a Loss.
	WentBack, Lost bool
	// Unfilled: its segment in progress is damaged, and no copy fills the holes or takes its place.
	Unfilled bool
	// Incomplete: a finalized segment of another node could not be installed.
	Incomplete bool

	// Nodes is the number of all nodes, 0 if none was asked. Placed: it is known which of them the stopped one is.
	Nodes  int
	Placed bool
	Others []Neighbor
	Tail   Tail
	// AcceptLoss does without the nodes that do not answer, and the transactions that nobody has.
	AcceptLoss bool
}

// Neighbor is another node of a stopped one. It has an Error unless it lists its segments, and these are of the same namespace.
type Neighbor struct {
	Node
	// Down: it has not answered at all. Votes: it says so, and is not known to be of another namespace.
	Down, Votes bool
}

// Tail is the segment after those that any node has finalized.
type Tail struct {
	First  storage.TxID
	Copies []TailCopy
	// Unread is why the copy of a node is not among them, Dispute how two of them contradict each other.
	Unread, Dispute error
}

// TailCopy is one file of a Tail.
type TailCopy struct {
	// Last is its last transaction that can be read, or that another copy fills in.
	Last storage.TxID
	// Damage is set if it has a hole that no copy fills. That may hide transactions after Last.
	Damage error
	// Outside: it is a NameNode's or a backup's, and may have what no node has acknowledged.
	Outside bool
}

// Return is what becomes of the vote of a node that is repaired.
type Return int

// From Unheard on no NameNode can start unless the repair gives the vote back.
const (
	StillVotes Return = iota
	ByWriter          // it votes again when a writer starts a segment on it
	NotTaken          // no NameNode can start, but it is not a repair that has taken the vote
	Unheard           // another node may have more edits
	Disputed          // copies of the last segment contradict each other
	EndUnknown        // the last segment may have had more than any copy has
	Incomplete        // it lacks a finalized segment
	Returns
)

// Needed reports whether the node must have each edit that any other has, also those that are not known to be committed.
func (r Return) Needed() bool { return r >= Unheard }

// RepairPlan is what the repair of a stopped node does, in this order.
type RepairPlan struct {
	// Wipe is why the node counts as wiped from now on, "" if nothing changes in that. Forgot is what its files will then say.
	Wipe   string
	Forgot bool
	// Promise is what it promises, no less than before.
	Promise storage.Epoch
	// Committed replaces its committed txid, unless it is InvalidTxID. GivenUp are committed transactions that no copy has.
	Committed storage.TxID
	GivenUp   storage.Range

	Vote Return
	// Why is the reason for Unheard, Disputed and EndUnknown. With Returns it is what AcceptLoss gives up of the last segment.
	Why error
	// With Returns the node finalizes the Tail up to End, unless that is before its first transaction, and then promises Fence.
	End   storage.TxID
	Fence storage.Epoch
}

// PlanRepair decides on the repair of a stopped node.
func PlanRepair(s Stopped) RepairPlan {
	p := RepairPlan{Wipe: s.distrust(), Forgot: s.Forgot, Promise: s.Promised, End: s.end()}
	p.Committed, p.GivenUp = s.newCommitted()
	if p.Wipe == "" && !s.Withheld {
		return p
	}
	if _, writing := s.Open(); p.Wipe != "" {
		p.Forgot = s.Forgot || !s.Withheld || s.Writer > 0 || s.WriterErr != nil || writing
	}
	p.Promise = s.highestEpoch(p.Wipe != "")
	if p.Committed != storage.InvalidTxID {
		s.Committed = p.Committed
	}
	if p.Vote, p.Why = s.voteReturns(p.Forgot); p.Vote == Returns {
		p.Fence = p.Promise + 1 // a NameNode that is still in a recovery may have chosen another end
	}
	return p
}

// distrust returns why the node cannot know what it has promised and acknowledged, "" if it can or has no vote to lose.
func (s Stopped) distrust() string {
	switch open, _ := s.Open(); {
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
	case s.Gone() != "":
		return "files are gone"
	case s.Withheld:
	case s.WentBack:
		return "the directory went back to an old state"
	case s.Lost:
		return "the node lacks what a majority once had"
	case s.AcceptLoss && s.Committed > s.end():
		return "it has lost edits"
	case s.AcceptLoss && s.Unfilled:
		return open.Name + " is corrupt"
	}
	return ""
}

// highestEpoch is the least that a node without a vote must promise. Numbers that contradict its promise may be the damaged ones, and
// would make it refuse the writer. So they count only if there can be none.
func (s Stopped) highestEpoch(wiped bool) storage.Epoch {
	known := []storage.Epoch{s.ForgotAt}
	if wiped { // nodes that have all promised 0 would take the cluster for a new one, and vote
		known = append(known, 1)
	}
	if s.PromisedErr != nil || !s.HasPromise || s.needed() {
		known = append(known, s.Writer)
		for _, r := range s.Records {
			known = append(known, r.AcceptedIn)
		}
	}
	for _, n := range s.heard() {
		known = append(known, n.Promised)
	}
	known = slices.DeleteFunc(known, func(e storage.Epoch) bool { return e > storage.MaxLearned })
	return slices.Max(append(known, s.Promised))
}

// newCommitted replaces a committed txid that is of no use by what the segments prove.
func (s Stopped) newCommitted() (proven storage.TxID, givenUp storage.Range) {
	if len(s.Segments) > 0 {
		proven = s.Segments[len(s.Segments)-1].First - 1
	}
	switch {
	case s.CommittedErr != nil, s.Dropped && s.Committed > proven:
		return proven, givenUp
	case s.AcceptLoss && s.Committed > s.end():
		return proven, storage.Range{First: s.end() + 1, Last: s.Committed}
	}
	return storage.InvalidTxID, givenUp
}

// end is the last transaction that is to be had.
func (s Stopped) end() storage.TxID {
	end := s.Tail.First - 1
	for _, c := range s.Tail.Copies {
		if !c.Outside || s.AcceptLoss {
			end = max(end, c.Last)
		}
	}
	return end
}

// voteReturns gives the vote back where the others can elect no writer. Each majority then has this node, or one that has got its vote in
// the same way, so it must have every edit, and in a finalized segment: one in progress would lose to any with a writer's epoch.
func (s Stopped) voteReturns(forgot bool) (Return, error) {
	unheard, doubt := s.Unheard(), s.doubt()
	switch {
	case !s.needed():
		return ByWriter, nil
	case !forgot: // a node that has only joined may be missing from the list of a NameNode that is still writing
		return NotTaken, nil
	case unheard != nil && (!s.AcceptLoss || len(s.heard()) == len(s.Others)): // only a silent node can be given up
		return Unheard, unheard
	case s.Tail.Dispute != nil:
		return Disputed, s.Tail.Dispute
	case doubt != nil && !s.AcceptLoss:
		return EndUnknown, doubt
	case s.Incomplete:
		return Incomplete, nil
	}
	return Returns, doubt
}

// doubt returns why more may have been acknowledged than the copies of the last segment have, nil if that cannot be.
func (s Stopped) doubt() error {
	if committed := max(s.Committed, Committed(s.heard())); committed > s.end() {
		return fmt.Errorf("txids %s are committed, and no node has them", storage.Range{First: s.end() + 1, Last: committed})
	}
	for _, c := range s.Tail.Copies {
		if c.Damage != nil && !c.Outside {
			return c.Damage
		}
	}
	return s.Tail.Unread
}

// needed reports whether it is known that the other nodes can elect no writer.
func (s Stopped) needed() bool { return s.Nodes > 0 && s.MayVote() < Majority(s.Nodes) }

// MayVote is the number of other nodes that vote, or may when they are up. It does not count those that an operator has given up: but one
// that says it votes, and cannot be read from here, may be serving a NameNode.
func (s Stopped) MayVote() (voters int) {
	for _, n := range s.Others {
		if n.Votes || n.Down && !s.AcceptLoss {
			voters++
		}
	}
	return voters
}

// Unheard returns why not all other nodes have answered, nil if they have.
func (s Stopped) Unheard() error {
	for _, n := range s.Others {
		if n.Error != "" {
			return fmt.Errorf("%s may have more edits, and cannot be asked (%s)", n.Name, n.Error)
		}
	}
	if !s.Placed {
		return errors.New("it is not known which node the directory belongs to: use that node's site files")
	}
	return nil
}

func (s Stopped) heard() (nodes []Node) {
	for _, n := range s.Others {
		if n.Error == "" {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}
