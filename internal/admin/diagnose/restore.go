package diagnose

import (
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/quorum"
)

// findMovedAside finds a restore that has moved the journal aside on some node, and has not initialized it again. The directory of a
// finished restore looks the same on a node that later loses current/, so the rule does not apply while the journal is in use.
func findMovedAside(d Diagnosis) []Finding {
	nodes := d.Select(Node.isMovedAside)
	if len(nodes) == 0 {
		return nil
	}
	var names []string
	for _, n := range nodes {
		names = append(names, n.Health.MovedAside)
	}
	return Finding{Nodes: nodes}.describe("a restore has moved the journal aside on %s (%s)", Names(nodes), slices.Max(names))
}

func (n Node) isMovedAside() bool { return n.Health != nil && n.Health.MovedAside != "" }

// IsInUse reports whether a majority has the journal, and a NameNode writes to it or at least runs. That rules out a restore that has
// moved the journal aside, because a restore first stops all NameNodes, and starts none until it has initialized every node.
func (d Diagnosis) IsInUse() bool {
	withEdits := d.Count(func(n Node) bool { return n.VotingState() == quorum.VotesWithEdits })
	return withEdits >= d.Majority && (d.HasWriter() || slices.ContainsFunc(d.NameNodes, admin.NameNode.IsRunning))
}
