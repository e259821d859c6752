package history

import (
	"slices"
	"time"
)

// reads now and then adds a reader's steps if the seed has any, and reports whether it did. As one fault among the others they would
// be too rare.
func (g *generator) reads() bool {
	kinds := slices.DeleteFunc(slices.Clone(g.faults), func(k Kind) bool { return k != Backup && k != Follow })
	if len(kinds) == 0 || g.chance(55) {
		return false
	}
	g.readerTie(oneOf(g, kinds...))
	return true
}

// readerTie adds a Backup or Follow and what may mislead it. The reader is slow from before that until after it, or begins within
// it, or after it.
func (g *generator) readerTie(kind Kind) {
	if g.startAll(); kind == Backup && g.chance(70) { // the first one needs a finalized segment
		g.add(g.nameNodeStep(Roll, g.active))
	}
	if g.add(g.nameNodeStep(Write, g.active)); g.chance(40) { // it has a part of the open segment already
		g.add(Step{Kind: kind, Pick: g.Uint64()})
		g.add(g.nameNodeStep(Write, g.active))
	}
	from, then := len(g.steps), []Step(nil)
	oneOf(g, g.nearTie, g.nearTie, g.spreadBatch, g.spreadBatch, g.startTwice, g.anyFault, g.replaceLog, func() { then = g.unsyncedBatch() })()
	s, steps := Step{Kind: kind, Pick: g.Uint64()}, len(g.steps)-from
	switch g.IntN(4) {
	case 0, 1:
		s.N = steps
	case 2:
		from, s.N = from+g.IntN(steps+1), g.IntN(4)
	default:
		from += steps
	}
	if g.steps = append(slices.Insert(g.steps, from, s), then...); g.chance(70) {
		g.add(g.without(Activate, g.IntN(NameNodes), g.Perm(g.nodes)))
	}
}

// reaching is a step whose call is lost for all but some nodes, as are the later ones.
func (g *generator) reaching(kind Kind, nameNode int, call Call, nodes []int) Step {
	s := g.nameNodeStep(kind, nameNode)
	for node := range g.nodes {
		if !slices.Contains(nodes, node) {
			s.Mishaps = append(s.Mishaps, Mishap{Node: node, Call: call, Fate: Lost, Onward: true})
		}
	}
	return s
}

// spreadBatch adds a batch that just misses a majority, and a recovery that copies it to one more node and gets no further.
func (g *generator) spreadBatch() {
	order, few := g.Perm(g.nodes), Majority(g.nodes)-1
	g.add(g.reaching(Write, g.active, Journal, order[:few]))
	s := g.reaching(Activate, g.IntN(NameNodes), AcceptRecovery, order[few:few+1])
	s.Patient = true
	g.add(s)
}

// startTwice adds two writers that begin the same segment. Each gives its first transaction to a minority, and the second does
// not hear that of the first.
func (g *generator) startTwice() {
	order, few := g.Perm(g.nodes), Majority(g.nodes)-1
	g.add(g.reaching(Roll, g.active, Begin, order[:few]))
	s := g.reaching(Activate, g.IntN(NameNodes), Begin, order[:few+min(few, 1)])
	for _, node := range order[:few] {
		s.Mishaps = append(s.Mishaps, Mishap{Node: node, Call: First, Fate: Lost, Onward: true})
	}
	g.add(s)
}

// unsyncedBatch adds a batch for a bare majority, of which one node is slow to sync it. It returns the steps that drop the batch.
func (g *generator) unsyncedBatch() []Step {
	order, few := g.Perm(g.nodes), Majority(g.nodes)-1
	g.add(Step{Kind: SlowDisk, Node: order[few], For: 25 * time.Second})
	g.add(g.reaching(Write, g.active, Journal, order[:few+1]))
	return []Step{{Kind: PowerCut, Node: order[few]}, {Kind: FixDisk, Node: order[few]}, {Kind: Start, Node: order[few]},
		g.reaching(Activate, g.IntN(NameNodes), First, order[few:])}
}

// replaceLog adds a format, a discard or an upgrade, and enough work for the new log to pass the end of the old one.
func (g *generator) replaceLog() {
	if g.chance(50) {
		g.administer(oneOf(g, Format, Discard, Upgrade))
	} else { // only the open segment is written again
		discard := g.nameNodeStep(Discard, g.active)
		discard.N = 0
		g.add(discard)
		g.add(g.nameNodeStep(Activate, g.active))
	}
	for range 2 + g.IntN(4) {
		g.add(g.nameNodeStep(oneOf(g, Write, Write, Write, Roll), g.active))
	}
}
