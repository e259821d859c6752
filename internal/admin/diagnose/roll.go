package diagnose

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/storage"
)

// This file decides whether the edit log may be rolled, and by which NameNode.

// CheckRoll returns an error if the edits must not be rolled. A NameNode aborts unless a majority finalizes its
// segment and starts the next.
func (d Diagnosis) CheckRoll() error {
	switch {
	case d.Idle:
		return fmt.Errorf("no NameNode has a segment open on a majority of the nodes (at least %d)", d.Majority)
	case d.Dependable() < d.Majority:
		return fmt.Errorf("a roll would abort the NameNode: it can use only %d of %d nodes, and needs %d",
			d.Dependable(), len(d.Nodes), d.Majority)
	}
	// While nodes are being removed, the NameNode needs a larger majority than the site files imply. A node that is only
	// in its own list does not count, because nothing shows that the node receives edits.
	for _, n := range admin.InState(d.WithOtherLists(), admin.NameNodeActive) {
		if d.Dependable() < ownMajority(n) {
			return fmt.Errorf("%s: a roll needs %d of the JournalNodes in that list, but only %d are known to receive the NameNode's edits",
				describeList(n), ownMajority(n), d.Dependable())
		}
	}
	return nil
}

// ConfirmedWriter returns the NameNode whose segment the dependable nodes have open. No other NameNode may be asked to
// roll: a deposed one would abort, and may have the only copy of some edits in memory. It is not enough to be the only
// NameNode that reports itself as active, because its successor may have died or may be unreachable.
func (d Diagnosis) ConfirmedWriter() (admin.NameNode, error) {
	var bySegment, byAddress []admin.NameNode
	var doubts []string
	for _, n := range d.NameNodesIn(admin.NameNodeActive, admin.NameNodeUnknown) {
		hasItsSegment := func(node Node) bool { return node.Dependable && d.hasSegmentOf(node, n) }
		doubt := n.Name() + " may have been replaced in a failover, or has just rolled"
		switch {
		case d.MayBeDeposed(n):
		case n.Segment == 0:
			doubt = n.Name() + " has not reported an open segment at " + n.URL + "/jmx"
			if d.receivesOnlyFrom(n) {
				byAddress = append(byAddress, n)
			}
		case d.Count(hasItsSegment) >= d.Majority:
			bySegment = append(bySegment, n)
		}
		doubts = append(doubts, doubt)
	}
	switch {
	case len(bySegment) == 1:
		return bySegment[0], nil
	case len(bySegment) == 0 && len(byAddress) == 1:
		return byAddress[0], nil
	case len(doubts) == 0:
		return admin.NameNode{}, errors.New("no NameNode in the site files is active")
	}
	return admin.NameNode{}, fmt.Errorf("cannot tell which NameNode is writing, "+
		"and a NameNode that was replaced in a failover would abort if asked to roll: %s; "+
		"see 'journalnode status'", strings.Join(doubts, "; "))
}

// UnreportedWriters returns the NameNodes that may be writing, but have not reported an open segment at /jmx.
func (d Diagnosis) UnreportedWriters() []admin.NameNode {
	return slices.DeleteFunc(d.NameNodesIn(admin.NameNodeActive, admin.NameNodeUnknown), func(n admin.NameNode) bool {
		return n.Segment > 0 || !n.Listens || d.MayBeDeposed(n)
	})
}

// IsWritersTxID reports whether a NameNode that has synced up to txid is the writer. That txid must have been queried between the
// diagnosis and the poll later. A deposed NameNode is behind its successor's segment, or ahead of a journal that was reverted.
func (d Diagnosis) IsWritersTxID(txid storage.TxID, later admin.Quorum) bool {
	return d.Count(func(n Node) bool {
		before := d.firstResponse(n.Address)
		endedAtTxID := func(after admin.Node) bool {
			return after.Peer == n.Peer && after.Promised == before.Promised && before.Last <= txid && txid <= after.Last
		}
		return n.Dependable && txid >= n.Segment && before.Last > 0 && slices.ContainsFunc(later.Nodes, endedAtTxID)
	}) >= d.Majority
}

// hasSegmentOf reports whether a node's open segment is the one that NameNode n reports.
func (d Diagnosis) hasSegmentOf(node Node, n admin.NameNode) bool {
	if node.Segment > 0 {
		return node.Segment == n.Segment
	}
	// On a secure cluster a Java JournalNode may reveal only its last txid. The NameNodes were queried during the first
	// poll, and a busy one has written more since.
	first := d.firstResponse(node.Address)
	return first.Promised == node.Promised && first.Last <= n.LastTxID && n.Segment <= node.Last
}

// receivesOnlyFrom reports whether the last call of a writer came from the address of NameNode n on all dependable gojn
// nodes, of which there must be at least one. The Java JournalNode does not report its writer's address.
func (d Diagnosis) receivesOnlyFrom(n admin.NameNode) bool {
	witnesses := d.Select(func(node Node) bool { return node.Dependable && node.Health != nil && node.Health.LastCall != nil })
	disagrees := func(node Node) bool { return !n.IsAt(node.Health.LastCall.Client) }
	return len(witnesses) > 0 && !slices.ContainsFunc(witnesses, disagrees)
}
