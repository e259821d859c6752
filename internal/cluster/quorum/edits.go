package quorum

import (
	"slices"

	"gojn/internal/core/storage"
)

// Committed is the last transaction that is known to be committed: a node says so, which those of 2.x never do; or a writer has
// started a segment after it; or most nodes that have had a writer have finalized it.
func Committed(nodes []Node) (committed storage.TxID) {
	informed := count(nodes, Node.informed)
	for _, n := range nodes {
		committed = max(committed, n.Committed, n.Segment-1)
		end := n.finalized()
		if count(nodes, func(o Node) bool { return slices.Contains(o.Ends, end) }) >= Majority(informed) {
			committed = max(committed, end)
		}
	}
	return committed
}

// HaveAllEdits decides whether the others that have answered have all acknowledged edits that are left, so that a node may join.
// They do if all have answered, or if those that have had a writer are a majority, which has a node in common with each majority
// that acknowledged an edit. It is no if none has had a writer.
func HaveAllEdits(o Others) Verdict {
	answered := count(o.Answers, func(n Node) bool { return n.Error == "" })
	informed := count(o.Answers, func(n Node) bool { return n.Error == "" && n.informed() })
	switch {
	case answered < o.Nodes-1 && informed < Majority(o.Nodes):
		return Unknown
	case informed == 0:
		return No
	}
	return Yes
}
