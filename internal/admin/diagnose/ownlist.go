package diagnose

import (
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/quorum"
)

// findOtherLists returns a finding for each NameNode that runs with a different list of JournalNodes. The active NameNode comes last,
// except among those with former addresses, which one failover renews on both NameNodes.
func findOtherLists(d Diagnosis) []Finding {
	all := d.WithOtherLists()
	standbys := admin.InState(all, admin.NameNodeStandby, admin.NameNodeObserver)
	var findings []Finding
	for _, n := range slices.Concat(standbys, admin.InState(all, admin.NameNodeActive), d.withFormerAddresses()) {
		text := fmt.Sprintf("%s: it can use %d of the nodes in its list, and needs %d",
			describeList(n), countUsableNodes(n, d.Nodes), ownMajority(n))
		findings = append(findings, Finding{Text: text, NameNode: n})
	}
	return findings
}

// ChangeNodesNote ends a note about daemons whose lists of nodes differ. The ordinary advice would undo parts of a change.
const ChangeNodesNote = "If the set of nodes is being changed, follow 'journalnode change-nodes' instead of this command"

func (d Diagnosis) otherListNote() string {
	if len(d.WithOtherLists()) == 0 {
		return ""
	}
	return "the NameNodes and the site files do not all have the same list of JournalNodes. " + ChangeNodesNote
}

// WithOtherLists returns the NameNodes whose list of JournalNodes differs from the site files. It ignores a list of the
// same length with which the active NameNode reaches all configured nodes, because that list merely uses different
// addresses for the same nodes.
func (d Diagnosis) WithOtherLists() []admin.NameNode {
	found := slices.DeleteFunc(slices.Clone(d.NameNodes), func(n admin.NameNode) bool { return n.OwnList == nil })
	for _, active := range admin.InState(found, admin.NameNodeActive) {
		list := active.OwnList
		reached := d.Count(func(n Node) bool { return (n.InQuorum && !d.Idle) || slices.Contains(list.Shared, n.Peer) })
		if reached == len(d.Nodes) && len(list.Addresses) == len(d.Nodes) {
			found = slices.DeleteFunc(found, func(n admin.NameNode) bool { return slices.Equal(n.OwnList.Addresses, list.Addresses) })
		}
	}
	return found
}

// withFormerAddresses returns the NameNodes that have a FormerList, with that list as their OwnList, and the active one first. A NameNode
// that shares no address with the site files may use another network instead, unless the writer's calls come from a known address.
func (d Diagnosis) withFormerAddresses() (found []admin.NameNode) {
	for _, n := range slices.Concat(d.NameNodesIn(admin.NameNodeActive), d.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver)) {
		// The name of a lost host may have been given an unused address, which is no reason for a failover.
		hasMoved := func(node Node) bool { return node.Reachable && slices.Contains(n.FormerList.Moved, node.Peer) }
		if n.FormerList != nil && d.Count(hasMoved) > 0 && (len(n.FormerList.Shared) > 0 || slices.ContainsFunc(d.NameNodes, d.CalledLast)) {
			n.OwnList = n.FormerList
			found = append(found, n)
		}
	}
	return found
}

// countUsableNodes returns how many of the JournalNodes in n.OwnList the NameNode can use. It assumes that a node in
// the site files is stopped unless it is in running.
func countUsableNodes(n admin.NameNode, running []Node) int {
	count := n.OwnList.OthersUp
	for _, node := range running {
		// A failover starts a new segment, so a standby can also use a node that is waiting for the next roll.
		isUsable := node.Dependable || (n.State != admin.NameNodeActive && node.isReady())
		if isUsable && slices.Contains(n.OwnList.Shared, node.Peer) {
			count++
		}
	}
	return count
}

func ownMajority(n admin.NameNode) int { return quorum.Majority(len(n.OwnList.Addresses)) }

func describeList(n admin.NameNode) string {
	var moved []string
	for _, node := range n.OwnList.Moved {
		moved = append(moved, node.String())
	}
	if moved != nil {
		return fmt.Sprintf("NameNode %s still dials the former address of %s, which may delay each new connection until it aborts", n.Name(),
			joinNames(moved))
	}
	return fmt.Sprintf("NameNode %s is running with a different list of JournalNodes from the site files (its list is %v)", n.Name(),
		n.OwnList.Addresses)
}

// LostOwnMajority describes a NameNode that would no longer have a majority of the nodes in its OwnList without the
// stopping nodes, or returns "". If stopping is empty, it assumes that one arbitrary node stops.
func (d Diagnosis) LostOwnMajority(stopping, staying []Node) string {
	for _, n := range append(d.WithOtherLists(), d.withFormerAddresses()...) {
		before := countUsableNodes(n, d.Nodes)
		after := countUsableNodes(n, staying)
		if len(stopping) == 0 {
			after = max(before-1, n.OwnList.OthersUp)
		}
		isWorking := before >= ownMajority(n) || n.OwnList.Moved != nil // Open connections to moved nodes still work.
		if isWorking && after < ownMajority(n) {
			return fmt.Sprintf("%s: during the restart it could use only %d of the nodes in its list, and needs %d",
				describeList(n), after, ownMajority(n))
		}
	}
	return ""
}
