package fsck

import (
	"context"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/status"
)

// checkNameNodes cancels a plan that restores the node's vote while a ZKFC could activate a NameNode that lacks edits. With
// AcceptLoss it only warns. It also warns if diverged edits are discarded while a NameNode may have them in memory.
func (p *plan) checkNameNodes(ctx context.Context) {
	if p.facts.Dropped {
		p.warnIfRunning(p.Cluster.PollNameNodes(ctx, p.view.journal))
	}
	if !p.restoresVote {
		return
	}
	d, err := status.Diagnose(ctx, p.Cluster, p.view.journal)
	if err != nil {
		p.warnf("cannot check that the ZKFCs are stopped: %v", err)
		return
	}
	warnings, err := d.CheckVote(p.view.self, p.facts.MayLackEdits(p.dir.last))
	for _, warning := range warnings {
		p.warnf("%s", warning)
	}
	switch {
	case err == nil:
	case p.AcceptLoss:
		p.warnf("%v", err)
	default:
		p.cancelf("start the node, and run 'journalnode status'", "%v", err)
	}
}

func (p *plan) warnIfRunning(nameNodes []admin.NameNode) {
	const risk = "a NameNode that has the discarded edits must not become active"
	if len(nameNodes) == 0 {
		p.warnf("the site files name no NameNodes, so the command cannot check that they are stopped: %s", risk)
	}
	if zkfcs := admin.WithZKFC(nameNodes, admin.ZKFCRunning); len(zkfcs) > 0 {
		p.warnf("the ZKFC of %s is running, but %s", admin.Names(zkfcs), risk)
	}
	if running := slices.DeleteFunc(nameNodes, func(n admin.NameNode) bool { return !n.IsRunning() }); len(running) > 0 {
		p.warnf("NameNode %s is running, but %s", admin.Names(running), risk)
	}
}

func (p *plan) warnf(format string, args ...any) {
	if p.Warn != nil {
		p.Warn(fmt.Sprintf(format, args...))
	}
}
