package change

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
)

// A List is a list of JournalNodes. Its order does not matter.
type List []peers.Peer

func (l List) has(node peers.Peer) bool { return slices.Contains(l, node) }

// distance returns the number of nodes that are in only one of the lists.
func (l List) distance(other List) int { return len(without(l, other)) + len(without(other, l)) }

func (l List) equals(other List) bool { return l.distance(other) == 0 }

func (l List) where(match func(peers.Peer) bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(node peers.Peer) bool { return !match(node) })
}

// A Change replaces one list of JournalNodes with another.
type Change struct {
	From, To List
	// Lost are the nodes whose hosts the operator has declared permanently lost.
	Lost List
	// All has the nodes of those three lists.
	All List
}

// New returns the change between two lists. A host name may omit its domain if the other list or the site files, given as
// configured, have the full name.
func New(from, to, lost, configured []peers.Peer) (Change, error) {
	c := Change{From: spellLike(from, slices.Concat(configured, to))}
	c.To = spellLike(to, slices.Concat(configured, c.From))
	c.Lost = spellLike(lost, slices.Concat(c.From, c.To, configured))
	c.All = slices.Concat(c.From, without(c.To, c.From), without(c.Lost, slices.Concat(c.From, c.To)))
	for _, list := range []List{c.From, c.To} {
		if len(list) == 0 {
			return c, errors.New("each list needs at least one node")
		}
		for i, node := range list {
			if list[:i].has(node) {
				return c, fmt.Errorf("%s is listed twice", node)
			}
		}
	}
	switch stillListed := c.Lost.where(c.To.has); {
	case len(stillListed) > 0:
		return c, fmt.Errorf("only a node that leaves can be declared lost, not %s: replace it in --to with a new host", names(stillListed))
	case len(c.All) == len(c.To) && c.From.equals(c.To):
		return c, errors.New("both lists have the same nodes")
	case len(c.From) == 1 && c.changesPort(c.From[0]):
		return c, errors.New("a single node cannot change its port, because one service runs both: add a node on another host first")
	}
	return c, nil
}

// passesThrough reports whether the change may lead through a list.
func (c Change) passesThrough(l List) bool {
	return len(l) > 0 && len(without(l, c.All)) == 0 && len(without(c.From.where(c.To.has), l)) == 0
}

// changesPort reports whether a node leaves and a new one comes on the same host. One service then runs the old node and the new one.
func (c Change) changesPort(node peers.Peer) bool {
	isSuccessor := func(other peers.Peer) bool { return strings.EqualFold(other.Host, node.Host) }
	sharesHost := len(c.From.where(isSuccessor)) > 1
	return !c.To.has(node) && !sharesHost && slices.ContainsFunc(without(c.To, c.From), isSuccessor)
}

// next returns the list that follows current. It first removes a node that must go first, and otherwise adds before it removes, so
// that the cluster keeps a node to spare.
func (c Change) next(current List, goesFirst func(peers.Peer) bool) List {
	leaving, missing := without(current, c.To), without(c.To, current)
	switch first := leaving.where(goesFirst); {
	case len(first) > 0 && len(current) > 1:
		return without(current, first[:1])
	case len(missing) > 0:
		return append(slices.Clone(current), missing[0])
	case len(leaving) > 0:
		return without(current, leaving[len(leaving)-1:])
	}
	return current
}

// uri spells a list in one way, whatever the order of l.
func (c Change) uri(l List, jid string) string {
	if l.equals(c.To) {
		return peers.URI(c.To, jid)
	}
	return peers.URI(append(c.All.where(l.has), without(l, c.All)...), jid)
}

// spellLike replaces each node with the first entry of known that has the same name, perhaps with a domain or in another case.
func spellLike(nodes, known []peers.Peer) []peers.Peer {
	nodes = slices.Clone(nodes)
	for i, node := range nodes {
		refersToNode := func(other peers.Peer) bool {
			return len(other.Host) >= len(node.Host) && admin.Node{Peer: other}.Is(node.String())
		}
		if found := slices.IndexFunc(known, refersToNode); found >= 0 {
			nodes[i] = known[found]
		}
	}
	return nodes
}

func without(nodes, others []peers.Peer) List {
	return slices.DeleteFunc(slices.Clone(nodes), func(n peers.Peer) bool { return slices.Contains(others, n) })
}

func names(nodes []peers.Peer) string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.String())
	}
	return english.WordSeries(addresses, "and")
}
