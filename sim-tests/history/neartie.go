package history

import "slices"

// tie is a near tie that is being made.
type tie struct {
	*generator
	// order has the nodes, first those that the call has reached.
	order   []int
	reached int
	// old was active before; tied has made the call, and waits for it if it pauses.
	old, tied int
	pauses    bool
}

// nearTie adds a call that reaches a bare majority or just fails to, harm to nodes that it has reached, and a NameNode that takes
// over without some of them.
func (g *generator) nearTie() {
	if g.chance(70) {
		g.startAll()
	}
	t := &tie{generator: g, order: g.Perm(g.nodes), old: g.active, pauses: g.chance(g.pauses)}
	standby := (t.old + 1 + g.IntN(NameNodes-1)) % NameNodes
	if g.chance(25) {
		g.add(g.nameNodeStep(Tail, standby))
	}
	if t.call(); g.chance(25) {
		g.act(oneOf(g, Write, Roll, Tail), g.active)
	}
	if !t.pauses || g.chance(40) {
		t.harm(oneOf(g, 0, 1, 1, 1, 2))
	}
	if g.chance(80) {
		g.startAll()
	}
	if g.chance(20) {
		t.oldWriterGoesOn()
		t.harm(g.IntN(2))
	}
	successor := (t.tied + 1 + g.IntN(NameNodes-1)) % NameNodes
	for g.chance(g.ties) {
		t.brokenTakeover(successor)
		t.harm(oneOf(g, 0, 0, 1))
	}
	takeover := g.without(Activate, successor, t.order)
	if slices.Contains(g.hung[:], true) && g.chance(70) { // that node is left out by itself
		takeover.Mishaps = nil
	}
	if g.add(takeover); g.chance(50) {
		if g.chance(50) {
			g.add(g.nameNodeStep(Write, successor))
		}
		g.act(Tail, oneOf(g, standby, standby, (successor+1+g.IntN(NameNodes-1))%NameNodes))
	}
	if t.pauses || g.chance(40) {
		t.harm(oneOf(g, 0, 1, 1, 1))
		t.oldWriterGoesOn()
	}
}

// call adds the step with the call.
func (t *tie) call() {
	g, majority := t.generator, Majority(t.nodes)
	kind := oneOf(g, Write, Write, Write, Write, Roll, Roll, Shutdown, Activate)
	call := oneOf(g, callsOf[kind]...)
	t.tied, t.reached = t.old, oneOf(g, majority, majority, majority, majority-1, majority-1, majority-1, 0)
	if t.pauses && g.chance(50) { // between two segments, as for minutes in saveNamespace
		kind, call, t.reached = Roll, StartSegment, 0
	}
	if kind == Activate {
		t.tied = g.IntN(NameNodes)
	}
	s := g.nameNodeStep(kind, t.tied)
	for _, node := range t.order[t.reached:] {
		m := g.mishap(node, call)
		if m.Onward = g.chance(80); t.pauses {
			m.Fate, m.Onward = Held, g.chance(20)
		}
		s.Mishaps = append(s.Mishaps, m)
	}
	if kind == Roll && g.chance(40) { // the segment has ended with a bare majority
		s.Mishaps = append(s.Mishaps, Mishap{Node: t.order[t.nodes-1], Call: Journal, Fate: Lost})
	}
	g.add(s)
}

func (t *tie) harm(times int) {
	for g := t.generator; times > 0 && len(g.harms) > 0; times-- {
		g.fault(oneOf(g, g.harms...), t.order[g.IntN(max(t.reached, oneOf(g, 1, Majority(g.nodes), g.nodes)))])
	}
}

func (t *tie) oldWriterGoesOn() {
	g := t.generator
	if g.held[t.tied] {
		g.resume(t.tied)
	}
	g.add(g.without(oneOf(g, Write, Roll), oneOf(g, t.old, t.tied), t.order))
}

// brokenTakeover adds an activation of which a late call just fails to reach a majority. That is the tie from then on.
func (t *tie) brokenTakeover(nameNode int) {
	g := t.generator
	s, call := g.without(Activate, nameNode, t.order), oneOf(g, AcceptRecovery, Finalize, Finalize, StartSegment, Begin)
	t.order, t.reached = g.Perm(g.nodes), oneOf(g, 0, 1, 1, 1)*(Majority(g.nodes)-1)
	for _, node := range t.order[t.reached:] {
		s.Mishaps = append(s.Mishaps, Mishap{Node: node, Call: call, Fate: Lost, Onward: true})
	}
	g.add(s)
}

// without is a step that does not reach a minority, mostly of the first of the nodes.
func (g *generator) without(kind Kind, nameNode int, nodes []int) Step {
	s, majority := g.nameNodeStep(kind, nameNode), Majority(g.nodes)
	left := slices.Clone(nodes[:oneOf(g, majority, majority, g.nodes)])
	g.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
	for _, node := range left[:oneOf(g, g.nodes-majority, g.nodes-majority, g.nodes-majority, 0)] {
		s.Mishaps = append(s.Mishaps, Mishap{Node: node, Call: First, Fate: Lost, Onward: true})
	}
	return s
}

// blackout adds a batch of several sectors, and a power cut between its write and its sync on most nodes or all.
func (g *generator) blackout() {
	s := g.nameNodeStep(Write, g.active)
	s.N, s.Pick = 2+g.IntN(8), uint64(100+g.IntN(500))
	for _, node := range g.Perm(g.nodes)[:oneOf(g, g.nodes, g.nodes, g.nodes, Majority(g.nodes))] {
		// The changes of a batch are the committed txid, the write and the sync.
		s.Mishaps = append(s.Mishaps, Mishap{Node: node, Call: Journal, Fate: PowerOff, Op: oneOf(g, 1, 2, 3, 3, 3, 3, 3, 3)})
	}
	g.add(s)
	g.startAll()
	g.add(g.without(Activate, g.IntN(NameNodes), g.Perm(g.nodes)))
}

// droppedBatch adds a standby that has read all, a batch that a minority gets, a takeover that drops it, and that standby beside the node
// with the batch.
func (g *generator) droppedBatch() {
	g.startAll()
	old := g.active
	order, standby, successor := g.Perm(g.nodes), (old+1)%NameNodes, (old+2)%NameNodes
	g.add(g.nameNodeStep(Activate, old))
	g.add(g.nameNodeStep(Write, old))
	g.add(g.nameNodeStep(Tail, standby))
	g.add(g.reaching(Write, old, Journal, order[:Majority(g.nodes)-1]))
	fault, end := Step{Kind: Kill, Node: order[0]}, Step{Kind: Start, Node: order[0]}
	if g.chance(35) {
		fault.Kind, end.Kind = HangDisk, FixDisk
	}
	g.add(fault)
	g.add(g.nameNodeStep(Activate, successor))
	g.add(end)
	for range 1 + g.IntN(2) {
		g.add(g.nameNodeStep(Write, successor))
		g.add(g.nameNodeStep(Tail, standby))
	}
}
