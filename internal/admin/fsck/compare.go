package fsck

import (
	"maps"
	"math"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

const (
	byRunningNode = "'journalnode fsck --repair'"
	askStatus     = "'journalnode status'"
	onlyOthers    = "only other nodes have them"
)

// afterError is the next step for a node whose state is not known. It is a repair only if the node has reported a corrupt file.
func afterError(n admin.Node) string {
	_, corrupt := n.Answer().Faults.Find(fault.Unreadable)
	switch {
	case n.Forbidden:
		return "the node may be healthy: run 'journalnode fsck' as a user and on a host with permission to read its /jmx"
	case !n.Reachable:
		return "start the node, and run 'journalnode fsck'"
	case corrupt:
		return repairWith("", onNode)
	}
	return askStatus
}

// checkStates compares the epochs, and returns the nodes whose segments can be read. One without a list is asked for the others'.
func checkStates(r *Report, q admin.Quorum) (readable []admin.Node) {
	listed := q.Count(func(n admin.Node) bool { return n.Listed && n.Formatted })
	for _, n := range q.Nodes {
		switch {
		case n.Overlap != nil:
			r.addOverlap(n.Address, n.Overlap)
		case n.Error != "":
			r.addf(n.Address, Unchecked, storage.Range{}, "%s", n.Error).Next = afterError(n)
		case n.Health != nil && n.Health.OpenError != "":
			r.addf(n.Address, Unchecked, storage.Range{}, "%s", n.Health.OpenError).Next = afterError(n)
		case !n.Formatted:
			r.addf(n.Address, Unchecked, storage.Range{}, "not formatted").Next = "mount its disk; or 'journalnode join' on its machine"
		case listed == 0:
			r.addf(n.Address, Unchecked, storage.Range{}, "%v", admin.ErrNotListed).Next = "'journalnode fsck' as a node's user"
		default:
			readable = append(readable, n)
			checkEpochs(r, q, n)
		}
	}
	return readable
}

// checkEpochs accepts epochs below those of the others: the node has missed a failover, and learns of it at the next roll.
func checkEpochs(r *Report, q admin.Quorum, n admin.Node) {
	majorityBelow := func(e storage.Epoch) bool {
		return q.Count(func(o admin.Node) bool { return o.Error == "" && o.Votes && o.Promised < e }) >= q.Majority()
	}
	switch {
	case n.Writer > n.Promised:
		r.addf(n.Address, State, storage.Range{}, "last-writer-epoch %d is above last-promised-epoch %d", n.Writer, n.Promised).Next =
			repairWith("", onNode)
	case majorityBelow(n.Writer): // checkLoss names those
	case majorityBelow(n.Promised) && n.Writer > 0: // else a repair has given it the vote, and no NameNode runs
		r.addf(n.Address, State, storage.Range{}, "last-promised-epoch %d is above that of a majority: it accepts no edits until the next failover",
			n.Promised).Next = askStatus
	}
}

// checkRanges reports what a node does not list up to end, and what it knows to be damaged.
func checkRanges(r *Report, q admin.Quorum, n admin.Node, end storage.TxID) {
	var damaged []storage.Range
	if n.Health != nil {
		for _, d := range n.Health.DamagedSegments {
			var txids storage.Range
			if s, ok := storage.ParseSegmentName(d.Name); ok && !s.InProgress {
				txids = storage.Range{First: s.First, Last: s.Last}
				damaged = append(damaged, txids)
			}
			r.addf(n.Address, Damaged, txids, "%s", d.Reason).Next = byRunningNode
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
				r.addf(n.Address, Missing, gap, "no reachable node has txids %s", admin.ListRanges(lost)).Next = withoutCopy
			} else {
				r.addf(n.Address, Missing, gap, onlyOthers).Next = byRunningNode
			}
		}
	}
}

// parting returns the first segment, of a or b, that the names of the other one's segments contradict.
func parting(a, b admin.Node) (at storage.Range, found bool) {
	at, _, found = admin.Overlap(admin.Finalized(withoutCutShort(listedBy(a, b))))
	for _, pair := range [][2]admin.Node{{a, b}, {b, a}} {
		n := pair[0]
		if both, _, twice := admin.Overlap(n.Segments); twice && (!found || both.First < at.First) {
			at, found = both, true
		}
		sure := n.Segment // a later writer may have cut off what that of the segment in progress has not called committed
		if n.Promised == n.Writer && n.Writer > 0 {
			sure = max(sure, min(n.Last, n.Committed))
		}
		i := slices.IndexFunc(pair[1].Segments, func(s storage.Range) bool {
			return s.First < n.Segment && n.Segment <= s.Last || s.First == n.Segment && s.Last < sure
		})
		if i >= 0 && (!found || pair[1].Segments[i].First < at.First) {
			at, found = pair[1].Segments[i], true
		}
	}
	return at, found
}

// checkHistories reports nodes that have the same transaction in segments of different ranges. It returns where that begins.
func checkHistories(r *Report, nodes []admin.Node) (from storage.TxID) {
	from = math.MaxInt64
	for _, n := range nodes {
		var at storage.Range
		var others []string
		for _, other := range nodes {
			if here, found := parting(n, other); found && other.Address != n.Address {
				at, others, from = here, append(others, other.Address), min(from, here.First)
			}
		}
		if others != nil {
			r.addf(n.Address, Disputed, at, "from here on its edit log has diverged from that of %s", and(others)).Next = chooseHistory
		}
	}
	return from
}

// checkCopies reports whole copies that differ. A majority proves nothing: it may have gone back and been written again.
func checkCopies(r *Report, segment storage.Range, have map[string]content) {
	for _, node := range slices.Sorted(maps.Keys(have)) {
		if others := unlike(have, node); len(others) > 0 {
			r.addf(node, Disputed, segment, "its transactions differ from those of %s", and(others)).Next = chooseHistory
		}
	}
}

// checkVersions reports the nodes that do not have the namespace that more than half of them have, and returns those that do.
func checkVersions(r *Report, have map[string]admin.Namespace) (right []string) {
	nodes := slices.Sorted(maps.Keys(have))
	right = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return 2*len(unlike(have, node)) >= len(nodes) })
	for _, node := range nodes {
		const reason = "its VERSION has a different namespace from that of %s"
		if len(right) == 0 {
			r.addf(node, Disputed, storage.Range{}, reason, and(unlike(have, node))).Next = chooseNamespace
		} else if !slices.Contains(right, node) {
			r.addf(node, Differs, storage.Range{}, reason, and(right)).Next = repairWith("", onNode)
		}
	}
	return right
}

func unlike[T comparable](have map[string]T, node string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(have)), func(other string) bool { return have[other] == have[node] })
}
