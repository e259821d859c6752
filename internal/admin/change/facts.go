package change

import (
	"cmp"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/jnserver/peers"
)

// A List tells which list of nodes a daemon runs with, or the site files have.
type List string

// The lists. A daemon that does not run, or does not reveal its list, has UnknownList.
const (
	UnknownList List = ""
	OldList     List = "old"
	NewList     List = "new"
	OtherList   List = "other"
	NoList      List = "none" // The configuration of a JournalNode need not list the journal.
)

// Facts are what is known about the cluster.
type Facts struct {
	// Journals are those for which the site files have the old or the new list. They change together.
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
	// Files is the list in the site files of the host on which the command runs. URI is that list as they spell it, and Keys are the
	// keys that have it, beginning with the one that the NameNodes use.
	Files List
	URI   string
	Keys  []string
	// Old and New are the journal's diagnoses as if the site files had the old list, and the new one.
	Old, New  diagnose.Diagnosis
	NameNodes []NameNode
	NodeLists map[peers.Peer]List
	// Upgrading is set while an HDFS upgrade is not finalized.
	Upgrading bool
	// Verified is set if the staying nodes' segments have been read. Corruption then describes a fault that was found, if any.
	Verified   bool
	Corruption string
}

// A NameNode is a NameNode's state and the list that it runs with.
type NameNode struct {
	admin.NameNode
	List List
}

// A guide builds the advice for one journal.
type guide struct {
	Change
	Journal
	facts Facts
}

func (g guide) nameNodesThat(match func(NameNode) bool) []NameNode {
	return slices.DeleteFunc(slices.Clone(g.NameNodes), func(n NameNode) bool { return !match(n) })
}

func (g guide) nameNodesIn(state admin.NameNodeState) []NameNode {
	return g.nameNodesThat(func(n NameNode) bool { return n.State == state })
}

func (g guide) countWith(list List) int {
	return len(g.nameNodesThat(func(n NameNode) bool { return n.List == list }))
}

// allHave reports whether all NameNodes are running with the list.
func (g guide) allHave(list List) bool { return g.countWith(list) == len(g.NameNodes) }

// active returns the active NameNode, or the zero value if there is none.
func (g guide) active() NameNode {
	if all := g.nameNodesIn(admin.NameNodeActive); len(all) > 0 {
		return all[0]
	}
	return NameNode{}
}

func (g guide) hasActive() bool { return g.active().State == admin.NameNodeActive }

// hasBegun reports whether a NameNode has the new list, or would get it by a restart.
func (g guide) hasBegun() bool { return g.Files == NewList || g.countWith(NewList) > 0 }

// node returns the state of a node in either list.
func (g guide) node(peer peers.Peer) diagnose.Node {
	d := g.New
	if slices.Contains(g.From, peer) {
		d = g.Old
	}
	return d.NodesAt(peer.String())[0]
}

func (g guide) nodesThat(among []peers.Peer, match func(diagnose.Node) bool) []peers.Peer {
	return slices.DeleteFunc(slices.Clone(among), func(peer peers.Peer) bool { return !match(g.node(peer)) })
}

// stopped returns the leaving nodes that are known not to run.
func (g guide) stopped() []peers.Peer {
	return g.nodesThat(g.Leaving, func(n diagnose.Node) bool {
		return n.ConnectionRefused || (!n.Reachable && slices.Contains(g.Lost, n.Peer))
	})
}

// majoritiesMeet reports whether each majority that is possible with the old list shares a node with each majority of the new one.
func (g guide) majoritiesMeet() bool {
	return len(g.Leaving) > 0 && len(g.stopped()) >= g.nodesToStop()
}

// newListWroteLast reports whether the last writer is known to have had the new list.
func (g guide) newListWroteLast() bool {
	if g.hasActive() {
		return g.active().List == NewList
	}
	return g.hasBegun() && len(g.nodesThat(g.Added, func(n diagnose.Node) bool { return n.Writer > 0 && g.hasLastEdits(n) })) > 0
}

// hasLastEdits reports whether no node of either list has reported later edits than n.
func (g guide) hasLastEdits(n diagnose.Node) bool {
	isLater := func(other diagnose.Node) bool {
		return cmp.Or(cmp.Compare(other.Writer, n.Writer), cmp.Compare(other.Last, n.Last)) > 0
	}
	return g.Old.Count(isLater) == 0 && g.New.Count(isLater) == 0
}

// listInUse returns the list by which the journal must be judged. By the other list, the expected state of a change can look like
// lost edits.
func (g guide) listInUse() List {
	hasShrunk := !g.hasActive() && len(g.Added) == 0 && g.Files == NewList
	if g.newListWroteLast() || hasShrunk {
		return NewList
	}
	return OldList
}

func (g guide) diagnosisBy(list List) diagnose.Diagnosis {
	if list == NewList {
		return g.New
	}
	return g.Old
}

func (g guide) diagnosis() diagnose.Diagnosis { return g.diagnosisBy(g.listInUse()) }

func (g guide) uriOf(list List) string {
	if list == NewList {
		return peers.URI(g.To, g.ID)
	}
	return peers.URI(g.From, g.ID)
}

// all returns a guide for each journal that changes.
func (g guide) all() []guide {
	var guides []guide
	for _, j := range g.facts.Journals {
		guides = append(guides, guide{g.Change, j, g.facts})
	}
	return guides
}
