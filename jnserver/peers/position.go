package peers

import (
	"math/rand/v2"
	"slices"
)

// Position returns this node's position in the journal's list of nodes as a fraction of the list's length: 0, 1/3 or 2/3
// for three nodes. It never blocks, since it uses the position recorded by the last poll. If the position is unknown,
// each call returns a new random number in [0, 1).
func (p *Peers) Position(jid string) float64 {
	if place, ok := p.positions.Load(jid); ok {
		return place.(float64)
	}
	return rand.Float64()
}

// recordPosition records this node's position if it appears exactly once in nodes, and forgets the position otherwise.
func (p *Peers) recordPosition(jid string, nodes []node) {
	isSelf := func(n node) bool { return n.self }
	if i := slices.IndexFunc(nodes, isSelf); i >= 0 && !slices.ContainsFunc(nodes[i+1:], isSelf) {
		p.positions.Store(jid, float64(i)/float64(len(nodes)))
	} else {
		p.positions.Delete(jid)
	}
}
