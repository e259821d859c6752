package change

import (
	"cmp"
	"fmt"
)

// stages lists the stages of a change in their order. A stage returns empty advice if it has nothing to do, and may assume that all
// earlier stages have nothing to do for any journal. So the facts alone decide where a change resumes.
var stages = []func(guide) Advice{
	guide.checkEdits,
	guide.checkNameNodes,
	guide.stopZKFCsIfBegun,
	guide.checkNodes,
	guide.checkFindings,
	guide.restoreOldCluster,

	guide.startNewNodes,
	guide.checkNewNodes,
	guide.joinNewNodes,
	guide.allowOneVote,

	guide.prepareToStop,
	guide.stopSpareNodes,
	guide.prepareToWrite,
	guide.stopZKFCs,
	guide.writeFiles,

	guide.activate,
	guide.startNameNodes,
	guide.startZKFCs,
	guide.awaitSafeMode,
	guide.restartStandbys,
	guide.handOver,

	guide.stopLastNodes,
	guide.completeQuorum,
	guide.restartStayingNodes,
	guide.awaitSegments,
}

// Advise returns the next step of a change. The facts must contain at least one journal.
func Advise(c Change, facts Facts) Advice {
	guides := guide{Change: c, facts: facts}.all()
	for _, stage := range stages {
		for _, g := range guides {
			if advice := stage(g); advice.Reason != "" {
				advice.Journal = cmp.Or(advice.Journal, g.ID)
				g.markSharedHosts(advice.Next)
				return advice
			}
		}
	}
	advice := Advice{Done: true, Next: []Step{}, Reason: fmt.Sprintf("the change is finished: all NameNodes use %s", names(c.To))}
	for _, g := range guides {
		if g.NodeLists[c.To[0]] == OldList { // Only a single node is not restarted.
			advice.Reason += ". That node still has the old list, and monitors the other nodes: restart it when no NameNode is active"
			break
		}
	}
	return advice
}
