package quorum

import (
	"slices"

	"gojn/internal/core/storage"
)

// Holder is what a node says of one segment.
type Holder struct {
	Node string // host:port
	URL  string // where it sends its file
	// Votes is false for a node that was wiped and has had no writer since: what it lacks proves nothing.
	Votes    bool
	Promised storage.Epoch
	// Had is the last transaction that it knows to be committed, or to have been in its file.
	Had storage.TxID
	// Finalized: it has the segment so, up to Last. MovedOn: it has a later one.
	Finalized, MovedOn bool
	Last               storage.TxID
	// Origin is nil for a Java node, which tells that only to a writer.
	Origin *Origin
}

// Origin is how a segment in progress came to a node.
type Origin struct {
	// Writer is the epoch of the last writer that started a segment there.
	Writer storage.Epoch
	// AcceptedIn is the epoch of the last recovery that the node accepted for this segment, up to AcceptedEnd; 0 if none.
	AcceptedIn  storage.Epoch
	AcceptedEnd storage.TxID
}

// Content is what can be read of a file; *editlog.Copy is one.
type Content interface {
	Has(storage.TxID) bool
	TornAfter(storage.TxID) bool
	TornAt(storage.TxID, int64) bool
}

// Copy is a node's answer with its file.
type Copy struct {
	Holder
	// Content is nil until the file was asked for. Complete: all of it has arrived, or the node has none.
	Content  Content
	Complete bool
}

// Likeness is what the transactions say that two copies can both read.
type Likeness int

const (
	// Unrelated copies have at most what each writer writes alike in common: the ends of the segment.
	Unrelated Likeness = iota
	// Alike copies have another transaction in common, and agree in all.
	Alike
	// Different copies contradict each other.
	Different
)

// Copies is what is known of all copies of the segment that begins at First. Several writers may have started it, each with other
// transactions: these are its histories.
type Copies struct {
	First storage.TxID
	// Committed is what a writer has told this node.
	Committed storage.TxID
	// Nodes is the number of all nodes, 0 if that is not known.
	Nodes int
	// All are the copies of the nodes that have answered, each node once. The first is this node's.
	All []Copy
	// Compare compares the contents of two of them.
	Compare func(i, j int) Likeness
}

// SameHistory returns the other copies that are proved to be of the history of the copy base.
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
				same, grown = append(same, i), true
			}
		}
	}
	return same[1:]
}

func (c Copies) sameHistory(i, j int) Verdict {
	a, b, like := c.All[i], c.All[j], c.Compare(i, j)
	switch {
	case like == Different:
		return No
	case a.Finalized && b.Finalized: // only one history is ever finalized
		return verdict(a.Last == b.Last)
	case a.acceptedIn() > 0 && a.acceptedIn() == b.acceptedIn(): // a recovery proposes one copy
		return Yes
	case c.writer(a) > 0 && c.writer(b) > 0:
		return verdict(c.writer(a) == c.writer(b))
	case like == Alike:
		// A NameNode goes on after a segment's first transaction only when a majority has that, and then no other writer starts
		// the segment again.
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

// writer returns the epoch of the writer whose file a copy is, 0 if that is not known. A node's last writer is not that of an
// older file, and it is recorded before the writer's next file exists. But a writer goes on to the next segment only after a
// majority has finalized this one: if a majority has not, each last writer has started this very segment.
func (c Copies) writer(of Copy) storage.Epoch {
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

// Decided returns the copies that may take the place of this node's copy in progress as a whole, because they have all that was
// acknowledged of the segment: finalized ones, and those that a recovery has chosen after this copy was written. Each ends at End.
//
// That may drop transactions that no majority ever had. So without a recovery, in which the NameNode would choose such a copy
// itself, it needs a writer's word that the segment is committed. A copy with other bytes at a txid is of another cluster, or of a
// history that a rollback has ended, and takes nothing's place.
func (c Copies) Decided(recovering bool) []int {
	own := c.All[0]
	var list []int
	for i, peer := range c.All {
		switch {
		case own.Finalized || peer.Content == nil || c.Compare(0, i) == Different:
		case peer.Finalized && (recovering || c.Committed >= peer.Last):
			list = append(list, i)
		case recovering && c.acceptedLater(peer) &&
			(own.acceptedIn() == 0 || own.End() == peer.End()): // this node's record stays, and must fit the file
			list = append(list, i)
		}
	}
	return list
}

func (c Copies) acceptedLater(peer Copy) bool {
	own := c.All[0].Origin
	return own != nil && own.Writer+own.AcceptedIn > 0 && peer.acceptedIn() > max(own.Writer, own.AcceptedIn)
}

// End is where a copy must end because it is finalized or accepted, InvalidTxID if it is neither.
func (h Holder) End() storage.TxID {
	switch {
	case h.Finalized:
		return h.Last
	case h.acceptedIn() > 0:
		return h.Origin.AcceptedEnd
	}
	return storage.InvalidTxID
}

// FinalizedWithout reports whether a writer has finalized a segment without this node: others that are a majority of all nodes have it
// so, or one of them has a later segment.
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
