package judge_test

import (
	"slices"
	"strings"
)

// excuse is a kind of refusal that prevents a loss. Each has a row in docs/internals/differences.md that begins with it.
type excuse string

const (
	noVote          excuse = "a wiped node does not vote"
	emptied         excuse = "an emptied node is not formatted"
	cannotAsk       excuse = "a wiped node cannot ask who is fenced"
	fencedElsewhere excuse = "a wiped node refuses a fenced writer"
	damagedCopy     excuse = "a node abstains with a corrupt copy"
	unknownEnd      excuse = "a node abstains with an overwritten end"
	damagedDownload excuse = "a node refuses a corrupt download"
	wrongTxID       excuse = "a segment does not continue the log"
)

var excuses = []excuse{noVote, emptied, cannotAsk, fencedElsewhere, damagedCopy, unknownEnd, damagedDownload, wrongTxID}

// circumstances are what the history has done when a node refuses a call. The node's own words prove none of them.
type circumstances struct {
	// forgot: it was wiped, and no writer has started a segment on it since.
	forgot bool
	// unformatted: it was wiped or emptied, and has not joined.
	unformatted bool
	// otherSilent: another node is down, hangs or has a dead disk, or its list is wrong. fenced: some node of its list has promised a
	// later epoch than the call's.
	otherSilent, fenced bool
	// beyondRepair are the nodes whose copy of the call's segment has lost a transaction that no running node has.
	beyondRepair [nodeCount]bool
	// overwritten: the history has written over what follows the last transaction of its copy. otherInDoubt: another node has not
	// promised the call's epoch, or is overwritten too.
	overwritten, otherInDoubt bool
	// misplaced: the call starts a segment inside one that a node has finalized, or after a txid that none has.
	misplaced bool
	// leftOut is the excuse with which it has refused the last startLogSegment or acceptRecovery.
	leftOut excuse
}

// excuseOf returns the excuse of a refusal, "" if it has none. Method, words and circumstances must all fit.
func excuseOf(c call, at circumstances) excuse {
	is := func(words string, methods ...string) bool {
		return strings.Contains(c.Error, words) && slices.Contains(methods, c.Method)
	}
	switch {
	case at.forgot && is("takes no part in elections and recoveries", "newEpoch", "prepareRecovery"):
		return noVote
	case at.unformatted && strings.Contains(c.Error, "JournalNotFormattedException"):
		return emptied
	case at.forgot && at.otherSilent && is("cannot rule out that the NameNode", "startLogSegment", "acceptRecovery"):
		return cannotAsk
	case at.forgot && at.fenced && is("is less than the last promised epoch", "startLogSegment", "acceptRecovery"):
		return fencedElsewhere
	case at.beyondRepair[c.Node] && (is("takes no part in the recovery", "prepareRecovery") || is("damaged", "finalizeLogSegment")):
		return damagedCopy
	case at.overwritten && at.otherInDoubt && is("no copy of the same history has txid", "prepareRecovery"):
		return unknownEnd
	case slices.Contains(at.beyondRepair[:], true) && is("cannot be used where txids", "acceptRecovery"):
		return damagedDownload
	case at.misplaced && is("Can't start a log segment", "startLogSegment"):
		return wrongTxID
	case is("JournalOutOfSyncException", "journal", "finalizeLogSegment"), is("is not the current writer epoch", "journal"),
		at.leftOut == fencedElsewhere && is("is less than the last promised epoch", "journal", "finalizeLogSegment"):
		return at.leftOut
	}
	return ""
}
