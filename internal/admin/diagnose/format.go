package diagnose

import (
	"cmp"
	"slices"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// This file contains the rules for formats, wiped directories and conflicting namespaces. When a gojn node is
// formatted, it keeps a backup copy of the old journal, so that the format can be undone.

// findFormat finds a format that may be a mistake, or an undo that has not reached all nodes.
func findFormat(d Diagnosis) []Finding {
	plan := d.likelyUndo()
	f := Finding{Undo: plan}
	switch {
	case len(plan.Left) > 0 && d.Count(Node.HasUndoneFormat) == 0:
		return f.describe("the journal was reformatted on only some nodes: %s", joinNames(plan.Left))
	case len(plan.Left) > 0:
		verb := english.PluralWord(len(plan.Left), "is", "are")
		return f.describe("the format has been undone on %s, but %s %s not restored yet", joinNames(plan.Done), joinNames(plan.Left), verb)
	case d.Replaced == nil, d.formatWasAccepted():
		return nil
	case len(plan.States) == 0 && !d.formatReachedMajority(): // There is nothing to undo, and the nodes merely differ in their namespace.
		return nil
	case plan.Copy != "":
		return f.describe("the journal was formatted more than once: you most likely want to restore the saved copy %s; "+
			"'journalnode undo-format --dry-run' lists the other copies", plan.Copy)
	}
	return f.describe("%s", d.Replaced)
}

// formatReachedMajority reports whether a majority has the namespace of a node that reports a format.
func (d Diagnosis) formatReachedMajority() bool {
	return slices.ContainsFunc(d.Nodes, func(n Node) bool {
		agrees := func(other Node) bool { return other.Formatted && !other.HasOtherNamespace(n.Namespace) }
		return n.Health != nil && n.Health.Replaced != nil && d.Count(agrees) >= d.Majority
	})
}

func (d Diagnosis) likelyUndo() quorum.LikelyUndo {
	var keepers []quorum.NodeJournals
	for _, n := range d.Polls.Now.Nodes {
		keepers = append(keepers, n.NodeJournals())
	}
	return quorum.PlanLikelyUndo(keepers)
}

// HasUndoneFormat reports whether the node still has the record of an undone format.
func (n Node) HasUndoneFormat() bool {
	return slices.ContainsFunc(n.NodeJournals().Kept, func(r storage.KeptCopy) bool { return r.Undo != nil })
}

// AwaitsWriterAfterUndo reports whether a format was undone, and no NameNode has written since.
func (d Diagnosis) AwaitsWriterAfterUndo() bool {
	isLatest := func(r storage.KeptCopy) bool {
		return r.Undo != nil && d.Count(func(n Node) bool { return n.Writer >= r.Undo.Promised }) == 0
	}
	return d.Count(func(n Node) bool { return slices.ContainsFunc(n.NodeJournals().Kept, isLatest) }) > 0
}

// ReplacedUpTo returns the last txid of an earlier journal that a format has replaced without changing the namespace,
// as -initializeSharedEdits -force does. The nodes still accept a NameNode whose state predates such a format. The
// result is 0 if no node has a backup copy of such a journal, or if the format was undone.
func (d Diagnosis) ReplacedUpTo() storage.TxID {
	current := d.namespace()
	namespace := storage.Namespace{NamespaceID: current.ID, ClusterID: current.ClusterID}
	var highest storage.TxID
	for _, n := range d.Nodes {
		highest = max(highest, storage.ReplacedUpTo(n.NodeJournals().Kept, namespace))
	}
	return highest
}

// formatWasAccepted reports whether a NameNode has written since the last format, and no running NameNode reports
// another cluster ID.
//
// The evidence of a write is a node that has a backup copy from a format, and a writer epoch or, after a repair, edits. That evidence
// does not count while a majority is still empty: the node has then missed the last format, and its copy is from an earlier
// one.
func (d Diagnosis) formatWasAccepted() bool {
	hasCopy := func(n Node) bool { return n.Health != nil && n.Health.Replaced != nil }
	written := d.Count(func(n Node) bool { return hasCopy(n) && (n.Writer > 0 || n.Last > 0) })
	empty := d.Count(func(n Node) bool { return hasCopy(n) && n.VotingState() == quorum.VotesWithoutEdits && n.Last == 0 })
	return written > 0 && empty < d.Majority && findForeignNameNode(d) == nil
}

// findAllWiped finds a journal in which no node remembers a writer: each node is either marked as wiped or has never
// been written to, and too few of them vote. The nodes may still have finalized segments, which they fetch from each
// other.
func findAllWiped(d Diagnosis) []Finding {
	wiped := d.Count(func(n Node) bool { return n.WorstFault().Kind == fault.Wiped && n.Segment == 0 })
	blank := d.Count(func(n Node) bool { return n.VotingState() == quorum.VotesWithoutEdits })
	if wiped == 0 || wiped+blank < len(d.Nodes) || blank >= d.Majority {
		return nil
	}
	return Finding{}.describe("too few nodes can take part in a failover, and none has a record of an active NameNode: " +
		"either the edits directories are new, or all nodes have lost their data")
}

func findForeignNameNode(d Diagnosis) []Finding {
	cluster := d.ClusterID()
	for _, n := range d.NameNodes {
		if cluster != "" && n.ClusterID != "" && n.ClusterID != cluster {
			return Finding{NameNode: n}.describe("NameNode %s belongs to cluster %s, but the journal belongs to cluster %s",
				n.Name(), n.ClusterID, cluster)
		}
	}
	return nil
}

// findNamespaceConflict finds nodes with different namespaces, if none of those namespaces can be identified as the journal's.
func findNamespaceConflict(d Diagnosis) []Finding {
	if d.ClusterID() != "" {
		return nil
	}
	for _, a := range d.Polls.Now.Nodes {
		for _, b := range d.Polls.Now.Nodes {
			if b.HasOtherNamespace(a.Namespace) {
				return Finding{}.describe("the VERSION files disagree: %s has %s, but %s has %s",
					a.Address, a.Namespace, b.Address, b.Namespace)
			}
		}
	}
	return nil
}

// ClusterID returns the ID of the journal's cluster, or "" if it is not known.
func (d Diagnosis) ClusterID() string { return d.namespace().ClusterID }

// namespace returns the namespace of more than half of the nodes that report one. Without such a majority it returns a node's namespace
// that matches a NameNode's cluster ID, or else the zero value.
func (d Diagnosis) namespace() admin.Namespace {
	nodes := d.Polls.Now
	reports := func(n admin.Node) bool { return n.Namespace.ClusterID != "" }
	var agreed admin.Namespace
	for _, n := range nodes.Nodes {
		if !reports(n) {
			continue
		}
		agreeing := nodes.Count(func(other admin.Node) bool { return reports(other) && !other.HasOtherNamespace(n.Namespace) })
		matchesNameNode := slices.ContainsFunc(d.NameNodes, func(nn admin.NameNode) bool { return nn.ClusterID == n.Namespace.ClusterID })
		switch {
		case 2*agreeing > nodes.Count(reports):
			agreed = admin.Namespace{ID: cmp.Or(n.Namespace.ID, agreed.ID), ClusterID: n.Namespace.ClusterID}
		case agreed.ClusterID == "" && matchesNameNode:
			agreed = n.Namespace
		}
	}
	return agreed
}
