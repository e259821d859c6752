package admin

import (
	"context"
	"slices"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/fault"
)

// knownOut reports whether the node, or its machine, has shown that the writer cannot count on it. A node that is only silent for this
// command may still answer the NameNode.
func (n NodeStatus) knownOut() bool {
	return !n.Dependable && (n.Error == "" || n.refused || n.twoOpen || n.broken)
}

// knownToNeed reports whether a writer works now, and would lose its majority without the nodes that are going.
func (s Status) knownToNeed(going, others []NodeStatus) bool {
	staying := len(slices.DeleteFunc(slices.Clone(others), NodeStatus.knownOut))
	mayWork := len(s.those(func(n NodeStatus) bool { return n.mayBeUsed() || !n.knownOut() })) >= s.Majority
	return s.hasWriter() && mayWork && staying < s.Majority && slices.ContainsFunc(going, NodeStatus.mayBeUsed)
}

// LeftOut returns the nodes in among on which a writer cannot count, with the reasons. It asks no other node, and unlike Status it does
// not wait for the metrics of Java's nodes. So it may name one that has received edits for only a few seconds.
func (c *Cluster) LeftOut(ctx context.Context, j peers.Journal, among []peers.Peer) map[peers.Peer]fault.Fault {
	asks := func(peer peers.Peer) bool { return slices.Contains(among, peer) }
	first, err := c.lookAt(ctx, j, asks)
	seen := sight{first: first, now: first, at: time.Now()}
	if err != nil || len(seen.leftOut()) == 0 {
		return nil
	}
	seen.nameNodes = c.AskNameNodes(ctx, j)
	if Sleep(ctx, lookPause) == nil {
		if again, err := c.lookAt(ctx, j, asks); err == nil {
			seen.now = again
		}
	}
	return seen.leftOut()
}

func (v sight) leftOut() map[peers.Peer]fault.Fault {
	s := v.judge()
	if !s.hasWriter() || v.now.Count(func(n Node) bool { return n.Writing == WritingYes }) == 0 {
		return nil
	}
	out := map[peers.Peer]fault.Fault{}
	for _, n := range s.those(NodeStatus.knownOut) {
		if onlyByMetrics := n.Kind == Java && !n.Listed && n.Writing == WritingYes; !onlyByMetrics {
			out[n.Peer] = n.worst()
		}
	}
	return out
}
