package change

import (
	"fmt"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
)

// This file has the stages for the node that the next list adds.

// prepareNewNode starts the new node, gives it the journal, and lets it vote. Its host gets the list of this host's site files, because a
// NameNode may share the file. So the commands get the list that they need as an option.
func (g guide) prepareNewNode() Advice {
	added := without(g.next, g.current)
	if len(added) == 0 {
		return Advice{}
	}
	node, n := added[0], g.Nodes[added[0]]
	isUnnamed := g.allRun(g.current) && g.hasActive()
	switch {
	case n.ConnectionRefused:
		start := Step{Command: "systemctl enable --now " + fault.Unit,
			Note: "first install gojn and its keytabs, and create an empty dfs.journalnode.edits.dir for the service's user"}
		return because("the new node %s is not running", node).
			then(onNodes(added, g.setList(g.facts.Files))...).then(onNodes(added, start)...)
	case !n.Reachable:
		return because("the new node %s does not respond: %s", node, n.Error).
			ask("Is its host up, does its name resolve, and does the firewall admit this host? Correct that, and run this command again. %s",
				g.ifLost(node))
	case g.isSilent(node):
		return because("the new node %s cannot be examined: %s", node, n.Error).
			ask("What does 'journalnode check' report on its host? Correct that, and run this command again.")
	case n.Formatted && n.HasOtherNamespace(g.namespace()):
		return because("the new node %s has a journal %s of another cluster (%s)", node, g.ID, n.Namespace).
			ask("Does that cluster still need it? If not, stop the node, and move that journal out of its edits directory.")
	case n.Writer > 0 && isUnnamed:
		return because("the new node %s has journal %s from an earlier time, and no NameNode names that node", node, g.ID).
			ask("Can the node start empty? Stop it, move the directory out of the edits directory, and run this command again.")
	case !n.Formatted && n.Kind == admin.Java:
		return because("the new node %s is a Java JournalNode, which cannot join", node).
			ask("Can it run gojn until the change is finished? Run 'gojn-switch to-gojn' on its host.")
	case !n.Formatted:
		return because("%s must get the journal, and download its segments", node).
			then(onNodes(added, Step{Command: "journalnode join --no-wait" + defines(g.setList(g.next).Set)})...)
	case !n.Votes && isUnnamed && len(g.voters(g.current)) == len(g.current):
		return because("%s may vote before it has any edits, because each majority of the next list has a node that does", node).
			then(onNodes(added, Step{Command: g.allowVoteCommand()})...)
	}
	return Advice{}
}

func (g guide) allowVoteCommand() string {
	keys := g.keysFor(g.current)
	if len(g.LostNameNodes) > 0 { // The command would wait for those NameNodes.
		var ids []string
		for _, n := range g.NameNodes {
			ids = append(ids, n.ID)
		}
		keys["dfs.ha.namenodes."+g.NameNodes[0].Nameservice] = strings.Join(ids, ",")
	}
	return fmt.Sprintf("journalnode allow-vote%s --reason 'a new node' %s", defines(keys), shell.Quote(g.ID))
}

// restartNewNode gives the new node a list that includes it, without which it downloads no segments. That is free for as long as the
// active NameNode does not use the node.
func (g guide) restartNewNode() Advice {
	for _, node := range without(g.next, g.LastActive) {
		if list, known := g.NodeLists[node]; known && !list.equals(g.next) {
			return g.restartNode(node, g.next)
		}
	}
	return Advice{}
}
