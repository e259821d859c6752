package change

import (
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
)

// This file has the gate's stages for the JournalNodes. All NameNodes run with the current list by then, and one of them is active.

// staying returns the nodes on which the next list relies.
func (g guide) staying() List {
	return g.current.where(func(node peers.Peer) bool { return g.next.has(node) && !g.isBroken(node) })
}

func (g guide) diagnosisOf(node peers.Peer) diagnose.Node {
	return g.Diagnosis.NodesAt(node.String())[0]
}

// checkLeavingNode asks before a node that is merely down leaves first, because the shorter list can spare fewer nodes.
func (g guide) checkLeavingNode() Advice {
	for _, node := range without(g.current, slices.Concat(g.next, g.Lost)) {
		if n := g.Nodes[node]; !n.Reachable && !g.changesPort(node) && len(without(g.To, g.current)) > 0 {
			return because("%s is to leave, but is needed until a new node has taken its place, and it does not respond: %s", node, n.Error).
				ask("Can you start that node? If so, do that, and run this command again. To go on without it, with a shorter list that can spare "+
					"fewer nodes, add '--lost %s'.", node)
		}
	}
	return Advice{}
}

// completeQuorum makes sure that the active NameNode can depend on each node that stays, which so has all acknowledged edits.
func (g guide) completeQuorum() Advice {
	for _, node := range g.staying() {
		switch n := g.diagnosisOf(node); {
		case !n.Votes && g.Diagnosis.WaitsForRoll(n) && g.hasOtherList(node): // It accepts no roll until the nodes of its own list answer it.
			return g.restartNode(node, g.current)
		case !n.Dependable && g.Diagnosis.WaitsForRoll(n):
			return g.rollFor(n)
		case !n.Dependable:
			return g.deferToStatus(n.Address + " stays, but " + n.Problems[0])
		case !n.Listed:
			return because("%s: %v", node, admin.ErrNotListed).
				ask("Can you run this command as root on a JournalNode's host? With Hadoop 2.x, first switch that node to gojn.")
		}
	}
	if usable := len(g.staying()) + len(without(g.next, g.current)); usable < quorum.Majority(len(g.next)) {
		return g.deferToStatus("too few nodes would work in the next list")
	}
	return Advice{}
}

// rollFor has the active NameNode begin a segment on a node. If the last roll has not even reached the node, it names the likely cause.
func (g guide) rollFor(n diagnose.Node) Advice {
	advice := because("%s receives edits only after a roll", n.Peer)
	var silence time.Duration
	if h := n.Health; h != nil && h.LastCall != nil {
		silence = n.Since(h.LastCall.At)
	} else if h != nil && h.Sync != nil {
		silence = n.Since(h.Sync.StartedAt)
	}
	if silence > 0 && g.hasRolledWithin(silence) {
		advice = because("%s has had no call from the active NameNode since the last roll, although it was running", n.Peer).
			then(g.active().run(reach(n.Peer))).
			ask("Does a roll not help? Then a firewall probably keeps the NameNodes from the node. Open its RPC and HTTP ports to them.")
	}
	return g.roll(advice)
}

// hasOtherList reports whether a node is known to need a restart for the current list. A Java JournalNode that reads none does not.
func (g guide) hasOtherList(node peers.Peer) bool {
	list, known := g.NodeLists[node]
	return known && !list.equals(g.current) && (len(list) > 0 || g.Nodes[node].Kind != admin.Java)
}

// restartNodes gives the nodes the current list, with which they download and repair segments, and report on the quorum. That has to
// wait for a later gate if the list has no node to spare.
func (g guide) restartNodes() Advice {
	if len(g.current)-len(g.current.where(g.isBroken)) <= quorum.Majority(len(g.current)) {
		return Advice{}
	}
	for _, node := range g.staying() {
		if _, known := g.NodeLists[node]; !known {
			return because("%s has not revealed its list of nodes", node).
				ask("May this user and host read /conf on that node's HTTP port? Run this command as an HDFS administrator.")
		}
		if g.hasOtherList(node) {
			return g.restartNode(node, g.current)
		}
	}
	return Advice{}
}

// restartNode is the only constructor of steps that restart a node.
func (g guide) restartNode(node peers.Peer, list List) Advice {
	command := "systemctl restart " + fault.Unit
	if g.Nodes[node].IsGojn() && g.LastActive.has(node) { // The check does not wait, so that an abandoned step cannot act later.
		command = chain("journalnode safe-to-restart --self", command)
	}
	return firstOf(g.checkStop(node), because("%s reads the list only when it starts", node).
		then(onNodes(List{node}, g.setList(list))...).then(onNodes(List{node}, Step{Command: command})...))
}

// checkStop returns empty advice if the NameNodes of all journals can spare the node.
func (g guide) checkStop(node peers.Peer) Advice {
	for _, other := range g.all() {
		d := other.Diagnosis
		if verdict := restart.Check(d, g.isNode(node)); d.Count(g.isNode(node)) > 0 && !verdict.Safe {
			advice := other.deferToStatus(node.String() + " cannot restart: " + verdict.Reason)
			if d.Count(d.WaitsForRoll) > 0 {
				advice = other.roll(because("%s can restart only when the other nodes receive edits", node))
			}
			advice.Journal = other.ID
			return advice
		}
	}
	for _, d := range g.facts.Others {
		if verdict := restart.Check(d, g.isNode(node)); d.Count(g.isNode(node)) > 0 && !verdict.Safe {
			return g.deferTo("journalnode status", "journal "+d.Journal+" cannot spare "+node.String()+": "+verdict.Reason)
		}
	}
	return Advice{}
}

// awaitSegments waits until each node that stays has all retained segments, unless a node is not going to download them.
func (g guide) awaitSegments() Advice {
	for _, node := range g.staying() {
		n := g.diagnosisOf(node)
		if len(n.Gaps) == 0 {
			continue
		}
		advice := because("%s lacks txids %s", node, admin.FormatRanges(n.Gaps))
		switch {
		case n.Kind == admin.Java && len(g.NodeLists[node]) > 0:
			return advice.ask("Does its log show that it downloads them? If so, wait for that. Otherwise switch the node to gojn.")
		case n.Health == nil || n.Health.Sync == nil:
			return advice.ask("Can you switch the node to gojn, or with gojn or Hadoop 3 set dfs.journalnode.enable.sync and restart it? " +
				"As it runs now, it never downloads segments.")
		case g.hasOtherList(node) && !g.NodeLists[node].has(node):
			return advice.ask("Can HDFS pause? The node downloads nothing until it has restarted with the list, which has no node to spare. " +
				"If you restart it, the active NameNode may abort, but loses nothing. Then run this command again.")
		case n.Health.Sync.LastError != "":
			return advice.ask("Why does its download fail (%s)? Correct that, and run 'journalnode fsck --repair'.", n.Health.Sync.LastError)
		case n.Health.Sync.WaitingSegments > 0 && !g.hasRolledWithin(rollPause): // Only a later edit tells the node that they are committed.
			return g.roll(advice)
		}
		advice.Reason += ", and downloads them within dfs.journalnode.sync.interval"
		return advice
	}
	return Advice{}
}

// verify returns empty advice if the segments of the nodes that stay have been read, and are intact.
func (g guide) verify() Advice {
	switch {
	case !g.Verified:
		advice := because("the segments of the nodes that stay have not been verified")
		advice.Verify = g.staying()
		return advice
	case g.Corruption != "":
		return because("%s", g.Corruption).
			ask("Can 'journalnode fsck --repair' repair that? Continue only when it has, because the other copies may be on nodes that leave.")
	}
	return Advice{}
}

func (g guide) verifyBeforeNextList() Advice {
	if g.next.equals(g.current) {
		return Advice{}
	}
	return g.verify()
}

// stopFormerNodes is the only constructor of steps that stop a node for good. A node that does not respond holds up only the end.
func (g guide) stopFormerNodes() Advice {
	for _, node := range without(g.All, slices.Concat(g.current, g.To, g.Lost)) {
		switch n := g.Nodes[node]; {
		case n.Reachable:
			for _, other := range g.all() {
				if advice := other.verify(); advice.Reason != "" {
					return advice
				}
			}
			// systemctl disable --now does not stop a service that an init script runs.
			stop := Step{Command: chain("systemctl stop "+fault.Unit, "systemctl disable "+fault.Unit),
				Note: "take the node out of your configuration management first"}
			// After a reversed change, the files of a node may still have the abandoned list.
			return because("no NameNode names %s any more, and no site file may", node).then(onNodes(g.staying(), g.setList(g.current))...).
				then(g.compareFiles(g.facts.Files)...).then(onNodes(List{node}, stop)...)
		case !n.ConnectionRefused && !n.NoSuchHost && g.next.equals(g.current):
			return because("%s has left the list, but does not respond: %s", node, n.Error).
				ask("Is its host lost for good? If so, add '--lost %s' to this command. Otherwise make the node reachable from here.", node)
		}
	}
	return Advice{}
}
