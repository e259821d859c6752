package quorum

import (
	"fmt"
	"slices"
)

// The rules for a node that does not vote, because it has no record of what it promised and acknowledged.

// NothingPromised decides whether the cluster is new, so that the node may vote: a majority, the node not counted, has never
// promised anything. The text is why not.
func NothingPromised(o Others) (Verdict, string) {
	need, zero := Majority(o.Nodes), count(o.Answers, func(n Node) bool { return n.Standing != Silent && n.Promised == 0 })
	verdict := Unknown
	switch {
	case slices.ContainsFunc(o.Answers, Node.hadWriter): // that writer had a majority: if so many know nothing of it, the list is short
		verdict = No
	case zero >= need:
		return Yes, ""
	case o.Nodes-1-count(o.Answers, func(n Node) bool { return n.Promised > 0 }) < need:
		verdict = No
	}
	return verdict, fmt.Sprintf("of %d JournalNodes at least %d others must confirm that nothing was ever promised, %d did: %s",
		o.Nodes, need, zero, o)
}

// HeardEnough decides whether the node may accept a writer of epoch Highest or above. The text is why not.
//
// A writer is fenced by the promise of a majority, of which the node may have been one. The others of that majority are among any
// Nodes - Majority + 1 nodes that remember their promises. Of an odd number of nodes that is a majority, which would accept the
// writer without this node: so it does no harm if one of them has forgotten too, as a Java node or after allow-vote. Of an even
// number it is one less, which is enough only if no node is left to hear.
//
// The node does not wait for what can never come: the answer of a node that denies it, or a majority of a list that is not its own.
func HeardEnough(o Others) (Verdict, string) {
	voters, deny := count(o.Answers, Node.votes), count(o.Answers, func(n Node) bool { return n.Denies })
	silent := o.Nodes - 1 - voters - deny - count(o.Answers, func(n Node) bool { return n.Standing == Abstains })
	majority := Majority(o.Nodes)
	least := min(o.Nodes-majority+1, o.Nodes-1)
	verdict := Unknown
	switch {
	case voters >= majority, silent <= 0 && voters+deny >= least, o.Elsewhere:
		return Yes, ""
	case voters+deny+silent < least:
		verdict = No
	}
	return verdict, fmt.Sprintf("of %d JournalNodes %d others that vote must say what they have promised, %d did: %s",
		o.Nodes, min(majority, o.Nodes-1), voters, o)
}
