package quorum

import (
	"slices"

	"gojn/storage"
)

// A Holder describes what one node reports about its copy of a segment.
type Holder struct {
	Node string // host:port
	URL  string // where the copy can be downloaded
	// Votes is false if the node was wiped and has not regained its vote. Such a node may have acknowledged
	// transactions that it no longer stores.
	Votes    bool
	Promised storage.Epoch
	// Had is the highest txid that the node knows to be committed or to have been in its copy, even if that transaction
	// is no longer readable.
	Had storage.TxID
	// Finalized is set if the node has finalized the segment, which then ends at Last. MovedOn is set if the node has a
	// later segment.
	Finalized, MovedOn bool
	Last               storage.TxID
	// Origin is nil for a Java JournalNode, which reports this information only to a writer.
	Origin *Origin
}

// An Origin identifies the writer or recovery from which a node received an in-progress segment.
type Origin struct {
	// Writer is the epoch of the last writer that started a segment on the node.
	Writer storage.Epoch
	// AcceptedIn is the epoch of the last recovery that the node accepted for this segment, or 0 if there was none.
	// AcceptedEnd is the last txid that this recovery chose.
	AcceptedIn  storage.Epoch
	AcceptedEnd storage.TxID
}

// Content describes the readable transactions and the damage in a segment file. It is implemented by *editlog.Copy.
type Content interface {
	Has(storage.TxID) bool
	TornAfter(storage.TxID) bool
	TornAt(storage.TxID, int64) bool
}

// A Copy combines a node's report about a segment with the contents of its file.
type Copy struct {
	Holder
	// Content is nil until the file has been requested. Complete is set once the entire file has arrived, or if the
	// node has no such file.
	Content  Content
	Complete bool
}

// A Likeness is the result of comparing the transactions that are readable in both of two copies.
type Likeness int

const (
	// Unrelated copies share at most the operations that start and end a segment, which are the same for every writer.
	Unrelated Likeness = iota
	// Alike copies agree wherever both are readable, and share an operation other than the segment's start and end.
	Alike
	// Different copies contradict each other.
	Different
)

// Copies holds the known copies of the segment that begins at First. Several writers may have started that segment and
// written different transactions to it. Each such version is called a history.
type Copies struct {
	First storage.TxID
	// Committed is the committed txid that this node has received from a writer.
	Committed storage.TxID
	// Nodes is the size of the cluster, or 0 if it is unknown.
	Nodes int
	// All contains one copy for each node that has responded. The first is this node's own copy.
	All []Copy
	// Compare compares the contents of All[i] and All[j].
	Compare func(i, j int) Likeness
}

// SameHistory returns the indexes of the other copies that provably hold the same version of the segment as All[base].
func (c Copies) SameHistory(base int) []int {
	same := []int{base}
	for grown := true; grown; {
		grown = false
		for i, candidate := range c.All {
			if candidate.Content == nil || slices.Contains(same, i) {
				continue
			}
			var verdicts []Verdict
			for _, member := range same {
				verdicts = append(verdicts, c.sameHistory(member, i))
			}
			if slices.Contains(verdicts, Yes) && !slices.Contains(verdicts, No) {
				same = append(same, i)
				grown = true
			}
		}
	}
	return same[1:]
}

func (c Copies) sameHistory(i, j int) Verdict {
	a, b := c.All[i], c.All[j]
	like := c.Compare(i, j)
	switch {
	case like == Different:
		return No
	case a.Finalized && b.Finalized: // only one version of a segment is ever finalized
		return verdict(a.Last == b.Last)
	case a.acceptedIn() > 0 && a.acceptedIn() == b.acceptedIn(): // a recovery proposes only one copy
		return Yes
	case c.writerEpoch(a) > 0 && c.writerEpoch(b) > 0:
		return verdict(c.writerEpoch(a) == c.writerEpoch(b))
	case like == Alike:
		// A NameNode writes beyond a segment's first transaction only once a majority has stored that transaction, and
		// from then on no other writer starts the same segment.
		return Yes
	}
	return Unknown
}

func verdict(yes bool) Verdict {
	if yes {
		return Yes
	}
	return No
}

func (h Holder) acceptedIn() storage.Epoch {
	if h.Finalized || h.Origin == nil {
		return 0
	}
	return h.Origin.AcceptedIn
}

// writerEpoch returns the epoch of the writer that wrote the given copy, or 0 if it cannot be determined.
//
// A node records only the epoch of its last writer, and does so before it creates that writer's file, so the epoch may
// belong to a later segment. However, a writer starts the next segment only after a majority has finalized this one. If
// the nodes that have not finalized it form a majority, there is no later segment, and the last writer of a node that
// has a copy must have started this very segment.
func (c Copies) writerEpoch(of Copy) storage.Epoch {
	open := 0
	for _, h := range c.All {
		if h.Finalized || h.MovedOn {
			return 0
		}
		if h.Votes {
			open++
		}
	}
	if c.Nodes == 0 || open < Majority(c.Nodes) || of.Origin == nil || of.Origin.AcceptedIn > 0 {
		return 0
	}
	return of.Origin.Writer
}

// ReplacementCandidates returns the indexes of the copies that may replace this node's in-progress copy entirely, because they
// contain every acknowledged transaction of the segment. These are the finalized copies, and the copies that a recovery
// chose after the local copy was written. Each of them ends at [Holder.End].
//
// A replacement may drop transactions that never reached a majority. That is allowed during a recovery, in which the
// NameNode would prefer these copies too. At any other time, the copy must be finalized and a writer must have reported
// its last txid as committed. A copy that contradicts the local one is never returned, since it may come from another
// cluster or predate a rollback.
func (c Copies) ReplacementCandidates(recovering bool) []int {
	own := c.All[0]
	var list []int
	for i, peer := range c.All {
		switch {
		case own.Finalized || peer.Content == nil || c.Compare(0, i) == Different:
		case peer.Finalized && (recovering || c.Committed >= peer.Last):
			list = append(list, i)
		case recovering && c.acceptedLater(peer) &&
			(own.acceptedIn() == 0 || own.End() == peer.End()): // the local recovery record is retained and must match the file
			list = append(list, i)
		}
	}
	return list
}

func (c Copies) acceptedLater(peer Copy) bool {
	own := c.All[0].Origin
	return own != nil && own.Writer+own.AcceptedIn > 0 && peer.acceptedIn() > max(own.Writer, own.AcceptedIn)
}

// End returns the last txid of a copy that is finalized or was accepted in a recovery. For any other copy it returns
// storage.InvalidTxID.
func (h Holder) End() storage.TxID {
	switch {
	case h.Finalized:
		return h.Last
	case h.acceptedIn() > 0:
		return h.Origin.AcceptedEnd
	}
	return storage.InvalidTxID
}

// FinalizedWithout reports whether a writer has finalized a segment without this node. That is the case if the other
// nodes that have finalized it form a majority of the cluster, or if any of them has a later segment.
func FinalizedWithout(others []Holder, nodes int) bool {
	finalized := 0
	for _, h := range others {
		if h.MovedOn {
			return true
		}
		if h.Finalized {
			finalized++
		}
	}
	return finalized >= Majority(nodes)
}
