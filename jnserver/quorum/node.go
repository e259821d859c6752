package quorum

import (
	"fmt"
	"strings"

	"gojn/internal/fault"
	"gojn/storage"
)

// A Node is the state of a journal as reported by one JournalNode. Numeric fields are 0 if their value is unknown.
type Node struct {
	Name string
	// Error explains why some or all of the node's state is unknown. It is empty if the query succeeded.
	Error string
	// DeniesAccess is set if the node is up but rejects queries from this node, as a Hadoop 2.7 JournalNode with
	// Kerberos does. Retrying does not help.
	DeniesAccess bool
	// Unformatted is set if the node reported that the journal is not formatted. Error may be set as well.
	Unformatted bool
	// Faults are the faults that the node has reported.
	Faults      fault.List
	VotingState VotingState
	// Java is set for a Java JournalNode. Its RPC responses do not show whether a NameNode has ever started a segment
	// on it, so it is usually assumed to have edits if Promised is positive.
	Java bool
	// Promised is the highest epoch that the node has promised. Writer is the epoch of the last writer that started a
	// segment on the node.
	Promised, Writer storage.Epoch
	// ReportedPromise is the promised epoch that the node reports to NameNodes. It exceeds Promised if the node relays another
	// node's promise.
	ReportedPromise storage.Epoch
	// LacksProgress is set if the node's getJournalState response contains neither Writer nor Last, as is the case for Java
	// JournalNodes.
	LacksProgress bool
	// Writing indicates whether the running process has a segment open for a writer. An in-progress file is no proof of
	// that, since an earlier process may have left it behind.
	Writing Verdict
	// Segment is the first txid of the node's in-progress segment, Last is the node's highest txid, and Committed is
	// the committed txid that it has received from a writer.
	Segment, Last, Committed storage.TxID
	// FinalizedEnds lists the last txid of each finalized segment in ascending order. Older segments may be omitted.
	FinalizedEnds []storage.TxID
}

func (n Node) String() string {
	if n.Error != "" {
		return n.Error
	}
	text := fmt.Sprintf("%s: last promised epoch %d", n.Name, n.Promised)
	switch {
	case n.VotingState == Abstains:
		text += ", does not vote"
	case n.reportsWriter():
		text += ", a NameNode has written there"
	}
	return text
}

// disqualifyingFault returns the fault that keeps the node out of the quorum, whatever the writer does.
func (n Node) disqualifyingFault() (fault.Fault, bool) {
	if n.Writing == Yes {
		return n.Faults.First(fault.Out)
	}
	return n.Faults.First(fault.Unfit)
}

func (n Node) votes() bool {
	return n.VotingState == VotesWithoutEdits || n.VotingState == VotesWithEdits
}

func (n Node) votesWithEdits() bool { return n.VotingState == VotesWithEdits }

func (n Node) reportsWriter() bool { return n.votesWithEdits() && !n.Java }

func (n Node) lastFinalizedTxID() storage.TxID {
	if len(n.FinalizedEnds) == 0 {
		return 0
	}
	return n.FinalizedEnds[len(n.FinalizedEnds)-1]
}

// Others holds the responses that a node has received from the other nodes of a journal.
type Others struct {
	// Nodes is the size of the cluster, including the querying node.
	Nodes int
	// Answers contains at most one entry for each other node. A node without an entry is treated as unresponsive.
	Answers []Node
	// SelfNotListed is set if every configured node has responded and none of them is the querying node.
	SelfNotListed bool
}

func (o Others) String() string {
	texts := make([]string, len(o.Answers))
	for i, n := range o.Answers {
		texts[i] = n.String()
	}
	return strings.Join(texts, "; ")
}

// Highest returns the highest epoch that any of the other nodes has promised.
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
