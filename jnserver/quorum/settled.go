package quorum

import (
	"slices"

	"gojn/storage"
)

// InProgressCopy describes one node's copy of the in-progress segment. Before is the node's state before the caller
// read any node's copy, and After is its state after the caller read this copy.
type InProgressCopy struct {
	Before, After Node
	// Last is the last txid of the copy. It is 0 if the copy is empty or the segment is not in progress on the node.
	Last storage.TxID
}

// Unfenced reports whether the node votes and has promised no epoch above that of its last writer, which means that no
// later recovery has changed its files.
func (n Node) Unfenced() bool { return n.votesWithEdits() && n.Writer > 0 && n.Promised == n.Writer }

// Durable returns the last txid that the node has received from its writer and will report in any recovery, or 0 if
// that is unknown. The result is capped at the node's reported last txid, because a Java JournalNode serves bytes
// before it syncs them, but reports their txids only afterwards.
func (h InProgressCopy) Durable() storage.TxID {
	if !h.Before.Unfenced() || !h.After.Unfenced() || h.Before.Writer != h.After.Writer {
		return 0
	}
	return min(h.Last, h.After.Last)
}

// Settled returns the last txid of an in-progress segment that no recovery can drop, and the epoch of its writer. A
// txid qualifies if a majority received it from that writer before promising a later epoch. Both results are 0 if no
// txid qualifies. The held slice must have an entry for every node of the journal.
func Settled(held []InProgressCopy) (last storage.TxID, writer storage.Epoch) {
	for _, h := range held {
		holders := 0
		for _, o := range held {
			if o.Before.Writer == h.Before.Writer && o.Durable() >= h.Durable() {
				holders++
			}
		}
		if holders >= Majority(len(held)) && h.Durable() > last {
			last, writer = h.Durable(), h.Before.Writer
		}
	}
	return last, writer
}

// MayBeAcknowledged returns an upper bound on the txids that a majority had acknowledged before the nodes were queried.
// An unresponsive or non-voting node may have acknowledged any txid, so known is false if such nodes form a majority.
func MayBeAcknowledged(nodes []Node) (last storage.TxID, known bool) {
	var lasts []storage.TxID
	for _, n := range nodes {
		if n.votes() {
			lasts = append(lasts, n.Last)
		}
	}
	// Any set of this many nodes overlaps every majority.
	enough := len(nodes) - Majority(len(nodes)) + 1
	if len(lasts) < enough {
		return 0, false
	}
	slices.Sort(lasts)
	return lasts[enough-1], true
}
