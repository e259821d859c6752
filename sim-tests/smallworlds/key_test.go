package smallworlds

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// key is what tells situations apart.
type key struct {
	reply *reply
	nodes [3]nodeKey
	facts
	open question
	kind kind
	from uint8
}

type nodeKey struct {
	state uint32
	links
	role uint8 // in the call that waits
}

// isNew adds a situation to a set, and reports whether it was missing. up has a bit for each node that is marked. The set has hashes
// of 64 bits, so among 100 million situations two are taken for one in one run of 3,000.
//
// Nodes that have changed places make no new situation. Nor do the calls that a node will refuse for their epoch, unless it may be
// wiped; they are still sent to it in the situation that stands for all.
func (x *search) isNew(set map[uint64]struct{}, s *situation, up uint8) bool {
	k := key{reply: s.reply, facts: s.facts, open: s.open, kind: s.waiting.kind, from: s.waiting.from}
	heard, copies := uint8(0), uint8(0) // a bit for each NameNode that some node may still obey, or download for
	for i, node := range s.nodes {
		n := &k.nodes[i]
		n.state, n.links, n.role = node.id, s.links[i], up>>i&1
		for from, epoch := range epochs {
			if uint8(node.promised) > epoch && s.left.wipes == 0 {
				n.arrived[from] = done
			} else if heard |= 1 << from; n.arrived[from] < accept {
				copies |= 1 << from
			}
		}
		if node.promised <= formerEpoch || s.left.wipes > 0 {
			heard |= 1 << former
		}
	}
	if d := s.waiting; d.kind != 0 {
		heard, copies = heard|1<<d.from, copies|1<<d.from
		if k.nodes[d.at].role = 1; d.ordered {
			k.nodes[d.peers[0]].role = 2
		}
	}
	for i := range k.nodes {
		n := &k.nodes[i]
		if n.counted, n.source = n.counted&heard, n.source&copies; heard&(1<<former) == 0 {
			n.had, n.torn, k.longest, k.known = 0, false, 0, 0
		}
	}
	for from := range k.nameNodes {
		if heard&(1<<from) == 0 {
			k.nameNodes[from] = nameNode{}
		}
	}
	slices.SortFunc(k.nodes[:], func(a, b nodeKey) int {
		if a.state != b.state {
			return cmp.Compare(a.state, b.state)
		}
		return cmp.Compare(a.rest(), b.rest())
	})
	size := len(set)
	set[maphash.Comparable(x.seed, k)] = struct{}{}
	return len(set) > size
}

// rest orders nodes that are in the same state.
func (n *nodeKey) rest() (order uint64) {
	for _, b := range []uint8{uint8(n.arrived[0]), uint8(n.arrived[1]), n.counted, n.source, uint8(n.had), n.role} {
		order = order<<8 | uint64(b)
	}
	return order
}
