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

// This file has the stages for the NameNodes.

// rollPause is the least time between two rolls that are to make a daemon catch up.
const rollPause = 10 * time.Second

func isObserver(n NameNode) bool { return n.State == admin.NameNodeObserver }

func (g guide) startNameNodes() Advice {
	down := g.nameNodesIn(admin.NameNodeDown)
	switch {
	case len(down) == 0:
		return Advice{}
	case g.Diagnosis.ReplacedUpTo() > 0 && !g.hasActive(): // The fsimage may belong to the journal that was replaced.
		return g.deferToStatus("no NameNode is active, and a format has replaced edits")
	}
	return firstOf(g.checkElectable(g.facts.Files),
		because("%s %s not running", nameNodeNames(down), english.PluralWord(len(down), "is", "are")).
			then(g.ifFilesMatch("systemctl start "+remedy.NameNodeUnit, down...)...))
}

// checkElectable returns empty advice if enough nodes of a list can take part in a failover.
func (g guide) checkElectable(list List) Advice {
	if g.canElect(list) {
		return Advice{}
	}
	reason := fmt.Sprintf("no NameNode can become active with the list %s: it needs %d nodes, and cannot use %s",
		g.uriOf(list), quorum.Majority(len(list)), names(without(list, g.voters(list))))
	if list.equals(g.LastActive) || !g.canElect(g.LastActive) {
		return g.deferToStatus(reason)
	}
	return because("%s", reason).ask("Is a node only restarting? If so, run this command again. Otherwise %s", g.wayBack(g.LastActive))
}

func (g guide) checkNextList() Advice { return g.checkElectable(g.next) }

// candidates returns the standbys that can take over. Those with the list of the site files come first, and those in safe mode last.
func (g guide) candidates() []NameNode {
	d := g.Diagnosis
	all := g.nameNodesThat(func(n NameNode) bool {
		isStuck := slices.ContainsFunc(d.StuckStandbys(), func(stuck admin.NameNode) bool { return stuck.Address == n.Address })
		return n.State == admin.NameNodeStandby && !isStuck && d.HasAllEditsAfter(n.LastTxID) && g.canElect(n.List)
	})
	rank := func(n NameNode) int {
		if n.SafeMode {
			return 2 + n.List.distance(g.facts.Files)
		}
		return n.List.distance(g.facts.Files)
	}
	slices.SortStableFunc(all, func(a, b NameNode) int { return rank(a) - rank(b) })
	return all
}

// activate makes a NameNode active if none is.
func (g guide) activate() Advice {
	if g.hasActive() {
		return Advice{}
	}
	candidates := g.candidates()
	switch {
	case g.Diagnosis.ReplacedUpTo() > g.Diagnosis.LastTxID():
		return g.deferToStatus("no NameNode is active, and a format has replaced edits")
	case len(candidates) == 0:
		return firstOf(g.checkElectable(g.facts.Files), g.restartStandbys(), g.deferToStatus("no NameNode is active, and no standby can take over"))
	}
	for _, n := range candidates {
		if n.AutomaticFailover && n.ZKFC != admin.ZKFCRefuses {
			return because("no NameNode is active, and the ZKFC of %s is to activate it. If that takes long, read that ZKFC's log", n.Name())
		}
	}
	n := candidates[0]
	step := Step{Command: fmt.Sprintf("%s -transitionToActive --forceactive %s", haadmin(n), shell.Quote(n.ID))}
	if n.AutomaticFailover {
		step.Command = "systemctl start " + remedy.ZKFCUnit
	}
	return because("no NameNode is active, and %s can take over", n.Name()).then(n.run(step))
}

// restartStandbys restarts one standby or observer that has another list than the site files.
func (g guide) restartStandbys() Advice {
	outdated := g.nameNodesThat(func(n NameNode) bool { return !n.List.equals(g.facts.Files) && n.State != admin.NameNodeActive })
	if len(outdated) == 0 {
		return Advice{}
	}
	n := outdated[max(slices.IndexFunc(outdated, func(n NameNode) bool { return !isObserver(n) }), 0)]
	advice := g.restartNameNode(n, because("NameNode %s reads the list only when it starts", n.Name()))
	if !isObserver(n) || advice.Question != nil {
		return advice
	}
	command := haadmin(n) + " -transitionToObserver " + shell.Quote(n.ID)
	if n.AutomaticFailover {
		command = "echo Y | " + haadmin(n) + " -transitionToObserver -forcemanual " + shell.Quote(n.ID)
	}
	return advice.then(n.run(Step{Command: command, Repeat: true, Note: "repeat this until the NameNode has started and left safe mode"}))
}

// restartNameNode is the only constructor of steps that restart a NameNode.
func (g guide) restartNameNode(n NameNode, advice Advice) Advice {
	if !g.Diagnosis.HasAllEditsAfter(n.CheckpointTxID) {
		return g.deferToStatus(fmt.Sprintf("NameNode %s needs a restart, but the journal lacks edits after its fsimage", n.Name()))
	}
	return advice.then(g.ifFilesMatch("systemctl restart "+remedy.NameNodeUnit, n)...)
}

// awaitSafeMode waits for the NameNodes that have restarted. A standby stays in safe mode until it has read the edits that deleted blocks,
// so it may need a roll.
func (g guide) awaitSafeMode() Advice {
	waiting := g.nameNodesThat(func(n NameNode) bool { return n.SafeMode && n.List.equals(g.facts.Files) })
	if len(waiting) == 0 {
		return Advice{}
	}
	n, active := waiting[0], g.active()
	if active.SafeMode {
		return askAboutSafeMode(active)
	}
	advice := because("NameNode %s is in safe mode", n.Name())
	if needsOpenSegment := n.LastTxID >= active.Segment-1 && active.LastTxID > active.Segment; needsOpenSegment && !g.hasJustRolled() {
		return g.roll(advice)
	}
	return advice
}

func (g guide) hasJustRolled() bool {
	return g.Diagnosis.Count(func(n diagnose.Node) bool {
		return n.Health != nil && n.Health.Writing && n.Since(n.Health.WritingSince) < rollPause
	}) > 0
}

// handOver replaces an active NameNode that has the current list. All other NameNodes run with the next list by now.
func (g guide) handOver() Advice {
	active := g.active()
	if active.List.equals(g.next) {
		return Advice{}
	}
	candidates := g.candidates()
	// ZKFailoverController.doGracefulFailover fails unless it reaches the ZKFC of each NameNode.
	lacksZKFC := func(n NameNode) bool {
		return n.AutomaticFailover && (n.ZKFC != admin.ZKFCRunning || len(g.LostNameNodes) > 0)
	}
	switch {
	case active.SafeMode:
		return askAboutSafeMode(active)
	case len(candidates) == 0 && len(g.nameNodesIn(admin.NameNodeStandby)) > 0:
		return g.deferToStatus("no standby is known to be able to take over")
	case len(candidates) == 0 || slices.ContainsFunc(g.NameNodes, lacksZKFC):
		return g.restartNameNode(active, because("the active NameNode %s must restart, because no graceful failover is possible. "+
			"Clients wait until a NameNode is active again", active.Name()))
	}
	from, to := shell.Quote(active.ID), shell.Quote(candidates[0].ID)
	command := fmt.Sprintf("%s -failover %s %s", haadmin(active), from, to)
	if !active.AutomaticFailover { // -failover would need a fencer.
		command = chain(haadmin(active)+" -transitionToStandby "+from, haadmin(active)+" -transitionToActive --forceactive "+to)
	}
	return because("NameNode %s has the next list, and can take over", candidates[0].Name()).then(active.run(Step{Command: command}))
}

// roll adds a roll of the edit log to the advice, provided that the active NameNode survives it.
func (g guide) roll(advice Advice) Advice {
	active := g.active()
	switch err := g.Diagnosis.CheckRoll(); {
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
