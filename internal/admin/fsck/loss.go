package fsck

import (
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

func quorumNodes(nodes []admin.Node) []quorum.Node { return admin.Quorum{Nodes: nodes}.QuorumNodes() }

// checkLoss adds a finding for each node that has lost edits or epochs that a majority once stored, and returns the
// addresses of those nodes. The size argument is the number of nodes in the cluster. The poll in first must have
// finished before the poll in now began.
func checkLoss(r *Report, size int, first, now []admin.Node) []string {
	allKnown := !slices.ContainsFunc(now, admin.Node.EndUnknown)
	now = slices.DeleteFunc(slices.Clone(now), admin.Node.EndUnknown)
	loss := quorum.DetectLoss(size, quorumNodes(first), quorumNodes(now))
	var highest storage.TxID
	for _, n := range now {
		highest = max(highest, n.Last, n.Segment-1)
	}
	var affected []string
	for _, n := range intersectNodes(now, first) {
		before := intersectNodes(first, []admin.Node{n})[0]
		switch {
		case before.Committed > highest && allKnown:
			// This node reports a committed txid that is beyond the end of every log. That fails any recovery in which
			// the node takes part, even if no other node reports that txid.
			r.addf(n.Address, Lost, storage.Range{First: n.Last + 1, Last: before.Committed},
				"these edits are committed, but no reachable node has them").Next = adviceLastEditsLost
		case slices.Contains(loss.Nodes, n.Address) && loss.Committed <= highest:
			txids, reason := describeLoss(loss, n.Address, n.Last)
			r.addf(n.Address, Lost, txids, "%s", reason).Next = lossAdvice(loss, dirPlaceholder)
		default:
			continue
		}
		affected = append(affected, n.Address)
	}
	return affected
}

// describeLoss returns the lost txids and an explanation for one of the nodes affected by loss. That node's log ends at
// txid last.
func describeLoss(loss quorum.Loss, node string, last storage.TxID) (txids storage.Range, reason string) {
	others := joinWithAnd(slices.DeleteFunc(slices.Clone(loss.Nodes), func(n string) bool { return n == node }))
	if others != "" {
		others = ", like " + others + ","
	}
	if last < loss.Committed {
		txids = storage.Range{First: last + 1, Last: loss.Committed}
	}
	reason = fmt.Sprintf("this node%s has lost committed edits", others)
	if loss.Forgot {
		reason = fmt.Sprintf("this node%s was reverted to an earlier state, such as a snapshot", others)
	}
	if loss.Overwritten {
		reason += ", and a NameNode has written to it since"
	}
	if len(loss.Holders) == 0 {
		return txids, reason + "; no reachable node has the edits"
	}
	return txids, reason + "; the edits are on " + joinWithAnd(loss.Holders)
}

// lossAdvice returns the advice for a node affected by loss. A suggested repair includes --went-back, because the loss
// may no longer be detectable once the first node has been repaired.
func lossAdvice(loss quorum.Loss, dir string) string {
	switch {
	case len(loss.Holders) == 0:
		return adviceLastEditsLost
	case loss.Overwritten:
		return adviceChooseHistory
	}
	return "DO NOT START A NAMENODE: it may become active without these edits; " + repairAdvice("--went-back", dir)
}

// checkVotes adds a finding for each non-voting node if the remaining nodes are too few for a NameNode to start.
func checkVotes(r *Report, q admin.Quorum) {
	abstains := func(n admin.Node) bool { return n.VotingState() == quorum.Abstains }
	if len(q.Nodes)-q.Count(abstains) >= q.Majority() {
		return
	}
	for _, n := range q.Nodes {
		if abstains(n) {
			f := r.addf(n.Address, State, storage.Range{},
				"the node takes no part in failovers because it may have lost data, and the remaining nodes are too few for a majority")
			f.Next = adviceRunStatus
		}
	}
}
