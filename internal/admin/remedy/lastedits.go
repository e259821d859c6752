package remedy

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
)

// This file has the advice for a journal that may lack its last edits, and enforces rule 6.

// forMayLackEdits repairs nodes until a NameNode could become active, and then asks which one. It always returns advice, so that
// no later finding can choose a NameNode.
func (a adviser) forMayLackEdits() Advice {
	advice := a.repairMajority()
	if advice.isEmpty() {
		advice = a.askWhichWasActiveLast()
	}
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
		return a.withNodesStarted(ask(RefusedStart, "Most nodes may have lost edits. Was the refused NameNode the one that was active last? "+
			"No other may become active."))
	}
	return a.withNodesStarted(ask(LostDisks, "Most nodes may have lost edits, so a NameNode's directory may have the only copy of the "+
		"last edits. Which NameNode was active last?"))
}

// forRefusedGap asks about a NameNode that is ahead of the journal, as soon as enough nodes could accept that NameNode.
func (a adviser) forRefusedGap() Advice {
	if a.Has(diagnose.MayLackEdits) {
		return Advice{}
	}
	if advice := a.repairMajority(); !advice.isEmpty() {
		return advice
	}
	return a.withNodesStarted(ask(RefusedStart, "Does that NameNode have the right namespace, or has it applied edits that a rollback, "+
		"a format or a recovery discarded?"))
}

// repairMajority returns the advice for the faulty nodes if no NameNode could become active without them.
func (a adviser) repairMajority() Advice {
	if a.Dependable() >= a.Majority {
		return Advice{}
	}
	return a.forNodes(a.Select(func(n diagnose.Node) bool { return !n.Dependable }))
}

// withNodesStarted adds to a question the steps that start the nodes that are down, because those nodes may have the last edits.
func (a adviser) withNodesStarted(question Advice) Advice {
	question.Next = a.onNodes(a.nodesWithWorstFault(fault.NotRunning), a.startNode).Next
	return question
}

// warnAboutChoice extends the question about a finding that must be resolved before a more dangerous one, because its answer may
// make a NameNode active.
func (a adviser) warnAboutChoice(f diagnose.Finding, advice Advice) Advice {
	if advice.Question != nil && !f.EndangersEdits && a.EndangersEdits() && a.Idle {
		advice.Question.Text += " The journal may also lack the last edits. Which NameNode was active last? No other may become active."
	}
	return advice
}

// afterStoppingZKFCs returns the steps that stop the ZKFCs in place of the given advice, if a ZKFC that runs could activate the wrong
// NameNode. That includes any repair that could restore a majority, because the repair would refuse. A ZKFC that cannot be reached
// can never be seen to stop, so its step precedes the advice instead.
func (a adviser) afterStoppingZKFCs(advice Advice) Advice {
	// The remedies for a format and a missed rollback stop the outdated NameNode, and may have to leave a writer alone.
	endangered := a.EndangersEdits() && !a.Has(diagnose.Formatted, diagnose.MissedRollback)
	restoresMajority := advice.StopsNode && a.Dependable() < a.Majority
	if !a.HasSeveralCandidates() || (!endangered && !restoresMajority) {
		return advice
	}
	stop := a.stopZKFCs(admin.WithZKFC(a.NameNodes, admin.ZKFCRunning, admin.ZKFCHidden))
	if len(admin.WithZKFC(a.NameNodes, admin.ZKFCRunning)) > 0 {
		return stop
	}
	running := slices.DeleteFunc(admin.WithZKFC(a.NameNodes, admin.ZKFCHidden), func(n admin.NameNode) bool { return !n.IsRunning() })
	if restoresMajority && len(running) > 0 {
		return stop.thenAsk(HiddenZKFC, "The ZKFC of %s cannot be reached from here, so a repair refuses while that NameNode runs. "+
			"Which NameNode was active last, and does its directory still exist?", admin.Names(running))
	}
	advice.Next = append(stop.Next, advice.Next...)
	return advice
}
