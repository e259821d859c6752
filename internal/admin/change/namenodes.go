package change

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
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
			suspectFirewall(without(g.voters(g.facts.Files), g.From)).
			then(g.ifFilesMatch("systemctl start "+remedy.NameNodeUnit, down...)...))
}

// untried returns the nodes that a failover with the list depends on, although the standbys are not known to reach them. A new node
// counts even if the active NameNode has written to it, because a firewall may admit only that host.
func (g guide) untried(list List) List {
	nodes := without(g.voters(list), g.LastActive.where(g.From.has))
	if len(g.voters(list))-len(nodes) >= quorum.Majority(len(list)) {
		return nil
	}
	return nodes
}

// reachUntried adds steps to the advice which check that the given NameNodes reach the untried nodes of a list. The steps cannot see a
// firewall that admits only some users, so the reason names that cause too.
func (g guide) reachUntried(list List, advice Advice, nameNodes ...NameNode) Advice {
	for _, node := range g.untried(list) {
		advice = advice.then(onNameNodes(nameNodes, reach(node))...)
	}
	return advice.suspectFirewall(g.untried(list))
}

func (a Advice) suspectFirewall(nodes List) Advice {
	if len(nodes) > 0 {
		a.Reason += ". If a NameNode has aborted in a failover, a firewall probably keeps it from " + names(nodes)
	}
	return a
}

// checkElectable returns empty advice if enough nodes of a list can take part in a failover.
func (g guide) checkElectable(list List) Advice {
	if g.canElect(list) {
		return Advice{}
	}
	reason := fmt.Sprintf("no NameNode can become active with the list %s: it needs %d nodes, and cannot use %s",
		g.uriOf(list), quorum.Majority(len(list)), names(without(list, g.voters(list))))
	return g.askWayBack(list, reason)
}

func (g guide) checkNextList() Advice { return g.checkElectable(g.next) }

// candidates returns the standbys that can take over. Those that depend on an untried node come last, and before them those in safe mode.
// Otherwise those with the list of the site files come first.
func (g guide) candidates() []NameNode {
	d := g.Diagnosis
	all := g.nameNodesThat(func(n NameNode) bool {
		isStuck := slices.ContainsFunc(d.StuckStandbys(), func(stuck admin.NameNode) bool { return stuck.Address == n.Address })
		return n.State == admin.NameNodeStandby && !isStuck && d.HasAllEditsAfter(n.LastTxID) && g.canElect(n.List)
	})
	rank := func(n NameNode) int {
		rank := 4*len(g.untried(n.List)) + n.List.distance(g.facts.Files)
		if n.SafeMode {
			rank += 2
		}
		return rank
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
			return because("no NameNode is active, and the ZKFC of %s is to activate it. If that takes long, read that ZKFC's log", n.Name()).
				suspectFirewall(g.untried(n.List))
		}
	}
	n := candidates[0]
	step := Step{Command: fmt.Sprintf("%s -transitionToActive --forceactive %s", haadmin(n), shell.Quote(n.ID))}
	if n.AutomaticFailover {
		step.Command = "systemctl start " + remedy.ZKFCUnit
	}
	return g.reachUntried(n.List, because("no NameNode is active, and %s can take over", n.Name()), n).then(n.run(step))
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
	if n.Waits.Text != "" {
		advice.Reason += fmt.Sprintf(" (%q)", strings.Join(strings.Fields(n.Waits.Text), " "))
	}
	isCaughtUp := n.LastTxID >= active.Segment-1
	hasRolledLate := g.hasRolledWithin(n.Waits.Elapsed - reportTime)
	if needsOpenSegment := active.LastTxID > active.Segment; isCaughtUp && needsOpenSegment && !hasRolledLate && n.Waits.mayNeedEdits() {
		if g.hasRolledWithin(rollPause) {
			return advice
		}
		return g.roll(advice)
	}
	if isCaughtUp && n.Waits.Elapsed > reportTime && n.Waits.lackingBlocks() > 0 {
		advice.Reason += ". Rolls have not helped, so DataNodes have yet to report to it, or blocks are missing"
	}
	if !n.Waits.isStuck() {
		return advice
	}
	return advice.ask("What keeps it there? Bring back the DataNodes that 'hdfs dfsadmin -report' lacks, and see 'hdfs fsck /' for missing blocks. "+
		"If it may serve as it is, run %s.", shell.Cite(remedy.DFSAdmin(n.Address)+" -safemode leave"))
}

// reportTime is how long the DataNodes of a small cluster may take to report to a NameNode. One later roll is the last that the guide
// asks for; the standby goes on asking for its own.
const reportTime = time.Minute

var lackingBlocksPattern = regexp.MustCompile(`needs additional (\d+) blocks`)

// lackingBlocks returns for how many blocks the NameNode says that it waits.
func (s SafeMode) lackingBlocks() (count int64) {
	if found := lackingBlocksPattern.FindStringSubmatch(s.Text); found != nil {
		count, _ = strconv.ParseInt(found[1], 10, 64)
	}
	return count
}

func (s SafeMode) mayNeedEdits() bool { return s.Text == "" || s.lackingBlocks() > 0 }

// isStuck reports whether waiting is unlikely to end safe mode. A large cluster may need half an hour.
func (s SafeMode) isStuck() bool {
	lacksOnlyMissing := s.Elapsed > reportTime && s.lackingBlocks() > 0 && s.lackingBlocks() <= s.MissingBlocks
	needsOperator := strings.Contains(s.Text, "manually")
	return lacksOnlyMissing || needsOperator || s.Elapsed > 30*time.Minute
}

// hasRolledWithin reports whether the open segment is known to be younger than age.
func (g guide) hasRolledWithin(age time.Duration) bool {
	return g.Diagnosis.Count(func(n diagnose.Node) bool {
		return n.Health != nil && n.Health.Writing && n.Since(n.Health.WritingSince) < age
	}) > 0
}

// startZKFCs starts the ZKFCs that the failover needs. If none is seen to run, a firewall probably hides them all, which handOver allows for.
func (g guide) startZKFCs() Advice {
	steps := g.zkfcSteps(admin.ZKFCRefuses)
	seesZKFC := slices.ContainsFunc(g.NameNodes, func(n NameNode) bool { return n.ZKFC == admin.ZKFCRunning })
	if len(steps) == 0 || !seesZKFC || g.active().List.equals(g.next) {
		return Advice{}
	}
	return because("the failover needs each ZKFC, but the port of the one on %s refuses connections", steps[0].Host).then(steps...).
		ask("Does this come back although that ZKFC runs? Then a firewall rejects this host. Open the port to it, or restart the active "+
			"NameNode %s, which makes the ZKFCs fail over.", g.active().Name())
}

// zkfcSteps returns the steps that start the ZKFCs in the given states, and wait for them. An observer need not have a ZKFC.
func (g guide) zkfcSteps(states ...admin.ZKFCState) (steps []Step) {
	for _, n := range g.NameNodes {
		if n.AutomaticFailover && !isObserver(n) && slices.Contains(states, n.ZKFC) {
			host, port, _ := net.SplitHostPort(n.ZKFCAddress)
			steps = append(steps, n.run(Step{Command: "systemctl start " + remedy.ZKFCUnit}),
				n.run(Step{Command: connect(host, port), Repeat: true, Note: "repeat this until the ZKFC listens"}))
		}
	}
	return steps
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
		advice := because("the active NameNode %s must restart, because no graceful failover is possible. "+
			"Clients wait until a NameNode is active again", active.Name())
		return g.restartNameNode(active, g.reachUntried(g.next, advice, g.NameNodes...).then(g.zkfcSteps(admin.ZKFCRefuses, admin.ZKFCHidden)...))
	}
	from, to := shell.Quote(active.ID), shell.Quote(candidates[0].ID)
	command := fmt.Sprintf("%s -failover %s %s", haadmin(active), from, to)
	if !active.AutomaticFailover { // -failover would need a fencer.
		command = chain(haadmin(active)+" -transitionToStandby "+from, haadmin(active)+" -transitionToActive --forceactive "+to)
	}
	advice := because("NameNode %s has the next list, and can take over", candidates[0].Name())
	return g.reachUntried(g.next, advice, candidates[0]).then(active.run(Step{Command: command}))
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
