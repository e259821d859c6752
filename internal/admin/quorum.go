package admin

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Quorum is the result of one poll: the state that each node of a journal reported at about the same time.
type Quorum struct {
	Journal peers.Journal
	Nodes   []Node // in the order of the configuration
}

// PollForReading polls all nodes of journal j. It sets Node.Error for a node with overlapping segments, so that no command reads
// edits from that node. It returns an error only if the list of nodes cannot be determined, a required Kerberos ticket
// is missing, or ctx is done.
func (c *Cluster) PollForReading(ctx context.Context, j peers.Journal) (Quorum, error) {
	q, err := c.pollAll(ctx, j)
	c.introduce(ctx, q)
	q.failOverlapping()
	return q, err
}

// PollAgain repeats the poll q, and sets Node.Error for nodes with overlapping segments. It queries only the nodes that
// have no error in q, to avoid waiting for the others a second time.
func (c *Cluster) PollAgain(ctx context.Context, q Quorum) (Quorum, error) {
	q.Nodes = slices.Clone(q.Nodes)
	errs := make([]error, len(q.Nodes))
	var wg sync.WaitGroup
	for i, n := range q.Nodes {
		if n.Error == "" {
			wg.Go(func() { q.Nodes[i], errs[i] = c.queryNode(ctx, n.Peer, q.Journal) })
		}
	}
	wg.Wait()
	c.introduce(ctx, q)
	q.ignoreRefusedStarts()
	q.failOverlapping()
	return q, cmp.Or(cmp.Or(errs...), context.Cause(ctx))
}

func (q Quorum) failOverlapping() {
	for i, n := range q.Nodes {
		if n.Overlap != nil {
			q.Nodes[i].Error = n.Overlap.String()
		}
	}
}

func (c *Cluster) pollAll(ctx context.Context, j peers.Journal) (Quorum, error) {
	return c.PollSome(ctx, j, func(peers.Peer) bool { return true })
}

// PollSome queries only the nodes for which include returns true, and reports the others as unresponsive.
func (c *Cluster) PollSome(ctx context.Context, j peers.Journal, include func(peers.Peer) bool) (Quorum, error) {
	all, err := c.peers.All(ctx, j)
	if err != nil {
		return Quorum{}, err
	}
	q := Quorum{Journal: j, Nodes: make([]Node, len(all))}
	var group errgroup.Group
	for i, peer := range all {
		if !include(peer) {
			q.Nodes[i] = Node{Peer: peer, Address: peer.String(), Writing: WritingUnknown, Error: "was not queried"}
			continue
		}
		group.Go(func() (err error) {
			q.Nodes[i], err = c.queryNode(ctx, peer, j)
			return err
		})
	}
	err = group.Wait()
	q.ignoreRefusedStarts()
	return q, cmp.Or(err, context.Cause(ctx))
}

// ignoreRefusedStarts clears Node.Segment for each empty in-progress segment whose writer is not known to have been
// accepted by a majority. The other nodes may have refused to start a segment at that txid, so the segment does not
// prove that earlier txids are committed.
func (q Quorum) ignoreRefusedStarts() {
	for i, n := range q.Nodes {
		if n.Last < n.Segment && q.Count(func(o Node) bool { return o.Writer == n.Writer }) < q.Majority() {
			q.Nodes[i].Segment = 0
		}
	}
}

// Poll queries all nodes of a journal, and detects nodes that are listed twice under different names. Unlike
// PollForReading, it treats unreadable epochs as an error, but not overlapping segments.
func (c *Cluster) Poll(ctx context.Context, j peers.Journal) (Quorum, error) {
	q, err := c.pollAll(ctx, j)
	var all []peers.Peer
	for i, n := range q.Nodes {
		all = append(all, n.Peer)
		q.Nodes[i] = n.withUnreadableEpochs()
	}
	for i, twin := range c.peers.FindDuplicates(ctx, all, func(i int) string { return q.Nodes[i].processID }) {
		q.Nodes[i].SameAs = twin.String()
	}
	return q, err
}

// Self returns the entries of q that refer to the local JournalNode, as identified by dfs.journalnode.rpc-address.
func (c *Cluster) Self(ctx context.Context, q Quorum) ([]Node, error) {
	others, err := c.peers.Of(ctx, q.Journal)
	own := peers.Peer{Host: c.Settings.RPC.Address.Host, Port: c.Settings.RPC.Address.Port}
	isOther := func(n Node) bool { return n.Peer != own && slices.Contains(others.Peers, n.Peer) }
	return slices.DeleteFunc(slices.Clone(q.Nodes), isOther), err
}

// Majority returns the number of nodes that a NameNode needs in order to write.
func (q Quorum) Majority() int { return quorum.Majority(len(q.Nodes)) }

// QuorumNodes converts the states of all nodes to the form used by package quorum.
func (q Quorum) QuorumNodes() []quorum.Node {
	answers := make([]quorum.Node, len(q.Nodes))
	for i, n := range q.Nodes {
		answers[i] = n.QuorumNode()
	}
	return answers
}

// Count returns the number of nodes that satisfy the predicate.
func (q Quorum) Count(match func(Node) bool) int {
	count := 0
	for _, n := range q.Nodes {
		if match(n) {
			count++
		}
	}
	return count
}

// Segments returns the finalized segments of all nodes, sorted and without duplicates. The ranges overlap if the nodes
// disagree about segment boundaries.
func (q Quorum) Segments() []storage.Range {
	var all []storage.Range
	for _, n := range q.Nodes {
		all = append(all, n.Segments...)
	}
	slices.SortFunc(all, storage.CompareRanges)
	return slices.Compact(all)
}

// Committed returns the highest txid that is known to be committed.
func (q Quorum) Committed() storage.TxID { return quorum.Committed(q.QuorumNodes()) }

// First returns the txid at which the log starts, or 0 if no node has a finalized segment. It is the median of the nodes' first txids.
// The minimum would be wrong, because a node that was down during a purge keeps old segments that the other nodes do not need.
//
// A node may also start late because it lacks segments. So only a node that reports a purge wins a tie, or counts if it has no
// finalized segment.
func (q Quorum) First() storage.TxID {
	var firsts, afterPurge []storage.TxID
	for _, n := range q.Nodes {
		first := n.Segment
		if len(n.Segments) > 0 {
			first = n.Segments[0].First
		}
		hasPurged := first > 0 && n.Health != nil && !n.Health.LastPurge.IsZero()
		if hasPurged {
			afterPurge = append(afterPurge, first)
		}
		if hasPurged || len(n.Segments) > 0 {
			firsts = append(firsts, first)
		}
	}
	if q.Count(func(n Node) bool { return len(n.Segments) > 0 }) == 0 {
		return 0
	}
	slices.Sort(firsts)
	if upper := firsts[len(firsts)/2]; slices.Contains(afterPurge, upper) {
		return upper
	}
	return firsts[(len(firsts)-1)/2]
}

// Gaps returns the txid ranges that node n lacks before its newest segment. Transactions missing after that point count
// as lag, not as gaps.
func (q Quorum) Gaps(n Node) []storage.Range {
	first := q.First()
	if !n.Listed || first == 0 {
		return nil
	}
	newest := n.Segment
	if len(n.Segments) > 0 {
		newest = max(newest, n.Segments[len(n.Segments)-1].First)
	}
	return storage.Range{First: first, Last: newest - 1}.Without(n.Segments)
}
