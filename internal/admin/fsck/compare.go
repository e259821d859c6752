package fsck

import (
	"maps"
	"math"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/storage"
)

const (
	adviceOnlineRepair = "'journalnode fsck --repair'"
	adviceRunStatus    = "'journalnode status'"
	reasonOnlyOnPeers  = "these edits are only on other nodes"
)

// nodeErrorAdvice returns the advice for a node whose state is unknown. It suggests a repair only if the node has
// reported a corrupt file.
func nodeErrorAdvice(n admin.Node) string {
	_, corrupt := n.QuorumNode().Faults.Find(fault.Unreadable)
	switch {
	case n.Forbidden:
		return "the node may be healthy: run 'journalnode fsck' as a user and on a host with permission to read its /jmx"
	case !n.Reachable:
		return "start the node, and run 'journalnode fsck'"
	case corrupt:
		return repairAdvice("", dirPlaceholder)
	}
	return adviceRunStatus
}

// checkStates adds findings for unusable nodes and inconsistent epochs, and returns the nodes whose segments can be
// read. These include nodes that cannot list their segments, provided that another node's list shows which segments to
// request.
func checkStates(r *Report, q admin.Quorum) (readable []admin.Node) {
	listed := q.Count(func(n admin.Node) bool { return n.Listed && n.Formatted })
	for _, n := range q.Nodes {
		switch {
		case n.Overlap != nil:
			r.addOverlap(n.Address, n.Overlap)
		case n.Error != "":
			r.addf(n.Address, Unchecked, storage.Range{}, "%s", n.Error).Next = nodeErrorAdvice(n)
		case n.Health != nil && n.Health.OpenError != "":
			r.addf(n.Address, Unchecked, storage.Range{}, "%s", n.Health.OpenError).Next = nodeErrorAdvice(n)
		case !n.Formatted:
			r.addf(n.Address, Unchecked, storage.Range{}, "not formatted").Next = "mount the node's disk; " +
				"or run 'journalnode join' on its machine"
		case listed == 0:
			r.addf(n.Address, Unchecked, storage.Range{}, "%v", admin.ErrNotListed).Next = "run 'journalnode fsck' as the service user"
		default:
			readable = append(readable, n)
			checkEpochs(r, q, n)
		}
	}
	return readable
}

// checkEpochs adds a finding if node n's epochs are inconsistent, or if it has promised a higher epoch than a majority
// of the nodes has. Lower epochs are harmless: the node has missed a failover and catches up at the next roll.
func checkEpochs(r *Report, q admin.Quorum, n admin.Node) {
	majorityBelow := func(e storage.Epoch) bool {
		return q.Count(func(o admin.Node) bool { return o.Error == "" && o.Votes && o.Promised < e }) >= q.Majority()
	}
	switch {
	case n.Writer > n.Promised:
		f := r.addf(n.Address, State, storage.Range{}, "last-writer-epoch %d is above last-promised-epoch %d", n.Writer, n.Promised)
		f.Next = repairAdvice("", dirPlaceholder)
	case majorityBelow(n.Writer): // checkLoss reports the nodes that are behind
	case majorityBelow(n.Promised) && n.Writer > 0:
		// A writer epoch of 0 is exempt. It means that a repair raised the promised epoch to restore the vote, and no
		// NameNode has run since.
		f := r.addf(n.Address, State, storage.Range{},
			"last-promised-epoch %d is higher than on most nodes: this node accepts no edits until the next failover", n.Promised)
		f.Next = adviceRunStatus
	}
}

// checkRanges adds findings for the segments that node n reports as corrupt, and for the txids up to end that it lacks.
func checkRanges(r *Report, q admin.Quorum, n admin.Node, end storage.TxID) {
	var damaged []storage.Range
	if n.Health != nil {
		for _, d := range n.Health.DamagedSegments {
			var txids storage.Range
			if s, ok := storage.ParseSegmentName(d.Name); ok && !s.InProgress {
				txids = storage.Range{First: s.First, Last: s.Last}
				damaged = append(damaged, txids)
			}
			r.addf(n.Address, Damaged, txids, "%s", d.Reason).Next = adviceOnlineRepair
		}
	}
	if !n.Listed || q.First() == 0 {
		return
	}
	slices.SortFunc(damaged, storage.CompareRanges)
	all := q.Segments()
	for _, unlisted := range (storage.Range{First: q.First(), Last: end}).Without(n.Segments) {
		for _, gap := range unlisted.Without(damaged) {
			if lost := gap.Without(all); len(lost) > 0 {
				r.addf(n.Address, Missing, gap, "no reachable node has txids %s", admin.FormatRanges(lost)).Next = adviceNoCopy
			} else {
				r.addf(n.Address, Missing, gap, reasonOnlyOnPeers).Next = adviceOnlineRepair
			}
		}
	}
}

// findDivergence returns the first segment at which the edit logs of a and b diverge, judging only by txid ranges.
// Overlapping segments within one node also count as divergence.
func findDivergence(a, b admin.Node) (at storage.Range, found bool) {
	at, _, found = admin.Overlap(admin.Finalized(withoutShortVersions(segmentsOf(a, b))))
	for _, pair := range [][2]admin.Node{{a, b}, {b, a}} {
		n, other := pair[0], pair[1]
		older, _, overlaps := admin.Overlap(n.Segments)
		if overlaps && (!found || older.First < at.First) {
			at, found = older, true
		}
		// The other node may have finalized n's in-progress segment with fewer transactions, because a recovery can
		// truncate a segment. But a recovery never drops a txid that the segment's own writer committed.
		minLast := n.Segment
		if n.Promised == n.Writer && n.Writer > 0 {
			minLast = max(minLast, min(n.Last, n.Committed))
		}
		i := slices.IndexFunc(other.Segments, func(s storage.Range) bool {
			spansOpenStart := s.First < n.Segment && n.Segment <= s.Last
			endsTooEarly := s.First == n.Segment && s.Last < minLast
			return spansOpenStart || endsTooEarly
		})
		if i >= 0 && (!found || other.Segments[i].First < at.First) {
			at, found = other.Segments[i], true
		}
	}
	return at, found
}

// checkHistories adds a finding for each node whose segment boundaries conflict with those of another node. It returns
// the first txid of the earliest conflicting segment, or math.MaxInt64 if there is none.
func checkHistories(r *Report, nodes []admin.Node) (from storage.TxID) {
	from = math.MaxInt64
	for _, n := range nodes {
		var at storage.Range
		var others []string
		for _, other := range nodes {
			if here, found := findDivergence(n, other); found && other.Address != n.Address {
				at = here
				others = append(others, other.Address)
				from = min(from, here.First)
			}
		}
		if others != nil {
			f := r.addf(n.Address, Disputed, at, "from this segment on, the node's edit log has diverged from that of %s",
				joinWithAnd(others))
			f.Next = adviceChooseHistory
		}
	}
	return from
}

// checkCopies adds a finding for each node whose intact copy of a segment differs from another node's. The majority is
// not assumed to be right, because it may have been reverted to a snapshot and written again.
func checkCopies(r *Report, segment storage.Range, digests map[string]digest) {
	for _, node := range slices.Sorted(maps.Keys(digests)) {
		if others := nodesDifferingFrom(digests, node); len(others) > 0 {
			r.addf(node, Disputed, segment, "the segment's transactions differ from those on %s",
				joinWithAnd(others)).Next = adviceChooseHistory
		}
	}
}

// checkMajorityNamespace returns the nodes whose namespace is shared by more than half of the given nodes, and adds a finding
// for each of the others.
func checkMajorityNamespace(r *Report, namespaces map[string]admin.Namespace) (majority []string) {
	nodes := slices.Sorted(maps.Keys(namespaces))
	inMinority := func(node string) bool { return 2*len(nodesDifferingFrom(namespaces, node)) >= len(nodes) }
	majority = slices.DeleteFunc(slices.Clone(nodes), inMinority)
	for _, node := range nodes {
		const reason = "its VERSION file has a different namespace from that of %s"
		if len(majority) == 0 {
			r.addf(node, Disputed, storage.Range{}, reason, joinWithAnd(nodesDifferingFrom(namespaces, node))).Next = adviceChooseNamespace
		} else if !slices.Contains(majority, node) {
			r.addf(node, Differs, storage.Range{}, reason, joinWithAnd(majority)).Next = repairAdvice("", dirPlaceholder)
		}
	}
	return majority
}

// nodesDifferingFrom returns the sorted names of the nodes whose value differs from that of the given node.
func nodesDifferingFrom[T comparable](values map[string]T, node string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(other string) bool { return values[other] == values[node] })
}
