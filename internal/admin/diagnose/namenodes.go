package diagnose

import (
	"cmp"
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// This file has the rules for the states of the NameNodes.

const aheadFormat = "NameNode %s has applied txid %d, but the journal ends at txid %d"

// findMissedRollback finds a standby that has applied edits which a rollback has discarded. It is not enough that the
// standby's last txid lies in a discarded range. Those txids may have been written again after the rollback, and then
// lost when the nodes were restored from a snapshot. So there must also be a writer, and no active NameNode may have
// reached the standby's txid.
func findMissedRollback(d Diagnosis) []Finding {
	n, isAhead := d.standbyAhead()
	if !isAhead || !d.HasWriter() || d.suspectsNodes(n) {
		return nil
	}
	discarded, found := storage.DiscardOf(d.discarded(), n.LastTxID)
	if !found {
		return nil
	}
	return Finding{NameNode: n}.describe(aheadFormat+": the NameNode has edits that a rollback has discarded (txids %s), "+
		"and must not become active",
		n.Name(), n.LastTxID, d.loss(n).Last, discarded.Range)
}

// findStandbyAhead finds a standby that has applied more edits than the journal has. Either the standby or the journal
// may be wrong.
func findStandbyAhead(d Diagnosis) []Finding {
	n, isAhead := d.standbyAhead()
	if !isAhead {
		return nil
	}
	loss := d.loss(n)
	f := Finding{NameNode: n}
	alternative := "the JournalNodes were restored from a snapshot, and the NameNode may have the only copy of those edits"
	if d.suspectsNodes(n) {
		f.Loss = loss
		f.Nodes = d.NodesAt(loss.Nodes...)
		alternative = describeLoss(loss)
	}
	cause := "a rollback or a recovery has dropped"
	if n.LastTxID <= d.ReplacedUpTo() {
		cause = "a format has replaced"
	}
	return f.describe(aheadFormat+". Either the NameNode has edits that %s, or %s", n.Name(), n.LastTxID, loss.Last, cause, alternative)
}

// findActiveAhead finds an active NameNode that has edits which a majority lacks. It has not noticed that, because it has
// been idle since the nodes were reverted. A lone NameNode reads those edits from its own directory when it restarts.
func findActiveAhead(d Diagnosis) []Finding {
	if !d.hasSeveralCandidates() || findForeignNameNode(d) != nil {
		return nil
	}
	for _, n := range d.NameNodesIn(admin.NameNodeActive) {
		if d.isAheadOfJournal(n) {
			return Finding{NameNode: n, transient: true}.describe("NameNode %s is active at txid %d, but most nodes lack its last edits, "+
				"as if they were reverted to a snapshot: its directory may have the only copy. Do not fail over", n.Name(), n.LastTxID)
		}
	}
	return nil
}

// isAheadOfJournal reports whether the journal lacks edits of the active NameNode n. As long as a majority is seen to have
// its segment open, only the edits before that segment count, because it does not sync each edit at once.
func (d Diagnosis) isAheadOfJournal(n admin.NameNode) bool {
	hasUnfinishedSegment := func(node Node) bool { return node.Segment > 0 }
	isSeenToServe := func(node Node) bool { return node.Reachable && node.MayServeWriter() } // A silent node may be dead.
	switch {
	case FindSegmentClosed(d) != nil, d.MayBeDeposed(n):
		return n.LastTxID > d.LastTxID() || d.loss(n).Nodes != nil
	case n.OwnList != nil: // It may be writing to other nodes.
		return false
	case (d.Idle || d.Count(isSeenToServe) < d.Majority) && d.Count(hasUnfinishedSegment) > 0: // It is not merely saving its namespace.
		return d.loss(n).Nodes != nil
	}
	return d.loss(admin.NameNode{LastTxID: n.Segment - 1}).Nodes != nil
}

// standbyAhead returns the standby or observer that is furthest ahead of a majority of the nodes.
func (d Diagnosis) standbyAhead() (furthest admin.NameNode, found bool) {
	now := d.Polls.Now
	if now.Count(func(n admin.Node) bool { return n.Last > 0 && n.Writer > 0 }) == 0 {
		return furthest, false // The journal may have been created for an existing fsimage.
	}
	for _, n := range d.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver) {
		// A standby reads a segment's first transaction even if only one node has it. That is harmless, because
		// restarting the standby drops the transaction, unless the standby has saved it in an fsimage.
		atSegmentStart := now.Count(func(node admin.Node) bool { return node.Segment == n.LastTxID }) > 0
		if atSegmentStart && n.CheckpointTxID < n.LastTxID {
			continue
		}
		if n.ClusterID == d.ClusterID() && n.LastTxID > furthest.LastTxID && d.loss(n).Nodes != nil {
			furthest = n
			found = true
		}
	}
	return furthest, found
}

// suspectsNodes reports whether the nodes, rather than the standby that is ahead of them, are probably at fault.
// Without a writer, they are suspected unless a rollback has discarded the standby's last txid. With a writer, they are
// suspected only if an active NameNode has reached that txid too.
func (d Diagnosis) suspectsNodes(standby admin.NameNode) bool {
	if !d.HasWriter() {
		_, discarded := storage.DiscardOf(d.discarded(), standby.LastTxID)
		return !discarded
	}
	return slices.ContainsFunc(d.NameNodesIn(admin.NameNodeActive), func(n admin.NameNode) bool { return n.LastTxID >= standby.LastTxID })
}

// discarded returns the ranges that rollbacks have discarded on any node, the highest first.
func (d Diagnosis) discarded() []storage.Discarded {
	var all []storage.Discarded
	for _, n := range d.Polls.Now.Nodes {
		if n.Health != nil {
			all = append(all, n.Health.Discarded...)
		}
	}
	slices.SortFunc(all, func(a, b storage.Discarded) int {
		return cmp.Or(cmp.Compare(b.Last, a.Last), cmp.Compare(a.First, b.First))
	})
	return all
}

// findDeposed finds a NameNode that still considers itself active although another one has taken over. The finding is
// marked as transient, because the NameNodes respond at different moments, and a normal failover in between looks the
// same.
func findDeposed(d Diagnosis) []Finding {
	const effect = ": only the one that became active last can write, and the other serves stale data until it tries to write"
	active := d.NameNodesIn(admin.NameNodeActive)
	if len(active) == 0 {
		return nil
	}
	slices.SortStableFunc(active, d.CompareRecency)
	f := Finding{NameNode: active[0], transient: true}
	switch {
	case len(active) > 1:
		return f.describe("NameNodes %s and %s are both active"+effect, active[0].Name(), active[1].Name())
	case !d.wroteLast(active[0]) && slices.ContainsFunc(d.NameNodes, d.wroteLast):
		return f.describe("NameNode %s is active, but another NameNode has written more recently"+effect, active[0].Name())
	}
	return nil
}

// MayBeDeposed reports whether n considers itself active although another NameNode may have taken over. Unlike Has(Deposed), it also works
// if a severe finding has ended the diagnosis.
func (d Diagnosis) MayBeDeposed(n admin.NameNode) bool {
	mayBeLater := func(other admin.NameNode) bool { return other.Address != n.Address && d.CompareRecency(other, n) >= 0 }
	return n.State == admin.NameNodeActive && findDeposed(d) != nil && slices.ContainsFunc(d.NameNodes, mayBeLater)
}

// CompareRecency returns a positive number if a is more likely than b to have been the last writer, a negative number
// if it is less likely, and 0 in a tie. A NameNode ranks higher if most nodes received their last write call from it.
// If that does not decide, the higher LastTxID does.
func (d Diagnosis) CompareRecency(a, b admin.NameNode) int {
	return cmp.Or(falseFirst(d.wroteLast(a), d.wroteLast(b)), cmp.Compare(a.LastTxID, b.LastTxID))
}

func (d Diagnosis) wroteLast(n admin.NameNode) bool {
	return d.mostReport(func(h *health.Journal) bool { return h.LastCall != nil && n.IsAt(h.LastCall.Client) })
}

// FindSegmentClosed finds an active NameNode that has lost its majority because nodes have closed its segment, after a
// restart or an error. A node counts only if it still has an in-progress file, or never had that segment. This excludes a
// NameNode that is saving its namespace, which finalizes its segment first. The finding is marked as transient, because the
// NameNode may have only just been told to become active.
func FindSegmentClosed(d Diagnosis) []Finding {
	active := d.NameNodesIn(admin.NameNodeActive)
	if len(active) == 0 {
		return nil
	}
	closed := d.Count(func(n Node) bool {
		missedStart := n.VotingState() == quorum.VotesWithEdits && n.Last < active[0].Segment
		return n.hasClosedSegment() || (n.Writing == admin.WritingNo && missedStart)
	})
	if len(d.Nodes)-closed >= d.Majority {
		return nil
	}
	f := Finding{NameNode: active[0], transient: true}
	return f.describe("NameNode %s is active, but %d of %d nodes no longer have its segment open: it will abort at its next edit or roll",
		active[0].Name(), closed, len(d.Nodes))
}

// hasClosedSegment reports whether the node has closed the last writer's segment after a restart or an error.
func (n Node) hasClosedSegment() bool {
	return n.Writing == admin.WritingNo && n.Segment > 0 && n.Promised == n.Writer
}

func findUnknownWriter(d Diagnosis) []Finding {
	if !d.NoneActive() || d.Idle || d.writerStateChanged() {
		return nil
	}
	return Finding{}.describe("no configured NameNode is active, and a NameNode that is not in the site files may be writing")
}

func findNoActive(d Diagnosis) []Finding {
	switch {
	case !d.NoneActive(), findUnknownWriter(d) != nil:
		return nil
	case len(d.NameNodesIn(admin.NameNodeDown)) == len(d.NameNodes):
		return Finding{}.describe("no NameNode is running")
	}
	hasStandby := len(d.NameNodesIn(admin.NameNodeStandby)) > 0
	return Finding{transient: hasStandby}.describe("no NameNode is active")
}

// findNoStandby finds a NameNode that is the only one left. If its state is unknown, it is either active without a standby, or
// HDFS is down.
func findNoStandby(d Diagnosis) []Finding {
	mayBeActive := d.NameNodesIn(admin.NameNodeActive, admin.NameNodeUnknown)
	standbys := d.NameNodesIn(admin.NameNodeStandby, admin.NameNodeStarting)
	if len(mayBeActive) != 1 || d.NoneActive() || len(d.NameNodesIn(admin.NameNodeDown)) == 0 || len(standbys) > 0 {
		return nil
	}
	if n := mayBeActive[0]; n.State == admin.NameNodeUnknown {
		return Finding{}.describe("no standby NameNode is running, and NameNode %s has not reported its state: HDFS may be down", n.Name())
	}
	return Finding{}.describe("no standby NameNode is running: failover is not possible, " +
		"and nothing rolls the edit log or creates checkpoints")
}
