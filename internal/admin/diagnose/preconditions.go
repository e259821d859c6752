package diagnose

import (
	"errors"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/storage"
)

// This file checks the preconditions of commands that can lose edits.

// ConfirmZKFCs is the flag with which an operator confirms that no ZKFC is running. No command can see that: a firewall may reject
// connections to a ZKFC that runs, and the NameNodes have usually aborted.
const ConfirmZKFCs = "--zkfcs-stopped"

const zkfcRisk = "most nodes may have lost edits, and once this node takes part in failovers, a ZKFC could activate a NameNode that lacks them"

// ErrUnconfirmed is the refusal to restore a majority that may lack edits without ConfirmZKFCs.
var ErrUnconfirmed = errors.New(zkfcRisk + ". This command cannot see whether a ZKFC is running. Stop the ZKFC on each NameNode's " +
	"host, if there is one, and confirm that by adding " + ConfirmZKFCs)

// CheckVote decides whether the node at address self may vote again without waiting for a NameNode's segment. The argument
// lacksEdits is set if that node may have lost edits, and confirmed if the operator has passed ConfirmZKFCs.
//
// The state of the NameNodes does not matter, because systemd restarts a NameNode that has aborted.
func (d Diagnosis) CheckVote(self string, lacksEdits, confirmed bool) error {
	votes := d.countVotes(d.Select(func(n Node) bool { return n.Address != self }))
	votes.voting++
	if lacksEdits {
		votes.lacking++
	}
	switch running := admin.WithZKFC(d.NameNodes, admin.ZKFCRunning); {
	case !votes.mayLackEdits(d.Majority), !d.MayHaveZKFCs():
		return nil
	case len(running) > 0:
		return fmt.Errorf("%s. Stop the ZKFC of %s. Then run 'journalnode status'", zkfcRisk, admin.Names(running))
	case !confirmed:
		return ErrUnconfirmed
	}
	return nil
}

// MayHaveZKFCs reports whether a ZKFC could choose among NameNodes. An observer counts, because it restarts as a standby.
func (d Diagnosis) MayHaveZKFCs() bool { return len(d.NameNodes) != 1 }

// HasRefusedGap reports whether a node has just refused to start a segment at txid first.
func (d Diagnosis) HasRefusedGap(first storage.TxID) bool {
	return slices.ContainsFunc(d.Nodes, func(n Node) bool { return n.lastRefusedStart().Segment == first })
}
