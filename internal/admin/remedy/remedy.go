// Package remedy turns the findings of package diagnose into steps for an operator. It performs no I/O.
package remedy

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/addition/formatcopy"
	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/servlet"
)

// IfNoCopy is what status and fsck advise for txids that no repair can bring back.
const IfNoCopy = "if no NameNode has them either, 'hdfs dfsadmin -saveNamespace' in safe mode, or, if none starts, " +
	"'hdfs namenode -recover' after you have copied its directories"

type planner struct {
	diagnose.Diagnosis
	dirs map[string]string
	// working is nil unless a NameNode may have its quorum, which the steps must preserve.
	working *diagnose.Diagnosis
	// makingSpare is set for the steps that must come before a node can be stopped.
	makingSpare bool
}

// Steps returns the steps for the first finding that has any. dirs maps a node's address to the journal's directory there.
func Steps(d diagnose.Diagnosis, dirs map[string]string) []Step {
	v := planner{Diagnosis: d, dirs: dirs}
	if d.HasWorkingWriter() {
		v.working = &d
	}
	for _, f := range d.Findings {
		if steps := v.forFinding(d, f); len(steps) > 0 {
			return steps
		}
	}
	return []Step{}
}

// NeedsDirs reports whether the steps contain a placeholder for an edits directory.
func NeedsDirs(steps []Step) bool {
	return slices.ContainsFunc(steps, func(step Step) bool { return strings.Contains(step.Note, unknownEditsDir) })
}

func (v planner) forFinding(s diagnose.Diagnosis, f diagnose.Finding) []Step {
	const getList = "hdfs getconf -confKey dfs.namenode.shared.edits.dir"
	on := v.hostOf(f.NameNode)
	down := s.NameNodesIn(admin.NameNodeDown)
	switch f.Cause {
	case diagnose.ListedTwice:
		return v.remedyIn(fault.Fault{Kind: fault.ListedTwice}.Remedy, nil)
	case diagnose.Formatted:
		if slices.Contains(f.Undo.Parts, quorum.IsSilent) {
			return v.stepsForNodes(s, s.Nodes)
		}
		return v.stepsForUndo(f.Undo)
	case diagnose.ForeignNameNode:
		if slices.ContainsFunc(v.NameNodes, func(o admin.NameNode) bool { return o.ClusterID == s.ClusterID() }) && f.NameNode.State != admin.NameNodeActive {
			return rebuild(on, "if it is meant to be a NameNode of this journal", "")
		}
		return []Step{{on, getList, "does it list these nodes? If so, one side was formatted or has the wrong directory: do not format anything"}}
	case diagnose.AllWiped:
		return v.stepsForVote(s)
	case diagnose.StraySegment:
		return v.remedyIn(moveAside(f.Overlap.Newer), diagnose.Addresses(f.Nodes))
	case diagnose.Overlap:
		return v.overlap(s, f)
	case diagnose.LostEdits:
		return v.lost(f.Loss)
	case diagnose.MissedRollback:
		return rebuild(on, "", "")
	case diagnose.StandbyAhead:
		if f.Nodes != nil {
			return v.lost(f.Loss)
		}
		return append(saveNamespace(f.NameNode.Address), rebuild(on, `only after a rollback; otherwise see "A standby is ahead" in troubleshooting.md`,
			"the other NameNode must be running")...)
	case diagnose.Hole:
		return v.hole(s, f.Range.Last)
	case diagnose.Deposed:
		return []Step{{on, "systemctl restart " + nameNodeUnit, "No edit is lost"}}
	case diagnose.Divided:
		return []Step{{"a NameNode", "cat NAME_DIR/current/VERSION",
			"NAME_DIR: its dfs.namenode.name.dir. Nodes with a different namespace have the wrong directory: do not format anything"}}
	case diagnose.SegmentClosed:
		return []Step{{On: on, Command: "systemctl restart " + nameNodeUnit}}
	case diagnose.Purged:
		if f.NameNode.URL == "" {
			on = f.NameNode.Host()
		}
		return rebuild(on, "", "it downloads the fsimage of the other NameNode, which must be running. Never use -format or -recover. If no "+
			"NameNode has those edits, they are lost: restore a backup")
	case diagnose.OtherList:
		next := []Step{{on, getList, "it must be the same on all machines. If you are adding, removing or moving nodes, continue with the steps in operations.md"}}
		if f.NameNode.State != admin.NameNodeActive {
			next = append(next, Step{on, "systemctl restart " + nameNodeUnit, "when its site files have the right list"})
		}
		return next
	case diagnose.ScarceSegment:
		return v.remedyIn(fault.Fault{Kind: fault.WentBack}.Remedy, diagnose.Addresses(f.Nodes))
	case diagnose.UnknownWriter:
		return []Step{{Command: "hdfs haadmin -getAllServiceState", Note: "are these the site files of the NameNodes?"}}
	case diagnose.NoActive:
		if standbys := s.NameNodesIn(admin.NameNodeStandby); len(standbys) > 0 {
			return []Step{{Command: "hdfs haadmin -transitionToActive --forceactive " + standbys[0].ID,
				Note: "with automatic failover start hadoop-hdfs-zkfc and ZooKeeper instead"}}
		}
		if starting := s.NameNodesIn(admin.NameNodeStarting); len(starting) > 0 {
			return []Step{{Command: "journalnode status", Note: "when " + starting[0].Name() + " has loaded its namespace"}}
		}
		return v.startNameNodes(down)
	case diagnose.NoStandby:
		next := v.startNameNodes(down)
		if s.MostReport(func(h *servlet.JournalHealth) bool {
			return slices.ContainsFunc(h.Kept, func(k formatcopy.Record) bool { return k.Undo != nil })
		}) {
			next = slices.Insert(next, 0, bootstrap(next[0].On, "if the format that was undone has replaced its directory too")...)
		}
		return next
	}
	return v.stepsForNodes(s, f.Nodes)
}

func (v planner) lost(l quorum.Loss) []Step {
	switch {
	case l.Overwritten:
		return []Step{{Command: "journalnode fsck", Note: "stop all NameNodes first, unless you have rolled back"}}
	case v.working != nil && !v.Idle:
		return []Step{{Command: "journalnode fsck", Note: "a NameNode is writing to these nodes: do not stop any of them until you know " +
			"which edit log is correct"}}
	case len(l.Holders) == 0:
		return v.repairFromNameNode(l.Nodes)
	}
	return v.remedyIn(fault.Fault{Kind: fault.WentBack}.Remedy, l.Nodes)
}

func list(names []string) string { return english.WordSeries(names, "and") }

func (v planner) hole(s diagnose.Diagnosis, end storage.TxID) []Step {
	repair := v.remedyIn(repairFrom("; "+IfNoCopy), []string{v.Polls.Now.Nodes[0].Address})
	active := admin.InState(v.NameNodes, admin.NameNodeActive)
	if len(active) != 1 || s.MayRoll() != nil {
		return repair
	}
	var next []Step
	if active[0].CheckpointTxID < end {
		next = saveNamespace(active[0].Address)
	}
	next = append(next, repair...)
	for _, n := range v.NameNodes {
		if n.State != admin.NameNodeActive && n.CheckpointTxID < end {
			next = append(next, rebuild(v.hostOf(n), "only if the gap remains, and its fsimage is from before txid "+end.String(), "")...)
		}
	}
	return next
}

func (v planner) overlap(s diagnose.Diagnosis, f diagnose.Finding) []Step {
	o := f.Overlap
	_, overwritten := o.Ranges()
	node := []string{v.Polls.Now.Nodes[slices.IndexFunc(v.Polls.Now.Nodes, func(n admin.Node) bool { return n.Overlap != nil })].Address}
	next := v.remedyIn(func(dir string) fault.Remedy {
		return fault.Remedy{Command: fmt.Sprintf("journalnode edits dump --from %d %s", overwritten.First, inCurrent(dir, o.Older)),
			Note: "shows the edits that are discarded: clients must repeat those operations"}
	}, node)
	holders := diagnose.Addresses(f.Nodes)
	switch {
	case !s.HasWriter():
		return append(next, v.remedyIn(cutShort(o), holders)...)
	case s.MayRoll() != nil: // saving the namespace rolls the edits
		return append(next, v.stepsForUndependable(s)...)
	}
	// A standby may have applied the end of the older file and have made checkpoints since. So no fsimage can be trusted, and the
	// standbys stop before they can upload another.
	writer, standbys := "ACTIVE_NAMENODE:PORT", []string{"each other NameNode"}
	if active := admin.InState(v.NameNodes, admin.NameNodeActive); len(active) == 1 {
		writer, standbys = active[0].Address, nil
		for _, n := range v.NameNodes {
			if n.State != admin.NameNodeActive {
				standbys = append(standbys, v.hostOf(n))
			}
		}
	}
	var stops, bootstraps []Step
	for _, on := range standbys {
		steps := rebuild(on, "", "")
		stops, bootstraps = append(stops, steps[0]), append(bootstraps, steps[1:]...)
	}
	return slices.Concat(next, stops, saveNamespace(writer), bootstraps, v.remedyIn(moveAside(o.Older), holders))
}

func inCurrent(dir, name string) string {
	return shell.Quote(path.Join(dir, storage.CurrentName, name))
}

func moveAside(name string) func(dir string) fault.Remedy {
	return func(dir string) fault.Remedy {
		return fault.Remedy{Command: "mv " + inCurrent(dir, name) + " " + inCurrent(dir, name+".overlap"), Stopped: true}
	}
}

// cutShort replaces the older file by its part before the newer one. Without a NameNode that can save its namespace, that part is needed.
func cutShort(o storage.Overlap) func(dir string) fault.Remedy {
	older, overwritten := o.Ranges()
	return func(dir string) fault.Remedy {
		r := moveAside(o.Older)(dir)
		if last := overwritten.First - 1; last >= older.First {
			part := storage.FinalizedName(older.First, last)
			r.Command = fmt.Sprintf("journalnode edits cut --to %d --output . %s && mv %s %s && %s", last, inCurrent(dir, o.Older), part,
				inCurrent(dir, part), r.Command)
			r.Note = "as the node's user, in its home directory. Then start the NameNode that was active last, and bootstrap the others from it"
		}
		return r
	}
}
