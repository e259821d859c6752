package change

import (
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// Facts are what is known about the cluster.
type Facts struct {
	// Files is the list in the site files of the host on which the command runs.
	Files List
	// Journals are those for which the site files have that list. They change together.
	Journals []Journal
	// Others are the journals that have another list, and share a node with the change.
	Others []diagnose.Diagnosis
	// Aliases maps the addresses in those journals' lists to the same nodes in the change.
	Aliases map[string]peers.Peer
	// Unlisted are the journals that are being written on the nodes, but are missing from the site files.
	Unlisted []string
}

// A Journal holds the facts about one journal that changes.
type Journal struct {
	ID string
	// URI is Facts.Files as the site files spell it, and Keys are the keys that have it, beginning with the one that the NameNodes use.
	URI  string
	Keys []string
	// Nodes has the state of each node of the change.
	Nodes map[peers.Peer]admin.Node
	// NodeLists has the list that a node runs with, if the node has revealed it. It is empty if the node reads none.
	NodeLists map[peers.Peer]List
	// NameNodes omits LostNameNodes, which are on a lost host and do not respond.
	NameNodes     []NameNode
	LostNameNodes []admin.NameNode
	// LastActive is the result of Change.lastActiveList, and Diagnosis judges the journal by that list. By another list, the expected
	// state of a change can look like lost edits.
	LastActive List
	Diagnosis  diagnose.Diagnosis
	// ByFiles is what status finds with this host's site files. It is set only if no NameNode is active, and they have another list.
	ByFiles diagnose.Diagnosis
	// Upgrading is set while an HDFS upgrade is not finalized.
	Upgrading bool
	// Verified is set if the segments have been read. Corruption then describes a fault that was found, if any.
	Verified   bool
	Corruption string
}

// A NameNode is a NameNode's state and the list that it runs with. List is nil if the NameNode does not run or does not reveal it.
type NameNode struct {
	admin.NameNode
	List List
	// Waits is set for a standby or an observer in safe mode.
	Waits SafeMode
}

// SafeMode describes why a NameNode is in safe mode. A field is zero if the NameNode has not reported it.
type SafeMode struct {
	// Text is the NameNode's own explanation, and Elapsed is how long it has waited since its startup.
	Text    string
	Elapsed time.Duration
	// MissingBlocks is the number of blocks of which the active NameNode knows no replica.
	MissingBlocks int64
}

func (j Journal) nameNodesThat(match func(NameNode) bool) []NameNode {
	return slices.DeleteFunc(slices.Clone(j.NameNodes), func(n NameNode) bool { return !match(n) })
}

func (j Journal) nameNodesIn(state admin.NameNodeState) []NameNode {
	return j.nameNodesThat(func(n NameNode) bool { return n.State == state })
}

// allRun reports whether all NameNodes are running with the list.
func (j Journal) allRun(list List) bool {
	return !slices.ContainsFunc(j.NameNodes, func(n NameNode) bool { return !n.List.equals(list) })
}

// active returns the active NameNode, or the zero value if there is none.
func (j Journal) active() NameNode {
	if all := j.nameNodesIn(admin.NameNodeActive); len(all) > 0 {
		return all[0]
	}
	return NameNode{}
}

func (j Journal) hasActive() bool { return j.active().State == admin.NameNodeActive }

// isSilent reports whether a node's state is unknown.
func (j Journal) isSilent(node peers.Peer) bool {
	n, queried := j.Nodes[node]
	return !queried || (n.Error != "" && !n.TwoInProgress)
}

// voters returns the nodes of a list that can take part in a failover.
func (j Journal) voters(list List) List {
	return list.where(func(node peers.Peer) bool {
		_, unfit := j.Nodes[node].QuorumNode().Faults.First(fault.Unfit)
		return !j.isSilent(node) && !unfit && (j.Nodes[node].Votes || j.Nodes[node].TwoInProgress)
	})
}

func (j Journal) canElect(list List) bool { return len(j.voters(list)) >= quorum.Majority(len(list)) }

// lastActiveList returns the list of the active NameNode. If there is none, it infers the list of the last one from the nodes that
// this NameNode has written to. A silent node counts only if it has been a member all along; doubtedList covers the other cases.
func (c Change) lastActiveList(j Journal, files List) List {
	if list := j.active().List; list != nil {
		return list
	}
	var lastWriter storage.Epoch
	for _, n := range j.Nodes {
		lastWriter = max(lastWriter, n.Writer)
	}
	list := c.All.where(func(node peers.Peer) bool {
		if j.isSilent(node) || !j.Nodes[node].Votes {
			return c.From.has(node) && files.has(node)
		}
		return j.Nodes[node].Writer == lastWriter || (c.From.has(node) && c.To.has(node))
	})
	if len(list) == 0 {
		return files
	}
	return list
}
