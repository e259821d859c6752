package admin

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/servlet"
)

// sight is all that a Status is made from: two looks at the nodes, which may be the same, and one at the NameNodes before the second.
type sight struct {
	first, now Quorum
	nameNodes  []NameNode
	dirs       map[string]string // the journal's directory by a node's address, where the node has told it
	at         time.Time
	// working is the Status so far if a NameNode may have its quorum, which the steps must leave it; otherwise nil.
	working *Status
	// makingSpare: the steps are those that must come before a node can be stopped.
	makingSpare bool
}

// judge applies the rule of /in-quorum to each node, and finds what is wrong with them together.
func (v sight) judge() Status {
	answers := v.now.Answers()
	writer := quorum.FindWriter(len(answers), v.first.Answers(), answers)
	s := Status{Journal: v.now.Journal.ID, Majority: v.now.Majority(), NameNodes: append([]NameNode{}, v.nameNodes...), History: v.history(),
		passing: v.changed()}
	writer.None = writer.None || v.writerIsGone(s.LastCall)
	s.Idle = writer.None
	namespace, loss, unneeded := v.namespace(), v.loss(), slices.DeleteFunc(v.holes(), v.mayBeNeeded)
	blamed := loss
	if n, ahead := v.standbyAhead(); ahead && loss.Nodes == nil && v.suspectsNodes(s, n) {
		blamed = v.loss(n)
	}
	for i, n := range v.now.Nodes {
		node := NodeStatus{Node: n, Gaps: []storage.Range{}, Faults: fault.List{}}
		for _, gap := range v.now.Gaps(n) {
			node.Gaps = append(node.Gaps, gap.Without(unneeded)...)
		}
		if n.Formatted {
			node.Lag = max(int64(writer.Last-n.Last), 0)
		}
		verdict, why := writer.InQuorum(answers[i])
		for _, f := range answers[i].Faults {
			// The first would speak of a writer that is gone. Of the second, compare has the newer answers.
			if (f.Kind != fault.PromisedMore || !writer.None) && (f.Kind != fault.OtherCluster || namespace.ClusterID == "") {
				node.Faults = append(node.Faults, f)
			}
		}
		node.compare(namespace, blamed)
		if _, explained := node.Faults.First(fault.Doubtful); verdict != quorum.Yes && !explained { // else that only follows from it
			node.Faults = node.Faults.With(why.Kind, why)
		}
		_, doubtful := node.Faults.First(fault.Doubtful)
		node.InQuorum, node.Dependable, node.Problems = verdict == quorum.Yes, !doubtful, node.Faults.Texts()
		s.Nodes = append(s.Nodes, node)
	}
	slices.SortStableFunc(s.Nodes, func(a, b NodeStatus) int {
		return cmp.Or(falseFirst(a.InQuorum, b.InQuorum), falseFirst(a.Dependable, b.Dependable), falseFirst(len(a.Faults) == 0, len(b.Faults) == 0))
	})
	if s.hasWriter() && len(s.those(NodeStatus.mayBeUsed)) >= s.Majority {
		v.working = &s
	}
	v.explain(&s, loss)
	if len(unneeded) > 0 {
		s.Notes = append(s.Notes, "no node has txids "+ListRanges(unneeded)+", but each NameNode has a later fsimage")
	}
	return s
}

// changed reports whether an election or the start or end of a writer is between the looks.
func (v sight) changed() bool {
	return !slices.EqualFunc(v.first.Nodes, v.now.Nodes, func(a, b Node) bool {
		return a.Promised == b.Promised && a.Writer == b.Writer && a.Writing == b.Writing
	})
}

// writerIsGone reports whether the segment that the nodes have open is that of a NameNode which is no longer active. The site files at
// hand may be old, so the nodes must not speak against them: none has got an edit, and the last call came from one of those NameNodes.
func (v sight) writerIsGone(last *servlet.WriterCall) bool {
	if !noneActive(v.nameNodes) || v.changed() {
		return false
	}
	for i, n := range v.now.Nodes {
		if n.Writing != WritingNo && n.Last > v.first.Nodes[i].Last {
			return false
		}
	}
	return last == nil || slices.ContainsFunc(v.nameNodes, func(n NameNode) bool { return n.isAt(last.Client) })
}

// noneActive reports whether there are NameNodes, and each is known not to be active.
func noneActive(all []NameNode) bool {
	return len(all) > 0 && len(inState(all, NameNodeActive, NameNodeUnknown)) == 0
}

func inState(all []NameNode, states ...NameNodeState) []NameNode {
	return slices.DeleteFunc(slices.Clone(all), func(n NameNode) bool { return !slices.Contains(states, n.State) })
}

// isAt reports whether a client's address is the NameNode's.
func (n NameNode) isAt(client string) bool {
	ip, err := netip.ParseAddr(client)
	return err == nil && (ip.Unmap() == n.IP || ip.IsLoopback() && n.IP.IsLoopback())
}

// namespace returns the namespace of more than half of the nodes that name theirs. Otherwise it returns a node's namespace with which the
// NameNodes agree, or zero.
func (v sight) namespace() Namespace {
	var agreed Namespace
	known := v.now.Count(func(n Node) bool { return n.Namespace.ClusterID != "" })
	for _, n := range v.now.Nodes {
		switch {
		case n.Namespace.ClusterID == "":
		case 2*v.now.Count(func(o Node) bool { return o.Namespace.ClusterID != "" && !o.Namespace.differs(n.Namespace) }) > known:
			agreed = Namespace{cmp.Or(n.Namespace.ID, agreed.ID), n.Namespace.ClusterID}
		case agreed.ClusterID == "" && slices.ContainsFunc(v.nameNodes, func(o NameNode) bool { return o.ClusterID == n.Namespace.ClusterID }):
			agreed = n.Namespace
		}
	}
	return agreed
}

// loss leaves out the nodes of another namespace, and those that were just formatted: the old writer has told them its committed txid.
// What the standbys have applied counts as committed.
func (v sight) loss(standbys ...NameNode) quorum.Loss {
	namespace := v.namespace()
	own := func(q Quorum) (answers []quorum.Node) {
		for _, n := range q.Nodes {
			formatted := n.Health != nil && n.Health.Replaced != nil && n.Writer == 0
			if !n.Namespace.differs(namespace) && !n.EndUnknown() && !formatted {
				answers = append(answers, n.Answer())
			}
		}
		return answers
	}
	witnesses := own(v.first)
	for _, n := range standbys {
		witnesses = append(witnesses, quorum.Node{Committed: n.LastTxID})
	}
	return quorum.WentBack(len(v.now.Nodes), witnesses, own(v.now))
}

// compare adds the faults that only the other nodes show.
func (n *NodeStatus) compare(namespace Namespace, loss quorum.Loss) {
	add := func(kind fault.Kind, format string, args ...any) {
		n.Faults = n.Faults.With(kind, kind.Errorf(format, args...))
	}
	_, halfUndone := n.Faults.Find(fault.HalfUndone)
	switch {
	case n.Error != "", halfUndone:
	case n.Namespace.differs(namespace):
		add(fault.OtherCluster, "has the VERSION of %s, and the journal is that of %s: it cannot take part in a failover", n.Namespace, namespace)
	case slices.Contains(loss.Nodes, n.Address) && n.Last < loss.Committed:
		add(fault.WentBack, "ends at txid %d", n.Last)
	case slices.Contains(loss.Nodes, n.Address):
		add(fault.WentBack, "has last promised epoch %d", n.Promised)
	}
	if len(n.Gaps) > 0 {
		add(fault.LacksSegments, "lacks txids %s", ListRanges(n.Gaps))
	}
}

// EndUnknown reports whether a node may have more than it says: without a list its counters are up to ten seconds old, and it does not list
// a damaged segment in progress.
func (n Node) EndUnknown() bool { return !n.Listed || n.damagedOpenSegment() != "" }

// damagedOpenSegment is what is wrong with the node's last segment if that is in progress. An older one stops no write or roll.
func (n Node) damagedOpenSegment() string {
	for _, d := range cmp.Or(n.Health, &servlet.JournalHealth{}).DamagedSegments {
		s, ok := storage.ParseSegmentName(d.Name)
		if ok && s.InProgress && s.First >= n.Segment && (len(n.Segments) == 0 || s.First > n.Segments[len(n.Segments)-1].Last) {
			return d.Name + ": " + d.Reason
		}
	}
	return ""
}
