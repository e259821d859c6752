package remedy

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
)

// This file has the advice for a journal that may lack its last edits, and enforces rule 6.

// forMayLackEdits repairs nodes until a NameNode could become active, and then asks which one. It always returns advice, so that
// no later finding can choose a NameNode.
func (a adviser) forMayLackEdits() Advice {
	advice := a.repairMajority().or(a.askWhichWasActiveLast())
	hole := slices.IndexFunc(a.Findings, func(f diagnose.Finding) bool { return f.Cause == diagnose.Hole })
	if advice.Question == nil || hole < 0 {
		return advice
	}
	// The answer stops the NameNodes, which may have the only copy of the hole's edits in memory.
	missing := a.Findings[hole].Range
	for _, n := range a.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver) {
		if n.HasReported() && n.LastTxID >= missing.Last && n.CheckpointTxID < missing.Last {
			return a.saveNamespace(n)
		}
	}
	if slices.ContainsFunc(a.NameNodes, admin.NameNode.IsRunning) {
		advice.Question.Text += " Before you stop a NameNode, make sure that some NameNode's directory has txids " + missing.String() +
			", or a later fsimage."
	}
	return advice
}

// askWhichWasActiveLast asks for the NameNode that must take over. If the nodes have refused one, the operator may have chosen it
// already.
func (a adviser) askWhichWasActiveLast() Advice {
	if a.Has(diagnose.RefusedGap) {
		return ask(RefusedStart, "Most nodes may have lost edits. Was the refused NameNode the one that was active last? "+
			"No other may become active.")
	}
	advice := ask(LostDisks, "Most nodes may have lost edits, so a NameNode's directory may have the only copy of the "+
		"last edits. Which NameNode was active last?")
	if nodes := a.Select(a.isOutranked); len(nodes) > 0 {
		advice.Question.Text += " If it aborts in its recovery, repair " + diagnose.Names(nodes) + ", which has no last-writer-epoch."
	}
	return advice
}

// isOutranked reports whether a recovery may prefer a shorter copy to the node's in-progress segment. That is not certain, because
// a poll does not show whether the node has accepted an earlier recovery.
func (a adviser) isOutranked(n diagnose.Node) bool {
	hasShorterCopy := func(other diagnose.Node) bool {
		return other.Writer > 0 && other.Segment == n.Segment && other.Last < n.Last
	}
	return n.Votes && n.Writer == 0 && n.Segment > 0 && a.Count(hasShorterCopy) > 0
}

// forRefusedGap advises on a NameNode that the nodes have refused because it has applied edits that the journal lacks. It asks the operator
// whether that NameNode or the journal is right. If too few nodes are healthy for any NameNode to become active, it advises their repair
// first. It advises nothing if the nodes may have lost the last edits, because that finding has its own advice.
func (a adviser) forRefusedGap() Advice {
	if a.Has(diagnose.MayLackEdits) {
		return Advice{}
	}
	return a.repairMajority().or(ask(RefusedStart, "Does that NameNode have the right namespace, or has it applied "+
		"edits that a rollback, a format or a recovery discarded?"))
}

// repairMajority returns the advice for the faulty nodes if no NameNode could become active without them.
func (a adviser) repairMajority() Advice {
	if a.Dependable() >= a.Majority {
		return Advice{}
	}
	return a.forNodes(a.Select(func(n diagnose.Node) bool { return !n.Dependable }))
}

// warnAboutChoice extends the question about a finding that must be resolved before a more dangerous one, because its answer may
// make a NameNode active.
func (a adviser) warnAboutChoice(f diagnose.Finding, advice Advice) Advice {
	if advice.Question != nil && !f.EndangersEdits && a.EndangersEdits() && a.Idle {
		advice.Question.Text += " The journal may also lack the last edits. Which NameNode was active last? No other may become active."
	}
	return advice
}

// mayRestoreMajority reports whether a repair may let a ZKFC activate a NameNode.
func (a adviser) mayRestoreMajority() bool { return a.MayHaveZKFCs() && a.Ready() < a.Majority }

// afterStoppingZKFCs puts the steps that stop the ZKFCs before the advice, if one could activate the wrong NameNode. Nothing shows
// that a ZKFC is stopped, so the steps appear every time. While one is seen to run, they replace the advice.
func (a adviser) afterStoppingZKFCs(advice Advice) Advice {
	// The remedies for a format and a missed rollback stop the outdated NameNode, and may have to leave a writer alone.
	endangered := a.MayHaveZKFCs() && a.EndangersEdits() && !a.Has(diagnose.Formatted, diagnose.MissedRollback)
	if restores := advice.StopsNode && a.mayRestoreMajority(); !endangered && !restores {
		return advice
	}
	if a.seesZKFC() {
		return a.stopZKFCs()
	}
	advice.Next = append(a.stopZKFCs().Next, advice.Next...)
	return advice
}

func (a adviser) seesZKFC() bool { return len(admin.WithZKFC(a.NameNodes, admin.ZKFCRunning)) > 0 }
