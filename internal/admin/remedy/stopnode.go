package remedy

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/storage"
)

// editsDirPlaceholder stands for the edits directory of a node that has not reported it.
const editsDirPlaceholder = "EDITS_DIR"

// NeedsDirs reports whether the advice has a placeholder that Facts.Dirs could fill.
func (a Advice) NeedsDirs() bool {
	return slices.ContainsFunc(a.Next, hasPlaceholder) || a.Question != nil && strings.Contains(a.Question.Text, editsDirPlaceholder)
}

// onNodes returns the steps that apply a remedy to the nodes.
func (a adviser) onNodes(nodes []diagnose.Node, remedy nodeRemedy) Advice {
	if remedy("").Stopped {
		return a.whileStopped(nodes, remedy)
	}
	forPods, nodes := a.describePods(nodes, remedy)
	steps := a.groupByHosts(nodes, "", func(n diagnose.Node) []Step {
		r := remedy(a.dirOn(n))
		return []Step{explainPlaceholder(Step{Command: r.Command, Note: r.Note})}
	})
	return Advice{Next: append(steps, forPods...)}
}

// whileStopped returns the steps that stop each node, apply the remedy and start the node again. It is the only
// constructor of steps that stop a JournalNode. It omits the nodes that a working writer needs. If that leaves none, it
// advises repairing that writer's other nodes first or, failing that, asks for downtime.
func (a adviser) whileStopped(nodes []diagnose.Node, remedy nodeRemedy) Advice {
	for _, n := range nodes {
		if kind := n.WorstFault().Kind; kind == fault.DiskFails || kind == fault.DiskFull { // The remedy must write to that disk.
			return a.forNode(n)
		}
	}
	if a.OthersError != nil {
		return ask(StopNode, "The repair must stop %s, but %v. Would every nameservice keep its quorum?", diagnose.Names(nodes), a.OthersError)
	}
	spare := slices.DeleteFunc(slices.Clone(nodes), func(n diagnose.Node) bool {
		neededBy, _ := a.checkStop(n)
		return len(neededBy) > 0
	})
	if i := slices.IndexFunc(spare, a.isPod); i >= 0 {
		return a.askToStopPod(spare[i], remedy)
	}
	if len(spare) > 0 {
		// A repair queries the other nodes, so stop only one node at a time, even if there is no writer.
		steps := a.groupByHosts(spare, ", one at a time", func(n diagnose.Node) []Step { return a.stopAndApply(n, remedy) })
		return Advice{Next: steps, StopsNode: true}
	}
	if a.nested {
		return Advice{}
	}
	var journals []string
	neededBy, _ := a.checkStop(nodes[0])
	for _, d := range neededBy {
		if first := a.nestedFor(d).forNodes(slices.DeleteFunc(slices.Clone(d.Nodes), isUnreachable)); first.Question == nil && len(first.Next) > 0 {
			return first
		}
		journals = append(journals, d.Journal)
	}
	return a.checkSilentHosts().thenAsk(StopNode, "Repairing %s requires downtime for %s, whose NameNode would lose its quorum while that node is stopped. "+
		"When may the affected NameNodes be stopped?",
		nodes[0].Address, joinNames(journals))
}

// nestedFor returns an adviser for the nodes of d, which is this adviser's journal or one of the others.
func (a adviser) nestedFor(d diagnose.Diagnosis) adviser {
	facts := a.Facts
	if d.Journal != a.Journal {
		others := slices.DeleteFunc(a.allJournals(), func(other diagnose.Diagnosis) bool { return other.Journal == d.Journal })
		facts = Facts{Others: others, Resolved: a.Resolved}
	}
	return adviser{Diagnosis: d, Facts: facts, nested: true}
}

func (a adviser) allJournals() []diagnose.Diagnosis {
	return append([]diagnose.Diagnosis{a.Diagnosis}, a.Others...)
}

// checkStop returns the journals whose writer cannot spare the node, and the command that stops the node if there are none.
//
// If there is a working writer, the command first runs safe-to-restart. That rolls the edit log if a previously restarted node needs
// to rejoin the quorum, and refuses if another node has failed since the steps were printed. It leaves out the journals without such
// a writer, whose faults might make it refuse forever.
func (a adviser) checkStop(node diagnose.Node) (neededBy []diagnose.Diagnosis, command string) {
	var selection string
	someUnaffected := false
	for _, d := range a.allJournals() {
		switch verdict := restart.CheckAsDiagnosed(d, func(n diagnose.Node) bool { return a.sameNode(node, n) }); {
		case len(verdict.Nodes) == 0:
		case verdict.Needed:
			neededBy = append(neededBy, d)
		case verdict.Safe && d.HasWorkingWriter():
			selection += " --journal " + shell.Quote(d.Journal)
		default:
			someUnaffected = true
		}
	}
	const stop = "systemctl stop " + fault.Unit
	switch {
	case selection == "":
		return neededBy, stop
	case someUnaffected:
		return neededBy, fault.SafeToStop + selection + " && " + stop
	}
	return neededBy, fault.SafeToStop + " && " + stop
}

// hiddenWriterNote returns a warning if a NameNode that seems to have just stopped would need the node. The step does not wait until
// that is certain, because it would delay the repair after a crash.
func (a adviser) hiddenWriterNote(node diagnose.Node) string {
	for _, d := range a.allJournals() {
		if restart.Check(d, func(n diagnose.Node) bool { return a.sameNode(node, n) }).Needed {
			return "only if the NameNodes of " + d.Journal + " are really stopped: behind a firewall that rejects connections, " +
				"the active one would abort"
		}
	}
	return ""
}

// sameNode reports whether two entries in the lists of JournalNodes lead to the same process.
func (a adviser) sameNode(x, y diagnose.Node) bool {
	sharesIP := slices.ContainsFunc(a.Resolved[x.Address],
		func(ip netip.AddrPort) bool { return slices.Contains(a.Resolved[y.Address], ip) })
	return x.Address == y.Address || sharesIP || x.SameProcess(y.Node)
}

// otherWorkingJournals returns the other journals that have a working writer and share a node with this journal.
func (a adviser) otherWorkingJournals() []string {
	isShared := func(n diagnose.Node) bool {
		return slices.ContainsFunc(a.Nodes, func(own diagnose.Node) bool { return a.sameNode(own, n) })
	}
	var names []string
	for _, d := range a.Others {
		if d.HasWorkingWriter() && slices.ContainsFunc(d.Nodes, isShared) {
			names = append(names, d.Journal)
		}
	}
	return names
}

// stopAndApply returns the steps that stop one node, apply the remedy and start the node.
//
// A gojn node is started even if the remedy fails: it withholds its vote where necessary, and its other journals need
// it. Any other node may be the Java JournalNode, which always votes, so it is started only if the remedy succeeds and
// has not marked the directory as wiped.
func (a adviser) stopAndApply(n diagnose.Node, remedy nodeRemedy) []Step {
	dir := a.dirOn(n)
	r := remedy(dir)
	if r.Command == repair(dir).Command && a.mayRestoreMajority() {
		r.Note = "if it asks for " + diagnose.ConfirmZKFCs + ", add that to confirm that no ZKFC is running"
	}
	_, stop := a.checkStop(n)
	steps := []Step{{Command: stop, Note: a.hiddenWriterNote(n)}, {Command: r.Command, Note: r.Note, Chained: true}}
	if !n.IsGojn() {
		votes := fmt.Sprintf("test -e %s && ! grep -s ^withheld %s",
			inCurrent(dir, storage.PromisedName), shell.Quote(path.Join(dir, storage.VoteName)))
		steps = append(steps, Step{Command: votes, Chained: true,
			Note: "if this test fails, the node stays stopped; switch it to gojn before you start it: " +
				"the Java JournalNode would take part in failovers despite lost data"})
	}
	steps = append(steps, Step{Command: "systemctl start " + fault.Unit, Chained: !n.IsGojn()})
	if slices.ContainsFunc(steps, hasPlaceholder) {
		steps[0].Chained = true
		steps = slices.Insert(steps, 0, explainPlaceholder(Step{Command: "ls -d " + editsDirPlaceholder}))
	}
	return steps
}

func (a adviser) dirOn(n diagnose.Node) string {
	return cmp.Or(a.Dirs[n.Address], path.Join(editsDirPlaceholder, a.Journal))
}

func hasPlaceholder(step Step) bool {
	return strings.Contains(step.Command+step.Note, editsDirPlaceholder)
}

// explainPlaceholder adds an explanation to the note if the step contains editsDirPlaceholder.
func explainPlaceholder(step Step) Step {
	const explanation = "replace " + editsDirPlaceholder + " with the node's dfs.journalnode.edits.dir, which the node has not reported"
	if hasPlaceholder(step) {
		step.Note = strings.TrimPrefix(step.Note+". "+explanation, ". ")
	}
	return step
}

// groupByHosts returns the steps of all nodes, in the order of the configuration. It merges the nodes whose steps are the same, and
// appends suffix to a list of several hosts.
func (a adviser) groupByHosts(nodes []diagnose.Node, suffix string, stepsOf func(diagnose.Node) []Step) []Step {
	type group struct {
		hosts []string
		steps []Step
	}
	var groups []group
	for _, configured := range a.Polls.Now.Nodes {
		at := slices.IndexFunc(nodes, func(n diagnose.Node) bool { return n.Address == configured.Address })
		if at < 0 {
			continue
		}
		steps := stepsOf(nodes[at])
		i := slices.IndexFunc(groups, func(g group) bool { return slices.Equal(g.steps, steps) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, group{steps: steps})
		}
		groups[i].hosts = append(groups[i].hosts, a.nodeHost(nodes[at]))
	}
	var all []Step
	for _, g := range groups {
		hosts := joinNames(g.hosts)
		if len(g.hosts) > 1 {
			hosts += suffix
		}
		for _, step := range g.steps {
			step.On = hosts
			all = append(all, step)
		}
	}
	return all
}

// nodeHost returns the node's host name, or its address if it shares the host with another node.
func (a adviser) nodeHost(n diagnose.Node) string {
	if a.Count(func(other diagnose.Node) bool { return other.Peer.Host == n.Peer.Host }) > 1 {
		return n.Address
	}
	return n.Peer.Host
}
