package quorum

import (
	"slices"

	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// NoWriter decides whether no writer can write at this moment: a majority has no segment open. An idle NameNode is a writer too: it
// sends nothing, and its next edit needs a majority of the nodes that have its segment open.
func NoWriter(nodes int, answers []Node) Verdict {
	switch {
	case count(answers, func(n Node) bool { return n.Writing == No }) >= Majority(nodes):
		return Yes
	case count(answers, func(n Node) bool { return n.Writing == Yes }) > nodes-Majority(nodes):
		return No
	}
	return Unknown
}

// Unserved reports whether the answers prove that no majority could serve a writer: too many nodes are not formatted, are broken or
// do not vote. A silent node proves nothing, as the writer may reach it.
func Unserved(nodes int, answers []Node) bool {
	return count(answers, func(n Node) bool {
		_, unfit := n.unfit()
		return n.Writing != Yes && (n.Unformatted || unfit || n.Standing == Abstains)
	}) > nodes-Majority(nodes)
}

// KnownOut counts the other nodes that take no edits for all that one look of a node shows. Of Java's nodes that is little: one that
// answers may have been left out. A node that a name of several no longer resolves to is out.
func KnownOut(self Node, o Others) int {
	if o.Elsewhere {
		return 0
	}
	return max(o.Nodes-1, 0) - count(o.Answers, func(n Node) bool {
		leftOut := self.Writing == Yes && (n.Writing == No || n.Promised > self.Promised)
		return n.Denies || n.Unformatted && self.Unformatted || n.Error == "" && n.Standing != Abstains && !leftOut
	})
}

// Writer is what two looks at the nodes prove of their writer. One look proves little: nodes answer at different moments, and during
// each roll none has a segment open.
type Writer struct {
	// None: there was no writer at either look.
	None bool
	// Formatted: a node has the journal, so it is no new cluster.
	Formatted bool
	// Epoch is the epoch of the newest writer that a node names. Last is how far that writer had come at the first look.
	Epoch storage.Epoch
	Last  storage.TxID
	// Promised is the highest epoch that a majority had promised at the first look. No writer before it can write.
	Promised storage.Epoch
}

// FindWriter takes two looks at all of so many nodes, about a second or more apart. first is empty if there was only one.
func FindWriter(nodes int, first, now []Node) Writer {
	w := Writer{None: NoWriter(nodes, first) == Yes && NoWriter(nodes, now) == Yes}
	epochs := map[string]storage.Epoch{} // a Java node may name its writer only at the second look, or never
	for _, n := range slices.Concat(first, now) {
		epochs[n.Name], w.Epoch = max(epochs[n.Name], n.Writer), max(w.Epoch, n.Writer)
	}
	for _, n := range first {
		// Nodes of earlier writers may have later transactions that were never committed, but no majority has.
		reached := count(first, func(o Node) bool { return o.Promised >= w.Epoch && o.Last >= n.Last })
		if epochs[n.Name] == w.Epoch || reached >= Majority(nodes) {
			w.Last = max(w.Last, n.Last)
		}
		if n.Promised >= w.Epoch { // one that missed this writer's election may have missed a rollback too
			w.Last = max(w.Last, n.Committed, n.finalized())
		}
		if count(first, func(o Node) bool { return o.Promised >= n.Promised }) >= Majority(nodes) {
			w.Promised = max(w.Promised, n.Promised)
		}
		w.Formatted = w.Formatted || n.Error == "" && !n.Unformatted
	}
	return w
}

// InQuorum decides whether a node, as it is at the second look or later, receives the writer's edits, or could vote for a writer if
// there is none. The fault is why not. An open segment is not enough: a writer sends nothing more to a node that has missed a batch,
// until the next roll.
func (w Writer) InQuorum(n Node) (Verdict, fault.Fault) {
	const untilRoll = "; it receives edits from the next roll on (hdfs dfsadmin -rollEdits)"
	why, unfit := n.unfit()
	switch epoch := max(w.Epoch, n.Writer); {
	case n.Error != "":
		return Unknown, fault.Silent.Errorf("%s", n.Error)
	case unfit:
		return No, why
	case n.Unformatted && w.Formatted:
		return No, NotFormatted
	case w.None:
		return Yes, fault.Fault{}
	case n.Promised > epoch:
		return No, fault.PromisedMore.Errorf("has promised epoch %d and refuses the NameNode of epoch %d; a failover ends that, a roll does not",
			n.Promised, epoch)
	case n.Writing == Unknown:
		return Unknown, fault.AwaitsRoll.Errorf("has written nothing since its start" + untilRoll)
	case n.Writing == No:
		return No, fault.AwaitsRoll.Errorf("has no segment open" + untilRoll)
	case n.Writer < max(epoch, w.Promised):
		return No, fault.AwaitsRoll.Errorf("has the segment of an earlier NameNode open, epoch %d"+untilRoll, n.Writer)
	case n.Last < w.Last:
		return No, fault.AwaitsRoll.Errorf("is behind, at txid %d of %d"+untilRoll, n.Last, w.Last)
	}
	return Yes, fault.Fault{}
}

// NotFormatted is the fault of a node that lacks the journal.
var NotFormatted = fault.Fault{Kind: fault.Unformatted, Text: "is not formatted: its directory is new, emptied or not mounted"}

// MayStop reports whether nodes may be stopped. staying has for each of the others whether it is in the quorum. If it has all nodes,
// it is not known which one goes down, and all must be. Without a writer nobody needs a majority, but the next one must find no node out.
func MayStop(nodes int, staying []bool, noWriter bool) bool {
	in := len(slices.DeleteFunc(slices.Clone(staying), func(in bool) bool { return !in }))
	allIn := in == len(staying)
	if len(staying) == nodes {
		return allIn && (noWriter || in-1 >= Majority(nodes))
	}
	return allIn && noWriter || in >= Majority(nodes)
}
