package remedy

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A nodeRemedy returns the command that fixes a fault in the journal directory dir.
type nodeRemedy func(dir string) fault.Remedy

// repair is fsck --repair, which itself refuses any change that could lose edits.
var repair nodeRemedy = fault.Fault{Kind: fault.Unreadable}.Remedy

// moveAside returns a remedy that renames a segment so that the node ignores it.
func moveAside(segment string) nodeRemedy {
	return func(dir string) fault.Remedy {
		move := "mv " + inCurrent(dir, segment) + " " + inCurrent(dir, segment+".overlap")
		return fault.Remedy{Command: asOwner(shell.Quote(dir), move), Stopped: true}
	}
}

// showDisk shows which file system the edits directory is on, and thus whether its disk is mounted.
func showDisk(dir string) fault.Remedy {
	return fault.Remedy{Command: "df " + shell.Quote(path.Dir(dir))}
}

func inCurrent(dir, name string) string {
	return shell.Quote(path.Join(dir, storage.CurrentName, name))
}

// onAnyHost returns the remedy of a fault that can be fixed from any host.
func onAnyHost(f fault.Fault) Advice {
	r := f.Remedy("")
	return run("", Step{Command: r.Command, Note: r.Note})
}

// forNodes returns the advice for the most urgent fault of the given nodes that can be fixed now. The reachable nodes come first,
// because a host that is down may never return.
func (a adviser) forNodes(nodes []diagnose.Node) Advice {
	faulty := slices.DeleteFunc(slices.Clone(nodes), func(n diagnose.Node) bool { return len(n.Faults) == 0 })
	slices.SortStableFunc(faulty, func(x, y diagnose.Node) int { return fault.Compare(x.WorstFault(), y.WorstFault()) })
	for _, n := range slices.DeleteFunc(slices.Clone(faulty), isUnreachable) {
		if advice := a.forNode(n); !advice.isEmpty() {
			return advice
		}
	}
	switch {
	case !slices.ContainsFunc(faulty, isUnreachable):
		return Advice{}
	case a.Dependable() < a.Majority:
		return a.askWhetherLost()
	}
	return a.startNodes().or(a.checkSilentHosts())
}

// forNode returns the advice for n's worst fault, which also covers the other nodes whose worst fault is of the same
// kind. The remedy comes from package fault, unless it depends on the state of other nodes.
func (a adviser) forNode(n diagnose.Node) Advice {
	if n.Forbidden {
		return ask(StatusCommand,
			"%s may be healthy, but denies this user or host access to its HTTP port. "+
				"Can you run 'journalnode status' as a user and on a host that the node allows?", n.Address)
	}
	worst := n.WorstFault()
	affected := slices.DeleteFunc(a.nodesWithWorstFault(worst.Kind), isUnreachable)
	switch worst.Kind {
	case fault.Unformatted, fault.Emptied:
		return a.forUnformatted(affected)
	case fault.FileWaits, fault.FileRejected, fault.EpochAddedManually, fault.UnderRepair, fault.Wiped:
		return a.forNoVote(n)
	case fault.PromisedMore:
		if next, found := a.NextActive(); found && a.CalledLast(next) { // The node has given its promise to that NameNode.
			return a.waitForFailover(next)
		}
		return a.failOver(n)
	case fault.OpenSegmentCut, fault.OpenDamaged:
		if a.Dependable() < a.Majority { // Otherwise the next roll or recovery replaces the segment.
			return a.askForLastEdits(affected)
		}
		return a.roll()
	case fault.AwaitsRoll:
		return a.rollFor(n)
	case fault.LacksSegments:
		if n.Health == nil || n.Health.Sync == nil { // An offline repair would not help: stopping the node creates a new gap.
			return ask(NotFetched, "%s lacks segments, and may not be downloading them from the other nodes. "+
				"Is dfs.journalnode.enable.sync set to true on that node?", n.Address)
		}
		if n.Health.Sync.WaitingSegments > 0 { // Only the next edit tells the node that they are committed, and HDFS may be idle.
			return run("", append(a.roll().Next, waitForDownload(n).Next...)...)
		}
		if n.IsCatchingUp() {
			return waitForDownload(n)
		}
		return onAnyHost(worst)
	case fault.Damaged:
		return onAnyHost(worst)
	case fault.Unreadable:
		if strings.Contains(worst.Text, storage.VersionName) && a.Count(hasSegments) == 0 { // Nothing could prove a repair's VERSION.
			return a.askWhetherLost().or(ask(LastEdits, "No other node has edits that could confirm a VERSION file for %s. "+
				"Which NameNode was active last, and is its directory intact?", diagnose.Names(affected)))
		}
	case fault.OtherCluster:
		agrees := func(n diagnose.Node) bool { return n.Formatted && !n.HasFaultKind(fault.OtherCluster) }
		if a.Count(agrees) < a.Majority { // A repair lets only a majority overrule a VERSION file.
			return a.askWhichNamespace()
		}
		if n.Listed && n.Last == 0 { // A repair would refuse, because no edit proves that the directory belongs to this journal.
			return a.askWhetherLost().or(ask(LostEdits, "%s has another namespace, and no edits. Is the right disk mounted? "+
				"If so, may a repair move the files of its directory aside?", n.Address))
		}
	case fault.RefusedWriter:
		if strings.Contains(worst.Text, "Incompatible ") { // The node's own check cannot see the NameNode's namespace.
			return a.askWhichNamespace()
		}
	case fault.Volatile:
		return ask(MoveEdits, "Which directory on a disk should hold the edits of %s? Move one node at a time: "+
			"when 'journalnode safe-to-restart' allows it, stop the node, copy its edits directory with 'cp -a', "+
			"set dfs.journalnode.edits.dir to the copy, and start the node. Do not reboot a host before that.", diagnose.Names(affected))
	case fault.Overlap: // It is resolved as a fault of the whole journal.
		return Advice{}
	}
	return a.onNodes(affected, worst.Remedy)
}

func waitForDownload(n diagnose.Node) Advice {
	return run("", Step{Command: "journalnode status", Note: "run this again when " + n.Address + " has caught up, normally within seconds"})
}

// rollFor advises a roll that brings n into the quorum. The advice is empty if the active NameNode runs with a list that
// lacks n, unless that list may merely have another address for n.
func (a adviser) rollFor(n diagnose.Node) Advice {
	for _, active := range admin.InState(a.WithOtherLists(), admin.NameNodeActive) {
		list := active.OwnList
		mayBeAlias := len(list.Addresses) == len(a.Nodes) && list.OthersUp > 0
		if !slices.Contains(list.Shared, n.Peer) && !mayBeAlias {
			return Advice{}
		}
	}
	return a.roll()
}

func (a adviser) nodesWithWorstFault(kind fault.Kind) []diagnose.Node {
	return a.Select(func(n diagnose.Node) bool { return n.WorstFault().Kind == kind })
}

// forUnformatted advises running the join command on the unformatted nodes. That is possible only if a NameNode has
// written to some other node that still votes.
func (a adviser) forUnformatted(nodes []diagnose.Node) Advice {
	if a.Count(isUnreachable) > 0 && !a.canJoin(nodes[0]) {
		return Advice{}
	}
	if a.Count(votesWithEdits) > 0 {
		locked := slices.ContainsFunc(nodes, func(n diagnose.Node) bool { return n.Health != nil && n.Health.Locked })
		return a.onNodes(nodes, func(dir string) fault.Remedy {
			join := quorum.NotFormatted.Remedy(dir)
			join.Stopped = locked
			return join
		})
	}
	formatted := a.Select(func(n diagnose.Node) bool { return n.Formatted && !n.LacksJournal() })
	if len(formatted) >= a.Majority {
		return a.forNodes(formatted)
	}
	if a.IsNew() {
		advice := a.formatNewCluster()
		advice.Next = append(advice.Next, a.onNodes(nodes, showDisk).Next...)
		return advice.thenAsk(NotFormatted, "Is this cluster new? If HDFS has ever run, format nothing: "+
			"the JournalNodes' disks are not mounted, or were lost.")
	}
	return a.onNodes(nodes, showDisk).thenAsk(Reinitialize, "Are the disks only unmounted, or is the journal new or permanently lost?")
}

// canJoin reports whether the other nodes that respond have all edits, which the join command requires.
func (a adviser) canJoin(node diagnose.Node) bool {
	others := quorum.Others{Nodes: len(a.Nodes)}
	for _, n := range a.Select(func(n diagnose.Node) bool { return n.Address != node.Address && n.Error == "" }) {
		others.Answers = append(others.Answers, n.QuorumNode())
	}
	return quorum.HaveAllEdits(others) == quorum.Yes
}

func hasSegments(n diagnose.Node) bool { return len(n.Segments) > 0 }

func votesWithEdits(n diagnose.Node) bool { return n.VotingState() == quorum.VotesWithEdits }

// forNoVote returns the advice for restoring a node's vote. If the other nodes can form a majority, it is enough that a
// NameNode starts a new segment.
func (a adviser) forNoVote(n diagnose.Node) Advice {
	if a.VoteRemedyFor(n) == quorum.RollEdits {
		if a.CheckRoll() == nil && !n.InQuorum && !a.WaitsForRoll(n) { // It has learned too high an epoch from another node.
			return a.failOver(n)
		}
		return a.rollFor(n)
	}
	if a.Count(isUnreachable) > 0 { // No command restores a vote without a response from every node, unless it may lose edits.
		return Advice{}
	}
	switch n.WorstFault().Kind {
	case fault.Wiped:
		if nodes := a.BlockingRecovery(); len(nodes) > 0 {
			return a.askForLastEdits(nodes)
		}
		return a.forWipedMajority()
	case fault.UnderRepair:
		return a.finishRepair(n)
	}
	return ask(CopiedFiles,
		"Do the files that were copied into the directory of %s come from one consistent copy, and do they contain the last edits?",
		n.Address)
}

// forWipedMajority returns the advice for a journal in which so many nodes are wiped that no NameNode can become
// active. The wiped node with the highest txid must regain its vote first.
func (a adviser) forWipedMajority() Advice {
	best := slices.MaxFunc(a.nodesWithWorstFault(fault.Wiped), byLastTxID)
	// A wiped node that still has an in-progress segment has lost only its epochs, so a repair can restore its vote.
	if best.Segment > 0 {
		return a.finishRepair(best)
	}
	question := fmt.Sprintf("No NameNode can become active until %s is allowed to vote (take part in failovers). "+
		"The nodes' edit logs end at txid %d, and later edits may have been acknowledged. "+
		"Are the old directories permanently lost, and which NameNode was active last?",
		best.Address, a.LastTxID())
	unformatted := a.Select(diagnose.Node.LacksJournal)
	if len(unformatted) > 0 {
		question += " An unformatted node may still have those edits on a disk that is not mounted."
	}
	if a.Count(votesWithEdits) == 0 { // allow-vote refuses without --accept-loss.
		question += " No node that votes has any edits: do you accept the loss of any later edits that are in no NameNode's directory?"
	}
	return a.onNodes(unformatted, showDisk).thenAsk(LostDisks, "%s", question)
}

func byLastTxID(x, y diagnose.Node) int { return cmp.Compare(x.Last, y.Last) }

// finishRepair advises the repair that restores a node's vote. If edits may be missing or corrupt on all nodes, that repair
// would refuse, so the advice is a question instead.
func (a adviser) finishRepair(n diagnose.Node) Advice {
	if nodes := a.LackingLastEdits(); len(nodes) > 0 {
		return a.askForLastEdits(nodes)
	}
	if a.Count(diagnose.Node.LacksJournal) > 0 {
		return ask(LastEdits, "The repair of %s needs each other node's edits, but a node is not formatted. Is its disk only unmounted? "+
			"If it is lost, which NameNode was active last?", n.Address)
	}
	if a.HasOnlyCorruptCopies() {
		return ask(LastEdits, "The repair of %s needs a segment that is corrupt on every node. Which NameNode was active last, and "+
			"does its directory, or another NameNode's, have that segment?", n.Address)
	}
	return a.onNodes([]diagnose.Node{n}, repair)
}

func (a adviser) askForLastEdits(nodes []diagnose.Node) Advice {
	return a.askWhetherLost().or(ask(LastEdits, "The last edits are missing or corrupt on %s, and perhaps on every node. "+
		"Which NameNode was active last, and does its directory have those edits?", diagnose.Names(nodes)))
}
