package change

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
)

// A Change replaces one list of JournalNodes with another.
type Change struct {
	From, To []peers.Peer
	// Staying, Added and Leaving are the nodes in both lists, only in To, and only in From.
	Staying, Added, Leaving []peers.Peer
	// Lost are the leaving nodes that the operator has declared permanently lost.
	Lost []peers.Peer
}

// New returns the change between two lists, or an error that says how to split a change that is not covered. A host name may omit
// its domain if the other list or the site files, given as configured, have the full name.
func New(from, to, lost, configured []peers.Peer) (Change, error) {
	c := Change{From: spellLike(from, slices.Concat(configured, to))}
	c.To = spellLike(to, slices.Concat(configured, c.From))
	c.Lost = spellLike(lost, c.From)
	c.Added = without(c.To, c.From)
	c.Leaving = without(c.From, c.To)
	c.Staying = without(c.To, c.Added)
	for _, list := range [][]peers.Peer{c.From, c.To} {
		if len(list) == 0 {
			return c, errors.New("each list needs at least one node")
		}
		for i, node := range list {
			if slices.Contains(list[:i], node) {
				return c, fmt.Errorf("%s is listed twice", node)
			}
		}
	}
	if others := without(c.Lost, c.Leaving); len(others) > 0 {
		return c, fmt.Errorf("only a node that leaves can be declared lost, not %s: move a lost node first, or replace its host", names(others))
	}
	return c, c.checkCovered()
}

func (c Change) checkCovered() error {
	sizes := [2]int{len(c.From), len(c.To)}
	isMixed := len(c.Added) > 0 && len(c.Leaving) > 0
	switch {
	case len(c.Added) == 0 && len(c.Leaving) == 0:
		return errors.New("both lists have the same nodes")
	case isMixed && sizes[0] != sizes[1]:
		return errors.New("adding and removing nodes at once is not supported: " +
			"move one node at a time while the list has at least three, and change the number of nodes separately")
	case isMixed && sizes[0] < 3:
		return errors.New("moving a node of fewer than three is not supported: add nodes until there are three, " +
			"then move or remove the old ones")
	case len(c.Leaving) > 1 && isMixed:
		return fmt.Errorf("moving %d nodes at once is not supported: move %s to %s first, and finish that change before the next",
			len(c.Leaving), c.Leaving[0], c.Added[0])
	case isMixed:
		return nil
	}
	const unsupported = "going from %d to %d nodes is not supported: "
	switch sizes {
	case [2]int{1, 3}, [2]int{2, 3}, [2]int{3, 5}, [2]int{5, 3}, [2]int{3, 1}:
		return nil
	case [2]int{1, 5}, [2]int{2, 5}, [2]int{5, 1}, [2]int{2, 1}:
		return fmt.Errorf(unsupported+"go to three nodes first, and finish that change before the next", sizes[0], sizes[1])
	}
	return fmt.Errorf(unsupported+"the supported changes are from one or two nodes to three, from three to five, from five to three, "+
		"from three to one, and moving one node", sizes[0], sizes[1])
}

// nodesToStop returns how many leaving nodes must be stopped before a NameNode may have the new list. From three nodes to one, the
// active NameNode needs the second leaving node until the failover.
func (c Change) nodesToStop() int {
	return min(len(c.Leaving), len(c.From)-quorum.Majority(len(c.From)))
}

// movesOnItsHost reports whether the change only gives a node another port. One service then runs the old node and the new one.
func (c Change) movesOnItsHost() bool {
	return len(c.Leaving) == 1 && len(c.Added) == 1 && strings.EqualFold(c.Leaving[0].Host, c.Added[0].Host)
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

func without(nodes, others []peers.Peer) []peers.Peer {
	return slices.DeleteFunc(slices.Clone(nodes), func(n peers.Peer) bool { return slices.Contains(others, n) })
}

func names(nodes []peers.Peer) string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.String())
	}
	return english.WordSeries(addresses, "and")
}
