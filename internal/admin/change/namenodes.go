package change

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/internal/base/shell"
	"gojn/jnserver/quorum"
)

// This file has the stages for the NameNodes and their ZKFCs.

// safeModeRollPeriod is the least time between the rolls that help a standby out of safe mode.
const safeModeRollPeriod = 10 * time.Second

// restoreOldCluster brings back the NameNodes if they have failed before any of them could have the new list.
func (g guide) restoreOldCluster() Advice {
	if g.hasBegun() {
		return Advice{}
	}
	return firstOf(g.activate(), g.startNameNodes())
}

// stopZKFCsIfBegun is stopZKFCs for a change that can already do harm, perhaps because the site files were changed too early.
func (g guide) stopZKFCsIfBegun() Advice {
	if !g.hasBegun() {
		return Advice{}
	}
	return g.stopZKFCs()
}

// stopZKFCs prevents a failover from the new list to the old one. While the active NameNode has the old list, it prevents any failover,
// because any other NameNode may restart with the new list.
func (g guide) stopZKFCs() Advice {
	if g.majoritiesMeet() || g.allHave(NewList) {
		return Advice{}
	}
	if g.active().List == OldList {
		return g.stopZKFCsOf(g.nameNodesThat(func(n NameNode) bool { return n.State != admin.NameNodeActive }))
	}
	return g.stopZKFCsOf(g.nameNodesThat(func(n NameNode) bool { return n.List != NewList }))
}

func (g guide) stopZKFCsOf(nameNodes []NameNode) Advice {
	running := slices.DeleteFunc(slices.Clone(nameNodes), func(n NameNode) bool { return n.ZKFC != admin.ZKFCRunning })
	if len(running) > 0 {
		return because("a ZKFC could activate a NameNode with the old list after one with the new list has written, which loses edits").
			then(onNameNodes(running, Step{Command: "systemctl stop " + remedy.ZKFCUnit})...)
	}
	for _, n := range nameNodes {
		if n.ZKFC == admin.ZKFCHidden {
			return because("the ZKFC of %s must be stopped, but %s cannot be reached", n.Name(), n.ZKFCAddress).
				ask("Does a firewall hide that port? Open it for this host, or run this command on a NameNode's host.")
		}
	}
	return Advice{}
}

func isObserver(n NameNode) bool { return n.State == admin.NameNodeObserver }

// startZKFCs starts the ZKFCs again once any failover is safe. An observer need not have a ZKFC, so its step depends on systemd, and only
// accompanies the others. When nodes are added there always is another, because the old active NameNode's ZKFC has stopped.
func (g guide) startZKFCs() Advice {
	stopped := g.nameNodesThat(func(n NameNode) bool { return n.ZKFC == admin.ZKFCStopped && !isObserver(n) })
	failoverIsSafe := g.majoritiesMeet() || g.allHave(NewList)
	if len(stopped) == 0 || !failoverIsSafe {
		return Advice{}
	}
	const start = "systemctl start " + remedy.ZKFCUnit
	const startIfEnabled = "if systemctl is-enabled --quiet " + remedy.ZKFCUnit + "; then " + start + "; fi"
	return because("automatic failover is safe again").
		then(onNameNodes(g.observersWithoutZKFC(), Step{Command: startIfEnabled})...).then(onNameNodes(stopped, Step{Command: start})...)
}

func (g guide) observersWithoutZKFC() []NameNode {
	return g.nameNodesThat(func(n NameNode) bool { return n.ZKFC == admin.ZKFCStopped && isObserver(n) })
}

// candidates returns the standbys with the given list that can take over, those in safe mode last.
func (g guide) candidates(list List) []NameNode {
	d := g.diagnosis()
	var ready, inSafeMode []NameNode
	for _, n := range g.nameNodesIn(admin.NameNodeStandby) {
		isStuck := slices.ContainsFunc(d.StuckStandbys(), func(stuck admin.NameNode) bool { return stuck.Address == n.Address })
		switch {
		case n.List != list, isStuck, !d.HasAllEditsAfter(n.LastTxID):
		case n.SafeMode:
			inSafeMode = append(inSafeMode, n)
		default:
			ready = append(ready, n)
		}
	}
	return append(ready, inSafeMode...)
}

// activate makes a NameNode active if none is. That NameNode must run with the list of the site files.
func (g guide) activate() Advice {
	if g.hasActive() {
		return Advice{}
	}
	candidates := g.candidates(g.Files)
	if len(candidates) == 0 {
		return firstOf(g.startNameNodes(), g.restartStandbys(), g.deferToStatus("no NameNode is active, and no standby can take over"))
	}
	for _, n := range candidates {
		if n.ZKFC == admin.ZKFCRunning {
			return because("no NameNode is active, and the ZKFC of %s is to activate it. If that takes long, read that ZKFC's log", n.Name())
		}
	}
	n := candidates[0]
	step := Step{Command: fmt.Sprintf("%s -transitionToActive --forceactive %s", haadmin(n), shell.Quote(n.ID))}
	if n.AutomaticFailover {
		step.Command = "systemctl start " + remedy.ZKFCUnit
	}
	var stopOthers Advice
	if !g.majoritiesMeet() { // A NameNode that is down may come back with either list.
		stopOthers = g.stopZKFCsOf(g.nameNodesThat(func(other NameNode) bool { return other.List != g.Files }))
	}
	return firstOf(stopOthers, g.checkTakeover(), because("no NameNode is active, and %s can take over", n.Name()).then(n.run(step)))
}

// checkTakeover returns empty advice if a NameNode with the list of the site files can become active, and finds all edits then.
func (g guide) checkTakeover() Advice {
	if d := g.diagnosisBy(g.Files); d.Dependable() < d.Majority {
		return g.deferToStatus(fmt.Sprintf("no NameNode can become active: it could use only %d nodes, and needs %d", d.Dependable(), d.Majority))
	}
	if g.diagnosis().ReplacedUpTo() > g.diagnosis().LastTxID() {
		return g.deferToStatus("no NameNode is active, and a format has replaced edits")
	}
	if g.Files == OldList || len(g.Added) > 0 {
		return Advice{}
	}
	stillRunning := len(g.From) - len(g.stopped())
	if len(g.nodesThat(g.Staying, g.hasLastEdits)) < quorum.Majority(len(g.To)) || stillRunning < quorum.Majority(len(g.From)) {
		return because("no NameNode is active, and the nodes that stay are not known to have the last edits").
			ask("Were the site files changed only after this command had said so? If so, all acknowledged edits are on those nodes: " +
				"make a NameNode active as 'journalnode status' says. If not, write the old list again, restart the NameNodes with it, and " +
				"start the old nodes.")
	}
	return Advice{}
}

func (g guide) startNameNodes() Advice {
	down := g.nameNodesIn(admin.NameNodeDown)
	switch {
	case len(down) == 0:
		return Advice{}
	case g.diagnosis().ReplacedUpTo() > 0 && !g.hasActive(): // The fsimage may belong to the journal that was replaced.
		return g.deferToStatus("no NameNode is active, and a format has replaced edits")
	}
	return because("%s %s not running", nameNodeNames(down), english.PluralWord(len(down), "is", "are")).
		then(onNameNodes(down, g.ifFilesMatch("systemctl start "+remedy.NameNodeUnit))...)
}

// ifFilesMatch returns a step that runs the command only if the site files of the NameNode's host have the same list as this host's.
func (g guide) ifFilesMatch(command string) Step {
	test := fmt.Sprintf(`test "$(hdfs getconf -confKey %s)" = %s`, shell.Quote(g.Keys[0]), shell.Quote(g.URI))
	return Step{Command: chain(test, command), Note: "if the test fails, write that value into the site files of that host"}
}

// restartStandbys restarts one standby or observer that has the old list.
func (g guide) restartStandbys() Advice {
	outdated := g.nameNodesThat(func(n NameNode) bool { return n.List == OldList && n.State != admin.NameNodeActive })
	if len(outdated) == 0 || g.Files == OldList {
		return Advice{}
	}
	n := outdated[max(slices.IndexFunc(outdated, func(n NameNode) bool { return !isObserver(n) }), 0)]
	if !g.diagnosis().HasAllEditsAfter(n.CheckpointTxID) {
		return g.deferToStatus(fmt.Sprintf("NameNode %s needs a restart, but the journal lacks edits after its fsimage", n.Name()))
	}
	advice := because("NameNode %s reads the new list only when it starts", n.Name()).
		then(n.run(g.ifFilesMatch("systemctl restart " + remedy.NameNodeUnit)))
	if !isObserver(n) {
		return advice
	}
	command := haadmin(n) + " -transitionToObserver " + shell.Quote(n.ID)
	if n.AutomaticFailover {
		command = "echo Y | " + haadmin(n) + " -transitionToObserver -forcemanual " + shell.Quote(n.ID)
	}
	return advice.then(n.run(Step{Command: command, Repeat: true, Note: "repeat this until the NameNode has started and left safe mode"}))
}

// awaitSafeMode waits for the NameNodes with the new list. A standby stays in safe mode until it has read the edits that deleted blocks,
// so it may need a roll.
func (g guide) awaitSafeMode() Advice {
	waiting := g.nameNodesThat(func(n NameNode) bool { return n.SafeMode && n.List == NewList })
	if len(waiting) == 0 {
		return Advice{}
	}
	n, active := waiting[0], g.active()
	advice := because("NameNode %s is in safe mode", n.Name())
	isRecent := func(node diagnose.Node) bool {
		return node.Health != nil && node.Health.Writing && node.Since(node.Health.WritingSince) < safeModeRollPeriod
	}
	needsOpenSegment := n.LastTxID >= active.Segment-1 && active.LastTxID > active.Segment
	if needsOpenSegment && !active.SafeMode && g.diagnosis().Count(isRecent) == 0 {
		return g.roll(advice)
	}
	return advice
}

// handOver replaces an active NameNode that has the old list. All other NameNodes run with the new list by now.
func (g guide) handOver() Advice {
	active := g.active()
	if active.List != OldList {
		return Advice{}
	}
	candidates := g.candidates(NewList)
	switch {
	case len(candidates) == 0:
		return g.deferToStatus("no standby is known to be able to take over")
	case active.SafeMode:
		return askAboutSafeMode(active)
	}
	next := candidates[0]
	ready := g.bringIntoQuorum(g.nodesInUse())
	if g.majoritiesMeet() {
		failover := Step{Command: fmt.Sprintf("%s -failover %s %s", haadmin(active), shell.Quote(active.ID), shell.Quote(next.ID))}
		if len(g.observersWithoutZKFC()) > 0 { // ZKFailoverController.doGracefulFailover fails unless it reaches the ZKFC of each NameNode.
			failover = g.ifFilesMatch("systemctl restart " + remedy.NameNodeUnit)
		}
		return firstOf(ready, because("NameNode %s has the new list, and can take over", next.Name()).then(active.run(failover)))
	}
	stop := "systemctl stop " + remedy.NameNodeUnit
	if active.AutomaticFailover {
		stop = chain(stop, "systemctl stop "+remedy.ZKFCUnit)
	}
	return firstOf(ready, g.awaitUnreadSegments(next),
		because("NameNode %s must stop before %s takes over, because as a standby with the old list it could become active again. "+
			"Clients wait from now until the next step", active.Name(), next.Name()).then(active.run(g.ifFilesMatch(stop))))
}

// roll adds a roll of the edit log to the advice, provided that the active NameNode survives it.
func (g guide) roll(advice Advice) Advice {
	active := g.active()
	switch err := g.diagnosis().CheckRoll(); {
	case err != nil:
		return g.deferToStatus(advice.Reason + ", but " + err.Error())
	case !g.hasActive():
		return g.deferToStatus(advice.Reason + ", but no NameNode is active")
	case active.SafeMode:
		return askAboutSafeMode(active)
	}
	return advice.then(active.run(Step{Command: remedy.DFSAdmin(active.Nameservice) + " -rollEdits"}))
}

func askAboutSafeMode(active NameNode) Advice {
	return because("the active NameNode %s is in safe mode, in which it does not roll, and which a failover would end", active.Name()).
		ask("Is it waiting for DataNodes, or has somebody entered safe mode? Run this command again when it has left safe mode.")
}

func haadmin(n NameNode) string { return remedy.HAAdmin(n.NameNode) }
