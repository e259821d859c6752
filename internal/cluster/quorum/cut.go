package quorum

import (
	"fmt"
	"slices"

	"gojn/internal/core/storage"
)

// Cut is whether this node may give up what it cannot repair of a segment in progress.
type Cut struct {
	Verdict
	Reason string
	// Torn: by the rule for a power cut, not because a later writer has replaced the copy.
	Torn bool
	// Soon: all nodes answer, and it is Unknown only until the recovery has reached each of them.
	Soon bool
}

// MayCut decides whether the transactions after last, the end of what could be repaired, were never acknowledged. It ends at the
// offset end. epoch is that of the recovery that waits for this node, 0 if there is none.
func (c Copies) MayCut(last storage.TxID, end int64, epoch storage.Epoch) Cut {
	own := c.All[0]
	switch {
	case epoch == 0:
		return Cut{Verdict: No, Reason: "only a recovery cuts a segment"}
	case own.End() != storage.InvalidTxID:
		return Cut{Verdict: No, Reason: fmt.Sprintf("this node has it finalized or accepted up to txid %d", own.End())}
	}
	for i, peer := range c.All {
		// No writer starts a segment again if a majority has any of this one.
		restarted := c.writer(own) > 0 && c.writer(peer) > c.writer(own)
		if restarted && peer.Content != nil && peer.Content.Has(c.First) && c.Compare(0, i) != Different {
			return Cut{Verdict: Yes, Reason: peer.Node + " has the segment from a later NameNode"}
		}
	}
	return c.tornOnAll(last, end, epoch)
}

// tornOnAll is the rule for a batch that a power cut has torn. Had it been acknowledged, a majority would have synced it, and each
// of those would have had to lose just that place, in a way that looks unwritten.
func (c Copies) tornOnAll(last storage.TxID, end int64, epoch storage.Epoch) Cut {
	next, same := last+1, append(c.SameHistory(0), 0)
	// What is damaged up to last was repaired, and says nothing of what follows it in the same hole.
	torn := func(n Copy) bool {
		return n.Content.TornAfter(last) || last >= c.First && !n.Content.Has(last) &&
			slices.ContainsFunc(same, func(i int) bool { return c.All[i].Node == n.Node }) && n.Content.TornAt(last, end)
	}
	for _, rule := range []struct {
		against func(Copy) bool
		Cut
	}{
		{func(n Copy) bool { return n.Finalized || n.MovedOn }, Cut{Verdict: No, Reason: "has finalized the segment, or a later one"}},
		{func(n Copy) bool { return n.End() >= next }, Cut{Verdict: No, Reason: "has accepted it in a recovery"}},
		{func(n Copy) bool { return n.Had >= next }, Cut{Verdict: No, Reason: "knows that it was written"}},
		{func(n Copy) bool { return n.Content != nil && n.Content.Has(next) }, Cut{Verdict: No, Reason: "has it, perhaps from another NameNode"}},
		{func(n Copy) bool { return n.Complete && !torn(n) }, Cut{Verdict: No, Reason: "has damage that no power cut leaves"}},
		{func(n Copy) bool { return n.Promised > epoch }, Cut{Verdict: No, Reason: "has promised a later epoch"}},
		{func(n Copy) bool { return !n.Votes }, Cut{Verdict: Unknown, Reason: "was wiped, and may have had it"}},
		{func(n Copy) bool { return !n.Complete }, Cut{Verdict: Unknown, Reason: "has not sent its file"}},
		// Java's node does not know that it was wiped.
		{func(n Copy) bool { return n.Origin == nil && !n.Content.Has(c.First) }, Cut{Verdict: Unknown, Reason: "may have been wiped"}},
	} {
		if i := slices.IndexFunc(c.All, rule.against); i >= 0 {
			rule.Reason = c.All[i].Node + " " + rule.Reason
			return rule.Cut
		}
	}
	if c.Nodes == 0 || len(c.All) < c.Nodes {
		return Cut{Verdict: Unknown, Reason: "not all nodes have answered"}
	}
	// The batch may be on its way to a node that has not promised yet, and be acknowledged there.
	if i := slices.IndexFunc(c.All, func(n Copy) bool { return n.Promised < epoch }); i >= 0 {
		return Cut{Verdict: Unknown, Soon: true, Reason: fmt.Sprintf("%s has not promised epoch %d", c.All[i].Node, epoch)}
	}
	return Cut{Verdict: Yes, Torn: true, Reason: "no node can read it, and each hole looks unwritten"}
}
