package change

import (
	"cmp"
	"fmt"
	"slices"

	"gojn/internal/admin/diagnose"
	"gojn/jnserver/peers"
)

// A guide builds the advice for one journal.
type guide struct {
	Change
	Journal
	facts Facts
	// current and next are the two lists of a link, or the lists before and after a gate. At the last gate they are equal.
	current, next List
}

// A stage returns empty advice if it has nothing to do, and may assume that all earlier stages have nothing to do for any journal. So
// the facts alone decide where a change resumes.
type stage func(guide) Advice

var (
	checks = []stage{guide.checkNameNodes, guide.checkSilentNodes, guide.checkLists, guide.checkEdits, guide.checkNames,
		guide.checkOtherJournals, guide.checkLostNameNodes, guide.checkFindings}

	// linkStages lead from the current list to the next.
	linkStages = []stage{guide.writeFiles, guide.prepareNewNode, guide.startNameNodes, guide.activate, guide.checkNextList,
		guide.restartNewNode, guide.awaitSafeMode, guide.restartStandbys, guide.startZKFCs, guide.handOver}

	// gateStages apply while no other list than the current one is known.
	gateStages = []stage{guide.startNameNodes, guide.activate, guide.checkLeavingNode, guide.awaitSafeMode, guide.completeQuorum,
		guide.restartNodes, guide.awaitSegments, guide.stopFormerNodes, guide.prepareNewNode, guide.verifyBeforeNextList, guide.writeFiles}
)

// Advise returns the next step of a change. The facts must contain at least one journal.
func Advise(c Change, facts Facts) Advice {
	g := guide{Change: c, facts: facts}
	lists := g.knownLists()
	stages := linkStages
	g.current, g.next = lists[0], lists[len(lists)-1]
	if len(lists) == 1 {
		stages = gateStages
		g.next = c.next(g.current, g.goesFirst)
	}
	for _, stage := range slices.Concat(checks, stages) {
		for _, g := range g.all() {
			if advice := stage(g); advice.Reason != "" {
				advice.Journal = cmp.Or(advice.Journal, g.ID)
				g.markSharedHosts(advice.Next)
				return advice
			}
		}
	}
	if len(lists) > 1 || !g.current.equals(c.To) {
		return because("the state of the daemons has just changed")
	}
	return g.all()[0].finished()
}

// knownLists returns the different lists in the site files and in the running NameNodes. Those that are closer to the goal come last.
func (g guide) knownLists() []List {
	lists := []List{g.facts.Files}
	for _, j := range g.facts.Journals {
		for _, n := range j.NameNodes {
			if n.List != nil && !slices.ContainsFunc(lists, n.List.equals) {
				lists = append(lists, n.List)
			}
		}
	}
	slices.SortStableFunc(lists, func(a, b List) int { return b.distance(g.To) - a.distance(g.To) })
	return lists
}

// goesFirst reports whether a leaving node must be removed before any node is added.
func (g guide) goesFirst(node peers.Peer) bool { return g.changesPort(node) || g.isBroken(node) }

// isBroken reports whether a leaving node is lost, or has a fault that no roll ends.
func (g guide) isBroken(node peers.Peer) bool {
	isFaulty := func(j Journal) bool {
		return j.Diagnosis.Count(func(n diagnose.Node) bool { return n.Peer == node && !n.Dependable && !j.Diagnosis.WaitsForRoll(n) }) > 0
	}
	return g.Lost.has(node) || (!g.To.has(node) && slices.ContainsFunc(g.facts.Journals, isFaulty))
}

// all returns a guide for each journal that changes.
func (g guide) all() []guide {
	var guides []guide
	for _, g.Journal = range g.facts.Journals {
		guides = append(guides, g)
	}
	return guides
}

func (g guide) finished() Advice {
	reason := fmt.Sprintf("the change is finished: all NameNodes use %s", names(g.To))
	if outdated := g.To.where(g.hasOtherList); len(outdated) > 0 {
		reason += fmt.Sprintf(". The list has no node to spare, so restart %s with it when no NameNode is active", names(outdated))
	}
	if len(g.Lost) > 0 {
		reason += fmt.Sprintf(". Never start the JournalNode, a NameNode or a ZKFC on the host of %s again with its old files", names(g.Lost))
	}
	return Advice{Done: true, Next: []Step{}, Reason: reason}
}

// firstOf returns the first advice that is not empty.
func firstOf(all ...Advice) Advice {
	for _, advice := range all {
		if advice.Reason != "" {
			return advice
		}
	}
	return Advice{}
}
