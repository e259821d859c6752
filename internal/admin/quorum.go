package admin

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// Quorum is what the nodes of a journal have said at about the same time.
type Quorum struct {
	Journal peers.Journal
	Nodes   []Node // in the order of the configuration
}

// Look asks all nodes of a journal. The error is why they are not known, that a ticket is needed, or the cause of ctx. A node
// with an Overlap has an Error, so that no command takes edits from it.
func (c *Cluster) Look(ctx context.Context, j peers.Journal) (Quorum, error) {
	q, err := c.look(ctx, j)
	q.failOverlapping()
	return q, err
}

// LookAgain is Look for the nodes that have answered. The others are not waited for a second time.
func (c *Cluster) LookAgain(ctx context.Context, q Quorum) (Quorum, error) {
	q.Nodes = slices.Clone(q.Nodes)
	errs := make([]error, len(q.Nodes))
	var asking sync.WaitGroup
	for i, n := range q.Nodes {
		if n.Error == "" {
			asking.Go(func() { q.Nodes[i], errs[i] = c.ask(ctx, n.Peer, q.Journal) })
		}
	}
	asking.Wait()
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

func (c *Cluster) look(ctx context.Context, j peers.Journal) (Quorum, error) {
	return c.PollSome(ctx, j, func(peers.Peer) bool { return true })
}

// PollSome queries only the nodes for which asks returns true, and reports the others as unresponsive.
func (c *Cluster) PollSome(ctx context.Context, j peers.Journal, asks func(peers.Peer) bool) (Quorum, error) {
	all, err := c.peers.All(ctx, j)
	if err != nil {
		return Quorum{}, err
	}
	q := Quorum{Journal: j, Nodes: make([]Node, len(all))}
	var asking errgroup.Group
	for i, peer := range all {
		if !asks(peer) {
			q.Nodes[i] = Node{Peer: peer, Address: peer.String(), Writing: WritingUnknown, Error: "was not asked"}
			continue
		}
		asking.Go(func() (err error) {
			q.Nodes[i], err = c.ask(ctx, peer, j)
			return err
		})
	}
	err = asking.Wait()
	q.ignoreRefusedStarts()
	return q, cmp.Or(err, context.Cause(ctx))
}

// ignoreRefusedStarts forgets each empty segment whose writer only a minority is known to have accepted. The other nodes may have refused it
// for its txid, so it does not show that the txids before it are committed.
func (q Quorum) ignoreRefusedStarts() {
	for i, n := range q.Nodes {
		if n.Last < n.Segment && q.Count(func(o Node) bool { return o.Writer == n.Writer }) < q.Majority() {
			q.Nodes[i].Segment = 0
		}
	}
}

// Poll queries all nodes of a journal, and detects nodes that are listed twice under different names. Unlike Look, it does not treat an
// Overlap as an error.
func (c *Cluster) Poll(ctx context.Context, j peers.Journal) (Quorum, error) {
	q, err := c.look(ctx, j)
	var all []peers.Peer
	for _, n := range q.Nodes {
		all = append(all, n.Peer)
	}
	for i, twin := range c.peers.Twins(ctx, all, func(i int) string { return q.Nodes[i].process }) {
		q.Nodes[i].SameAs = twin.String()
	}
	return q, err
}

// Self returns the nodes of a quorum that are at this machine's dfs.journalnode.rpc-address.
func (c *Cluster) Self(ctx context.Context, q Quorum) ([]Node, error) {
	others, err := c.peers.Of(ctx, q.Journal)
	own := peers.Peer{Host: c.Settings.RPC.Address.Host, Port: c.Settings.RPC.Address.Port}
	return slices.DeleteFunc(slices.Clone(q.Nodes), func(n Node) bool { return n.Peer != own && slices.Contains(others.Peers, n.Peer) }), err
}

// Majority is how many nodes a writer needs.
func (q Quorum) Majority() int { return quorum.Majority(len(q.Nodes)) }

// Answers are the nodes as the rules of package quorum take them.
func (q Quorum) Answers() []quorum.Node {
	answers := make([]quorum.Node, len(q.Nodes))
	for i, n := range q.Nodes {
		answers[i] = n.Answer()
	}
	return answers
}

// Count is the number of nodes for which is returns true.
func (q Quorum) Count(is func(Node) bool) int {
	count := 0
	for _, n := range q.Nodes {
		if is(n) {
			count++
		}
	}
	return count
}

// Segments are the finalized segments of all nodes, ascending, each once. They overlap if the nodes contradict each other.
func (q Quorum) Segments() []storage.Range {
	var all []storage.Range
	for _, n := range q.Nodes {
		all = append(all, n.Segments...)
	}
	slices.SortFunc(all, storage.CompareRanges)
	return slices.Compact(all)
}

// Committed is the last transaction that is known to be committed.
func (q Quorum) Committed() storage.TxID { return quorum.Committed(q.Answers()) }

// First is where the log begins on at least half of the nodes that have finalized segments; 0 if none has. A node that was down
// during a purge has older ones, which the others do not lack.
func (q Quorum) First() storage.TxID {
	var firsts []storage.TxID
	for _, n := range q.Nodes {
		if len(n.Segments) > 0 {
			firsts = append(firsts, n.Segments[0].First)
		}
	}
	if len(firsts) == 0 {
		return 0
	}
	slices.Sort(firsts)
	return firsts[(len(firsts)-1)/2]
}

// Gaps are the transactions that a node lacks before its newest segment. What it lacks after that is lag.
func (q Quorum) Gaps(n Node) []storage.Range {
	first, newest := q.First(), n.Segment
	if !n.Listed || first == 0 {
		return nil
	}
	if len(n.Segments) > 0 {
		newest = max(newest, n.Segments[len(n.Segments)-1].First)
	}
	return storage.Range{First: first, Last: newest - 1}.Without(n.Segments)
}
