package diagnose

import (
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Diagnosis describes a journal's JournalNodes and NameNodes, and what is wrong with them.
type Diagnosis struct {
	Journal string `json:"jid"`
	// Idle is set if no NameNode is writing: most nodes have no segment open, or no NameNode is active.
	Idle     bool `json:"idle"`
	Majority int  `json:"majority"`
	// Causes describe the faults of the journal as a whole. Those that endanger edits come first.
	Causes []string `json:"causes"`
	// Notes describe facts that are not faults.
	Notes     []string         `json:"notes"`
	Nodes     []Node           `json:"nodes"` // the worst first
	NameNodes []admin.NameNode `json:"nameNodes"`
	History

	// Findings are the results of the rules, in the order in which an operator should resolve them.
	Findings []Finding `json:"-"`
	// Transient is set if a failover that is in progress could explain the findings.
	Transient bool `json:"-"`
	// Polls are the responses from which the diagnosis was made.
	Polls admin.Polls `json:"-"`
}

// Journal diagnoses one journal. It first decides whether each node is in the quorum, as a node's /in-quorum endpoint
// does, and then applies the table of rules to the whole journal.
func Journal(s admin.Snapshot) Diagnosis {
	d := Diagnosis{
		Journal:   s.Now.Journal.ID,
		Majority:  s.Now.Majority(),
		Causes:    []string{},
		NameNodes: append([]admin.NameNode{}, s.NameNodes...),
		History:   latestHistory(s.Now),
		Polls:     s.Polls,
	}
	writer := quorum.FindWriter(len(s.Now.Nodes), s.First.QuorumNodes(), s.Now.QuorumNodes())
	writer.None = writer.None || d.writerIsGone()
	d.Idle = writer.None
	d.Nodes = d.compareNodes(writer)
	d.Findings = applyRules(d)
	d.Notes = d.notes(s)
	d.Transient = d.writerStateChanged()
	dangersFirst := func(a, b Finding) int { return falseFirst(!a.EndangersEdits, !b.EndangersEdits) }
	for _, f := range slices.SortedStableFunc(slices.Values(d.Findings), dangersFirst) {
		if f.Text != "" {
			d.Causes = append(d.Causes, f.Text)
		}
		d.Transient = d.Transient || f.transient
	}
	return d
}

// OK reports whether nothing is wrong.
func (d Diagnosis) OK() bool { return len(d.Causes) == 0 && d.Count(Node.hasFault) == 0 }

// Has reports whether a finding has one of the causes.
func (d Diagnosis) Has(causes ...Cause) bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool { return slices.Contains(causes, f.Cause) })
}

// EndangersEdits reports whether acknowledged edits may be lost when the wrong NameNode becomes active.
func (d Diagnosis) EndangersEdits() bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool { return f.EndangersEdits })
}

// LastTxID returns the highest txid on any node.
func (d Diagnosis) LastTxID() storage.TxID {
	var last storage.TxID
	for _, n := range d.Polls.Now.Nodes {
		last = max(last, n.Last)
	}
	return last
}

// Select returns the nodes for which match returns true.
func (d Diagnosis) Select(match func(Node) bool) []Node {
	return slices.DeleteFunc(slices.Clone(d.Nodes), func(n Node) bool { return !match(n) })
}

// Count returns the number of nodes for which match returns true.
func (d Diagnosis) Count(match func(Node) bool) int { return len(d.Select(match)) }

// InQuorum returns the number of nodes that are in the quorum.
func (d Diagnosis) InQuorum() int { return d.Count(func(n Node) bool { return n.InQuorum }) }

// Dependable returns the number of nodes that can handle the next write, roll and failover.
func (d Diagnosis) Dependable() int { return d.Count(func(n Node) bool { return n.Dependable }) }

// Ready returns the number of nodes that the next NameNode to become active can depend on. That includes a node which waits for a roll.
func (d Diagnosis) Ready() int { return d.Count(Node.isReady) }

func (n Node) isReady() bool { return n.Dependable || n.WorstFault().Kind == fault.AwaitsRoll }

// NameNodesIn returns the NameNodes that are in one of the states.
func (d Diagnosis) NameNodesIn(states ...admin.NameNodeState) []admin.NameNode {
	return admin.InState(d.NameNodes, states...)
}

// NoneActive reports whether NameNodes are configured, and each of them is known not to be active. That is known of a NameNode
// that cannot be reached, as on a dead host, if a majority has last promised its epoch to another one.
func (d Diagnosis) NoneActive() bool {
	mayBeActive := func(n admin.NameNode) bool { return !n.Unreachable || !d.isFencedByOther(n) }
	return len(d.NameNodes) > 0 && !slices.ContainsFunc(d.NameNodesIn(admin.NameNodeActive, admin.NameNodeUnknown), mayBeActive)
}

func (d Diagnosis) isFencedByOther(n admin.NameNode) bool {
	now := d.Polls.Now
	return slices.ContainsFunc(now.Nodes, func(witness admin.Node) bool {
		if witness.Error != "" || witness.Health == nil || witness.Health.LastCall == nil || n.IsAt(witness.Health.LastCall.Client) {
			return false
		}
		isCaller := func(other admin.NameNode) bool { return other.IsAt(witness.Health.LastCall.Client) }
		hasItsEpoch := func(o admin.Node) bool {
			return o.VotingState() == quorum.VotesWithEdits && o.Promised == witness.Promised
		}
		return slices.ContainsFunc(d.NameNodes, isCaller) && now.Count(hasItsEpoch) >= d.Majority
	})
}

// SeesActive reports whether a NameNode says that it is active or, if the site files name none, whether one has just called a
// node. An open segment is not enough, because that of a dead NameNode stays open.
func (d Diagnosis) SeesActive() bool {
	if len(d.NameNodes) > 0 {
		return len(d.NameNodesIn(admin.NameNodeActive)) > 0
	}
	silence, known := d.sinceLastCall()
	return known && silence < 20*time.Second
}

// HasWriter reports whether there is a writer, a NameNode that currently depends on a majority of the nodes. That
// includes an active NameNode that has no segment open, as happens while it saves its namespace.
func (d Diagnosis) HasWriter() bool { return !d.Idle || len(d.NameNodesIn(admin.NameNodeActive)) > 0 }

// HasWorkingWriter reports whether a NameNode may be active and still have its majority. In case of doubt it returns true: a NameNode
// that runs but does not report its state may be saving its namespace, and it may reach a node that this command cannot reach.
func (d Diagnosis) HasWorkingWriter() bool {
	mayBeActive := d.HasWriter() || slices.ContainsFunc(d.NameNodesIn(admin.NameNodeUnknown), admin.NameNode.IsRunning)
	return mayBeActive && d.Count(Node.MayServeWriter) >= d.Majority
}

// writerStateChanged reports whether any node's promised epoch, writer epoch or writing state differs between the two polls.
func (d Diagnosis) writerStateChanged() bool {
	return !slices.EqualFunc(d.Polls.First.Nodes, d.Polls.Now.Nodes, func(a, b admin.Node) bool {
		return a.Promised == b.Promised && a.Writer == b.Writer && a.Writing == b.Writing
	})
}

// writerIsGone reports whether the nodes' in-progress segment belongs to a NameNode that is no longer active. It is not
// enough that no configured NameNode is active, because the site files may omit a NameNode. In addition, no node may
// have received an edit between the polls, and the writer's last RPC, if known, must have come from a configured
// NameNode.
func (d Diagnosis) writerIsGone() bool {
	if !d.NoneActive() || d.writerStateChanged() {
		return false
	}
	for i, n := range d.Polls.Now.Nodes {
		if n.Writing != admin.WritingNo && n.Last > d.Polls.First.Nodes[i].Last {
			return false
		}
	}
	return d.LastCall == nil || slices.ContainsFunc(d.NameNodes, d.CalledLast)
}

// mostReport reports whether match returns true for more than half of the nodes that have reported the journal in
// /health.
func (d Diagnosis) mostReport(match func(*health.Journal) bool) bool {
	reporting := d.Count(func(n Node) bool { return n.Health != nil })
	matching := d.Count(func(n Node) bool { return n.Health != nil && match(n.Health) })
	return 2*matching > reporting
}

// falseFirst is a comparison function that sorts false before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func joinNames(names []string) string { return english.WordSeries(names, "and") }
