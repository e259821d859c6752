package quorum

import (
	"fmt"
	"strings"

	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// Node is what one node has answered about a journal. Numbers are 0 if they are not known.
type Node struct {
	Name string
	// Error is why its state is not known, or not all of it.
	Error string
	// Denies: it is up and does not let this node ask, as Java's 2.7 with Kerberos. Waiting will not change that.
	Denies bool
	// Unformatted: it has answered so, which may be the Error.
	Unformatted bool
	// Faults are the faults that the node has reported.
	Faults   fault.List
	Standing Standing
	// Java: it does not say whether it votes or has had a writer, so Standing is a guess from Promised.
	Java bool
	// Writer is the epoch of the last writer that has started a segment on it.
	Promised, Writer storage.Epoch
	// Names is the promise that it names to a NameNode, which may be another node's.
	Names storage.Epoch
	// Terse: its answer to getJournalState has neither Writer nor Last, as that of Java's node and of an earlier gojn.
	Terse bool
	// Writing is whether its process has a writer's segment open. A file in progress may be what a dead process has left.
	Writing Verdict
	// Segment is the first transaction of its segment in progress, Last its last one, Committed what a writer has told it.
	Segment, Last, Committed storage.TxID
	// Ends are the last transactions of its finalized segments, or of the newest of them, ascending.
	Ends []storage.TxID
}

func (n Node) String() string {
	if n.Error != "" {
		return n.Error
	}
	text := fmt.Sprintf("%s: last promised epoch %d", n.Name, n.Promised)
	switch {
	case n.Standing == Abstains:
		text += ", does not vote"
	case n.hadWriter():
		text += ", a NameNode has written there"
	}
	return text
}

// unfit returns the fault that keeps the node out of the quorum, whatever the writer does.
func (n Node) unfit() (fault.Fault, bool) {
	if n.Writing == Yes {
		return n.Faults.First(fault.Out)
	}
	return n.Faults.First(fault.Unfit)
}

func (n Node) votes() bool { return n.Standing == Blank || n.Standing == Informed }

func (n Node) informed() bool { return n.Standing == Informed }

func (n Node) hadWriter() bool { return n.informed() && !n.Java }

func (n Node) finalized() storage.TxID {
	if len(n.Ends) == 0 {
		return 0
	}
	return n.Ends[len(n.Ends)-1]
}

// Others is what the other nodes of a journal have answered to one of them.
type Others struct {
	// Nodes is the number of all nodes, the asking one included.
	Nodes int
	// Answers has each other node at most once. A node without an entry is silent.
	Answers []Node
	// Elsewhere: each node of the list has answered, and none of them is the asking one.
	Elsewhere bool
}

func (o Others) String() string {
	texts := make([]string, len(o.Answers))
	for i, n := range o.Answers {
		texts[i] = n.String()
	}
	return strings.Join(texts, "; ")
}

// Highest is the highest epoch that one of the others has promised.
func (o Others) Highest() (highest storage.Epoch) {
	for _, n := range o.Answers {
		highest = max(highest, n.Promised)
	}
	return highest
}

func count(nodes []Node, is func(Node) bool) (found int) {
	for _, n := range nodes {
		if is(n) {
			found++
		}
	}
	return found
}
