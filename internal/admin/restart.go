package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/peers"
	"gojn/internal/quorum"
)

// Restart is whether a node may be restarted, as far as one journal is concerned.
type Restart struct {
	Journal string `json:"jid"`
	Safe    bool   `json:"safe"`
	Reason  string `json:"reason"`
}

// SafeToRestart decides for each journal that the node has. node is host:port, or a host for all nodes on it; "" stands for any
// one node, and then all must be in the quorum. It is an error if no journal has the node.
func SafeToRestart(journals []Status, node string) ([]Restart, error) {
	return safeWithout(journals, node, func(n NodeStatus) bool { return n.Is(node) })
}

// SafeToRestartSelf is SafeToRestart for this machine's node, which a hook is about to stop.
func (c *Cluster) SafeToRestartSelf(ctx context.Context, journals []Status) ([]Restart, error) {
	var nodes []Node
	for _, s := range journals {
		q := Quorum{Journal: c.Journals[slices.IndexFunc(c.Journals, func(j peers.Journal) bool { return j.ID == s.Journal })]}
		for _, n := range s.Nodes {
			q.Nodes = append(q.Nodes, n.Node)
		}
		self, err := c.Self(ctx, q)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, self...)
	}
	list, err := safeWithout(journals, fmt.Sprintf("this node, %s,", c.Settings.RPC.Address), func(n NodeStatus) bool {
		return slices.ContainsFunc(nodes, func(self Node) bool { return self.Peer == n.Peer })
	})
	if removed(journals) {
		for i := range list {
			list[i].Safe, list[i].Reason = true, "no node's name exists any more"
		}
	}
	return list, err
}

// removed reports whether the name server denies the names of all nodes, as when their Services in Kubernetes are deleted with
// the pods. There is no quorum left to wait for.
func removed(journals []Status) bool {
	return !slices.ContainsFunc(journals, func(s Status) bool {
		return slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return !n.noSuchHost })
	})
}

func safeWithout(journals []Status, node string, goesDown func(NodeStatus) bool) ([]Restart, error) {
	var list []Restart
	var names []string
	for _, s := range journals {
		others := slices.DeleteFunc(slices.Clone(s.Nodes), goesDown)
		if node == "" || len(others) < len(s.Nodes) {
			list = append(list, s.restart(others))
		}
		for _, n := range s.Nodes {
			names = append(names, n.Address)
		}
	}
	if len(list) == 0 {
		slices.Sort(names)
		return nil, fmt.Errorf("%s is not one of the nodes: %s", node, strings.Join(slices.Compact(names), ", "))
	}
	slices.SortStableFunc(list, func(a, b Restart) int { return falseFirst(a.Safe, b.Safe) })
	return list, nil
}

// Is reports whether name is the node's host:port or its host, as the configuration has them.
func (n Node) Is(name string) bool {
	return strings.EqualFold(name, n.Address) || strings.EqualFold(name, n.Peer.Host)
}

// restart decides by the nodes that stay up; by all if it is not known which one goes down.
func (s Status) restart(others []NodeStatus) Restart {
	var out []string
	var staying []bool
	for _, n := range others {
		if staying = append(staying, n.InQuorum); !n.InQuorum {
			out = append(out, n.Address+": "+n.Problems[0])
		}
	}
	r := Restart{Journal: s.Journal, Safe: quorum.MayStop(len(s.Nodes), staying, s.Idle)}
	switch {
	case s.Idle && s.InQuorum() == 0: // as one that is not formatted yet: a hook would wait for it in vain
		r.Safe, r.Reason = true, "there is no writer, and no node could serve one"
	case len(out) > 0 && !r.Safe:
		r.Reason = strings.Join(out, "; ")
	case s.Idle:
		r.Reason = "there is no writer"
	default:
		r.Reason = fmt.Sprintf("the writer keeps %d of %d nodes, and needs %d", min(len(others), len(s.Nodes)-1)-len(out), len(s.Nodes), s.Majority)
	}
	return r
}
