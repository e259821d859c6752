package diagnose

import (
	"cmp"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Node is a JournalNode's response, compared with those of the other nodes.
type Node struct {
	admin.Node
	// InQuorum is set if the node receives the writer's edits or, without a writer, could vote for one. Otherwise
	// Problems[0] is the reason.
	InQuorum bool `json:"inQuorum"`
	// Dependable is set if the node is in the quorum and can handle the next write, roll and failover. Otherwise Problems[0] is the reason.
	Dependable bool            `json:"dependable"`
	Lag        int64           `json:"lag"`
	Gaps       []storage.Range `json:"gaps"`
	// Problems are the texts of Faults.
	Problems []string   `json:"problems"`
	Faults   fault.List `json:"faults"`

	// catchingUp is set if the node is about to download the segments in Gaps, or is downloading them.
	catchingUp bool
}

// WorstFault returns the fault that should be fixed first, or the zero value if the node has none.
func (n Node) WorstFault() fault.Fault {
	f, _ := n.Faults.First(fault.Minor)
	return f
}

// HasFaultKind reports whether the node has a fault of one of the kinds.
func (n Node) HasFaultKind(kinds ...fault.Kind) bool {
	_, found := n.Faults.Find(kinds...)
	return found
}

func (n Node) hasFault() bool { return len(n.Faults) > 0 }

// MayServeWriter reports whether the writer may be sending edits to the node. A node that merely does not respond to this command may
// still respond to the NameNode, and one may only seem to be behind, as when another node reports a wrong committed txid.
func (n Node) MayServeWriter() bool {
	isUnknown := n.Error != "" && !n.ConnectionRefused && !n.TwoInProgress && !n.Broken
	return n.InQuorum || n.Dependable || n.Writing == admin.WritingYes || isUnknown
}

// Names returns the addresses of the nodes as an English list.
func Names(nodes []Node) string { return joinNames(Addresses(nodes)) }

// Addresses returns the RPC addresses of the nodes.
func Addresses(nodes []Node) []string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.Address)
	}
	return addresses
}

// compareNodes determines the faults of each node, and sorts the worst nodes first.
func (d Diagnosis) compareNodes(writer quorum.Writer) []Node {
	namespace := d.namespace()
	harmless := d.harmlessHoles()
	loss := d.loss()
	standby, isAhead := d.standbyAhead()
	if isAhead && loss.Nodes == nil && d.suspectsNodes(standby) {
		loss = d.loss(standby)
	}
	var nodes []Node
	for _, response := range d.Polls.Now.Nodes {
		n := Node{Node: response, Gaps: []storage.Range{}, Faults: fault.List{}}
		for _, gap := range d.Polls.Now.Gaps(response) {
			n.Gaps = append(n.Gaps, gap.Without(harmless)...)
		}
		if n.Formatted {
			n.Lag = max(int64(writer.Last-n.Last), 0)
		}
		n.catchingUp = d.willDownloadGaps(n)
		n.addReportedFaults(writer, namespace)
		n.addRelativeFaults(namespace, loss)
		n.addConflicts(d.Polls.Now.Nodes)
		n.setVerdict(writer)
		nodes = append(nodes, n)
	}
	slices.SortStableFunc(nodes, func(a, b Node) int {
		return cmp.Or(falseFirst(a.InQuorum, b.InQuorum), falseFirst(a.Dependable, b.Dependable), falseFirst(!a.hasFault(), !b.hasFault()))
	})
	return nodes
}

// firstResponse returns a node's response to the first poll, or the zero value if DNS has added the node since.
func (d Diagnosis) firstResponse(address string) admin.Node {
	for _, n := range d.Polls.First.Nodes {
		if n.Address == address {
			return n
		}
	}
	return admin.Node{}
}

// addReportedFaults adds the faults that the node's own response shows, unless they are outdated.
func (n *Node) addReportedFaults(writer quorum.Writer, namespace admin.Namespace) {
	for _, f := range n.QuorumNode().Faults {
		switch {
		case f.Kind == fault.PromisedMore && writer.None:
			// The fault refers to a writer that is gone.
		case f.Kind == fault.OtherCluster && namespace.ClusterID != "":
			// addRelativeFaults decides this from newer responses.
		default:
			n.Faults = append(n.Faults, f)
		}
	}
}

// addRelativeFaults adds the faults that only a comparison with the other nodes shows.
func (n *Node) addRelativeFaults(namespace admin.Namespace, loss quorum.Loss) {
	add := func(kind fault.Kind, format string, args ...any) {
		n.Faults = n.Faults.With(kind, kind.Errorf(format, args...))
	}
	switch {
	case n.Error != "", n.HasFaultKind(fault.HalfUndone):
	case n.HasOtherNamespace(namespace):
		add(fault.OtherCluster, "has a VERSION file for %s, but the journal belongs to %s: the node cannot take part in a failover",
			n.Namespace, namespace)
	case slices.Contains(loss.Nodes, n.Address) && n.Last < loss.Committed:
		add(fault.WentBack, "lacks committed edits: its edit log ends at txid %d", n.Last)
	case slices.Contains(loss.Nodes, n.Address):
		add(fault.WentBack, "has an outdated last promised epoch, %d", n.Promised)
	}
	switch {
	case n.catchingUp:
		add(fault.LacksSegments, "is catching up: it downloads txids %s from the other nodes", admin.FormatRanges(n.Gaps))
	case len(n.Gaps) > 0:
		add(fault.LacksSegments, "lacks txids %s", admin.FormatRanges(n.Gaps))
	}
}

// addConflicts adds a fault if another node reports that its edit log contradicts a segment which this node still has. This node may
// never notice that, as when it does not download segments.
func (n *Node) addConflicts(all []admin.Node) {
	for _, other := range all {
		for _, c := range cmp.Or(other.Health, &health.Journal{}).Conflicts {
			there, _ := storage.ParseSegmentName(c.There)
			if n.Is(c.Node) && n.Has(storage.Range{First: there.First, Last: there.Last}) && !n.HasFaultKind(fault.Diverged) {
				n.Faults = n.Faults.With(fault.Diverged, fault.Diverged.Errorf("has an edit log that has diverged from that of %s", other.Address))
			}
		}
	}
}

// IsCatchingUp reports whether the node lacks segments only because its download of them is not due or not finished yet.
func (n Node) IsCatchingUp() bool { return n.catchingUp }

// willDownloadGaps reports whether other nodes have what n lacks, and n has not had the time to download it.
func (d Diagnosis) willDownloadGaps(n Node) bool {
	isLost := func(gap storage.Range) bool { return len(gap.Without(d.intactSegments())) > 0 }
	if len(n.Gaps) == 0 || n.Health == nil || n.Health.Sync == nil || slices.ContainsFunc(n.Gaps, isLost) {
		return false
	}
	newest := n.Gaps[len(n.Gaps)-1]
	later := slices.DeleteFunc(slices.Clone(n.Segments), func(r storage.Range) bool { return r.First < newest.First })
	// The roll that reveals a gap is often followed by another, from the unit or from an operator.
	return n.Health.RoundIsPending(len(later) <= 2, n.Clock)
}

// LacksJournal reports whether the node responds, and has no formatted directory for the journal.
func (n Node) LacksJournal() bool { return n.HasFaultKind(fault.Emptied, fault.Unformatted) }

// setVerdict sets InQuorum, Dependable and Problems. If the node is out of the quorum and no fault explains that, it adds the reason.
func (n *Node) setVerdict(writer quorum.Writer) {
	verdict, reason := writer.InQuorum(n.QuorumNode())
	n.InQuorum = verdict == quorum.Yes
	_, explained := n.Faults.First(fault.Doubtful)
	if !n.InQuorum && !explained {
		n.Faults = n.Faults.With(reason.Kind, reason)
	}
	_, doubtful := n.Faults.First(fault.Doubtful)
	n.Dependable = !doubtful
	n.Problems = n.Faults.Texts()
}

// VoteRemedyFor returns what can restore the vote of a node that does not vote.
func (d Diagnosis) VoteRemedyFor(n Node) quorum.VoteRemedy {
	var others []quorum.VotingState
	for _, other := range d.Nodes {
		if other.Address != n.Address {
			others = append(others, other.VotingState())
		}
	}
	return quorum.ChooseVoteRemedy(others)
}

// WaitsForRoll reports whether a node is out of the quorum and would probably accept the writer's next segment. It
// ignores refused RPCs in the node's /health response. They may be outdated, because the node keeps reporting them
// until one of the writer's calls succeeds.
func (d Diagnosis) WaitsForRoll(n Node) bool {
	if n.TwoInProgress {
		return !d.Idle
	}
	refuses := n.HasFaultKind(fault.DiskFails, fault.Unreadable, fault.NoAccess, fault.PromisedMore, fault.ListedTwice)
	if n.InQuorum || d.Idle || n.Error != "" || !n.Formatted || refuses {
		return false
	}
	acceptsEpoch := slices.ContainsFunc(d.Nodes, func(other Node) bool { return other.InQuorum && other.Promised >= n.Promised })
	return d.InQuorum() == 0 || acceptsEpoch
}

func findListedTwice(d Diagnosis) []Finding {
	for _, n := range d.Nodes {
		if n.HasFaultKind(fault.ListedTwice) {
			return Finding{}.describe("%s and %s resolve to the same node, "+
				"which receives each NameNode call twice and rejects the duplicate",
				n.SameAs, n.Address)
		}
	}
	return nil
}

// findUnknownHosts finds the nodes whose names do not resolve. A NameNode resolves all names whenever it starts or changes its state.
func findUnknownHosts(d Diagnosis) []Finding {
	nodes := d.Select(func(n Node) bool { return n.NoSuchHost })
	if len(nodes) == 0 {
		return nil
	}
	text := `the name of %s does not resolve, so a NameNode can neither start nor become active ("Unable to construct journal")`
	if len(d.NameNodesIn(admin.NameNodeActive)) > 0 {
		text += ". Do not fail over, and do not restart a NameNode"
	}
	return Finding{Nodes: nodes}.describe(text, Names(nodes))
}

// RepairCanWait reports whether the NameNodes come before an undependable node, which may never return. While HDFS works, only a node
// that is down or does not respond waits. Otherwise each node does, provided that a majority is ready and the node has no edits that it lacks.
func (d Diagnosis) RepairCanWait(n Node) bool {
	if len(d.NameNodesIn(admin.NameNodeActive)) > 0 && FindSegmentClosed(d) == nil {
		return n.HasFaultKind(fault.Silent, fault.NotRunning) && d.Dependable() >= d.Majority
	}
	mayBeNeeded := len(d.BlockingRecovery()) > 0 || len(d.missingFrom(max(logStart(d.Polls.Now), 1))) > 0
	return !lacksMajority(d) && (!n.Reachable || !mayBeNeeded)
}

// findNodes returns a rule's function that finds the matching nodes. The finding has no text, because each node lists its own problems.
func findNodes(match func(Diagnosis, Node) bool) func(Diagnosis) []Finding {
	return func(d Diagnosis) []Finding {
		if nodes := d.Select(func(n Node) bool { return match(d, n) }); len(nodes) > 0 {
			return []Finding{{Nodes: nodes}}
		}
		return nil
	}
}

// NodesAt returns the nodes with the given addresses.
func (d Diagnosis) NodesAt(addresses ...string) []Node {
	var nodes []Node
	for _, address := range addresses {
		nodes = append(nodes, d.Select(func(n Node) bool { return n.Address == address })...)
	}
	return nodes
}
