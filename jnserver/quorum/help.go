package quorum

import (
	"strings"

	"gojn/internal/fault"
)

// VotingState indicates whether a JournalNode takes part in a failover, and whether it may store edits.
type VotingState int

const (
	// Silent means that the node does not respond, or responds with an error, for example because its journal is not
	// formatted. Nothing is known about its edits, and it may vote as soon as it is back.
	Silent VotingState = iota
	// Abstains means that the node does not vote, because it has no record of its promises.
	Abstains
	// VotesWithoutEdits means that the node votes but knows of no edits, because no writer has ever started a segment on it.
	VotesWithoutEdits
	// VotesWithEdits means that the node votes and that a writer has started a segment on it.
	VotesWithEdits
)

func (s VotingState) String() string {
	return [...]string{
		Silent:            "does not answer",
		Abstains:          "does not vote",
		VotesWithoutEdits: "votes, and no NameNode has written to it",
		VotesWithEdits:    "votes, and a NameNode has written to it",
	}[s]
}

// VoteRemedy identifies the action that lets a non-voting node vote again.
type VoteRemedy int

const (
	// RollEdits applies if the other nodes can elect a writer. The node votes again when that writer starts a segment
	// on it.
	RollEdits VoteRemedy = iota
	// StartOthers applies if the other nodes could elect a writer once all of them respond, or if the unresponsive
	// nodes may be the only ones that store the edits.
	StartOthers
	// AllowVote applies if the other nodes can never elect a writer on their own, so an operator must let this node
	// vote.
	AllowVote
	// FindEdits applies if no voting node knows of any edits. Either there never were any, or all directories are lost
	// or not mounted.
	FindEdits
)

// ChooseVoteRemedy chooses the action that lets a non-voting node vote again, given the voting states of all other nodes.
//
// Letting the node vote is risky because it may have lost edits. An acknowledged edit may survive on just one other
// node, and a majority without that node would elect a writer that lacks the edit. AllowVote is therefore chosen only
// if the other voting and unresponsive nodes together fall short of a majority, so that any majority formed with this
// node includes all of them. Otherwise they can elect a writer without this node.
func ChooseVoteRemedy(others []VotingState) VoteRemedy {
	count := make(map[VotingState]int)
	for _, s := range others {
		count[s]++
	}
	majority := Majority(len(others) + 1)
	voters := count[VotesWithoutEdits] + count[VotesWithEdits]
	switch {
	case voters >= majority:
		return RollEdits
	case voters+count[Silent] >= majority, count[VotesWithEdits] == 0 && count[Silent] > 0:
		return StartOthers
	case count[VotesWithEdits] == 0:
		return FindEdits
	}
	return AllowVote
}

// remedy returns the instructions for an operator, as a sentence that starts in lower case. The silent argument names
// the unresponsive nodes. A node cannot see the NameNodes, so it leaves every step that could activate one to status.
func (h VoteRemedy) remedy(silent []string) string {
	switch h {
	case RollEdits:
		return fault.Roll + " if a NameNode is active, and otherwise do as 'journalnode status' says"
	case StartOthers:
		return "start " + strings.Join(silent, " and ") + ", with the journal formatted; then " + fault.Roll
	case AllowVote:
		return "do as 'journalnode status' says: the nodes that have retained their edits are not a majority"
	}
	return "bring the old directories back, which may be on a disk that is not mounted: " +
		"no NameNode has written to a node that votes. " +
		"If the cluster is new, or they are lost for good, do as 'journalnode status' says"
}

// VoteRemedy chooses the action that lets the querying node vote again, and also returns instructions for an operator.
func (o Others) VoteRemedy() (VoteRemedy, string) {
	var others []VotingState
	var silent []string
	for _, n := range o.Answers {
		others = append(others, n.VotingState)
		if n.VotingState == Silent {
			silent = append(silent, n.Name)
		}
	}
	for len(others) < o.Nodes-1 { // a DNS name for several nodes may omit those that are down
		others = append(others, Silent)
		silent = append(silent, "the nodes that no name resolves to")
	}
	help := ChooseVoteRemedy(others)
	return help, help.remedy(silent)
}
