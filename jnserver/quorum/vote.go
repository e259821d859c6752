package quorum

import (
	"fmt"
	"slices"
)

// This file contains the rules for a node that does not vote because it has no record of its promises and acknowledged
// edits.

// NothingPromised decides whether the cluster is new, in which case the node may vote. The cluster is new if a
// majority, not counting this node, has never promised an epoch, and no node reports a writer. Unless the verdict is
// Yes, the string gives the reason.
func NothingPromised(o Others) (Verdict, string) {
	need := Majority(o.Nodes)
	neverPromised := count(o.Answers, func(n Node) bool { return n.VotingState != Silent && n.Promised == 0 })
	promised := count(o.Answers, func(n Node) bool { return n.Promised > 0 })
	verdict := Unknown
	switch {
	case slices.ContainsFunc(o.Answers, Node.reportsWriter):
		// That writer had a majority. If most of the listed nodes never promised its epoch, the list is incomplete.
		verdict = No
	case neverPromised >= need:
		return Yes, ""
	case o.Nodes-1-promised < need:
		verdict = No
	}
	return verdict, fmt.Sprintf("with %d JournalNodes, at least %d others must confirm that they have never promised an epoch, but %d did: %s",
		o.Nodes, need, neverPromised, o)
}

// EnoughPromisesKnown decides whether enough nodes have reported their promises for this node to accept a writer whose epoch is
// at least the highest of them. Unless the verdict is Yes, the string gives the reason.
//
// This node must not accept a fenced writer. A writer is fenced once a majority has promised a higher epoch, and this
// node may have belonged to that majority before it lost its promises. Any Nodes - Majority + 1 other nodes include
// another member of that majority, so responses from that many voting nodes reveal the higher epoch.
//
// However, a voting node may have lost its promises too: a wiped Java JournalNode still votes, and so does a gojn node
// after allow-vote. If the responding voters form a majority, this node adds no risk, because they could accept the
// writer without it. In a cluster of odd size, the number above is a majority. In a cluster of even size it is one
// less, and is accepted only if no response is outstanding.
//
// The node does not wait for responses that can never arrive, either from a node that denies it access or from a
// cluster that it does not belong to.
func EnoughPromisesKnown(o Others) (Verdict, string) {
	voters := count(o.Answers, Node.votes)
	deny := count(o.Answers, func(n Node) bool { return n.DeniesAccess })
	abstaining := count(o.Answers, func(n Node) bool { return n.VotingState == Abstains })
	silent := o.Nodes - 1 - voters - deny - abstaining
	majority := Majority(o.Nodes)
	least := min(o.Nodes-majority+1, o.Nodes-1)
	verdict := Unknown
	switch {
	case voters >= majority, silent <= 0 && voters+deny >= least, o.SelfNotListed:
		return Yes, ""
	case voters+deny+silent < least:
		verdict = No
	}
	return verdict, fmt.Sprintf("with %d JournalNodes, %d other voting nodes must report their promised epoch, but %d did: %s",
		o.Nodes, min(majority, o.Nodes-1), voters, o)
}
