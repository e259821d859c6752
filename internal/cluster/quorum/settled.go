package quorum

import (
	"slices"

	"gojn/internal/core/storage"
)

// Held is one node's copy of the segment in progress. Each node was asked before any copy was read, and again after its own.
type Held struct {
	Before, After Node
	// Last is the last transaction of the copy, 0 if it has none or the segment is not in progress there.
	Last storage.TxID
}

// Unfenced reports whether the node votes and has promised nothing since its last writer began: no recovery has touched its files.
func (n Node) Unfenced() bool { return n.informed() && n.Writer > 0 && n.Promised == n.Writer }

// Durable is the last transaction that the node has from its writer, and that it will name in each recovery; 0 if that is not known.
// Java's node sends bytes before it has synced them, but counts them only afterwards.
func (h Held) Durable() storage.TxID {
	if !h.Before.Unfenced() || !h.After.Unfenced() || h.Before.Writer != h.After.Writer {
		return 0
	}
	return min(h.Last, h.After.Last)
}

// Settled is the last transaction of a segment in progress that no recovery can drop, 0 if there is none, and the epoch of its
// writer. A majority had it from that writer before it promised a later epoch. held has each node of the journal.
func Settled(held []Held) (last storage.TxID, writer storage.Epoch) {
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

// MayBeAcknowledged is a transaction after which none was acknowledged before the nodes were asked. A node that is silent or does
// not vote may have had any: known is false if those are a majority.
func MayBeAcknowledged(nodes []Node) (last storage.TxID, known bool) {
	var lasts []storage.TxID
	for _, n := range nodes {
		if n.votes() {
			lasts = append(lasts, n.Last)
		}
	}
	// Each majority has one of any so many nodes.
	enough := len(nodes) - Majority(len(nodes)) + 1
	if len(lasts) < enough {
		return 0, false
	}
	slices.Sort(lasts)
	return lasts[enough-1], true
}
