package quorum

import (
	"fmt"
	"slices"

	"gojn/storage"
)

// A Cut is the decision on whether this node may truncate an in-progress segment to the part that it could repair.
type Cut struct {
	Verdict
	Reason string
	// Torn is set if truncation is allowed because a power failure left the last batch partly written, rather than
	// because a later writer has started the segment again.
	Torn bool
	// AwaitsPromises is set if all nodes have responded, and the verdict is Unknown only because some have yet to promise the
	// recovery's epoch.
	AwaitsPromises bool
}

// MayTruncate decides whether this node may truncate its copy after txid last, which requires proof that no later
// transaction was acknowledged. The repaired part of the file ends with that txid, at byte offset end. The epoch is
// that of the recovery waiting for this node, or 0 if there is none.
func (c Copies) MayTruncate(last storage.TxID, end int64, epoch storage.Epoch) Cut {
	own := c.All[0]
	switch {
	case epoch == 0:
		return Cut{Verdict: No, Reason: "a segment is truncated only during a NameNode's recovery"}
	case own.End() != storage.InvalidTxID:
		return Cut{Verdict: No, Reason: fmt.Sprintf("this node has finalized or accepted the segment up to txid %d", own.End())}
	}
	for i, peer := range c.All {
		// A later writer starts the same segment again only if none of its transactions reached a majority.
		restarted := c.writerEpoch(own) > 0 && c.writerEpoch(peer) > c.writerEpoch(own)
		if restarted && peer.Content != nil && peer.Content.Has(c.First) && c.Compare(0, i) != Different {
			return Cut{Verdict: Yes, Reason: peer.Node + " has a newer copy of the segment, from a later NameNode"}
		}
	}
	return c.mayTruncateTornBatch(last, end, epoch)
}

// mayTruncateTornBatch decides whether the transactions after last belong to an unacknowledged batch that a power failure
// left partly written. It requires the batch to look unwritten or partly written on every node. An acknowledged batch
// is synced on a majority, so it could look like that only if each of those nodes had later suffered damage that mimics
// an interrupted write at the same transaction.
func (c Copies) mayTruncateTornBatch(last storage.TxID, end int64, epoch storage.Epoch) Cut {
	next := last + 1
	same := append(c.SameHistory(0), 0)
	// Damage up to txid last has been repaired. If a damaged region extends beyond last, only the rest of the region
	// has to look unwritten.
	torn := func(n Copy) bool {
		if n.Content.TornAfter(last) {
			return true
		}
		if last < c.First || n.Content.Has(last) {
			return false
		}
		sameHistory := slices.ContainsFunc(same, func(i int) bool { return c.All[i].Node == n.Node })
		return sameHistory && n.Content.TornAt(last, end)
	}
	objections := []struct {
		applies func(Copy) bool
		verdict Verdict
		reason  string
	}{
		{func(n Copy) bool { return n.Finalized || n.MovedOn }, No, "has finalized the segment, or a later one"},
		{func(n Copy) bool { return n.End() >= next }, No, "has accepted it in a recovery"},
		{func(n Copy) bool { return n.Had >= next }, No, "knows that it was written"},
		{func(n Copy) bool { return n.Content != nil && n.Content.Has(next) }, No, "has it, perhaps from another NameNode"},
		{func(n Copy) bool { return n.Complete && !torn(n) }, No, "has damage that no power cut leaves"},
		{func(n Copy) bool { return n.Promised > epoch }, No, "has promised a later epoch"},
		{func(n Copy) bool { return !n.Votes }, Unknown, "was wiped, and may have had it"},
		{func(n Copy) bool { return !n.Complete }, Unknown, "has not sent its file"},
		// A Java JournalNode cannot tell that it was wiped.
		{func(n Copy) bool { return n.Origin == nil && !n.Content.Has(c.First) }, Unknown, "may have been wiped"},
	}
	for _, o := range objections {
		if i := slices.IndexFunc(c.All, o.applies); i >= 0 {
			return Cut{Verdict: o.verdict, Reason: c.All[i].Node + " " + o.reason}
		}
	}
	if c.Nodes == 0 || len(c.All) < c.Nodes {
		return Cut{Verdict: Unknown, Reason: "not all nodes have answered"}
	}
	// A node that has not promised the new epoch yet could still receive and acknowledge the batch.
	if i := slices.IndexFunc(c.All, func(n Copy) bool { return n.Promised < epoch }); i >= 0 {
		return Cut{Verdict: Unknown, AwaitsPromises: true, Reason: fmt.Sprintf("%s has not promised epoch %d", c.All[i].Node, epoch)}
	}
	return Cut{Verdict: Yes, Torn: true, Reason: "the last batch of edits is missing or partly written on every node, " +
		"as after a power failure"}
}
