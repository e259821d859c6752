package change

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// This file has the stages for the nodes of the old list, and the one that changes the site files.

const retireCommand = "systemctl disable --now " + fault.Unit

// mustStopNode reports whether a leaving node has to stop before the change can continue.
func (g guide) mustStopNode() bool {
	return len(g.Leaving) > 0 && !g.majoritiesMeet() && !g.allHave(NewList)
}

// nextToStop returns the running leaving node that the active NameNode needs least.
func (g guide) nextToStop() peers.Peer {
	running := without(g.Leaving, g.stopped())
	if faulty := g.nodesThat(running, func(n diagnose.Node) bool { return !n.Dependable }); len(faulty) > 0 {
		return faulty[0]
	}
	return running[len(running)-1]
}

// prepareToStop makes sure that the staying nodes receive edits, and have intact copies of all segments.
func (g guide) prepareToStop() Advice {
	if !g.mustStopNode() {
		return Advice{}
	}
	return firstOf(g.bringIntoQuorum(g.Staying), g.checkSegments())
}

func (g guide) stopSpareNodes() Advice {
	if !g.mustStopNode() {
		return Advice{}
	}
	peer := g.nextToStop()
	return g.stopNode(peer, because("%s must stop before any NameNode has the new list, so that each later edit reaches the nodes that "+
		"stay. Keep it stopped, even if 'journalnode status' advises starting it", peer))
}

// stopLastNodes stops the leaving nodes that the NameNodes with the old list still needed.
func (g guide) stopLastNodes() Advice {
	if len(g.stopped()) == len(g.Leaving) {
		return Advice{}
	}
	peer := g.nextToStop()
	return g.stopNode(peer, because("no NameNode uses %s any more", peer))
}

// stopNode is the only constructor of steps that stop a leaving node.
func (g guide) stopNode(peer peers.Peer, advice Advice) Advice {
	for _, d := range g.facts.Others {
		if d.Count(g.isNode(peer)) > 0 {
			return because("%s cannot stop for good, because journal %s has it in a list that is neither the old nor the new one", peer,
				d.Journal).ask("Can that journal do without the node? Change its list first, then run this command again.")
		}
	}
	step := Step{Command: retireCommand, Note: "take the node out of your configuration management first"}
	if g.node(peer).IsGojn() && g.NodeLists[peer] == OldList && !g.hasBegun() { // Otherwise the check is missing, or has the wrong list.
		step.Command = chain(askAgain, step.Command)
	}
	return firstOf(g.checkStop(peer), advice.then(onNodes([]peers.Peer{peer}, step)...))
}

// askAgain repeats checkStop on the node's host. It does not wait, so that a step which was abandoned cannot act later.
const askAgain = "journalnode safe-to-restart --self"

func (g guide) isNode(peer peers.Peer) func(diagnose.Node) bool {
	return func(n diagnose.Node) bool { return n.Peer == peer || g.facts.Aliases[n.Address] == peer }
}

// checkStop returns empty advice if the NameNodes of all journals can spare the node.
func (g guide) checkStop(peer peers.Peer) Advice {
	for _, other := range g.all() {
		d := other.diagnosis()
		if verdict := restart.Check(d, g.isNode(peer)); d.Count(g.isNode(peer)) > 0 && !verdict.Safe {
			needed := without(other.nodesInUse(), []peers.Peer{peer})
			advice := firstOf(other.bringIntoQuorum(needed), other.deferToStatus(peer.String()+" cannot stop: "+verdict.Reason))
			advice.Journal = other.ID
			return advice
		}
	}
	for _, d := range g.facts.Others {
		if verdict := restart.Check(d, g.isNode(peer)); d.Count(g.isNode(peer)) > 0 && !verdict.Safe {
			return deferTo("journalnode status", "journal "+d.Journal+" cannot spare "+peer.String()+": "+verdict.Reason)
		}
	}
	return Advice{}
}

// nodesInUse returns the nodes that the active NameNode is meant to write to.
func (g guide) nodesInUse() []peers.Peer {
	if g.listInUse() == NewList {
		return g.To
	}
	return without(g.From, g.stopped())
}

// bringIntoQuorum returns empty advice if the active NameNode can depend on all of the nodes, and so they have all acknowledged edits.
func (g guide) bringIntoQuorum(nodes []peers.Peer) Advice {
	d := g.diagnosis()
	doubtful := d.Select(func(n diagnose.Node) bool { return !n.Dependable && slices.Contains(nodes, n.Peer) })
	switch {
	case len(doubtful) == 0:
		return Advice{}
	case !d.WaitsForRoll(doubtful[0]):
		return g.deferToStatus(doubtful[0].Address + " " + doubtful[0].Problems[0])
	}
	return g.roll(because("%s receives edits only after a roll", doubtful[0].Address))
}

// checkSegments returns empty advice if each majority of the new list will have an intact copy of each finalized segment. A new node
// counts as having all segments, because it downloads them.
func (g guide) checkSegments() Advice {
	spare := len(g.To) - quorum.Majority(len(g.To))
	for _, peer := range g.Staying {
		n := g.node(peer)
		for _, gap := range n.Gaps {
			overlaps := func(other storage.Range) bool { return other.First <= gap.Last && gap.First <= other.Last }
			lacking := g.nodesThat(g.Staying, func(other diagnose.Node) bool { return slices.ContainsFunc(other.Gaps, overlaps) })
			if len(lacking) > spare {
				return awaitDownload(n, n.Gaps)
			}
		}
	}
	switch {
	case !g.Verified:
		advice := because("the segments of the nodes that stay have not been verified")
		advice.NeedsVerification = true
		return advice
	case g.Corruption != "":
		return because("%s", g.Corruption).
			ask("Can 'journalnode fsck --repair' repair that? Continue only when it has, because the other copies may be on nodes that leave.")
	}
	return Advice{}
}

// prepareToWrite makes sure that each running node of the old list has all edits. After the leaving nodes have stopped, that stays true
// for as long as a NameNode with the old list can write.
func (g guide) prepareToWrite() Advice {
	if g.hasBegun() {
		return Advice{}
	}
	advice := g.bringIntoQuorum(g.nodesInUse())
	if len(g.Leaving) > 0 {
		advice = firstOf(advice, g.checkSegments())
	}
	return advice
}

// writeFiles has the operator change the site files. The command sees only its own host's files, so those must change last.
func (g guide) writeFiles() Advice {
	if g.Files == NewList {
		return Advice{}
	}
	advice := because("the NameNodes and the nodes may get the new list now. Pause Puppet, or any tool that restarts a daemon when its " +
		"file changes. Restart nothing, and change the file of this host last, because this command then assumes that all have changed")
	if !g.movesOnItsHost() { // A node that has merely crashed would come back.
		reachable := g.nodesThat(g.stopped(), func(n diagnose.Node) bool { return n.ConnectionRefused })
		advice = advice.then(onNodes(without(reachable, g.Lost), Step{Command: retireCommand, Note: "unless you have done so already"})...)
	}
	for _, other := range g.all() {
		advice = advice.then(onNameNodes(other.NameNodes, g.setList())...)
	}
	return advice.then(onNodes(g.Staying, g.setList())...)
}

// setList returns the step that writes the new list for all journals.
func (g guide) setList() Step {
	step := Step{Set: map[string]string{}}
	for _, other := range g.all() {
		for _, key := range other.Keys {
			step.Set[key] = other.uriOf(NewList)
			if other.Files == NewList {
				step.Set[key] = other.URI
			}
		}
	}
	return step
}

func (g guide) completeQuorum() Advice { return g.bringIntoQuorum(g.To) }

// restartStayingNodes gives the nodes the new list, with which they download segments and report on the quorum. A single node cannot
// restart while a NameNode is active.
func (g guide) restartStayingNodes() Advice {
	if len(g.To) == 1 {
		return Advice{}
	}
	for _, peer := range g.Staying {
		switch list := g.NodeLists[peer]; {
		case list == UnknownList:
			return askAboutList(peer)
		case list == NoList && g.node(peer).Kind == admin.Java: // The site has never given that node a list.
		case list != NewList:
			return g.restartNode(peer, false)
		}
	}
	return Advice{}
}

// restartNode is the only constructor of steps that restart a node.
func (g guide) restartNode(peer peers.Peer, isNew bool) Advice {
	node := []peers.Peer{peer}
	advice := because("%s does not run with the new list", peer)
	step := Step{Command: "systemctl restart " + fault.Unit, Note: "if this step comes again, the site files of that host lack the new list"}
	if isNew {
		advice = advice.then(onNodes(node, g.setList())...)
	} else if g.node(peer).IsGojn() {
		step.Command = chain(askAgain, step.Command)
	}
	return firstOf(g.checkStop(peer), advice.then(onNodes(node, step)...))
}

func askAboutList(peer peers.Peer) Advice {
	return because("%s has not revealed its list of nodes", peer).
		ask("May this user and host read /conf on that node's HTTP port? Run this command as an HDFS administrator.")
}

// firstOf returns the first advice that is not empty.
func firstOf(all ...Advice) Advice {
	for _, advice := range all {
		if advice.Reason != "" {
			return advice
		}
	}
	return Advice{}
}
