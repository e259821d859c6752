package remedy

import (
	"fmt"
	"net/netip"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// Facts are what the advice needs in addition to a journal's diagnosis.
type Facts struct {
	// Dirs maps a node's address to the journal's directory on that node. If a node's directory is not given, the steps
	// use a placeholder.
	Dirs map[string]string
	// Others are the other journals that the nodes may serve. If some could not be examined, OthersError is the reason.
	Others      []diagnose.Diagnosis
	OthersError error
	// Resolved maps a node's address to its IP addresses, because another journal may list the node under a different name.
	Resolved map[string][]netip.AddrPort
	// RollingUpgrade indicates whether the nameservice is in a rolling upgrade.
	RollingUpgrade quorum.Verdict
	// InPod is set if the command runs in a Kubernetes pod.
	InPod bool
}

// An adviser builds the advice for one journal. Its methods return empty advice if a later finding has to be resolved first.
type adviser struct {
	diagnose.Diagnosis
	Facts
	// nested is set while the adviser looks for repairs of other nodes that would make it safe to stop a node. It
	// prevents endless recursion in whileStopped.
	nested bool
}

// Advise returns the advice for the first finding that can be resolved now. The advice is empty only if nothing is wrong.
func Advise(d diagnose.Diagnosis, facts Facts) Advice {
	if d.Has(diagnose.MovedAside) { // Any step, even the start of a node, could spoil the restore or its undo.
		return Advice{Next: []Step{}}.thenAsk(Restore, "Do you want to continue the restore, or undo it? Do either with the restore's "+
			"script, and do not format, join or start anything by hand. If that restore ended long ago, move each "+
			"before-restore-* directory out of the nodes' edits directories, and run 'journalnode status' again.")
	}
	a := adviser{Diagnosis: d, Facts: facts}
	retired := d.Select(func(n diagnose.Node) bool { return n.Health != nil && !n.Health.RetiredAt.IsZero() })
	var advice Advice
	if len(retired) > 0 && !d.OK() {
		advice = ask(Retire, "%s is marked as retired on %s. Is its nameservice gone? If so, mark it on each gojn node, and remove "+
			"it from the site files. If not, remove gojn.retired from its directory on those nodes.", d.Journal, diagnose.Names(retired))
	}
	for _, f := range d.Findings {
		if advice.isEmpty() {
			advice = a.afterStartingNodes(a.warnAboutChoice(f, a.forFinding(f)))
		}
	}
	advice = a.afterStoppingZKFCs(advice)
	if advice.isEmpty() && !d.OK() {
		advice = ask(RestartNameNode,
			"This command cannot suggest a safe next step. Which NameNode should be active, and what does its log report?")
	}
	if q := advice.Question; q != nil {
		if names := a.otherWorkingJournals(); len(names) > 0 {
			q.Text = fmt.Sprintf("These JournalNodes also serve a working NameNode of %s. %s", joinNames(names), q.Text)
		}
	}
	if advice.Next == nil {
		advice.Next = []Step{} // Encode as [] in JSON, not as null.
	}
	return advice
}

// Postponed returns the advice to check journal again after completing the steps for another journal, named by first,
// which stop a node. The two journals' steps cannot be combined: each list was checked against the present state, which
// the other list would change.
func Postponed(journal, first string) Advice {
	return run("",
		Step{Command: "journalnode status --journal " + shell.Quote(journal), Note: "run this after the steps for journal " + first})
}

var showNodeList = Step{Command: "hdfs getconf -confKey dfs.namenode.shared.edits.dir"}

func (a adviser) forFinding(f diagnose.Finding) Advice {
	switch f.Cause {
	case diagnose.UnknownHost:
		return ask(UnknownHost, "Can you put the name of %s back into DNS, or into /etc/hosts here and on each NameNode's host? "+
			"If its machine is lost, any unused address will do.", diagnose.Names(f.Nodes))
	case diagnose.ListedTwice:
		return onAnyHost(fault.Fault{Kind: fault.ListedTwice})
	case diagnose.Formatted:
		return a.forFormat(f.Undo)
	case diagnose.ForeignNameNode:
		return run(a.hostOf(f.NameNode), showNodeList).thenAsk(OtherCluster,
			"Is NameNode %s meant to use this journal? If so, which has the right namespace, the NameNode or the journal? "+
				"Do not format anything.",
			f.NameNode.Name())
	case diagnose.NamespaceConflict:
		return a.askWhichNamespace()
	case diagnose.AllWiped:
		return a.forWipedMajority()
	case diagnose.StraySegment:
		return a.onNodes(f.Nodes, moveAside(f.Overlap.Newer))
	case diagnose.Overlap:
		return a.forOverlap(f)
	case diagnose.LostEdits:
		return a.forLostEdits(f)
	case diagnose.Diverged:
		return a.askWhichLog("Which edit log is correct? A node may have missed a rollback, " +
			"or the majority may have been reverted to a snapshot.")
	case diagnose.StandbyAhead:
		return a.forStandbyAhead(f)
	case diagnose.ActiveAhead:
		return ask(ActiveAhead, "Which NameNode was active last? If it is %s, only that NameNode may become active again. "+
			"Read all steps before you stop it, because this command cannot see the edits in its directory.", f.NameNode.Name())
	case diagnose.MayLackEdits:
		return a.forMayLackEdits()
	case diagnose.MissedRollback:
		return a.bootstrap(f.NameNode)
	case diagnose.Purged:
		return a.forPurged(f)
	case diagnose.Hole:
		return a.forHole(f.Range)
	case diagnose.Deposed, diagnose.SegmentClosed:
		return a.restartNameNode(f.NameNode, "no edit is lost by this restart")
	case diagnose.OtherList:
		return a.forOtherList(f.NameNode)
	case diagnose.DeniedSegments:
		return a.onNodes(f.Nodes, fault.Fault{Kind: fault.SegmentDenied}.Remedy)
	case diagnose.ScarceSegment:
		if !slices.ContainsFunc(f.Nodes, func(n diagnose.Node) bool { return !n.IsCatchingUp() }) {
			return waitForDownload(f.Nodes[0])
		}
		return a.onNodes(f.Nodes, repair)
	case diagnose.RefusedGap:
		return a.forRefusedGap()
	case diagnose.RefusedAgain:
		return ask(RefusedStart, "Why can that NameNode not read the last edits?")
	case diagnose.UnknownWriter:
		return ask(StatusCommand, "Is this command using the same site files as the NameNodes?")
	case diagnose.DeadActive: // A NameNode that is in safe mode and hidden by a firewall looks the same, so no step is safe.
		return ask(DeadActive, "Is the machine of each unreachable NameNode switched off? Do not force a failover until you know.")
	case diagnose.StandbyCannotRead:
		return askWhyStuck(f.NameNode)
	case diagnose.NoActive:
		return a.activate()
	case diagnose.NoStandby:
		return a.forNoStandby()
	case diagnose.UndependableNodes, diagnose.DegradedNodes:
		return a.forNodes(f.Nodes)
	}
	return Advice{}
}

func (a adviser) askWhichNamespace() Advice {
	return a.askWhetherLost().or(ask(OtherCluster, "Which namespace is in the NameNodes' VERSION files? Do not format anything."))
}

// askWhichLog asks the given question about diverged edit logs. Its answer discards edits on every node, so all of them must respond.
func (a adviser) askWhichLog(question string) Advice {
	return a.askWhetherLost().or(run("", Step{Command: "journalnode fsck"}).thenAsk(Diverged, "%s", question))
}

// RestartBackup is the last step in undoing a format.
var RestartBackup = Step{
	On:      "the machine that runs 'backup --every', if there is one",
	Command: "systemctl restart gojn-backup",
	Note:    "the backup service exited because of the format",
}

// forFormat advises undoing a format only if that is clearly what the operator wants: the undo has begun, or a majority
// still has the old journal.
func (a adviser) forFormat(plan quorum.LikelyUndo) Advice {
	var silent, voting, wiped []diagnose.Node
	for i, part := range plan.States {
		node := a.NodesAt(a.Polls.Now.Nodes[i].Address)
		switch {
		case part == quorum.IsSilent:
			silent = append(silent, node...)
		case part.Done():
		case plan.Votes(i):
			voting = append(voting, node...)
		default:
			wiped = append(wiped, node...)
		}
	}
	switch {
	case len(silent) > 0 && (plan.Possible != quorum.Yes || plan.DiscardsEdits): // These nodes may have the old journal, or a copy of it.
		return a.forNodes(slices.DeleteFunc(silent, isUnreachable)).or(a.askWhetherLost())
	case plan.Possible != quorum.Yes:
		return ask(Reinitialize, "Too few nodes have a copy of the old journal to undo the format. "+
			"Was the format a mistake, and which NameNode has all edits?")
	case plan.DiscardsEdits:
		return ask(Format, "Was the format a mistake, and can you afford to lose all changes since the format?")
	case len(plan.Left) == 0:
		return ask(Format, "Was the format a mistake?")
	case !plan.MajorityRestored && (slices.ContainsFunc(a.NameNodes, admin.NameNode.IsRunning) || a.seesZKFC()):
		return ask(Format, "Undoing the format cannot continue while a NameNode or ZKFC of %s is running. May all of them be stopped?",
			a.Journal)
	}
	undo := func(dir string) fault.Remedy {
		r := fault.Fault{Kind: fault.HalfUndone}.Remedy(dir)
		if plan.Copy != "" {
			r.Command += " --copy " + plan.Copy
		}
		return r
	}
	if len(voting) > 0 && len(wiped) > 0 { // The nodes without a usable copy must wait until a majority has the journal.
		return a.onNodes(voting, undo)
	}
	advice := a.onNodes(append(voting, wiped...), undo)
	if advice.StopsNode {
		advice.Next = append(advice.Next, RestartBackup)
	}
	return advice
}

// forOverlap returns a step that shows the conflicting edits, and asks whether they may be discarded. It cannot decide
// that itself: a standby may have saved them in an fsimage, and polling does not reveal that.
func (a adviser) forOverlap(f diagnose.Finding) Advice {
	if a.Idle && a.Has(diagnose.StandbyAhead, diagnose.ActiveAhead) { // The overlap's repair would stop that NameNode.
		return Advice{}
	}
	_, overwritten := f.Overlap.Ranges()
	dump := func(dir string) fault.Remedy {
		return fault.Remedy{Command: fmt.Sprintf("journalnode edits dump --from %d %s", overwritten.First, inCurrent(dir, f.Overlap.Older))}
	}
	return a.onNodes(f.Nodes[:1], dump).thenAsk(Overlap, "The older of the overlapping segments is on %s. May its txids %s be discarded?",
		diagnose.Names(f.Nodes), overwritten)
}

func (a adviser) forLostEdits(f diagnose.Finding) Advice {
	writing := a.HasWorkingWriter() && !a.Idle // A repair could discard the only copies of that writer's edits.
	switch {
	case f.Loss.Overwritten || writing:
		return a.askWhichLog("A NameNode has written to " + diagnose.Names(f.Nodes) + " since they lost data. Which edit log is correct? " +
			"Do not stop a node until you know.")
	case len(f.Loss.Holders) > 0:
		return a.onNodes(f.Nodes, repair)
	case len(a.BlockingRecovery()) == 0: // A repair would find nothing to do.
		return a.askWhichWasActiveLast()
	}
	return a.askForLastEdits(f.Nodes)
}

func (a adviser) forStandbyAhead(f diagnose.Finding) Advice {
	if len(f.Loss.Holders) > 0 && !a.Has(diagnose.Overlap) { // An overlap would make the repair refuse.
		return a.forLostEdits(f)
	}
	return ask(StandbyAhead, "Were the last edits of NameNode %s dropped from the journal on purpose? "+
		"Do not stop that NameNode until you know. If the loss was not intended, "+
		"does the directory of another NameNode have even later edits?",
		f.NameNode.Name())
}

// forPurged advises bootstrapping the NameNode that needs purged edits. If no NameNode is active, another one must
// become active first.
func (a adviser) forPurged(f diagnose.Finding) Advice {
	if !a.NoneActive() {
		return a.bootstrap(f.NameNode)
	}
	advice := a.activate()
	if advice.Question == nil && len(a.usableStandbys()) == 0 {
		return advice.thenAsk(MissingSegments, "If no NameNode can become active: "+
			"does a NameNode's directory or a backup have txids %s?", f.Range)
	}
	return advice
}

// forHole returns the next step for txids that no node has. First, each NameNode that has applied those edits must save
// its namespace. Then the NameNodes that still need the edits are bootstrapped.
func (a adviser) forHole(hole storage.Range) Advice {
	active := a.NameNodesIn(admin.NameNodeActive)
	a.sortByRecency(active)
	running := slices.Concat(active, a.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver))
	for _, n := range running {
		if n.LastTxID >= hole.Last && n.CheckpointTxID < hole.Last {
			return a.saveNamespace(n)
		}
	}
	for _, n := range running {
		if n.LastTxID < hole.Last && !a.NoneActive() {
			return a.bootstrap(n)
		}
	}
	return ask(MissingSegments, "Does a NameNode's directory or a backup have txids %s, or a later fsimage?", hole)
}

func (a adviser) forOtherList(n admin.NameNode) Advice {
	switch moved := len(n.OwnList.Moved) > 0; {
	case moved && n.State != admin.NameNodeActive:
		return a.restartNameNode(n, "it resolves the names again when it starts")
	case moved && a.canFailOver():
		return a.failOverFor(OldList, "renews its addresses", "both NameNodes resolve the names again when they change their state")
	case moved:
		return Advice{}
	}
	show := run(a.hostOf(n), showNodeList)
	// The safe way to restart the NameNode depends on how the list has changed. During change-nodes, the lists differ by one node.
	differsByOne := len(n.OwnList.Addresses)+len(a.Nodes)-2*len(n.OwnList.Shared) == 1
	if n.State == admin.NameNodeActive || differsByOne || slices.ContainsFunc(a.Select(isUnreachable), a.hasLeft) {
		return show.thenAsk(OldList, "Are you adding, removing or moving nodes, or are the site files of one host outdated? "+
			"In the first case, continue with 'journalnode change-nodes'.")
	}
	advice := a.restartNameNode(n, "restart only if this NameNode's site files list the right JournalNodes, and not during change-nodes")
	advice.Next = run(a.hostOf(n), append(show.Next, advice.Next...)...).Next
	return advice
}

func (a adviser) forNoStandby() Advice {
	start := a.startNameNodes()
	if start.Question == nil && a.Count(diagnose.Node.HasUndoneFormat) > 0 {
		return start.thenAsk(Bootstrap, "If the NameNode does not start: did the format that was undone also erase its name directory?")
	}
	return start
}
