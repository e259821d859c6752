package diagnose

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/storage"
)

// This file checks the preconditions of commands that can lose edits. A check refuses only what it has seen to be unsafe. For
// everything else it returns warnings, because the command may be the only way to end an outage.

// CannotSeeZKFCs is the warning of a command that gives a vote back without knowing the NameNodes.
const CannotSeeZKFCs = "the site files name no NameNodes, so the command cannot check that their ZKFCs are stopped. If most nodes " +
	"have lost edits, only the NameNode that was active last may become active: see 'journalnode status'"

// CheckVote decides whether the node at address self may vote again without waiting for a NameNode's segment. The argument
// lacksEdits is set if that node may have lost edits.
//
// It returns an error if a majority may have lost edits, and a ZKFC could then activate a NameNode that lacks them. The state
// of the NameNodes alone is not enough, because systemd restarts a NameNode that has aborted.
func (d Diagnosis) CheckVote(self string, lacksEdits bool) (warnings []string, err error) {
	votes := d.countVotes(d.Select(func(n Node) bool { return n.Address != self }))
	votes.voting++
	if lacksEdits {
		votes.lacking++
	}
	switch {
	case !votes.mayLackEdits(d.Majority):
		return nil, nil
	case len(d.NameNodes) == 0:
		return []string{CannotSeeZKFCs}, nil
	case !d.HasSeveralCandidates(), d.hasUpToDateWriter():
		return nil, nil
	}
	var stop []string
	if running := admin.WithZKFC(d.NameNodes, admin.ZKFCRunning); len(running) > 0 {
		stop = append(stop, "the ZKFC of "+admin.Names(running))
	}
	for _, n := range admin.WithZKFC(d.NameNodes, admin.ZKFCHidden) {
		if n.IsRunning() {
			stop = append(stop, fmt.Sprintf("NameNode %s, because its ZKFC cannot be reached at %s", n.Name(), n.ZKFCAddress))
		} else {
			warnings = append(warnings, fmt.Sprintf("cannot check that the ZKFC of %s is stopped: %s cannot be reached", n.Name(), n.ZKFCAddress))
		}
	}
	if len(stop) == 0 {
		return warnings, nil
	}
	return warnings, errors.New("most nodes may have lost edits, and once this node takes part in failovers, a ZKFC could activate " +
		"a NameNode that lacks them. Stop " + strings.Join(stop, "; stop ") + ". Then run 'journalnode status'")
}

// DoubtsAboutVote returns the reasons why status would not choose the node at address self for allow-vote. That node's log ends
// at txid last.
func (d Diagnosis) DoubtsAboutVote(self string, last storage.TxID) (warnings []string) {
	if lacking := d.BlockingRecovery(); len(lacking) > 0 {
		warnings = append(warnings, fmt.Sprintf("the last edits are missing or corrupt on %s, so a recovery may still fail: "+
			"see 'journalnode status'", joinNames(Addresses(lacking))))
	}
	for _, n := range d.Nodes {
		if n.Address != self && n.hasReportedVote() && !n.Votes && n.Last > last {
			warnings = append(warnings, fmt.Sprintf("%s takes no part in failovers either, and has more edits than this node "+
				"(up to txid %d, not %d): see 'journalnode status'", n.Address, n.Last, last))
		}
	}
	return warnings
}

// DoubtsAboutGap returns the reasons why a NameNode should probably not be allowed to leave a gap before txid first.
func (d Diagnosis) DoubtsAboutGap(first storage.TxID) (warnings []string) {
	if !d.Idle && d.SeesActive() {
		warnings = append(warnings, "a NameNode is writing. If one that was refused replaces it, its edits are lost: "+
			"see 'journalnode status'")
	}
	refusal := fmt.Sprintf("Can't start a log segment at txid %d:", first)
	hasRefused := func(n Node) bool { return strings.Contains(n.lastRefusedStart().Reason, refusal) }
	if !slices.ContainsFunc(d.Nodes, hasRefused) {
		warnings = append(warnings, fmt.Sprintf("no node reports that it has just refused txid %d: compare it with the NameNode's log", first))
	}
	return warnings
}
