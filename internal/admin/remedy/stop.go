package remedy

import (
	"path"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
)

// This file turns a remedy into steps on the nodes. Each step that stops a node comes from here, so that none costs a NameNode its quorum.

// whenSafe goes before the stop of a node that a NameNode writes to. It brings back the node that was restarted before, and stops nothing
// if another node has failed since the steps were printed.
const whenSafe = "journalnode safe-to-restart --wait --roll --self && "

// GatesNext reports whether the step after steps[i] may run only if that has succeeded. So it is from a stop that safe-to-restart can
// refuse up to the node's start: lines that are pasted together must not change the files of a node that still runs.
func GatesNext(steps []Step, i int) bool {
	return slices.ContainsFunc(steps[max(0, i-1):i+1], func(s Step) bool { return s.Command == whenSafe+"systemctl stop "+fault.Unit })
}

// remedy is remedyIn for a remedy that names no directory.
func (v planner) remedy(r fault.Remedy, nodes []string) []Step {
	return v.remedyIn(func(string) fault.Remedy { return r }, nodes)
}

// remedyIn is the steps of a remedy on some nodes. It leaves out the nodes that a working NameNode cannot spare. If that leaves none, the
// steps put the other nodes right first. If nothing can, as with a single node, they stop the NameNodes.
func (v planner) remedyIn(in func(dir string) fault.Remedy, nodes []string) []Step {
	if v.working == nil || len(nodes) == 0 || !stopsNode(in("")) {
		return v.stepsOn(in, nodes)
	}
	if spare := slices.DeleteFunc(slices.Clone(nodes), v.needs); len(spare) > 0 {
		return v.stepsOn(in, spare)
	}
	if v.makingSpare {
		return nil
	}
	v.makingSpare = true
	if first := v.stepsForUndependable(*v.working); len(first) > 0 {
		return first
	}
	v.working = nil
	return append([]Step{{"each NameNode", "systemctl stop " + nameNodeUnit, "this repair needs HDFS downtime: the active NameNode cannot " +
		"lose another node"}},
		v.stepsOn(in, nodes)...)
}

func stopsNode(r fault.Remedy) bool { return r.Stopped || r.Command == "systemctl restart "+fault.Unit }

// uses reports whether the writer's edits may go to the node at this address.
func (v planner) uses(address string) bool {
	return slices.ContainsFunc(v.Nodes, func(n diagnose.Node) bool { return n.Address == address && n.MayBeUsed() })
}

// needs reports whether the writer uses the node, and cannot count on a majority without it.
func (v planner) needs(address string) bool {
	return v.uses(address) && len(v.Select(func(n diagnose.Node) bool { return n.Address != address && n.Dependable })) < v.Majority
}

// stepsOn joins the nodes whose steps are the same. Those that are stopped for a remedy ask the others, so they take turns.
func (v planner) stepsOn(in func(dir string) fault.Remedy, nodes []string) (steps []Step) {
	if len(nodes) == 0 {
		return v.stepsOnNode(in, "")
	}
	for nodes = slices.Clone(nodes); len(nodes) > 0; {
		first := v.stepsOnNode(in, nodes[0])
		alike := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Equal(v.stepsOnNode(in, node), first) })
		on := list(v.hosts(alike))
		if len(alike) > 1 && stopsNode(in("")) {
			on += ", in turn"
		}
		for _, step := range first {
			steps = append(steps, Step{on, step.Command, step.Note})
		}
		nodes = slices.DeleteFunc(nodes, func(node string) bool { return slices.Contains(alike, node) })
	}
	return steps
}

// stepsOnNode has the journal's directory of that node, which need not be the same on all.
func (v planner) stepsOnNode(in func(dir string) fault.Remedy, node string) []Step {
	r := in(v.dirs[node])
	if v.dirs[node] == "" {
		r = in(path.Join(unknownEditsDir, v.Polls.Now.Journal.ID))
		if strings.Contains(r.Command+r.Note, unknownEditsDir) {
			r.Note = strings.TrimPrefix(r.Note+". "+unknownEditsDir+": the node's dfs.journalnode.edits.dir, which it has not reported", ". ")
		}
	}
	steps := []Step{{Command: r.Command, Note: r.Note}}
	if r.Stopped {
		start := Step{Command: "systemctl start " + fault.Unit}
		if v.Polls.Now.Count(func(n admin.Node) bool { return n.Kind == admin.Java }) > 0 {
			start.Note = "a directory that is now marked as wiped needs gojn: the Java JournalNode would vote at once"
		}
		steps = []Step{{Command: "systemctl stop " + fault.Unit}, steps[0], start}
	}
	if stopsNode(r) && v.working != nil && v.uses(node) {
		steps[0].Command = whenSafe + steps[0].Command
	}
	return steps
}
