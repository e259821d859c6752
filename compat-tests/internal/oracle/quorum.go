package oracle

import (
	"bytes"
	"fmt"
	"slices"
)

// A Copy holds one JournalNode's segments of a journal.
type Copy struct {
	Node     string
	Segments []Segment
}

// ReadCopy reads the current/ directory of one node.
func ReadCopy(node, current string) (Copy, error) {
	segments, err := ReadJournal(current)
	return Copy{Node: node, Segments: segments}, err
}

// Without returns c with one transaction removed. Tests use it to prove that the checks can detect a loss.
func (c Copy) Without(txid int64) Copy {
	less := Copy{Node: c.Node}
	for _, s := range c.Segments {
		s.Frames = slices.DeleteFunc(slices.Clone(s.Frames), func(f Frame) bool { return f.TxID == txid })
		less.Segments = append(less.Segments, s)
	}
	return less
}

// Live returns the copies without abandoned segments. An in-progress segment is abandoned if any node has finalized it,
// or if its own node has a later segment. The node may then have missed a recovery, so the segment may end in
// transactions that no quorum accepted.
func Live(copies []Copy) []Copy {
	finalized := make(map[int64]bool)
	for _, c := range copies {
		for _, s := range c.Segments {
			if !s.InProgress {
				finalized[s.First] = true
			}
		}
	}
	var live []Copy
	for _, c := range copies {
		l := Copy{Node: c.Node}
		for i, s := range c.Segments {
			if !s.InProgress || !finalized[s.First] && i == len(c.Segments)-1 {
				l.Segments = append(l.Segments, s)
			}
		}
		live = append(live, l)
	}
	return live
}

// WithoutStraggler is like [Live], but also removes the segment that ends just before txid next if one node failed to
// finalize it. All other nodes must have finalized the segment, and the remaining node's in-progress copy must be a
// prefix of theirs. This happens when a writer rolls and dies while one node is lagging, because recovery covers only
// the newest segment. The left result is the first txid of the removed segment, or 0 if there is none.
func WithoutStraggler(copies []Copy, next int64) (rest []Copy, left int64) {
	rest = Live(copies)
	var whole Segment
	finalized := 0
	for _, c := range rest {
		for _, s := range c.Segments {
			if !s.InProgress && s.Last+1 == next {
				whole = s
				finalized++
			}
		}
	}
	behind := false
	for _, c := range copies {
		if slices.ContainsFunc(c.Segments, func(s Segment) bool { return !s.InProgress && s.First == whole.First }) {
			continue // any in-progress copy on this node is abandoned
		}
		for _, s := range c.Segments {
			if s.InProgress && s.First == whole.First && bytes.Equal(s.Header, whole.Header) && s.isPrefixOf(whole) {
				behind = true
			}
		}
	}
	if !behind || finalized != len(copies)-1 {
		return rest, 0
	}
	for i, c := range rest {
		rest[i].Segments = slices.DeleteFunc(c.Segments, func(s Segment) bool { return s.First == whole.First })
	}
	return rest, whole.First
}

// isPrefixOf reports whether the transactions of s are a prefix of those of whole.
func (s Segment) isPrefixOf(whole Segment) bool {
	return len(s.Frames) <= len(whole.Frames) &&
		slices.EqualFunc(s.Frames, whole.Frames[:len(s.Frames)], func(f, g Frame) bool { return bytes.Equal(f.Bytes, g.Bytes) })
}

// A txCopy is one node's copy of a transaction.
type txCopy struct {
	node   string
	layout int32
	bytes  []byte
}

// indexByTxID maps each txid to the nodes' copies of that transaction.
func indexByTxID(copies []Copy) map[int64][]txCopy {
	held := make(map[int64][]txCopy)
	for _, c := range copies {
		for _, s := range c.Segments {
			for _, f := range s.Frames {
				held[f.TxID] = append(held[f.TxID], txCopy{c.Node, s.LayoutVersion, f.Bytes})
			}
		}
	}
	return held
}

// CheckQuorum checks that each transaction from first to last is on at least two nodes, and that all copies of any
// transaction have the same bytes and layout version. It returns the number of transactions that are on all nodes, and
// one message per problem.
func CheckQuorum(copies []Copy, first, last int64) (onAll int, problems []string) {
	held := indexByTxID(copies)
	for txid := first; txid <= last; txid++ {
		if n := len(held[txid]); n < 2 {
			problems = append(problems, fmt.Sprintf("acknowledged txid %d lies on %d of %d nodes", txid, n, len(copies)))
		}
	}
	for txid, holders := range held {
		if len(holders) == len(copies) {
			onAll++
		}
		for _, other := range holders[1:] {
			if other.layout != holders[0].layout || !bytes.Equal(other.bytes, holders[0].bytes) {
				problems = append(problems, fmt.Sprintf("txid %d differs between %s and %s", txid, holders[0].node, other.node))
			}
		}
	}
	return onAll, problems
}

// CheckSame checks that two directories hold the same segments with the same headers and transactions.
func CheckSame(a, b Copy) (transactions int, problems []string) {
	if len(a.Segments) != len(b.Segments) {
		return 0, []string{fmt.Sprintf("%s has segments %v, %s has %v", a.Node, names(a), b.Node, names(b))}
	}
	for i, s := range a.Segments {
		t := b.Segments[i]
		if s.Name != t.Name || !bytes.Equal(s.Header, t.Header) {
			problems = append(problems, fmt.Sprintf("%s: %s (header %x), %s: %s (header %x)",
				a.Node, s.Name, s.Header, b.Node, t.Name, t.Header))
			continue
		}
		if len(s.Frames) != len(t.Frames) || !s.isPrefixOf(t) {
			problems = append(problems, fmt.Sprintf("%s differs between %s and %s", s.Name, a.Node, b.Node))
		}
		transactions += len(s.Frames)
	}
	return transactions, problems
}

func names(c Copy) []string {
	var all []string
	for _, s := range c.Segments {
		all = append(all, s.Name)
	}
	return all
}
