package diagnose

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// This file decides whether the journal may lack its last edits although no txid shows that. A NameNode also writes each
// edit to its own directory, and reads that directory when it takes over. So the NameNode that was active last brings such
// edits back, and any other NameNode overwrites them.

// findMayLackEdits finds a journal of which a majority may have lost acknowledged edits, until a NameNode has taken over.
func findMayLackEdits(d Diagnosis) []Finding {
	hasTakenOver := !d.Idle && d.InQuorum() >= d.Majority
	// If the site files have got new nodes too early, the active NameNode still writes all edits to the old ones.
	isGrowing := slices.ContainsFunc(admin.InState(d.WithOtherLists(), admin.NameNodeActive), d.hasAllEditsOf)
	onlyOneNameNode := len(d.NameNodes) > 0 && !d.hasSeveralCandidates()
	if hasTakenOver || isGrowing || onlyOneNameNode || !d.WasUsed() || !d.countVotes(d.Nodes).mayLackEdits(d.Majority) {
		return nil
	}
	lacking := d.Select(d.mayLackEdits)
	return Finding{Nodes: lacking}.describe("most nodes may have lost acknowledged edits. Do not start a NameNode: " +
		"any other than the one that was active last would overwrite those edits")
}

// A voteCount counts the nodes that may have lost edits, those of which that is unknown, and those that vote.
type voteCount struct{ lacking, unknown, voting int }

func (d Diagnosis) countVotes(nodes []Node) voteCount {
	var c voteCount
	for _, n := range nodes {
		if d.mayLackEdits(n) {
			c.lacking++
		} else if !n.hasReportedVote() {
			c.unknown++
		}
		if n.hasReportedVote() && n.Votes {
			c.voting++
		}
	}
	return c
}

// mayLackEdits reports whether some majority that has acknowledged an edit may now be without it. A node that does not respond
// counts only if a NameNode can become active without waiting for that node.
func (c voteCount) mayLackEdits(majority int) bool {
	return c.lacking >= majority || (c.voting >= majority && c.lacking+c.unknown >= majority)
}

func (n Node) hasReportedVote() bool { return n.Formatted && (n.Error == "" || n.Listed) }

// mayLackEdits reports whether the node's response shows that it may have lost edits which it had acknowledged.
//
// A node that is behind has normally never received the last edits. But if any node is under repair, a node that is behind
// may instead have been reverted. A repair downloads finalized segments, so only an in-progress segment shows that a repaired
// node has retained its own edits.
func (d Diagnosis) mayLackEdits(n Node) bool {
	isRepaired := func(n Node) bool { return n.HasFaultKind(fault.UnderRepair) }
	isBehind := n.Last < d.LastTxID()
	switch {
	case n.LacksJournal():
		return true
	case !n.hasReportedVote():
		return false
	case isRepaired(n):
		return isBehind || n.Segment == 0
	case !n.Votes, n.VotingState() == quorum.VotesWithoutEdits:
		return true
	}
	return isBehind && slices.ContainsFunc(d.Nodes, isRepaired)
}

// WasUsed reports whether anything shows that a NameNode has been active. Epoch 1 shows that only if a node was wiped,
// because -initializeSharedEdits obtains that epoch too. A new cluster needs no allow-vote.
func (d Diagnosis) WasUsed() bool {
	someWiped := slices.ContainsFunc(d.Nodes, func(n Node) bool { return n.VotingState() == quorum.Abstains })
	showsUse := func(n Node) bool {
		return n.Last > 0 || n.Promised > 1 || (n.Promised > 0 && someWiped) || (n.Health != nil && n.Health.VoteAllowed)
	}
	hasEdits := func(n admin.NameNode) bool { return n.LastTxID > 0 }
	return slices.ContainsFunc(d.Nodes, showsUse) || slices.ContainsFunc(d.NameNodes, hasEdits)
}

// hasSeveralCandidates reports whether more than one NameNode could become active. An observer does not.
func (d Diagnosis) hasSeveralCandidates() bool {
	return len(d.NameNodes)-len(d.NameNodesIn(admin.NameNodeObserver)) > 1
}

// hasAllEditsOf reports whether a voting node has a segment open with all edits of the active NameNode. A NameNode that writes
// to a single node is only ever ahead of it by edits that it has not acknowledged.
func (d Diagnosis) hasAllEditsOf(active admin.NameNode) bool {
	committed := d.Polls.First.Committed()
	if len(active.OwnList.Addresses) > 1 {
		committed = max(committed, active.LastTxID)
	}
	return slices.ContainsFunc(d.Nodes, func(n Node) bool { return n.Votes && n.Writing == admin.WritingYes && n.Last >= committed })
}

// LackingLastEdits returns the nodes that have a corrupt in-progress segment, or know of a committed txid that no node has.
func (d Diagnosis) LackingLastEdits() []Node {
	var end storage.TxID
	for _, n := range d.Nodes {
		end = max(end, n.Last, n.Segment-1)
	}
	return d.Select(func(n Node) bool { return n.Committed > end || n.HasFaultKind(fault.OpenDamaged) })
}

// BlockingRecovery returns those of LackingLastEdits that would make a recovery fail, because they take part in it or have a corrupt
// segment. Another node may have learned a committed txid from a heartbeat.
func (d Diagnosis) BlockingRecovery() []Node {
	return slices.DeleteFunc(d.LackingLastEdits(), func(n Node) bool { return !n.Votes && !n.HasFaultKind(fault.OpenDamaged) })
}

// IsNew reports whether no node has the journal, and nothing shows that it has ever existed. All disks may still have been lost.
func (d Diagnosis) IsNew() bool {
	neverFormatted := func(n Node) bool { return n.HasFaultKind(fault.Unformatted) && !n.HasFaultKind(fault.Emptied) }
	return d.Count(neverFormatted) == len(d.Nodes) && !d.WasUsed() && d.Count(Node.isMovedAside) == 0
}
