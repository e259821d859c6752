package quorum

import (
	"slices"

	"gojn/internal/fault"
	"gojn/storage"
)

// NoWriter decides whether writing is currently impossible because a majority has no segment open. An idle NameNode
// still counts as a writer, because its segment stays open on a majority, ready for the next edit.
func NoWriter(nodes int, answers []Node) Verdict {
	switch {
	case count(answers, func(n Node) bool { return n.Writing == No }) >= Majority(nodes):
		return Yes
	case count(answers, func(n Node) bool { return n.Writing == Yes }) > nodes-Majority(nodes):
		return No
	}
	return Unknown
}

// NoUsableMajority reports whether so many nodes are unformatted, faulty or non-voting that no majority could serve a writer.
// Unresponsive nodes are not counted, since a writer may still be able to reach them.
func NoUsableMajority(nodes int, answers []Node) bool {
	unusable := count(answers, func(n Node) bool {
		_, unfit := n.disqualifyingFault()
		return n.Writing != Yes && (n.Unformatted || unfit || n.VotingState == Abstains)
	})
	return unusable > nodes-Majority(nodes)
}

// CountOutOfQuorum returns the number of other nodes that a single poll shows to be out of the quorum. This includes nodes to
// which a shared DNS name no longer resolves. The count may be too low, because a Java JournalNode's response does not
// show whether the writer has stopped sending to it.
func CountOutOfQuorum(self Node, o Others) int {
	if o.SelfNotListed {
		return 0
	}
	mayBeIn := func(n Node) bool {
		if n.DeniesAccess || (n.Unformatted && self.Unformatted) {
			return true
		}
		leftOut := self.Writing == Yes && (n.Writing == No || n.Promised > self.Promised)
		return n.Error == "" && n.VotingState != Abstains && !leftOut
	}
	return max(o.Nodes-1, 0) - count(o.Answers, mayBeIn)
}

// A Writer is the state of the active NameNode as inferred from two polls of the nodes. A single poll proves little,
// because nodes respond at different moments and have no segment open during a roll.
type Writer struct {
	// None is set if both polls showed that there was no writer.
	None bool
	// Formatted is set if the journal is formatted on at least one node, so the cluster is not new.
	Formatted bool
	// Epoch is the highest writer epoch that any node reports. Last is the txid that this writer had reached at the
	// first poll.
	Epoch storage.Epoch
	Last  storage.TxID
	// Promised is the highest epoch that a majority had promised at the first poll. Writers with lower epochs are
	// fenced.
	Promised storage.Epoch
}

// FindWriter infers the writer's state from two polls taken about a second or more apart. The nodes argument is the
// size of the cluster. If only one poll is available, first is empty.
func FindWriter(nodes int, first, now []Node) Writer {
	w := Writer{None: NoWriter(nodes, first) == Yes && NoWriter(nodes, now) == Yes}
	epochs := map[string]storage.Epoch{} // a Java JournalNode may report its writer only in the second poll, or never
	for _, n := range slices.Concat(first, now) {
		epochs[n.Name] = max(epochs[n.Name], n.Writer)
		w.Epoch = max(w.Epoch, n.Writer)
	}
	for _, n := range first {
		// A minority of the nodes may have higher txids that an earlier writer sent but never committed.
		reached := count(first, func(o Node) bool { return o.Promised >= w.Epoch && o.Last >= n.Last })
		if epochs[n.Name] == w.Epoch || reached >= Majority(nodes) {
			w.Last = max(w.Last, n.Last)
		}
		if n.Promised >= w.Epoch { // a node that missed this writer's election may also have missed a rollback
			w.Last = max(w.Last, n.Committed, n.lastFinalizedTxID())
		}
		if count(first, func(o Node) bool { return o.Promised >= n.Promised }) >= Majority(nodes) {
			w.Promised = max(w.Promised, n.Promised)
		}
		if n.Error == "" && !n.Unformatted {
			w.Formatted = true
		}
	}
	return w
}

// InQuorum decides whether n receives the writer's edits or, if there is no writer, could vote for one. Unless the
// verdict is Yes, the fault gives the reason. The state n must date from the second poll or later. An open segment is
// not enough: once a node has missed a batch, the writer sends it no edits until the next roll.
func (w Writer) InQuorum(n Node) (Verdict, fault.Fault) {
	const untilRoll = "; it receives edits from the next roll on"
	why, unfit := n.disqualifyingFault()
	epoch := max(w.Epoch, n.Writer)
	switch {
	case n.Error != "":
		return Unknown, fault.Silent.Errorf("%s", n.Error)
	case unfit:
		return No, why
	case n.Unformatted && w.Formatted:
		return No, NotFormatted
	case w.None:
		return Yes, fault.Fault{}
	case n.Promised > epoch:
		return No, fault.PromisedMore.Errorf(
			"has promised epoch %d and refuses the NameNode of epoch %d; a failover fixes that, but a roll does not",
			n.Promised, epoch)
	case n.Writing == Unknown:
		return Unknown, fault.AwaitsRoll.Errorf("has written no edits since it started" + untilRoll)
	case n.Writing == No:
		return No, fault.AwaitsRoll.Errorf("has no segment open" + untilRoll)
	case n.Writer < max(epoch, w.Promised):
		return No, fault.AwaitsRoll.Errorf("still has a segment open for an earlier NameNode (epoch %d)"+untilRoll, n.Writer)
	case n.Last < w.Last:
		return No, fault.AwaitsRoll.Errorf("is behind, at txid %d of %d"+untilRoll, n.Last, w.Last)
	}
	return Yes, fault.Fault{}
}

// NotFormatted is the fault reported for a node on which the journal is not formatted.
var NotFormatted = fault.Fault{Kind: fault.Unformatted, Text: "is not formatted: its directory is new, emptied or not mounted"}

// MayStop reports whether it is safe to stop some nodes of a cluster of the given size. The staying slice indicates,
// for each node that keeps running, whether it is in the quorum. If the slice covers the entire cluster, MayStop
// reports whether an arbitrary single node may stop, which requires all nodes to be in the quorum. Without a writer,
// less than a majority may remain, provided that every remaining node is usable by the next writer.
func MayStop(nodes int, staying []bool, noWriter bool) bool {
	in := 0
	for _, inQuorum := range staying {
		if inQuorum {
			in++
		}
	}
	allIn := in == len(staying)
	if len(staying) == nodes {
		return allIn && (noWriter || in-1 >= Majority(nodes))
	}
	return (allIn && noWriter) || in >= Majority(nodes)
}
