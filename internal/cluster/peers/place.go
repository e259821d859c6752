package peers

import (
	"math/rand/v2"
	"slices"
)

// Place returns where this node stands in the list of a journal's nodes, as a part of its length: 0, 1/3 or 2/3 of three. It resolves no
// name and never waits: the answer is that of the last question to the others. Without one it is a new random number below 1 each time.
func (p *Peers) Place(jid string) float64 {
	if place, ok := p.places.Load(jid); ok {
		return place.(float64)
	}
	return rand.Float64()
}

// notePlace keeps the place, if just one of the nodes is this one.
func (p *Peers) notePlace(jid string, nodes []node) {
	isSelf := func(n node) bool { return n.self }
	if i := slices.IndexFunc(nodes, isSelf); i >= 0 && !slices.ContainsFunc(nodes[i+1:], isSelf) {
		p.places.Store(jid, float64(i)/float64(len(nodes)))
	} else {
		p.places.Delete(jid)
	}
}
