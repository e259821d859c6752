package remedy

import (
	"cmp"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/jnserver/quorum"
)

// This file has the only constructors of steps that act on a NameNode.

// The systemd units of a packaged Hadoop installation.
const (
	NameNodeUnit = "hadoop-hdfs-namenode"
	ZKFCUnit     = "hadoop-hdfs-zkfc"
)

// roll advises rolling the edit log, provided that the active NameNode will survive the roll. The advice is empty if no
// NameNode is active or the active one needs a restart, because the next NameNode to become active starts a new segment
// anyway.
func (a adviser) roll() Advice {
	if a.NoneActive() || a.Has(diagnose.SegmentClosed, diagnose.RefusedGap, diagnose.RefusedAgain, diagnose.MayLackEdits) {
		return Advice{}
	}
	if err := a.CheckRoll(); err != nil {
		if next, found := a.NextActive(); found { // The writer may have died in the middle of a batch.
			return a.waitForFailover(next)
		}
		return ask(RestartNameNode, "A node needs an edit log roll, but %v. Is a NameNode saving its namespace or becoming active? "+
			"If so, wait for it.", err)
	}
	if active, ok := a.onlyActive(); ok && active.SafeMode {
		return ask(SaveNamespace, "A node needs an edit log roll, and NameNode %s does not roll in safe mode. Why is it in safe mode?",
			active.Name())
	}
	authority := a.Polls.Now.Journal.Nameservice
	if len(a.NameNodes) > 0 {
		authority = a.NameNodes[0].Nameservice
		if a.NameNodes[0].ID == "" {
			authority = a.NameNodes[0].Address
		}
	}
	switch {
	case authority != "":
		return run("", Step{Command: DFSAdmin(authority) + " -rollEdits"})
	case len(a.Others) > 0: // fs.defaultFS may name another nameservice.
		return ask(StatusCommand, "A node needs an edit log roll. Which nameservice writes to %s?", a.Journal)
	}
	return run("", Step{Command: "hdfs dfsadmin -rollEdits"})
}

func (a adviser) waitForFailover(next admin.NameNode) Advice {
	wait := run("", Step{Command: "journalnode status", Note: "run this again after NameNode " + next.Name() + " has taken over"})
	return Advice{Next: append(a.checkSilentHosts().Next, wait.Next...)}
}

// saveNamespace returns the steps that make NameNode n write an fsimage. The steps leave safe mode only if they entered
// it themselves, because a NameNode that is already in safe mode may be waiting for its DataNodes.
func (a adviser) saveNamespace(n admin.NameNode) Advice {
	if !n.HasReported() {
		return askWhyUnreported(n)
	}
	if a.MayBeDeposed(n) {
		return ask(SaveNamespace,
			"NameNode %s must save its namespace, but would abort if another NameNode has taken over. Has there been a failover?", n.Name())
	}
	if err := a.CheckRoll(); n.State == admin.NameNodeActive && err != nil { // Saving rolls the edits.
		return ask(SaveNamespace,
			"NameNode %s must save its namespace, but %v. Is a save already in progress? Do not restart the NameNode.", n.Name(), err)
	}
	command := DFSAdmin(n.Address) // With the nameservice, dfsadmin would call all NameNodes.
	if n.SafeMode {
		return run("", Step{Command: command + " -saveNamespace"})
	}
	return run("",
		Step{Command: command + " -safemode get | grep OFF"},
		Step{Command: command + " -safemode enter"},
		Step{Command: fmt.Sprintf("{ %s -saveNamespace; %[1]s -safemode leave; }", command)})
}

// restartNameNode advises restarting n, provided that n is not active or can no longer write, and that no edits exist
// only in its memory. If the restart is not known to be safe, the advice is a question.
func (a adviser) restartNameNode(n admin.NameNode, note string) Advice {
	supersedes := func(other admin.NameNode) bool { return a.CompareRecency(other, n) > 0 }
	deposed := a.Has(diagnose.Deposed) && slices.ContainsFunc(a.NameNodes, supersedes)
	switch {
	case !n.HasReported():
		return askWhyUnreported(n)
	case n.State == admin.NameNodeActive && !deposed && !a.Has(diagnose.SegmentClosed):
		return ask(RestartNameNode, "Which NameNode became active last? Only the other NameNode may be restarted.")
	case !a.HasAllEditsAfter(n.CheckpointTxID) && len(a.NameNodesIn(admin.NameNodeActive)) < 2:
		// Some edits may exist only in its memory. If another NameNode had taken over, that one would have them too.
		return ask(MissingSegments, "NameNode %s needs a restart, but the journal lacks edits after its fsimage at txid %d. "+
			"Does a NameNode's directory or a backup have those edits?", n.Name(), n.CheckpointTxID)
	case a.RollingUpgrade != quorum.No:
		return ask(RestartNameNode, "NameNode %s needs a restart, but a rolling upgrade may be in progress. "+
			"With which release and options must it start?", n.Name())
	}
	return run(a.hostOf(n), Step{Command: "systemctl restart " + NameNodeUnit, Note: note})
}

// bootstrap returns the steps that back up the name directory of the standby target, and then replace its contents with
// another NameNode's fsimage.
//
// The standby must be behind the active NameNode, or have missed a rollback. Hadoop's -bootstrapStandby uses the
// fsimage of the first NameNode that responds. It formats the standby before it checks that the journal has all edits
// after that fsimage, so bootstrap makes this check in advance for every other running NameNode.
func (a adviser) bootstrap(target admin.NameNode) Advice {
	for _, n := range append([]admin.NameNode{target}, a.NameNodes...) {
		switch {
		case n.State == admin.NameNodeStarting:
			return waitForStart(n)
		case n.State != admin.NameNodeDown && !n.HasReported():
			return ask(Bootstrap, "The state of the NameNode on %s is not known. Does the active NameNode have all edits?", a.hostOf(n))
		}
	}
	active, ok := a.onlyActive()
	if !ok || (target.LastTxID >= active.LastTxID && !a.Has(diagnose.MissedRollback)) {
		return ask(Bootstrap, "NameNode %s may have the only copy of some edits. Which NameNode has the right namespace?", target.Name())
	}
	sources := append([]admin.NameNode{active}, a.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver)...)
	for _, source := range sources {
		switch {
		case source.Address == target.Address:
		case source.CheckpointTxID > active.LastTxID, !a.HasAllEditsAfter(source.LastTxID):
			return ask(Bootstrap, "NameNode %s is also out of sync with the journal, so a bootstrap must not copy its fsimage. "+
				"May that NameNode be stopped?", source.Name())
		case !a.HasAllEditsAfter(source.CheckpointTxID):
			return a.saveNamespace(source)
		}
	}
	if a.RollingUpgrade != quorum.No {
		return ask(Bootstrap, "NameNode %s needs a new fsimage, but a rolling upgrade may be in progress. "+
			"A bootstrap would delete its rollback fsimage: can you afford that?", target.Name())
	}
	return run(a.hostOf(target),
		Step{Command: asOwner("OWN_DIR", "ls OWN_DIR/current/VERSION"),
			Note: "replace OWN_DIR with dfs.namenode.name.dir; if dfs.namenode.edits.dir is separate, back it up first"},
		Step{Command: "systemctl stop " + NameNodeUnit},
		Step{Command: "cp -a OWN_DIR/. OWN_DIR.$(date +%s)"},
		Step{Command: asOwner("OWN_DIR", "hdfs namenode -bootstrapStandby -force")},
		Step{Command: "systemctl start " + NameNodeUnit})
}

// failOver advises a failover to bring back a node that rejects the writer because it has promised a higher epoch. The
// next NameNode chooses its epoch from the first majority that responds, so every majority must contain a node that
// reports the higher promise. A gojn node relays the promises of its peers, but a Java JournalNode does not.
func (a adviser) failOver(node diagnose.Node) Advice {
	if !a.canFailOver() {
		return Advice{}
	}
	unaware := a.Count(func(n diagnose.Node) bool {
		passesOn := n.IsGojn() && quorum.ShouldRelayPromise(n.Promised, node.Promised)
		return n.Promised < node.Promised && !passesOn
	})
	if unaware >= a.Majority {
		return ask(HighPromise,
			"A failover may not bring %s back into the quorum, "+
				"because the other nodes do not report its higher promised epoch to NameNodes. When can you afford HDFS downtime?",
			node.Address)
	}
	return a.failOverFor(HighPromise, "brings "+node.Address+" back into the quorum",
		"a failover brings the node back into the quorum, but a roll does not")
}

func (a adviser) canFailOver() bool {
	standbyHasOtherList := len(admin.InState(a.WithOtherLists(), admin.NameNodeStandby)) > 0
	return a.HasMajorityForFailover() && !standbyHasOtherList && !a.NoneActive() && !a.Has(diagnose.NoStandby, diagnose.MayLackEdits)
}

// failOverFor returns the step that fails over to get an effect, or a question if no standby is ready. It requires canFailOver.
func (a adviser) failOverFor(section Section, effect, note string) Advice {
	active, _ := a.onlyActive()
	standbys := slices.DeleteFunc(a.usableStandbys(), func(n admin.NameNode) bool { return n.SafeMode })
	if stuck := a.StuckStandbys(); len(standbys) == 0 && len(stuck) > 0 {
		return askWhyStuck(stuck[0])
	}
	// A failover would also end a safe mode that the operator has entered.
	if !active.HasReported() || active.SafeMode || len(standbys) == 0 {
		return ask(section, "Only a failover or a restart of the active NameNode %s, "+
			"and the NameNodes are not known to be ready for a failover. When can you afford a failover or a restart?", effect)
	}
	if active.AutomaticFailover {
		note += ". First start the ZKFCs, if you have stopped them"
	}
	return run("", Step{Command: HAAdmin(active) + " -failover " + shell.Quote(active.ID) + " " + shell.Quote(standbys[0].ID), Note: note})
}

// activate returns the advice for making a NameNode active when none is. Any NameNode that can read the journal will
// do, because an earlier finding has ended in a question if the journal may lack acknowledged edits.
//
// Beside an unreachable node, reverted nodes look like nodes that lag. Only the operator can know the difference.
func (a adviser) activate() Advice {
	advice := a.activateAny()
	if unreachable := a.Select(isUnreachable); len(unreachable) > 0 && len(a.NameNodes) > 1 && len(advice.Next) > 0 {
		advice.Next[0].Warning = "Without " + diagnose.Names(unreachable) + ", this step is right only if no reachable JournalNode was " +
			"restored from a snapshot. Otherwise see " + string(Reverted)
	}
	return advice
}

func (a adviser) activateAny() Advice {
	standbys := a.usableStandbys()
	starting := a.NameNodesIn(admin.NameNodeStarting)
	stuck := a.StuckStandbys()
	switch {
	case a.Dependable() < a.Majority, a.Has(diagnose.UnknownWriter, diagnose.RefusedAgain):
		return Advice{}
	case len(standbys) > 0 && len(a.NameNodes) > 1 && a.ReplacedUpTo() > a.LastTxID():
		// A standby reads its own directory's edits only when it takes over, so its txid does not show that it has them.
		return ask(AfterInitialize, "A format has replaced this namespace's edits up to txid %d, and the journal now ends before that. "+
			"Were those edits dropped on purpose, and which NameNode was active last?", a.ReplacedUpTo())
	case len(standbys) > 0 && standbys[0].AutomaticFailover:
		return run(a.hostOf(standbys[0]), Step{Command: "systemctl start " + ZKFCUnit,
			Note: "if the ZKFC is already running, check its log and ZooKeeper. " +
				"Start the other ZKFCs when 'journalnode status' reports no fault of a NameNode"})
	case len(standbys) > 0:
		return run("", Step{Command: HAAdmin(standbys[0]) + " -transitionToActive --forceactive " + shell.Quote(standbys[0].ID)})
	case len(starting) > 0:
		return waitForStart(starting[0])
	case len(stuck) > 0 && len(a.NameNodesIn(admin.NameNodeDown)) == 0:
		return askWhyStuck(stuck[0])
	}
	return a.startNameNodes()
}

// stopZKFCs returns the steps that stop all ZKFCs. Stopping that of the active NameNode causes a failover while another one runs,
// so it comes last, and is left to the next run if another one is known to run.
func (a adviser) stopZKFCs() Advice {
	stop := func(hosts string) []Step {
		return run(hosts, Step{Command: "systemctl stop " + ZKFCUnit, Note: "a ZKFC could activate a NameNode that lacks edits. " +
			"Skip only a host that has no ZKFC or is switched off"}).Next
	}
	active := a.NameNodesIn(admin.NameNodeActive)
	others := slices.DeleteFunc(slices.Clone(a.NameNodes), func(n admin.NameNode) bool { return n.State == admin.NameNodeActive })
	if len(active) == 0 || len(others) == 0 || len(admin.WithZKFC(others, admin.ZKFCRunning)) > 0 {
		return Advice{Next: stop(cmp.Or(a.hostsOf(others), a.hostsOf(active), "each NameNode"))}
	}
	return Advice{Next: append(stop(a.hostsOf(others)), stop(a.hostsOf(active))...)}
}

// formatNewCluster returns the steps that format the journal and start the NameNodes. With -nonInteractive, each command
// refuses if it would erase anything, and the NameNode is then not started.
func (a adviser) formatNewCluster() Advice {
	format := a.formatSteps()
	if len(a.NameNodes) == 0 {
		format[0].Note += "; run it as the NameNode's user"
		return run("the first NameNode's host", format...)
	}
	prepareAndStart := func(nameNodes []admin.NameNode, steps ...Step) []Step {
		prepare := &steps[len(steps)-1]
		prepare.Command = asOwner("OWN_DIR", prepare.Command)
		exists := Step{Command: "ls -d OWN_DIR", Note: "replace OWN_DIR with dfs.namenode.name.dir, which its user must own"}
		return run(a.hostsOf(nameNodes), slices.Concat([]Step{exists}, steps, []Step{{Command: "systemctl start " + NameNodeUnit}})...).Next
	}
	steps := prepareAndStart(a.NameNodes[:1], format...)
	if len(a.NameNodes) > 1 {
		steps = append(steps, prepareAndStart(a.NameNodes[1:], Step{Command: "hdfs namenode -bootstrapStandby -nonInteractive"})...)
	}
	return Advice{Next: steps}
}

// formatSteps returns steps of which the last is the format. The DataNodes serve a further nameservice only if it has their cluster's ID.
func (a adviser) formatSteps() []Step {
	const format = "hdfs namenode -format -nonInteractive"
	var ids []string
	for _, d := range a.Others {
		if !d.IsNew() || d.Journal < a.Journal { // Of several new journals, the first creates the cluster.
			ids = append(ids, d.ClusterID())
		}
	}
	switch ids = slices.Compact(ids); {
	case len(ids) == 0:
		return []Step{{Command: format, Note: "for a new cluster; for a further nameservice, add -clusterId with the cluster's ID"}}
	case len(ids) == 1 && ids[0] != "":
		return []Step{{Command: format + " -clusterId " + shell.Quote(ids[0]), Note: "for a further nameservice of that cluster"}}
	}
	return []Step{{Command: `test -n "$CLUSTER_ID"`, Note: "set it to the clusterID in the VERSION file of another nameservice's NameNode"},
		{Command: format + ` -clusterId "$CLUSTER_ID"`}}
}

// usableStandbys returns the standbys that can read the rest of the journal, the best candidate for a takeover first.
func (a adviser) usableStandbys() []admin.NameNode {
	standbys := slices.DeleteFunc(a.NameNodesIn(admin.NameNodeStandby), func(n admin.NameNode) bool {
		return !n.HasReported() || !a.HasAllEditsAfter(n.LastTxID) || slices.Contains(a.StuckStandbys(), n)
	})
	a.sortByRecency(standbys)
	return standbys
}

// sortByRecency moves the NameNode that has most likely written last to the front.
func (a adviser) sortByRecency(all []admin.NameNode) {
	slices.SortStableFunc(all, func(x, y admin.NameNode) int { return a.CompareRecency(y, x) })
}

// startNameNodes advises starting the NameNodes that are down, unless their fsimages may belong to a journal that a
// format has replaced.
func (a adviser) startNameNodes() Advice {
	hosts := a.hostsOf(a.NameNodesIn(admin.NameNodeDown))
	if hosts == "" {
		return Advice{}
	}
	if replaced := a.ReplacedUpTo(); replaced > 0 && len(a.NameNodes) > 1 {
		return ask(AfterInitialize, "A format has replaced this namespace's edits up to txid %d, and starting an outdated NameNode could "+
			"lose newer edits. Has each stopped NameNode (%s) been active or bootstrapped since the format?", replaced, hosts)
	}
	return run(hosts,
		Step{Command: "systemctl start " + NameNodeUnit, Note: "if the NameNode aborts again, look up its error in troubleshooting.md"})
}

func waitForStart(n admin.NameNode) Advice {
	return run("", Step{Command: "journalnode status", Note: "run this again after NameNode " + n.Name() + " has loaded its namespace"})
}

func askWhyStuck(n admin.NameNode) Advice {
	return ask(CannotRead, "Can the host of NameNode %s reach the JournalNodes' HTTP ports, and what does its log report? "+
		"Do not fail over to that NameNode.", n.Name())
}

func askWhyUnreported(n admin.NameNode) Advice {
	return ask(RestartNameNode, "NameNode %s has not reported its full state (%s). Is it busy? If so, wait for it.", n.Name(), n.Error)
}

func (a adviser) onlyActive() (admin.NameNode, bool) {
	active := a.NameNodesIn(admin.NameNodeActive)
	if len(active) != 1 {
		return admin.NameNode{}, false
	}
	return active[0], true
}

// hostOf returns the NameNode's host name, or its address if it shares the host with another NameNode.
func (a adviser) hostOf(n admin.NameNode) string {
	if slices.ContainsFunc(a.NameNodes, func(other admin.NameNode) bool { return other.Address != n.Address && other.Host() == n.Host() }) {
		return n.Address
	}
	return n.Host()
}

func (a adviser) hostsOf(nameNodes []admin.NameNode) string {
	var hosts []string
	for _, n := range nameNodes {
		hosts = append(hosts, a.hostOf(n))
	}
	return joinNames(hosts)
}

// DFSAdmin returns the beginning of a dfsadmin command for a nameservice, or for the NameNode at an address.
func DFSAdmin(authority string) string {
	return "hdfs dfsadmin -fs " + shell.Quote("hdfs://"+authority)
}

// HAAdmin returns the beginning of an haadmin command for the nameservice of n.
func HAAdmin(n admin.NameNode) string { return "hdfs haadmin -ns " + shell.Quote(n.Nameservice) }
