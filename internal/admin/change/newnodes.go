package change

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// This file has the stages for the nodes that are added. They come before the NameNodes' site files change, so that no restart can bring a
// NameNode to a node that has not been examined.

// waitsForOldNode reports whether the new node cannot start yet, because its service still runs the old one.
func (g guide) waitsForOldNode() bool { return g.movesOnItsHost() && !g.majoritiesMeet() }

func (g guide) startNewNodes() Advice {
	down := g.nodesThat(g.Added, func(n diagnose.Node) bool { return n.ConnectionRefused })
	if len(down) == 0 || g.waitsForOldNode() {
		return Advice{}
	}
	start := Step{Command: "systemctl enable --now " + fault.Unit,
		Note: "first install gojn and its keytabs, and create an empty dfs.journalnode.edits.dir for the service's user"}
	return because("%s must run with the new list before any NameNode gets it", names(down)).
		then(onNodes(down, g.setList())...).then(onNodes(down, start)...)
}

func (g guide) checkNewNodes() Advice {
	if g.waitsForOldNode() {
		return Advice{}
	}
	for _, peer := range g.Added {
		n := g.node(peer)
		switch {
		case !n.Reachable:
			return because("the new node %s does not respond: %s", peer, n.Error).
				ask("Is its host up, does its name resolve, and does the firewall admit this host? Correct that, and run this command again.")
		case n.Error != "":
			return because("the new node %s cannot be examined: %s", peer, n.Error).
				ask("What does 'journalnode check' report on its host? Correct that, and run this command again.")
		case n.Kind == admin.Java && !g.newListWroteLast():
			return because("the new node %s is a Java JournalNode, which would take part in failovers without the last edits", peer).
				ask("Can it run gojn until the change is finished? Run 'gojn-switch to-gojn' on its host.")
		case n.Formatted && n.HasOtherNamespace(g.node(g.Staying[0]).Namespace):
			return because("the new node %s has a journal %s of another cluster (%s)", peer, g.ID, n.Namespace).
				ask("Does that cluster still need it? If not, stop the node, and move that journal out of its edits directory.")
		case g.hasOldDirectory(n):
			return g.askAboutDirectory(n)
		}
		switch list := g.NodeLists[peer]; {
		case list == UnknownList && n.Formatted: // An unformatted node does not report its HTTP port.
			return askAboutList(peer)
		case list != UnknownList && list != NewList:
			return g.restartNode(peer, true)
		}
	}
	return Advice{}
}

// hasOldDirectory reports whether a new node has a vote or a writer's edits that the change does not explain.
func (g guide) hasOldDirectory(n diagnose.Node) bool {
	// During a move, the ZKFCs may fail over to the new list and back. That is safe, because the staying nodes have all edits.
	mayHaveFailedBack := g.majoritiesMeet() && g.hasBegun() && !g.allHave(OldList)
	if !n.Formatted || g.newListWroteLast() || mayHaveFailedBack {
		return false
	}
	wasAllowed := len(g.From) == 1 && len(g.votingNewNodes()) == 1
	return n.Writer > 0 || (n.Votes && !wasAllowed)
}

func (g guide) votingNewNodes() []peers.Peer {
	return g.nodesThat(g.Added, func(n diagnose.Node) bool { return n.Votes })
}

// askAboutDirectory mentions removing the directory only if nothing suggests that a NameNode with the new list has written to it. Even
// then only the operator can know, because the NameNodes may have had that list earlier.
func (g guide) askAboutDirectory(n diagnose.Node) Advice {
	advice := because("the new node %s already has journal %s, and may take part in a failover although it lacks the last edits", n.Address,
		g.ID)
	compare := shell.Cite("journalnode fsck -D " + shell.Quote(g.Keys[0]+"="+g.uriOf(NewList)))
	wasCalled := n.Writing == admin.WritingYes || (n.Health != nil && n.Health.LastCall != nil)
	if g.allHave(OldList) && !wasCalled {
		return advice.ask("Has any NameNode run with the new list since this change began? If not, the directory is left over from earlier: "+
			"stop the node, move the directory out of the edits directory, and run this command again. "+
			"If so, keep it, because it may have the only copy of some edits, and compare the nodes with %s.", compare)
	}
	return advice.ask("Has a NameNode with the new list been active? Keep the directory, because it may have the only copy of some edits. "+
		"If so, compare the nodes with %s, and let 'journalnode status' lead you to an active NameNode with that list. "+
		"If not, restart the standbys with the old list, and run this command again.", compare)
}

func (g guide) joinNewNodes() Advice {
	empty := g.nodesThat(g.Added, func(n diagnose.Node) bool { return !n.Formatted })
	if len(empty) == 0 || g.waitsForOldNode() {
		return Advice{}
	}
	return because("%s must get the journal, and download its segments", names(empty)).
		then(onNodes(empty, Step{Command: "journalnode join --no-wait"})...)
}

// allowOneVote lets one new node vote when a single node grows to three. The old node alone would not be a majority, and two voting new
// nodes would be one without the old node's edits.
func (g guide) allowOneVote() Advice {
	if len(g.From) > 1 || len(g.votingNewNodes()) > 0 {
		return Advice{}
	}
	if !g.hasActive() { // allow-vote cannot tell this from two lost disks, and would refuse.
		if advice := g.stopZKFCsOf(g.NameNodes); advice.Reason != "" {
			return advice
		}
	}
	return because("%s alone is no majority of three, so exactly one new node must take part in the failover", g.From[0]).
		then(onNodes(g.Added[:1], Step{Command: "journalnode allow-vote --reason 'one node to three' " + shell.Quote(g.ID)})...)
}

// awaitUnreadSegments waits until the new nodes have the finalized segments that the standby has not read. The standby reads from the
// first majority that responds, and would abort at a gap.
func (g guide) awaitUnreadSegments(standby NameNode) Advice {
	committed := g.Old.Polls.First.Committed()
	for _, peer := range g.Added {
		n := g.node(peer)
		missing := slices.DeleteFunc(g.Old.Polls.First.Segments(), func(s storage.Range) bool {
			return s.Last <= standby.LastTxID || s.Last >= committed || n.Has(s)
		})
		if len(missing) > 0 {
			return awaitDownload(n, missing)
		}
	}
	return Advice{}
}

// awaitSegments waits until the new nodes have downloaded what was written before they received edits.
func (g guide) awaitSegments() Advice {
	for _, peer := range g.Added {
		if n := g.node(peer); len(n.Gaps) > 0 {
			return awaitDownload(n, n.Gaps)
		}
	}
	return Advice{}
}

// awaitDownload waits for a node that lacks segments, unless the node is not going to download them.
func awaitDownload(n diagnose.Node, missing []storage.Range) Advice {
	advice := because("%s lacks txids %s", n.Address, admin.FormatRanges(missing))
	switch {
	case n.Health == nil || n.Health.Sync == nil:
		return advice.ask("Is dfs.journalnode.enable.sync true on that node? If so, wait for its download. " +
			"Otherwise set the key and restart the node; with Hadoop 2.x, switch it to gojn.")
	case n.Health.Sync.LastError != "":
		return advice.ask("Why does its download fail (%s)? Correct that, and run 'journalnode fsck --repair'.", n.Health.Sync.LastError)
	}
	advice.Reason += ", and downloads them within dfs.journalnode.sync.interval"
	return advice
}
