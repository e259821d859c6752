package history

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// Deadline is how long a NameNode waits for a new segment, a batch or a manifest.
	Deadline = 20 * time.Second
	// SlowSync is just so long that four syncs in a row miss the Deadline. Two, which Java's node needs, leave almost half of it.
	SlowSync = 5500 * time.Millisecond
)

// ForJudge returns the history of a seed with what needs Java's nodes as its measure: bad disks that decide a majority, and a second
// journal. Those have their own random numbers, so the rest is the simulation's history. The disks come first, because the judge
// compares its sides only until they differ.
func ForJudge(seed uint64) History {
	h := Generate(seed)
	if h.Nodes != 3 {
		return h
	}
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0x6a75646765)), nodes: h.Nodes, body: 200}
	h.BusyJournal = g.chance(20)
	g.act(Activate, 0)
	switch n := g.IntN(100); {
	case n < 8:
		g.slowMajority()
	case n < 24:
		g.failedBesideStale()
	default:
		return h
	}
	h.Steps = slices.Concat(g.steps, h.Steps)
	return h
}

// slowMajority adds ordinary work for which each majority has a slow disk.
func (g *generator) slowMajority() {
	order := g.Perm(g.nodes)
	other := oneOf(g, SlowDisk, Stop)
	g.act(oneOf(g, Write, Roll), g.active)
	g.add(Step{Kind: SlowDisk, Node: order[0], For: SlowSync})
	g.add(Step{Kind: other, Node: order[1], For: SlowSync})
	for range 2 {
		switch kind := oneOf(g, Write, Roll, Roll, Activate, Shutdown); kind {
		case Shutdown:
			g.act(Shutdown, g.active)
			fallthrough
		case Activate:
			g.act(Activate, g.IntN(NameNodes))
		default:
			g.act(kind, g.active)
			g.act(Tail, g.standby())
		}
	}
	g.add(Step{Kind: FixDisk, Node: order[0]})
	g.add(Step{Kind: map[Kind]Kind{SlowDisk: FixDisk, Stop: Start}[other], Node: order[1]})
}

// failedBesideStale adds work that one node misses, a disk that fails for good on another, and NameNodes that need the third one's copy.
func (g *generator) failedBesideStale() {
	order := g.Perm(g.nodes)
	g.add(Step{Kind: oneOf(g, Stop, Kill), Node: order[0]})
	for range 1 + g.IntN(3) {
		g.act(oneOf(g, Write, Roll, Roll), g.active)
	}
	g.add(Step{Kind: FailDisk, Node: order[1], N: 1, Pick: 1})
	g.act(oneOf(g, Write, Roll, Die), g.active)
	g.start(order[0])
	for range 2 + g.IntN(2) {
		g.act(oneOf(g, Activate, Activate, Tail), g.standby())
	}
	g.add(Step{Kind: FixDisk, Node: order[1]})
}
