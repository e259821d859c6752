package quorum

import (
	"gojn/storage"
)

// A Loss describes a majority of voting nodes that has lost edits or promises. These nodes could elect a writer that
// lacks acknowledged edits.
type Loss struct {
	// Nodes names the affected nodes. It is empty if there is no loss.
	Nodes []string
	// Last is the highest txid on any affected node, and Committed is the highest txid known to be committed. Last need
	// not be lower if the nodes have lost only promises.
	Last, Committed storage.TxID
	// Holders names the unaffected nodes that store the edits up to Committed.
	Holders []string
	// Forgot is set if the affected nodes' own committed txids do not reveal the loss, as after a restore from a
	// snapshot or backup. Otherwise only segment files are missing.
	Forgot bool
	// Overwritten is set if an affected node has had a later writer than the Holders. This also happens if the Holders
	// have missed a rollback.
	Overwritten bool
}

// DetectLoss detects a majority that has lost edits or promises. It returns the zero Loss if there is none.
//
// If any node knows a txid to be committed, has finalized it, or has started a segment after it, then a majority once
// stored that txid. Likewise, a majority promised the epoch of every node's last writer. So unless disks have reverted
// to an older state, only a minority can lack such a txid, and only a minority can lack such a promise.
//
// The first and now arguments are two polls of a cluster of the given size. The first must have completed before the
// second began, or a busy writer would make nodes appear to lack edits. The first poll may also include other sources
// of a committed txid, such as a standby NameNode.
func DetectLoss(nodes int, first, now []Node) Loss {
	var loss Loss
	var elected storage.Epoch
	for _, n := range first {
		loss.Committed = max(loss.Committed, n.Committed, n.Segment-1, n.lastFinalizedTxID())
		elected = max(elected, n.Writer)
	}
	lacksEdits := func(n Node) bool { return max(n.Last, n.Segment-1) < loss.Committed }
	lacksPromise := func(n Node) bool { return n.Promised < elected }
	for _, lacks := range []func(Node) bool{lacksEdits, lacksPromise} {
		votesWithout := func(n Node) bool { return n.Error == "" && n.votes() && lacks(n) }
		if count(now, votesWithout) >= Majority(nodes) {
			loss.addNodes(now, votesWithout)
			return loss
		}
	}
	return Loss{}
}

func (l *Loss) addNodes(nodes []Node, lacks func(Node) bool) {
	var affectedWriter, holderWriter storage.Epoch // the highest writer epoch in each group
	l.Forgot = true
	for _, n := range nodes {
		switch {
		case lacks(n):
			l.Nodes = append(l.Nodes, n.Name)
			l.Last = max(l.Last, n.Last)
			affectedWriter = max(affectedWriter, n.Writer)
			l.Forgot = l.Forgot && n.Committed <= n.Last
		case n.Last >= max(l.Committed, 1):
			l.Holders = append(l.Holders, n.Name)
			holderWriter = max(holderWriter, n.Writer)
		}
	}
	l.Overwritten = holderWriter > 0 && affectedWriter > holderWriter
}
