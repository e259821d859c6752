package admin

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// Restart is whether a node may be restarted, as far as one journal is concerned.
type Restart struct {
	Journal string `json:"jid"`
	Safe    bool   `json:"safe"`
	Reason  string `json:"reason"`
	// Needed: the answer is no because an active NameNode is known to need the nodes, and not because something is unknown.
	Needed bool `json:"needed,omitempty"`
	// Nodes are the nodes that would be stopped. If there are none, the question is about any one node.
	Nodes []string `json:"nodes,omitempty"`
	// Faults are, by their addresses, why the writer cannot count on nodes that would stay.
	Faults map[string]fault.Fault `json:"faults,omitempty"`
}

// SafeToRestart decides for each journal that the node has. node is host:port, or a host for all nodes on it; "" stands for any
// one node, and then all must be in the quorum. It is an error if no journal has the node.
func SafeToRestart(journals []Status, node string) ([]Restart, error) {
	exact := slices.ContainsFunc(journals, func(s Status) bool { return len(s.those(func(n NodeStatus) bool { return n.isExactly(node) })) > 0 })
	return safeWithout(journals, node, func(n NodeStatus) bool { return n.isExactly(node) || !exact && n.Is(node) })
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
			list[i].Safe, list[i].Reason = true, "none of the nodes' host names exists any more"
		}
	}
	return list, err
}

// DecideRestart looks at the journals and applies decide, which is one of the two functions above. A yes also needs the search for unnamed
// journals to have heard each node that stays and counts, as any of them may be the only one that knows of another writer.
func (c *Cluster) DecideRestart(ctx context.Context, decide func([]Status) ([]Restart, error)) ([]Status, []Restart, error) {
	for again := false; ; again = true {
		journals, err := c.Status(ctx)
		if err != nil {
			return nil, nil, err
		}
		list, err := decide(journals)
		if err != nil || !list[0].Safe {
			return journals, list, err
		}
		unheard := c.unheardAmong(journals)
		if len(unheard) > 0 && !again {
			c.findJournals(ctx, c.options.Timeout, c.options.Timeout)
			continue
		}
		unheard = slices.DeleteFunc(unheard, func(node string) bool {
			return slices.ContainsFunc(list, func(r Restart) bool { return slices.Contains(r.Nodes, node) })
		})
		if len(unheard) > 0 {
			list[0].Safe, list[0].Reason = false, "the journals of "+strings.Join(unheard, ", ")+" could not be listed, and one that the site "+
				"files do not name may lose its quorum; raise --timeout, or name all journals with --journal"
		}
		return journals, list, nil
	}
}

// unheardAmong returns the nodes that answer, but have not told the last search which journals they have.
func (c *Cluster) unheardAmong(journals []Status) (nodes []string) {
	for _, s := range journals {
		nodes = append(nodes, addresses(s.those(func(n NodeStatus) bool { return c.unheard[n.Peer] && n.Error == "" && n.Formatted }))...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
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
		if going := s.those(goesDown); node == "" || len(going) > 0 {
			list = append(list, s.restart(going, slices.DeleteFunc(slices.Clone(s.Nodes), goesDown)))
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

// Is reports whether name is the node's host:port or its host. One of the two may lack the domain, as jn1 for jn1.example.com.
func (n Node) Is(name string) bool {
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		host, port = name, strconv.Itoa(n.Peer.Port)
	}
	within := func(short, long string) bool {
		return net.ParseIP(long) == nil && strings.HasPrefix(strings.ToLower(long)+".", strings.ToLower(strings.TrimSuffix(short, "."))+".")
	}
	return n.isExactly(name) || host != "" && port == strconv.Itoa(n.Peer.Port) && (within(host, n.Peer.Host) || within(n.Peer.Host, host))
}

func (n Node) isExactly(name string) bool {
	return strings.EqualFold(name, n.Address) || strings.EqualFold(name, n.Peer.Host)
}

// restart decides by the nodes that stay up; by all if it is not known which one is going.
func (s Status) restart(going, others []NodeStatus) Restart {
	var out []string
	var staying []bool
	faults := map[string]fault.Fault{}
	for _, n := range others {
		if staying = append(staying, n.Dependable); !n.Dependable {
			out, faults[n.Address] = append(out, n.Address+": "+n.Problems[0]), n.worst()
		}
	}
	idle := !s.hasWriter()
	r := Restart{Journal: s.Journal, Safe: quorum.MayStop(len(s.Nodes), staying, idle), Nodes: addresses(going), Faults: faults}
	left := min(len(others)-len(out), max(s.Dependable()-oneIf(len(going) == 0), 0))
	keeps := fmt.Sprintf("%d of %d nodes, and needs %d", left, len(s.Nodes), s.Majority)
	switch only, cost := s.onlyOn(going, others), s.costsOwnMajority(going, others); {
	case s.Idle && len(s.those(func(n NodeStatus) bool { return n.InQuorum && n.Formatted })) == 0: // a hook would wait in vain
		r.Safe, r.Reason = true, "no NameNode is writing, and no node is ready for a NameNode"
	case r.Safe && len(only) > 0:
		r.Safe, r.Reason = false, "a NameNode could not start or become active unless it has already read txids "+ListRanges(only)+": no other node has them"
	case r.Safe && cost != "":
		r.Safe, r.Needed, r.Reason = false, len(going) > 0 && !idle, cost
	case r.Safe && idle:
		r.Reason = "no NameNode is writing"
	case r.Safe:
		r.Reason = "the active NameNode keeps " + keeps
	case left >= s.Majority:
		r.Reason = "no node was specified, so all nodes must be in the quorum"
	case idle:
		r.Reason = "no NameNode could become active: it could use only " + keeps
	default:
		r.Reason = "the active NameNode would abort at its next edit or roll: it could use only " + keeps
	}
	r.Needed = r.Needed || !r.Safe && s.knownToNeed(going, others)
	if !r.Safe && len(out) > 0 {
		r.Reason += "; " + strings.Join(out, "; ")
	}
	return r
}

// onlyOn are the edits that a node which is going has, and all the others are known to lack.
func (s Status) onlyOn(going, others []NodeStatus) []storage.Range {
	answering := slices.DeleteFunc(slices.Clone(others), func(n NodeStatus) bool { return n.Error != "" })
	if len(answering) == 0 {
		return nil
	}
	var only []storage.Range
	for _, n := range going {
		for _, segment := range n.Segments {
			if !slices.ContainsFunc(answering, func(o NodeStatus) bool { return len(segment.Without(o.Gaps)) > 0 }) {
				only = append(only, segment)
			}
		}
	}
	return only
}
