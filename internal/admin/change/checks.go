package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/internal/base/shell"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
)

// This file has the stages that look for faults which are no part of a change.

// checkNameNodes makes sure that each NameNode is known to be down, or to run with a known list.
func (g guide) checkNameNodes() Advice {
	if len(g.NameNodes)+len(g.LostNameNodes) == 0 || slices.ContainsFunc(g.NameNodes, func(n NameNode) bool { return n.ID == "" }) {
		return because("the site files name no HA NameNodes for this journal").
			ask("Does this host have the NameNodes' site files? Specify them with --config.")
	}
	if active := g.nameNodesIn(admin.NameNodeActive); len(active) > 1 {
		return g.deferToStatus("NameNodes " + nameNodeNames(active) + " are active at once")
	}
	for _, n := range g.NameNodes {
		switch {
		case n.State == admin.NameNodeDown:
		case n.State == admin.NameNodeStarting:
			return because("NameNode %s is loading its namespace", n.Name())
		case n.Unreachable:
			return because("NameNode %s does not respond: %s", n.Name(), n.Error).
				ask("Is its host lost for good? If so, name that host's JournalNode in --lost, and if it is in --to, replace it there "+
					"with a new host. If it has none, remove the NameNode from dfs.ha.namenodes.%s. Otherwise make the NameNode reachable from here.",
					n.Nameservice)
		case n.List == nil:
			return because("the state and the list of NameNode %s are not known: %s", n.Name(), n.Error).
				ask("Is it busy? If so, run this command again. Otherwise run it as a user and on a host that may read %s/jmx and /conf.", n.URL)
		case len(without(n.List, g.All)) > 0:
			return because("NameNode %s runs with %s, which is in neither --from nor --to", n.Name(), names(without(n.List, g.All))).
				ask("Are --from and --to right? If an earlier change is unfinished, finish that one first. %s/conf shows the list.", n.URL)
		}
	}
	if g.Upgrading && !g.allRun(g.To) {
		return because("an HDFS upgrade is not finalized, and a rollback needs the nodes that it began with").
			ask("Is the upgrade to be kept? Finalize it or roll it back, then run this command again.")
	}
	return Advice{}
}

// checkSilentNodes asks for the last active list if the nodes cannot show it, and edits depend on it.
func (g guide) checkSilentNodes() Advice {
	for _, list := range append(g.knownLists(), g.LastActive) {
		if doubted := g.doubtedList(list); doubted != nil {
			return g.askLastList(list, doubted)
		}
	}
	return Advice{}
}

func (g guide) askLastList(list, guess List) Advice {
	var shorter string
	if lost := g.facts.Files.where(g.Lost.has); len(lost) > 0 && g.canElect(without(g.facts.Files, lost[:1])) && !g.canElect(g.facts.Files) {
		shorter = fmt.Sprintf(" If the site files and all running NameNodes have exactly that list, first remove %s from it on all hosts, "+
			"and restart the NameNodes.", lost[0])
	}
	return because("a NameNode with the list %s may miss edits, because the last one that was active may have had %s",
		g.uriOf(list), g.uriOf(guess)).
		ask("Which list did the last active NameNode have?%s If the site files and all running NameNodes have that list, or one that differs "+
			"from it by one node, follow 'journalnode status' until a NameNode is active. Otherwise start no NameNode; %s",
			shorter, g.wayBackTo("that list, probably "+g.uriOf(guess)+","))
}

// doubtedList returns a list with which the last active NameNode may have committed edits that a majority of the given list lacks. It
// returns nil if there is none, or if a NameNode is active. A silent node may have been in that list and have those edits. A new node need
// not have been in it although it has the last epoch, because its directory may be a copy.
func (g guide) doubtedList(list List) List {
	if g.hasActive() || !g.canElect(list) {
		return nil
	}
	voters := g.voters(list)
	slices.SortFunc(voters, func(a, b peers.Peer) int { return cmp.Compare(g.Nodes[a].Last, g.Nodes[b].Last) })
	end := g.Nodes[voters[quorum.Majority(len(list))-1]].Last
	isUnknown := func(node peers.Peer) bool { return !g.voters(g.All).has(node) }
	mayHaveMore := func(node peers.Peer) bool { return isUnknown(node) || g.Nodes[node].Last > end }
	named := slices.Concat(append(g.knownLists(), g.From)...)
	doubted := g.All.where(func(node peers.Peer) bool {
		if g.LastActive.has(node) {
			return g.From.has(node) || mayHaveMore(node)
		}
		return isUnknown(node) && named.has(node)
	})
	if len(doubted.where(mayHaveMore)) < quorum.Majority(len(doubted)) {
		return nil
	}
	return doubted
}

// checkLists makes sure that the known lists form one link, and that a NameNode with either of them finds the last edits.
func (g guide) checkLists() Advice {
	lists := g.knownLists()
	var reason string
	switch far := slices.IndexFunc(lists, func(l List) bool { return l.distance(g.LastActive) > 1 || g.lacksEdits(l) }); {
	case far >= 0 && !g.hasActive() && len(without(g.LastActive, slices.Concat(g.From, lists[far]))) > 0: // Those nodes may be copies.
		return g.askLastList(lists[far], g.LastActive)
	case far >= 0:
		reason = fmt.Sprintf("a NameNode with the list %s may miss edits, because the last one that was active had %s",
			g.uri(lists[far], g.ID), g.uri(g.LastActive, g.ID))
	case len(lists) > 2 || g.current.distance(g.next) > 1:
		var uris []string
		for _, list := range lists {
			uris = append(uris, g.uri(list, g.ID))
		}
		reason = fmt.Sprintf("the lists %s differ by more than one node", english.WordSeries(uris, "and"))
	default:
		return Advice{}
	}
	unknown := slices.Concat(lists...).where(func(node peers.Peer) bool {
		return !g.From.has(node) && !g.Lost.has(node) && (g.isSilent(node) || (g.Nodes[node].Formatted && !g.Nodes[node].Votes))
	})
	if !g.hasActive() && len(unknown) > 0 {
		return because("no NameNode is active, and it is not known whether the last one has written to %s", unknown[0]).
			ask("Has a NameNode ever been active with that node in its list? If so, bring the node back. If not, %s", g.wayBack(g.LastActive))
	}
	return because("%s", reason).ask("Were the site files changed too early? Start no NameNode with them; %s", g.wayBack(g.LastActive))
}

// lacksEdits reports whether no NameNode is active, and a majority of a list lacks edits that another node has and that may be committed.
// The epochs do not show that if a new node's directory is a copy of a member's.
func (g guide) lacksEdits(list List) bool {
	return !g.hasActive() && slices.ContainsFunc(without(g.All, list), func(other peers.Peer) bool {
		needed := g.Nodes[other].Committed
		if g.LastActive.has(other) {
			needed = g.Nodes[other].Last
		}
		lacking := g.voters(list).where(func(node peers.Peer) bool { return !g.Nodes[node].EndUnknown() && g.Nodes[node].Last < needed })
		return !g.Nodes[other].HasOtherNamespace(g.namespace()) && len(lacking) >= quorum.Majority(len(list))
	})
}

// namespace returns the namespace of the nodes in the list that was active last.
func (g guide) namespace() admin.Namespace {
	for _, node := range g.voters(g.LastActive) {
		return g.Nodes[node].Namespace
	}
	return admin.Namespace{}
}

func (g guide) wayBack(list List) string { return g.wayBackTo(g.uri(list, g.ID)) }

func (g guide) wayBackTo(list string) string {
	return fmt.Sprintf("the way back is to set %s to %s on all hosts, to restart each NameNode that runs with another list, "+
		"and to run this command again.", strings.Join(g.Keys, " and "), list)
}

// askWayBack names a list with which a NameNode can become active in place of the given one. That is the last active list, or else that
// list with a former member or without a lost node. Each of their majorities has all edits, because they differ from it by one node at most.
func (g guide) askWayBack(unusable List, reason string) Advice {
	lists := []List{g.LastActive}
	for _, node := range without(g.voters(g.From), g.LastActive) {
		if !g.Nodes[node].HasOtherNamespace(g.namespace()) {
			lists = append(lists, append(slices.Clone(g.LastActive), node))
		}
	}
	for _, node := range g.LastActive.where(g.Lost.has) {
		lists = append(lists, without(g.LastActive, List{node}))
	}
	if len(without(g.LastActive.where(g.isSilent), g.Lost)) > 0 && !g.canElect(g.LastActive) {
		lists = nil // The node may only be down.
	}
	for _, list := range lists {
		if !g.canElect(list) || list.equals(unusable) {
			continue
		}
		if advice := g.checkImages(list, reason); advice.Reason != "" {
			return advice
		}
		question := "Is a node only restarting? If so, run this command again. Otherwise"
		if doubted := g.doubtedList(list); doubted != nil {
			question = fmt.Sprintf("Did the last active NameNode list exactly %s? If not, edits may be only on %s, so bring such a node back. If so,",
				names(g.LastActive), names(without(doubted, g.voters(doubted))))
		}
		return because("%s", reason).ask("%s %s", question, g.wayBack(list))
	}
	return g.deferToStatus(reason)
}

// checkImages returns empty advice if the running NameNodes can restart with a list. A list of only new nodes may lack the older segments.
func (g guide) checkImages(list List, reason string) Advice {
	for _, n := range g.NameNodes {
		if !n.HasReported() || slices.ContainsFunc(g.voters(list), g.From.has) || g.Diagnosis.HasAllEditsAfter(n.CheckpointTxID) {
			continue
		}
		reason += ". The remaining nodes lack edits after the fsimage of NameNode " + n.Name()
		if !g.Diagnosis.HasAllEditsAfter(n.LastTxID) {
			return g.deferToStatus(reason)
		}
		dfsadmin := remedy.DFSAdmin(n.Address)
		return because("%s", reason).ask("Can that NameNode save its namespace? Do not restart it before. Run %s, and then this command again.",
			shell.Cite(chain(dfsadmin+" -safemode enter", dfsadmin+" -saveNamespace")))
	}
	return Advice{}
}

// checkEdits defers to status if edits are in danger, in this journal or in one that shares its nodes.
func (g guide) checkEdits() Advice {
	if g.Diagnosis.EndangersEdits() {
		return g.deferToStatus(g.Diagnosis.Causes[0])
	}
	if g.ByFiles.EndangersEdits() {
		return g.askWayBack(g.facts.Files, "with the list in the site files, "+g.ByFiles.Causes[0])
	}
	for _, d := range g.facts.Others {
		if d.EndangersEdits() {
			return g.deferTo("journalnode status", "journal "+d.Journal+" shares these nodes: "+d.Causes[0])
		}
	}
	if unlisted := g.facts.Unlisted; len(unlisted) > 0 {
		return because("the nodes also serve %s, which the site files do not list", strings.Join(unlisted, " and ")).
			ask("Is that journal in use? If so, add its nameservice to the site files of this host. If not, run 'journalnode retire' for it " +
				"on each gojn node.")
	}
	return Advice{}
}

// checkNames makes sure that the name of each node in a NameNode's list resolves. The diagnosis covers only the list that was active last.
func (g guide) checkNames() Advice {
	isUnknown := func(node peers.Peer) bool {
		return g.Nodes[node].NoSuchHost || g.Diagnosis.Count(func(n diagnose.Node) bool { return n.Peer == node && n.NoSuchHost }) > 0
	}
	for _, node := range slices.Concat(append(g.knownLists(), g.LastActive)...).where(isUnknown) {
		return because("the name %s does not resolve, so a NameNode that lists it can neither start nor change its state", node.Host).
			ask("Can you put the name back into DNS or /etc/hosts until the change is finished? If the host is lost, any unused address will do.")
	}
	return Advice{}
}

// checkOtherJournals refuses to give up a node that another journal needs.
func (g guide) checkOtherJournals() Advice {
	for _, node := range without(g.From, slices.Concat(g.To, g.Lost)) {
		for _, d := range g.facts.Others {
			if d.Count(g.isNode(node)) > 0 {
				return because("%s cannot leave, because journal %s has it in another list", node, d.Journal).
					ask("Can that journal do without the node? Change its list first, then run this command again.")
			}
		}
	}
	return Advice{}
}

func (g guide) isNode(node peers.Peer) func(diagnose.Node) bool {
	return func(n diagnose.Node) bool { return n.Peer == node || g.facts.Aliases[n.Address] == node }
}

// checkLostNameNodes leads to the procedure for a lost master host while HDFS has no standby, or cannot fail over from that host.
func (g guide) checkLostNameNodes() Advice {
	if len(g.LostNameNodes) == 0 {
		return Advice{}
	}
	if !g.hasActive() && !g.canElect(g.facts.Files) { // That procedure needs an active NameNode.
		return g.checkElectable(g.facts.Files)
	}
	advice := because("NameNode %s is lost with its host", admin.Names(g.LostNameNodes))
	switch standbysAndActive := len(g.NameNodes) - len(g.nameNodesIn(admin.NameNodeObserver)); {
	case standbysAndActive < 2:
		advice = advice.ask("Which host is to run a standby in its place? Make sure that a NameNode is active, and build that standby " +
			"before the list changes. Then run this command again.")
	case !g.hasActive() && g.NameNodes[0].AutomaticFailover && len(g.nameNodesIn(admin.NameNodeDown)) == 0:
		advice = advice.ask("Has a failover just begun? If so, run this command again. Otherwise the ZKFCs probably cannot fence that host.")
	default:
		return Advice{}
	}
	advice.Question.Section = remedy.LostMaster
	return advice
}

// deferToStatus leaves a fault to status, which must judge the journal by the list that was active last.
func (g guide) deferToStatus(reason string) Advice {
	command := "journalnode status"
	if !g.LastActive.equals(g.facts.Files) {
		command += defines(g.keysFor(g.LastActive))
	}
	return g.deferTo(command, reason)
}

func (g guide) deferTo(command, reason string) Advice {
	text := "Has a failover or a restart just happened? If so, run this command again. Otherwise first resolve this fault with " +
		shell.Cite(command) + "."
	for _, node := range without(slices.Concat(append(g.knownLists(), g.LastActive)...), g.Lost) {
		if !g.Nodes[node].Reachable && !strings.Contains(text, g.ifLost(node)) {
			text += " " + g.ifLost(node)
		}
	}
	return because("%s", reason).ask("%s", text)
}

// ifLost says how to declare a node lost.
func (g guide) ifLost(node peers.Peer) string {
	text := fmt.Sprintf("If the host of %s is lost for good, name the node in --lost", node)
	if g.To.has(node) {
		text += ", and replace it in --to with a new host"
	}
	return text + "."
}

// expectedCauses are the findings that a change brings about, or that a later stage resolves.
var expectedCauses = []diagnose.Cause{diagnose.UndependableNodes, diagnose.DegradedNodes, diagnose.ScarceSegment, diagnose.OtherList,
	diagnose.NoActive, diagnose.NoStandby}

// checkFindings defers to status for all other findings.
func (g guide) checkFindings() Advice {
	d := g.Diagnosis
	for _, f := range d.Findings {
		switch {
		case slices.Contains(expectedCauses, f.Cause):
		case f.Cause == diagnose.UnknownWriter && len(g.LostNameNodes) > 0: // The diagnosis does not know those NameNodes.
		case f.Text == "":
			return g.deferToStatus(f.Nodes[0].Address + " " + f.Nodes[0].Problems[0])
		default:
			return g.deferToStatus(f.Text)
		}
	}
	if diagnosed := d.NameNodesIn(admin.NameNodeActive); admin.Names(diagnosed) != nameNodeNames(g.nameNodesIn(admin.NameNodeActive)) {
		return because("the active NameNode has just changed")
	}
	return Advice{}
}
