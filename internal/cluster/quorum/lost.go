package quorum

import "gojn/internal/core/storage"

// Loss is a majority of voting nodes that lacks what a majority once had. They could elect a writer without acknowledged edits.
type Loss struct {
	// Nodes are their names; none if there is no such majority.
	Nodes []string
	// Last is the highest txid that one of them has, Committed the highest that is known to be committed. It may be the same, if they have
	// only forgotten promises.
	Last, Committed storage.TxID
	// Holders are the nodes that have Committed.
	Holders []string
	// Forgot: they do not know of it themselves, as a directory from a snapshot or a backup. Otherwise only files of edits are gone.
	Forgot bool
	// Overwritten: a later writer than that of the Holders has written on them. A rollback that the Holders have missed looks the same.
	Overwritten bool
}

// WentBack finds a Loss. A txid that any node knows as committed, has finalized or has a segment after was once on a majority, and the
// epoch of any node's writer was promised by one. So the nodes that lack the one are a minority, and so are those that lack the other,
// unless their disks went back.
//
// first must have been answered before now was asked, or a busy writer makes nodes seem to lack something. It may also have others that
// know a committed txid, such as a standby.
func WentBack(nodes int, first, now []Node) Loss {
	var loss Loss
	var elected storage.Epoch
	for _, n := range first {
		loss.Committed, elected = max(loss.Committed, n.Committed, n.Segment-1, n.finalized()), max(elected, n.Writer)
	}
	for _, lacks := range []func(Node) bool{
		func(n Node) bool { return max(n.Last, n.Segment-1) < loss.Committed },
		func(n Node) bool { return n.Promised < elected },
	} {
		votesWithout := func(n Node) bool { return n.Error == "" && n.votes() && lacks(n) }
		if count(now, votesWithout) >= Majority(nodes) {
			loss.describe(now, votesWithout)
			return loss
		}
	}
	return Loss{}
}

func (l *Loss) describe(nodes []Node, lacks func(Node) bool) {
	var theirs, holders storage.Epoch // the last writers
	l.Forgot = true
	for _, n := range nodes {
		switch {
		case lacks(n):
			l.Nodes, l.Last, theirs = append(l.Nodes, n.Name), max(l.Last, n.Last), max(theirs, n.Writer)
			l.Forgot = l.Forgot && n.Committed <= n.Last
		case n.Last >= max(l.Committed, 1):
			l.Holders, holders = append(l.Holders, n.Name), max(holders, n.Writer)
		}
	}
	l.Overwritten = holders > 0 && theirs > holders
}
