package remedy

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
)

// This file has the advice for nodes that are down or do not respond. Such a node may never return, so no other advice waits for it
// without asking.

func isUnreachable(n diagnose.Node) bool { return !n.Reachable }

// askWhetherLost is the advice if only the unreachable nodes can help, or if the other ways may give up edits that those nodes have. It is
// empty if all nodes are reachable.
func (a adviser) askWhetherLost() Advice {
	nodes := a.Select(isUnreachable)
	if len(nodes) == 0 {
		return Advice{}
	}
	return a.checkSilentHosts().thenAsk(LostHost, "No safe step is left while %s cannot be reached. "+
		"Is a host lost for good, or can you bring it back?", diagnose.Names(nodes))
}

// checkSilentHosts returns the steps that look at the nodes whose hosts do not even refuse a connection.
func (a adviser) checkSilentHosts() Advice {
	silent := a.Select(func(n diagnose.Node) bool { return isUnreachable(n) && !n.HasFaultKind(fault.NotRunning) })
	hasNameNode := func(node diagnose.Node) bool {
		return slices.ContainsFunc(a.NameNodes, func(n admin.NameNode) bool { return n.Unreachable && n.Host() == node.Peer.Host })
	}
	return a.onNodes(silent, func(dir string) fault.Remedy {
		r := fault.Fault{Kind: fault.Silent}.Remedy(dir)
		if slices.ContainsFunc(silent, hasNameNode) {
			r.Note = "is the machine up, and can its ports be reached? If it is lost with its NameNode, see " + string(LostMaster)
		}
		return r
	})
}

// startNodes returns the steps that start the nodes that are down. It leaves out a node that has left the list of each running NameNode.
//
// A node that is down may be a Java JournalNode that was left stopped on purpose, because it would vote although it lacks edits. After an
// undone format, it therefore waits for a NameNode if the other nodes suffice. After a repair (see stopAndApply), it gets a warning.
func (a adviser) startNodes() Advice {
	awaitsWriter := a.AwaitsWriterAfterUndo()
	if awaitsWriter && a.NoneActive() && a.Dependable() >= a.Majority {
		return Advice{}
	}
	return a.onNodes(slices.DeleteFunc(a.nodesWithWorstFault(fault.NotRunning), a.hasLeft), func(dir string) fault.Remedy {
		r := fault.Fault{Kind: fault.NotRunning}.Remedy(dir)
		if awaitsWriter || a.Count(func(n diagnose.Node) bool { return n.Kind == admin.Java }) > 0 {
			r.Note += ". If this is a Java JournalNode that a repair left stopped, switch it to gojn first"
		}
		return r
	})
}

// hasLeft reports whether NameNodes are running, and none of them has the node in its list.
func (a adviser) hasLeft(node diagnose.Node) bool {
	running := a.NameNodesIn(admin.NameNodeActive, admin.NameNodeStandby, admin.NameNodeObserver)
	mayUse := func(n admin.NameNode) bool { return n.OwnList == nil || slices.Contains(n.OwnList.Shared, node.Peer) }
	return len(a.WithOtherLists()) > 0 && !slices.ContainsFunc(running, mayUse)
}

// afterStartingNodes puts an attempt to start the stopped nodes before any other advice. They may never start. But if they do, they may
// have the last edits, or show that the other nodes were reverted.
func (a adviser) afterStartingNodes(advice Advice) Advice {
	start := a.startNodes().Next
	if advice.isEmpty() || len(start) == 0 || slices.ContainsFunc(advice.Next, func(s Step) bool { return s.On == start[0].On }) {
		return advice
	}
	for i := range start {
		start[i].Note += ". If it starts, skip the rest and run 'journalnode status' again"
	}
	advice.Next = append(start, advice.Next...)
	return advice
}
