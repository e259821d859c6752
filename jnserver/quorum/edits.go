package quorum

import (
	"slices"

	"gojn/storage"
)

// Committed returns the highest txid that is known to be committed. A txid is committed if a node reports it as such
// (Hadoop 2.7 nodes never do), if a writer has started a segment after it, or if enough nodes have finalized a segment
// that ends with it. The number required is more than half the number of nodes in the state [VotesWithEdits].
func Committed(nodes []Node) (committed storage.TxID) {
	informed := count(nodes, Node.votesWithEdits)
	for _, n := range nodes {
		committed = max(committed, n.Committed, n.Segment-1)
		end := n.lastFinalizedTxID()
		if count(nodes, func(o Node) bool { return slices.Contains(o.FinalizedEnds, end) }) >= Majority(informed) {
			committed = max(committed, end)
		}
	}
	return committed
}

// HaveAllEdits decides whether the responding nodes together store every acknowledged edit that still exists, so that
// this node may join the cluster. They do if a majority of the cluster has responded with the state [VotesWithEdits],
// since that majority overlaps every majority that acknowledged an edit. They also do if all other nodes have
// responded, unless none is in that state, in which case the verdict is No.
func HaveAllEdits(o Others) Verdict {
	answered := count(o.Answers, func(n Node) bool { return n.Error == "" })
	informed := count(o.Answers, func(n Node) bool { return n.Error == "" && n.votesWithEdits() })
	switch {
	case answered < o.Nodes-1 && informed < Majority(o.Nodes):
		return Unknown
	case informed == 0:
		return No
	}
	return Yes
}
