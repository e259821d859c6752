package undo

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/remedy"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
)

const startNode = "systemctl start " + fault.Unit

// decide chooses the journal to restore, and records in u.Result either the planned undo or the reason for refusing it.
func (u *journalUndo) decide(ctx context.Context) {
	for _, r := range quorum.AllReplaced(u.nodeJournals) {
		if u.Replaced == nil && (u.Copy == "" || u.Copy == r.ID()) {
			u.Replaced = &Replaced{r.ID(), r}
		} else {
			u.Others = append(u.Others, Replaced{r.ID(), r})
		}
	}
	if u.Replaced == nil {
		for _, n := range u.Nodes {
			if n.Error != "" {
				u.Notes = append(u.Notes, fmt.Sprintf("%s %s: %s", n.Address, quorum.IsSilent, n.Error))
			}
		}
		u.Nodes = nil
		if u.Copy != "" {
			u.Refused = "no reachable node has the journal copy " + u.Copy
		}
		return
	}
	u.plan = quorum.PlanUndo(u.nodeJournals, u.Replaced.Replaced)
	for i, part := range u.plan.States {
		u.Nodes[i].State = part
	}
	if u.plan.States[u.self].Done() {
		u.Next = u.nextSteps()
		return
	}
	u.Refused = u.refusal(ctx)
	if u.Refused == "" {
		u.Undo = new(u.plan.UndoFor(u.self))
		u.Next = u.nextSteps()
	}
}

// refusal returns the reason why the undo must not proceed, or "" if there is none. It reports permanent obstacles
// before those that the operator can remove.
func (u *journalUndo) refusal(ctx context.Context) string {
	if u.plan.Possible != quorum.Yes {
		return u.explainNoMajority()
	}
	if running := u.runningNameNodes(ctx); len(running) > 0 {
		return "stop all ZKFCs and NameNodes of " + u.Journal + " first: " + strings.Join(running, ", ")
	}
	switch {
	case u.plan.DiscardsEdits && !u.AcceptLoss:
		return fmt.Sprintf("edits were written after the format, on %s. "+
			"An undo would remove all changes since the format from HDFS: run 'journalnode status' for how to decide",
			u.nodesInState(quorum.WrittenSinceFormat))
	case !u.plan.MajorityRestored && !u.plan.Votes(u.self):
		parts := []quorum.UndoState{quorum.HasCopy}
		if u.plan.DiscardsEdits {
			parts = append(parts, quorum.WrittenSinceFormat)
		}
		return "this node will take no part in failovers at first, so it must be restored last: " +
			"first run the command on " + u.nodesInState(parts...)
	case u.running && !u.DryRun:
		return "this node is running: " + fault.StopSafely + ", and run the command again"
	}
	return ""
}

func (u *journalUndo) explainNoMajority() string {
	text := fmt.Sprintf("acknowledged edits could be lost: %d of the %d nodes must have the old journal, "+
		"or a saved copy of it; a copy does not count if its node was excluded from failovers when it was saved",
		quorum.Majority(len(u.Nodes)), len(u.Nodes))
	switch {
	case u.plan.Possible == quorum.Unknown:
		return text + ". Start " + u.nodesInState(quorum.IsSilent) + ", and run the command again"
	case slices.Contains(u.plan.States, quorum.HasAmbiguousCopies):
		text = "two saved copies of the journal have the same namespace and last-writer-epoch, so they cannot be told apart"
	case slices.Contains(u.plan.States, quorum.ContinuedAfterFormat):
		text += ". The NameNode that was active continued to write after the format, so only its own directory has all edits"
	}
	return text + ". Find out which NameNode has all edits, and see " + string(remedy.Reinitialize)
}

// runningNameNodes describes the NameNodes and ZKFCs that must be stopped first, and adds a note for a NameNode in an unknown state.
// It returns nil if a majority already serves the journal that is being restored, because the local node then rejoins
// as it would after any long outage.
func (u *journalUndo) runningNameNodes(ctx context.Context) (running []string) {
	if u.plan.MajorityRestored {
		return nil
	}
	all := u.cluster.PollNameNodes(ctx, u.journal)
	if len(all) == 0 {
		u.Notes = append(u.Notes, "the site files name no NameNodes, so the command cannot verify that they are stopped")
	}
	if zkfcs := admin.WithZKFC(all, admin.ZKFCRunning); len(zkfcs) > 0 { // It would activate a NameNode that systemd restarts.
		running = append(running, "the ZKFC of "+admin.Names(zkfcs)+" is running")
	}
	for _, n := range all {
		switch {
		case n.State == admin.NameNodeDown:
		case n.State != admin.NameNodeUnknown:
			running = append(running, fmt.Sprintf("%s is %s", n.Name(), n.State))
		case n.Listens:
			running = append(running, n.Name()+" has its RPC port open")
		default:
			u.Notes = append(u.Notes, fmt.Sprintf("cannot verify that NameNode %s is stopped: %s", n.Name(), n.Error))
		}
	}
	return running
}

// nodesInState returns the comma-separated addresses of the nodes that are in one of the given states.
func (u *journalUndo) nodesInState(parts ...quorum.UndoState) string {
	var names []string
	for _, n := range u.Nodes {
		if slices.Contains(parts, n.State) {
			names = append(names, n.Address)
		}
	}
	return strings.Join(names, ", ")
}

// nextSteps returns, in order, the steps that remain for the operator once the local node is done.
func (u *journalUndo) nextSteps() (steps []string) {
	if u.Undo != nil && !u.DryRun {
		steps = append(steps, "start this node ("+startNode+")")
		if u.Undo.Wiped {
			steps[0] += "; if it is a Java JournalNode, start it only after a NameNode has become active"
		}
	}
	command := "journalnode undo-format"
	if len(u.cluster.Journals) > 1 || u.JournalsSelected {
		command += " --journal " + shell.Quote(u.Journal)
	}
	if u.Copy != "" {
		command += " --copy " + u.Copy
	}
	if u.plan.DiscardsEdits && u.AcceptLoss { // suggest the flag only if the operator has already chosen it
		command += " --accept-loss"
	}
	var last []string
	for i, n := range u.Nodes {
		step := fmt.Sprintf("on %s: %s, run '%s', start the node", n.Address, fault.StopSafely, command)
		switch {
		case i == u.self || n.State.Done():
		case u.plan.Votes(i):
			steps = append(steps, step)
		case n.java:
			last = append(last, fmt.Sprintf("on %s: %s, run '%s', and start the Java JournalNode only after a NameNode has become "+
				"active: it would otherwise take part in a failover without the edits", n.Address, fault.StopSafely, command))
		case n.State == quorum.IsSilent:
			last = append(last, fmt.Sprintf("on %s, unless already done there: run '%s' before the node is started again",
				n.Address, command))
		default:
			last = append(last, step)
		}
	}
	steps = append(steps, last...)
	steps = append(steps, "then run 'journalnode status'. "+
		"Keep a NameNode stopped if it was formatted, or has run with the new journal: see "+string(remedy.Format))
	restart := remedy.RestartBackup
	return append(steps, fmt.Sprintf("last, on %s: run '%s' (%s)", restart.On, restart.Command, restart.Note))
}
