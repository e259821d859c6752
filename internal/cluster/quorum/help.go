package quorum

import (
	"strings"

	"gojn/internal/base/shell"
	"gojn/internal/fault"
)

// Standing is what a JournalNode counts for when a NameNode wants to become the writer.
type Standing int

const (
	// Silent does not answer, or its journal is not formatted. It may know anything, and vote as soon as it is up.
	Silent Standing = iota
	// Abstains does not know what it has promised, and does not vote.
	Abstains
	// Blank votes, and no writer has ever started a segment on it. It knows of no edits.
	Blank
	// Informed votes, and a writer has started a segment on it.
	Informed
)

func (s Standing) String() string {
	return [...]string{"does not answer", "does not vote", "votes, and no NameNode has written to it", "votes, and a NameNode has written to it"}[s]
}

// Help is what gives a journal that does not vote its vote back.
type Help int

const (
	// RollEdits helps: the other nodes can elect a writer, which gives the vote back when it starts a segment.
	RollEdits Help = iota
	// StartOthers helps: they could elect one if all of them answered, or those that do not answer may be the only ones that know
	// the edits.
	StartOthers
	// AllowVote helps: they never can, so an operator has to let this node vote.
	AllowVote
	// FindEdits helps, if anything: no node knows of any edits. Either there never were any, or all directories are lost or not
	// mounted.
	FindEdits
)

// HelpFor decides what helps a node that does not vote, from what all the others count for.
//
// An acknowledged edit may lie on a single node, if the others are new or were emptied. So each majority that can elect a writer
// must contain every node that may know edits. It does if all that may vote are needed for it, this one included: if the others
// alone, with those that are silent, are less than a majority. If they are a majority this node is not needed, and with its
// vote there would be one that lacks edits.
func HelpFor(others []Standing) Help {
	count := make(map[Standing]int)
	for _, s := range others {
		count[s]++
	}
	majority := Majority(len(others) + 1)
	switch voters := count[Blank] + count[Informed]; {
	case voters >= majority:
		return RollEdits
	case voters+count[Silent] >= majority, count[Informed] == 0 && count[Silent] > 0:
		return StartOthers
	case count[Informed] == 0:
		return FindEdits
	}
	return AllowVote
}

// remedy is what an operator can do, as a sentence without its first capital. silent are the nodes that do not answer.
func (h Help) remedy(jid string, silent []string) string {
	switch h {
	case RollEdits:
		return fault.Roll + ", or start a NameNode if none is active: the other nodes are a majority without this one"
	case StartOthers:
		return "start " + strings.Join(silent, " and ") + ", with the journal formatted; then " + fault.Roll
	case AllowVote:
		return "run " + shell.Cite("journalnode allow-vote --reason TEXT "+shell.Quote(jid)) + ": the nodes that know the edits are no majority"
	}
	return "bring the old directories back, which may be on a disk that is not mounted: no NameNode has written to a node that votes. If the " +
		"cluster is new, or they are lost for good, do as 'journalnode status' says"
}

// Help is HelpFor by the others' answers, with the remedy in words.
func (o Others) Help(jid string) (Help, string) {
	var others []Standing
	var silent []string
	for _, n := range o.Answers {
		if others = append(others, n.Standing); n.Standing == Silent {
			silent = append(silent, n.Name)
		}
	}
	for len(others) < o.Nodes-1 { // a name of several nodes may leave out those that are down
		others, silent = append(others, Silent), append(silent, "the nodes that no name resolves to")
	}
	help := HelpFor(others)
	return help, help.remedy(jid, silent)
}
