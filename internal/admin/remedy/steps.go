package remedy

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/cluster/quorum"
	"gojn/internal/fault"
)

// nameNodeUnit is the service of Hadoop's packages.
const nameNodeUnit = "hadoop-hdfs-namenode"

// unknownEditsDir stands in a step for the edits directory of a node that has not told it.
const unknownEditsDir = "EDITS_DIR"

// Step is a command for an operator.
type Step struct {
	On      string `json:"on,omitempty"` // the machines; "": any
	Command string `json:"command"`
	Note    string `json:"note,omitempty"`
}

// stepsForNodes puts right the first kind of fault that some of the nodes have, and that does not end when a NameNode starts.
func (v planner) stepsForNodes(s diagnose.Diagnosis, among []diagnose.Node) []Step {
	faulty := slices.DeleteFunc(slices.Clone(among), func(n diagnose.Node) bool { return len(n.Faults) == 0 })
	slices.SortStableFunc(faulty, func(a, b diagnose.Node) int { return fault.Compare(a.Worst(), b.Worst()) })
	for _, n := range faulty {
		if steps := v.stepsFor(s, n); len(steps) > 0 {
			return steps
		}
	}
	return nil
}

// stepsForUndependable is stepsForNodes for the nodes that a NameNode cannot count on.
func (v planner) stepsForUndependable(s diagnose.Diagnosis) []Step {
	return v.stepsForNodes(s, s.Select(func(n diagnose.Node) bool { return !n.Dependable }))
}

// stepsFor puts a node's first fault right, on all nodes that have it: as the table of faults says, unless that depends on other nodes.
func (v planner) stepsFor(s diagnose.Diagnosis, first diagnose.Node) []Step {
	f := first.Worst()
	nodes := diagnose.Addresses(s.Select(func(n diagnose.Node) bool { return n.Worst().Kind == f.Kind }))
	switch f.Kind {
	case fault.Unformatted, fault.Emptied:
		return v.stepsForJoin(s, nodes)
	case fault.FileWaits, fault.FileRejected, fault.EpochPutIn, fault.UnderRepair, fault.Wiped:
		// The files that were put in are made to count only if there is no other way: one of them may end before the last edit.
		switch help := s.HelpFor(first); {
		case help == quorum.RollEdits && s.MayRoll() == nil && !first.InQuorum && !s.WaitsForRoll(first): // it has learned too high a promise
			return v.failover(s)
		case help == quorum.RollEdits:
			return v.roll(s)
		case f.Kind == fault.Wiped:
			return v.stepsForVote(s)
		}
		nodes = []string{first.Address}
	case fault.PromisedMore:
		return v.failover(s)
	case fault.OpenSegmentCut, fault.OpenDamaged:
		if s.Dependable() < s.Majority { // else the next segment, or a recovery, leaves it behind
			return v.repairFromNameNode(nodes)
		}
		return v.roll(s)
	case fault.AwaitsRoll:
		return v.roll(s)
	case fault.Damaged, fault.LacksSegments:
		nodes = nil // on any machine
	}
	return v.remedyIn(f.Remedy, nodes)
}

// hosts returns the host names of the nodes, or their addresses if the nodes share machines.
func (v planner) hosts(addresses []string) (hosts []string) {
	for _, n := range v.Polls.Now.Nodes {
		switch {
		case !slices.Contains(addresses, n.Address):
		case v.Polls.Now.Count(func(o admin.Node) bool { return o.Peer.Host == n.Peer.Host }) > 1:
			hosts = append(hosts, n.Address)
		default:
			hosts = append(hosts, n.Peer.Host)
		}
	}
	return hosts
}

func (v planner) hostOf(n admin.NameNode) string {
	if slices.ContainsFunc(v.NameNodes, func(o admin.NameNode) bool { return o.Address != n.Address && o.Host() == n.Host() }) {
		return n.Address
	}
	return n.Host()
}

// repairFromNameNode is the repair of nodes for edits that no node may have.
func (v planner) repairFromNameNode(nodes []string) []Step {
	return v.remedyIn(repairFrom(". If that lacks those edits too, --accept-loss discards the changes in them"), nodes)
}

func repairFrom(otherwise string) func(dir string) fault.Remedy {
	return func(dir string) fault.Remedy {
		return fault.Remedy{Command: "journalnode fsck --repair --from NAME_DIR " + shell.Quote(dir), Stopped: true,
			Note: "NAME_DIR: a copy of dfs.namenode.name.dir of the last active NameNode" + otherwise}
	}
}

// bootstrap replaces the directories of a stopped NameNode. They may have the only copy of some edits.
func bootstrap(on, note string) []Step {
	return []Step{{on, "cp -a OWN_DIR OWN_DIR.$(date +%s)", "OWN_DIR: each of its dfs.namenode.name.dir and dfs.namenode.edits.dir"},
		{on, "hdfs namenode -bootstrapStandby -force", note}}
}

// rebuild is bootstrap with a stop before it, on a condition unless that is "", and a start after it.
func rebuild(on, condition, note string) []Step {
	return slices.Concat([]Step{{on, "systemctl stop " + nameNodeUnit, condition}}, bootstrap(on, note),
		[]Step{{On: on, Command: "systemctl start " + nameNodeUnit}})
}

// saveNamespace has one NameNode write an fsimage. By the nameservice, dfsadmin would call all of them.
func saveNamespace(address string) []Step {
	dfsadmin := "hdfs dfsadmin -fs hdfs://" + address
	return []Step{{Command: dfsadmin + " -safemode enter"}, {Command: dfsadmin + " -saveNamespace"}, {Command: dfsadmin + " -safemode leave"}}
}

// stepsForJoin formats nodes like the others, which join does only by those that have had a writer.
func (v planner) stepsForJoin(s diagnose.Diagnosis, nodes []string) []Step {
	switch formatted := s.Select(func(n diagnose.Node) bool { return n.Formatted && n.Worst().Kind != fault.Emptied }); {
	case v.Polls.Now.Count(func(n admin.Node) bool { return n.Standing() == quorum.Informed }) > 0:
		locked := v.Polls.Now.Count(func(n admin.Node) bool {
			return slices.Contains(nodes, n.Address) && n.Health != nil && n.Health.Locked
		}) > 0
		return v.remedyIn(func(dir string) fault.Remedy {
			join := quorum.NotFormatted.Remedy(dir)
			join.Stopped = locked
			return join
		}, nodes)
	case len(formatted) >= s.Majority: // they come first
		return v.stepsForNodes(s, formatted)
	}
	return v.remedyIn(func(dir string) fault.Remedy {
		return fault.Remedy{Command: "df " + shell.Quote(path.Dir(dir)), Note: "mount the disks. Only if the journal is new or permanently " +
			"lost: hdfs namenode -initializeSharedEdits -force, on the NameNode that was active last; edits that it does not have are lost"}
	}, nodes)
}

// stepsForVote lets one node vote of those that no roll can help: the one with the most edits, which each majority must then have.
func (v planner) stepsForVote(s diagnose.Diagnosis) []Step {
	n := slices.MaxFunc(s.Select(func(n diagnose.Node) bool { return n.Worst().Kind == fault.Wiped }), func(a, b diagnose.Node) int {
		return cmp.Compare(a.Last, b.Last)
	})
	// One with a segment in progress has lost only its epochs. An earlier gojn does not say whether it was repaired, and must be stopped.
	earlier := len(n.Health.Faults) == 0
	if n.Segment > 0 || earlier && v.Polls.Now.Count(func(o admin.Node) bool { return !o.Votes && o.Segment > 0 }) > 0 {
		return v.remedyIn(fault.Fault{Kind: fault.UnderRepair}.Remedy, []string{n.Address})
	}
	command := "journalnode allow-vote --reason 'lost disks' "
	if s.HelpFor(n) != quorum.AllowVote {
		command += "--accept-loss "
	}
	last := slices.MaxFunc(v.Polls.Now.Nodes, func(a, b admin.Node) int { return cmp.Compare(a.Last, b.Last) }).Last
	return v.remedy(fault.Remedy{Command: command + shell.Quote(s.Journal), Stopped: earlier, Note: fmt.Sprintf("as the node's user. Any "+
		"edits after txid %d are lost then, unless an fsimage has them: the changes in them are gone. To keep them, instead restore the old "+
		"directories, or run 'hdfs namenode -initializeSharedEdits -force' on the NameNode that was active last", last)},
		[]string{n.Address})
}

// stepsForUndo undoes a format on the nodes that are left, those that come back with their votes first.
func (v planner) stepsForUndo(p quorum.Undoing) (steps []Step) {
	var first, last []string
	for i, part := range p.Parts {
		switch address := v.Polls.Now.Nodes[i].Address; {
		case part.Done():
		case p.Votes(i):
			first = append(first, address)
		default:
			last = append(last, address)
		}
	}
	if !p.Back {
		v.working = nil
		steps = []Step{{On: "each NameNode", Command: "systemctl stop " + nameNodeUnit, Note: "if that was a mistake; otherwise start a NameNode"}}
	}
	undo := fault.Fault{Kind: fault.HalfUndone}.Remedy("") // it names no directory
	if p.Copy != "" {
		undo.Command += " --copy " + p.Copy
	}
	switch {
	case p.Possible != quorum.Yes:
		return append(steps, Step{"the NameNode that was active last", "hdfs namenode -initializeSharedEdits -force",
			"too few nodes have a copy, as 'journalnode undo-format --dry-run' shows; edits that this NameNode does not have are lost"})
	case p.GivesUp:
		undo.Command, undo.Note = undo.Command+" --accept-loss", undo.Note+"; all changes since the format are then lost"
	}
	for _, nodes := range [][]string{first, last} {
		if len(nodes) > 0 {
			steps = append(steps, v.remedy(undo, nodes)...)
		}
	}
	return append(steps, RestartBackup)
}

// RestartBackup is the last step of the undo of a format.
var RestartBackup = Step{"the machine of 'backup --every', if there is one", "systemctl restart gojn-backup", "it exited because of the format"}

// roll has no step if the NameNode cannot: one that becomes active starts a segment too.
func (v planner) roll(s diagnose.Diagnosis) []Step {
	switch active := admin.InState(v.NameNodes, admin.NameNodeActive); {
	case s.MayRoll() == nil:
		return []Step{{Command: "hdfs dfsadmin" + v.fileSystem() + " -rollEdits"}}
	case v.NoneActive():
		return nil
	case len(active) > 0:
		return []Step{{v.hostOf(active[0]), "systemctl restart " + nameNodeUnit, "the NameNode has no majority for a roll. No edit is lost"}}
	}
	return []Step{{"a NameNode", "systemctl restart " + nameNodeUnit, "a NameNode that becomes active writes to all nodes again. No edit is lost"}}
}

// fileSystem is the option of dfsadmin that names the journal's nameservice, which need not be that of fs.defaultFS.
func (v planner) fileSystem() string {
	if len(v.NameNodes) == 0 || v.NameNodes[0].ID == "" {
		return ""
	}
	return " -fs hdfs://" + v.NameNodes[0].Nameservice
}

func (v planner) failover(s diagnose.Diagnosis) []Step {
	const note = "a roll does not help"
	active, standbys := admin.InState(v.NameNodes, admin.NameNodeActive), admin.InState(v.NameNodes, admin.NameNodeStandby)
	switch {
	case len(admin.InState(s.WithOtherLists(), admin.NameNodeStandby)) > 0: // it may have no majority, so its own steps come first
		return nil
	case len(active) == 0:
		return []Step{{Command: "hdfs haadmin -failover ACTIVE STANDBY", Note: note}}
	case len(standbys) == 0:
		return []Step{{v.hostOf(active[0]), "systemctl restart " + nameNodeUnit, "or start a standby and fail over; " + note}}
	}
	return []Step{{Command: "hdfs haadmin -ns " + active[0].Nameservice + " -failover " + active[0].ID + " " + standbys[0].ID, Note: note}}
}

func (v planner) startNameNodes(all []admin.NameNode) []Step {
	var hosts []string
	for _, n := range all {
		hosts = append(hosts, v.hostOf(n))
	}
	return []Step{{list(hosts), "systemctl start " + nameNodeUnit, "if it aborts again, look up its error in troubleshooting.md"}}
}
