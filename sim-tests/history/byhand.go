package history

import "time"

// byHand adds what an operator does to a node or a cluster, with the work around it.
func (g *generator) byHand(s Step) {
	switch s.Kind {
	case Remove:
		g.startAll()
		if g.add(s); g.nodes == MaxNodes {
			g.nodes -= 2
			g.act(Activate, g.IntN(NameNodes))
		}
		return
	case Revert:
		g.lasting(Step{Kind: Snapshot, Node: s.Node}, s)
		return
	case CopyIn:
		s.N, s.For = oneOf(g, 0, 1, 1), oneOf(g, 0, 300*time.Millisecond, 1500*time.Millisecond)
	case Mislist:
		s.N = g.IntN(3)
	case Clone:
		s.N = 1 + g.IntN(3)
		g.add(s)
		for node := range g.IntN(g.nodes + 1) {
			g.add(Step{Kind: oneOf(g, Stop, Kill), Node: node})
			g.start(node)
		}
		g.add(Step{Kind: Sleep, For: oneOf(g, 0, 4*time.Second, 12*time.Second)})
		g.act(Activate, g.IntN(NameNodes))
		return
	case Repair:
		s.N = oneOf(g, 0, 1+g.IntN(12), 1+g.IntN(60))
	}
	g.down[s.Node] = false
	g.add(s)
}
