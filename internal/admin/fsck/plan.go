package fsck

import (
	"context"
	"fmt"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/extension/offline"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A plan holds the steps that repair one directory. Planning updates the in-memory state of the directory as if the
// repair had already replaced VERSION, discarded diverged segments and set the committed txid.
type plan struct {
	Repair
	dir  *directory
	view *clusterView

	steps        []step
	refused      Report
	canceled     bool     // a refusal has canceled the whole repair
	restoresVote bool     // the last step lets the node vote again
	next         []string // what the operator must do afterwards

	nodes []Source // the usable peers, in the order of clusterView.others
	// available holds the finalized segments that the repair may copy from peers or from the sources in From.
	available map[storage.Range][]sourceFile
	// shortVersions maps a range in available to the shorter versions of that segment, local or remote, that it
	// replaces.
	shortVersions map[storage.Range][]sourceFile
	// rejected lists the files in From that must not be used, with the reasons.
	rejected Report
	// tail holds the copies of the last segment, which no node has finalized. The local copy, if any, comes first.
	tail           copies
	tailComparison *comparison
	// facts is the input to quorum.PlanRepair.
	facts quorum.StoppedNode
}

type step struct {
	text string
	do   func(context.Context, *offline.Dir) error
}

func (p *plan) addf(do func(*offline.Dir) error, format string, args ...any) {
	p.steps = append(p.steps, step{fmt.Sprintf(format, args...), func(_ context.Context, m *offline.Dir) error { return do(m) }})
}

func (p *plan) refusef(txids storage.Range, next, format string, args ...any) {
	p.refused.addf(p.dir.root, Refused, txids, format, args...).Next = next
}

// cancelf records a refusal and cancels all steps of the plan.
func (p *plan) cancelf(next, format string, args ...any) {
	p.refusef(storage.Range{}, next, format, args...)
	p.canceled = true
	p.steps = nil
	p.next = nil
}

func (p *plan) localSource() Source {
	return &dirSource{fs: p.dir.fs, name: p.dir.root, dir: p.dir.root + "/current", info: p.dir.Info, segments: p.dir.Segments}
}

// build computes the steps of the repair. It changes nothing in the journal's directory.
func (p *plan) build(ctx context.Context) {
	if p.dir.unreadable != nil {
		return
	}
	version, ok := p.findVersion(ctx)
	if !ok {
		return
	}
	if ok := p.findSources(); !ok {
		return
	}
	p.findAvailable(ctx)
	p.findTail(ctx)
	wrong := p.findDivergedSegments(ctx)
	if p.canceled {
		return
	}
	decision := p.decide()
	p.planEpochs(decision)
	if version != nil {
		// Write VERSION only after the vote is revoked, so that the node never votes with another cluster's epochs.
		p.addf(func(m *offline.Dir) error { return m.SetVersion(*version) },
			"write a VERSION file with %s, because the segments in this directory belong to this journal", *version)
	}
	p.planCommitted(decision)
	for _, s := range wrong {
		p.addf(func(m *offline.Dir) error { return m.RemoveSegment(s) },
			"GIVE UP %s: remove this segment, which is not part of the chosen edit log", s.Name)
	}
	p.planSegments(decision.Vote.DependsOnRepair())
	if !decision.Vote.DependsOnRepair() {
		p.planTailRepair()
	}
	p.planVote(decision)
	p.restoresVote = decision.Vote == quorum.RestoredByRepair
}

// findSources sets p.nodes to the peers in the directory's namespace. It cancels the plan and returns false if a source
// in From belongs to another namespace.
func (p *plan) findSources() bool {
	local := admin.NamespaceOf(p.dir.Info)
	p.view.selectPeers(local)
	for _, n := range p.view.others {
		p.nodes = append(p.nodes, nodeSource{n, p.view})
	}
	for _, source := range p.From {
		if namespace := admin.NamespaceOf(source.Info()); namespace != local {
			p.cancelf("specify a NameNode directory of this journal with --from, or the journal with --journal",
				"%s has %s, but the journal has %s", source, namespace, local)
		}
	}
	return !p.canceled
}

// decide updates p.facts with the facts gathered so far and passes it to quorum.PlanRepair.
func (p *plan) decide() quorum.RepairPlan {
	facts := &p.facts
	facts.Files = p.dir.Files
	facts.WentBack = p.WentBack
	facts.AcceptLoss = p.AcceptLoss
	facts.Nodes = p.view.size
	facts.Identified = p.view.self != ""
	facts.Others = p.view.neighbors
	allResponded := facts.CheckAllResponded() == nil
	facts.Lost = p.view.affectedBy(p.view.loss(allResponded))
	_, corrupt := p.corruptOpenSegment()
	facts.TailUnrepairable = corrupt && p.mergeTail() == nil
	return quorum.PlanRepair(*facts)
}

// planEpochs adds the steps that revoke the node's vote if necessary, remove corrupt recovery records, and raise a
// non-voting node's promised epoch to the highest known epoch.
func (p *plan) planEpochs(decision quorum.RepairPlan) {
	if decision.WipeReason != "" {
		p.addf(func(m *offline.Dir) error { return m.Wipe(decision.VoteWithdrawn, decision.Promise) },
			"%s: keep this node out of failovers until a NameNode writes to it again. "+
				"Its edits are kept; last-writer-epoch and the recovery records are removed", decision.WipeReason)
	}
	for _, r := range p.dir.Records {
		if r.Err != nil && decision.WipeReason == "" {
			p.addf(func(m *offline.Dir) error { return m.RemoveRecord(r.Start) },
				"remove the corrupt recovery record paxos/%d: its segment is finalized", r.Start)
		}
	}
	if decision.Promise > p.dir.Promised {
		p.addf(func(m *offline.Dir) error { return m.SetPromise(decision.Promise) },
			"set last-promised-epoch to %d, the highest known epoch", decision.Promise)
	}
}

func (p *plan) planCommitted(decision quorum.RepairPlan) {
	set := func(m *offline.Dir) error { return m.SetCommitted(decision.Committed) }
	switch {
	case decision.Committed == storage.InvalidTxID:
		return
	case decision.GivenUp == storage.Range{}:
		p.addf(set, "set committed-txid to %d, the last txid before the newest segment", decision.Committed)
	default:
		p.addf(set, "GIVE UP txids %s, which no reachable node or --from path has: set committed-txid to %d",
			decision.GivenUp, decision.Committed)
	}
	p.dir.Committed = decision.Committed
}

// committed returns the highest txid that the directory or its peers show to be committed.
func (p *plan) committed() storage.TxID {
	return max(p.dir.Committed, admin.Quorum{Nodes: p.view.others}.Committed())
}

// planVote adds the steps that restore the node's vote, if that is necessary and safe. Otherwise it records what the
// operator must do next.
func (p *plan) planVote(decision quorum.RepairPlan) {
	const checkAgain = "start the node, and run 'journalnode fsck'"
	const needed = "no NameNode can start unless this node takes part in failovers, but %v"
	p.next = []string{"start gojn on this directory, not the Java JournalNode, which would take part in failovers too early"}
	switch decision.Vote {
	case quorum.StillVotes:
		p.next = nil
		if len(p.steps) > 0 {
			p.next = []string{checkAgain}
		}
	case quorum.RestoredByWriter:
		p.next = append(p.next, "run 'journalnode fsck' when all nodes are up. If it reports no problems, this node takes part in "+
			"failovers again after 'journalnode safe-to-restart --wait --roll'. If no NameNode is active, run 'journalnode status'")
	case quorum.NotWithdrawnByRepair:
		others := quorum.Others{Nodes: p.view.size}
		for _, n := range p.view.neighbors {
			others.Answers = append(others.Answers, n.Node)
		}
		_, remedy := others.VoteRemedy()
		p.next = nil
		p.refusef(storage.Range{}, remedy, "this node takes no part in failovers, and the remaining nodes are too few for a majority")
	case quorum.PeerUnavailable:
		p.refusef(storage.Range{}, "start this node; then start or repair the unavailable node, and run 'journalnode fsck'. "+
			"If that node is permanently lost, see "+string(remedy.LostEdits), needed, decision.Why)
	case quorum.Disputed:
		p.refusef(storage.Range{}, adviceChooseHistory, "%v", decision.Why)
	case quorum.EndUnknown:
		p.refusef(storage.Range{}, adviceLastEditsLost, needed, decision.Why)
	default:
		p.planFinalizeTail(decision)
		restoreVote := func(m *offline.Dir) error {
			if !p.canRestoreVote() {
				p.refusef(storage.Range{}, "fix the cause, and run the command again",
					"this node takes no part in failovers until its missing segments are restored")
				return nil
			}
			p.next = []string{"start the node, and run 'journalnode status'"}
			if err := m.SetPromise(decision.Fence); err != nil {
				return err
			}
			return m.GrantVote(time.Now().UTC().Format(time.RFC3339) + " journalnode fsck --repair")
		}
		p.addf(restoreVote, "set last-promised-epoch to %d and let this node take part in failovers again: "+
			"it has all edits, and the other nodes cannot form a majority without it", decision.Fence)
	}
}

// canRestoreVote reports whether the node may vote again. It reevaluates the plan because an earlier step may have
// failed to recover a missing segment.
func (p *plan) canRestoreVote() bool {
	return quorum.PlanRepair(p.facts).Vote == quorum.RestoredByRepair
}
