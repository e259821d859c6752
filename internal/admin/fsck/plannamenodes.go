package fsck

import (
	"context"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/storage"
)

// checkNameNodes cancels a plan that restores the node's vote or discards diverged edits, if a ZKFC could then activate the wrong
// NameNode. A dry run reports the refusal, but still shows the plan.
func (p *plan) checkNameNodes(ctx context.Context) {
	var err error
	if p.facts.Dropped {
		err = p.checkDiscard(p.Cluster.PollNameNodes(ctx, p.view.journal))
	}
	if err == nil && p.restoresVote {
		var d diagnose.Diagnosis
		if d, err = status.Diagnose(ctx, p.Cluster, p.view.journal); err == nil {
			err = d.CheckVote(p.view.self, p.facts.MayLackEdits(p.dir.last), p.ZKFCsStopped)
		}
	}
	next := "when the ZKFCs are stopped, run this command again"
	if p.LastTxID > 0 {
		next = "when the ZKFCs and the NameNodes are stopped, run this command again"
	}
	switch {
	case err == nil:
	case p.DryRun:
		p.refusef(storage.Range{}, next, "%v", err)
	default:
		p.cancelf(next, "%v", err)
	}
}

// checkDiscard returns an error if a ZKFC is running. A running NameNode is an error only with LastTxID. Otherwise it
// causes a warning, because it may be writing the edit log that is kept.
func (p *plan) checkDiscard(nameNodes []admin.NameNode) error {
	const risk = "a NameNode that has the discarded edits must not become active"
	if zkfcs := admin.WithZKFC(nameNodes, admin.ZKFCRunning); len(zkfcs) > 0 {
		return fmt.Errorf("%s. Stop the ZKFC of %s", risk, admin.Names(zkfcs))
	}
	if len(nameNodes) == 0 {
		p.warnf("the site files name no NameNodes, so the command cannot check that they are stopped: %s", risk)
	}
	running := slices.DeleteFunc(nameNodes, func(n admin.NameNode) bool { return !n.IsRunning() })
	switch {
	case len(running) == 0:
	case p.LastTxID > 0:
		return fmt.Errorf("%s, and none may write after txid %d. Stop NameNode %s", risk, p.LastTxID, admin.Names(running))
	default:
		p.warnf("NameNode %s is running, but %s", admin.Names(running), risk)
	}
	return nil
}

func (p *plan) warnf(format string, args ...any) {
	if p.Warn != nil {
		p.Warn(fmt.Sprintf(format, args...))
	}
}
