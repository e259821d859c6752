package fsck

import (
	"maps"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/storage"
)

// checkStates compares the epochs, and returns the nodes whose segments can be read. One without a list is asked for the others'.
func checkStates(r *Report, q admin.Quorum) (readable []admin.Node) {
	listed := q.Count(func(n admin.Node) bool { return n.Listed && n.Formatted })
	for _, n := range q.Nodes {
		switch {
		case n.Error != "":
			r.addf(n.Address, Unchecked, admin.Range{}, "%s", n.Error)
		case n.Health != nil && n.Health.OpenError != "":
			r.addf(n.Address, Unchecked, admin.Range{}, "%s", n.Health.OpenError)
		case !n.Formatted:
			r.addf(n.Address, Unchecked, admin.Range{}, "not formatted")
		case listed == 0:
			r.addf(n.Address, Unchecked, admin.Range{}, "%v", admin.ErrNotListed)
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
		r.addf(n.Address, State, admin.Range{}, "last-writer-epoch %d is above last-promised-epoch %d", n.Writer, n.Promised)
	case majorityBelow(n.Writer):
		r.addf(n.Address, State, admin.Range{}, "last-writer-epoch %d was never promised by a majority", n.Writer)
	case majorityBelow(n.Promised):
		r.addf(n.Address, State, admin.Range{}, "last-promised-epoch %d is above that of a majority: it takes no edits before a failover", n.Promised)
	}
}

// checkRanges reports what a node does not list up to end, and what it knows to be damaged.
func checkRanges(r *Report, q admin.Quorum, n admin.Node, end storage.TxID) {
	var damaged []admin.Range
	if n.Health != nil {
		for _, d := range n.Health.DamagedSegments {
			var txids admin.Range
			if s, ok := storage.ParseSegmentName(d.Name); ok && !s.InProgress {
				txids = admin.Range{First: s.First, Last: s.Last}
				damaged = append(damaged, txids)
			}
			r.addf(n.Address, Damaged, txids, "%s", d.Reason)
		}
	}
	if !n.Listed || q.First() == 0 {
		return
	}
	slices.SortFunc(damaged, admin.CompareRanges)
	all := q.Segments()
	for _, unlisted := range (admin.Range{First: q.First(), Last: end}).Without(n.Segments) {
		for _, gap := range unlisted.Without(damaged) {
			if lost := gap.Without(all); len(lost) > 0 {
				r.addf(n.Address, Missing, gap, "no node that answers has txids %s", admin.ListRanges(lost))
			} else {
				r.addf(n.Address, Missing, gap, "only other nodes have them")
			}
		}
	}
}

// checkOverlaps reports nodes that have the same transaction in segments of different ranges.
func checkOverlaps(r *Report, q admin.Quorum, segments []admin.Range) {
	for i, a := range segments {
		for _, b := range segments[i+1:] {
			if b.First > a.Last {
				break
			}
			have := map[string]admin.Range{}
			for _, n := range q.Nodes {
				if n.Has(a) {
					have[n.Address] = a
				} else if n.Has(b) {
					have[n.Address] = b
				}
			}
			compare(r, admin.Range{First: b.First, Last: min(a.Last, b.Last)}, "its segment has another range than that of", have)
		}
	}
}

// compare reports the nodes that do not have what more than half of them have, and returns those that do.
func compare[T comparable](r *Report, txids admin.Range, reason string, have map[string]T) (right []string) {
	nodes, groups := slices.Sorted(maps.Keys(have)), map[T][]string{}
	for _, node := range nodes {
		group := append(groups[have[node]], node)
		if groups[have[node]] = group; 2*len(group) > len(nodes) {
			right = group
		}
	}
	for _, node := range nodes {
		if right == nil {
			others := slices.DeleteFunc(slices.Clone(nodes), func(other string) bool { return have[other] == have[node] })
			r.addf(node, Disputed, txids, "%s %s", reason, strings.Join(others, " and "))
		} else if !slices.Contains(right, node) {
			r.addf(node, Differs, txids, "%s %s", reason, strings.Join(right, " and "))
		}
	}
	return right
}
