package diagnose

import (
	"cmp"
	"fmt"
	"net"
	"slices"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// This file contains the rules for an edit log that is incomplete or not continuous. A hole is a range of txids of
// which no node has an intact copy.

// findStraySegment finds two overlapping segments on one node, of which the newer is not part of the edit log: a
// majority of the nodes has both the older segment and a segment that directly follows it.
func findStraySegment(d Diagnosis) []Finding {
	node, found := d.firstWithOverlap()
	if !found {
		return nil
	}
	older, _ := node.Overlap.Ranges()
	if d.Count(func(n Node) bool { return n.Has(older) && n.hasSegmentAt(older.Last+1) }) < d.Majority {
		return nil
	}
	f := Finding{Overlap: *node.Overlap, Nodes: d.NodesAt(node.Address)}
	return f.describe("on %s, %s. The edit log on most nodes does not include %s", node.Address, node.Overlap, node.Overlap.Newer)
}

// findOverlap finds two segments that share txids. The edit log continues with the newer one, so the finding lists the nodes that have
// the older one.
func findOverlap(d Diagnosis) []Finding {
	node, found := d.firstWithOverlap()
	if !found {
		return nil
	}
	overlap := *node.Overlap
	older, _ := overlap.Ranges()
	holders := d.Select(func(n Node) bool { return n.Has(older) || (n.Overlap != nil && n.Overlap.Older == overlap.Older) })
	return Finding{Overlap: overlap, Nodes: holders}.describe("%s", overlap)
}

func (d Diagnosis) firstWithOverlap() (admin.Node, bool) {
	for _, n := range d.Polls.Now.Nodes {
		if n.Overlap != nil {
			return n, true
		}
	}
	return admin.Node{}, false
}

func (n Node) hasSegmentAt(first storage.TxID) bool {
	return n.Segment == first || slices.ContainsFunc(n.Segments, func(r storage.Range) bool { return r.First == first })
}

// findConflict finds a node that reports another history than its peer's. A node repeats the comparison only with each sync
// round, so its report is ignored if no other node may still have the peer's segment.
func findConflict(d Diagnosis) []Finding {
	for _, n := range d.Polls.Now.Nodes {
		for _, c := range cmp.Or(n.Health, &health.Journal{}).Conflicts {
			there, _ := storage.ParseSegmentName(c.There)
			mayHave := func(other admin.Node) bool {
				return other.Address != n.Address && (!other.Listed || other.Has(storage.Range{First: there.First, Last: there.Last}))
			}
			if d.Polls.Now.Count(mayHave) > 0 {
				return Finding{}.describe("the edit logs have diverged: on %s, %s. Do not start or restart a NameNode, "+
					"because it may load either edit log", n.Address, c)
			}
		}
	}
	return nil
}

func findLostEdits(d Diagnosis) []Finding {
	loss := d.loss()
	if loss.Nodes == nil {
		return nil
	}
	return []Finding{{Text: describeLoss(loss), Loss: loss, Nodes: d.NodesAt(loss.Nodes...)}}
}

// loss determines whether a majority lacks committed edits or promised epochs. The edits that the given NameNodes have
// applied count as committed. It ignores nodes of another namespace, nodes whose last txid is uncertain, and the second
// entry of a node that is listed twice. It also ignores nodes that were just formatted, because their committed txid may
// come from the NameNode that was writing before the format.
func (d Diagnosis) loss(nameNodes ...admin.NameNode) quorum.Loss {
	namespace := d.namespace()
	relevant := func(q admin.Quorum) []quorum.Node {
		var answers []quorum.Node
		for _, n := range q.Nodes {
			justFormatted := n.Health != nil && n.Health.Replaced != nil && n.Writer == 0
			if !n.HasOtherNamespace(namespace) && !n.EndUnknown() && n.SameAs == "" && !justFormatted {
				answers = append(answers, n.QuorumNode())
			}
		}
		return answers
	}
	witnesses := relevant(d.Polls.First)
	for _, n := range nameNodes {
		witnesses = append(witnesses, quorum.Node{Committed: n.LastTxID})
	}
	return quorum.DetectLoss(len(d.Polls.Now.Nodes), witnesses, relevant(d.Polls.Now))
}

func describeLoss(l quorum.Loss) string {
	const warning = "Do not start a NameNode: these nodes are a majority, " +
		"so the NameNode could become active with acknowledged edits missing"
	nodes := joinNames(l.Nodes)
	holders := "no reachable node has them"
	if len(l.Holders) > 0 {
		holders = joinNames(l.Holders) + " " + english.PluralWord(len(l.Holders), "has", "have") + " them"
	}
	switch {
	case l.Overwritten:
		return fmt.Sprintf("the edit logs have diverged: txids up to %d were committed and %s, "+
			"but a later NameNode's edit log ends at txid %d on %s", l.Committed, holders, l.Last, nodes)
	case l.Last >= l.Committed:
		return fmt.Sprintf("%s have an outdated last-promised-epoch, as if they were reverted to a snapshot. %s", nodes, warning)
	case l.Forgot:
		return fmt.Sprintf("%s were reverted, perhaps to a snapshot: they lack the committed txids %d-%d; %s. %s",
			nodes, l.Last+1, l.Committed, holders, warning)
	}
	return fmt.Sprintf("%s have lost edits: their edit logs end at txid %d, although they recorded txids up to %d as committed; %s. %s",
		nodes, l.Last, l.Committed, holders, warning)
}

// findScarceSegment finds a segment that a majority lacks while no NameNode is active. A NameNode that starts reads from the first
// majority that responds, and so may not see the segment.
func findScarceSegment(d Diagnosis) []Finding {
	if !d.NoneActive() || !d.Idle {
		return nil
	}
	for _, segment := range d.Polls.Now.Segments() {
		lacking := d.Select(func(n Node) bool { return n.Lacks(segment) })
		if len(lacking) >= d.Majority {
			return Finding{Nodes: lacking}.describe(
				"most nodes lack txids %s: a NameNode that has not read them may find a gap in the edit log", segment)
		}
	}
	return nil
}

// Lacks reports whether the whole segment lies in the node's gaps.
func (n Node) Lacks(segment storage.Range) bool { return len(segment.Without(n.Gaps)) == 0 }

func findHole(d Diagnosis) []Finding {
	holes := slices.DeleteFunc(d.holes(), d.inAllImages)
	if len(holes) == 0 {
		return nil
	}
	last := holes[len(holes)-1]
	text := "no node has txids " + admin.FormatRanges(holes) + ": a NameNode that has not read them finds a gap in the edit log"
	active := d.NameNodesIn(admin.NameNodeActive)
	switch {
	case len(active) == 0 && findMayLackEdits(d) != nil: // An fsimage does not show which NameNode has the last edits.
	case len(active) == 0:
		text += ", but a NameNode whose fsimage includes those txids can start"
	case active[0].CheckpointTxID < last.Last:
		text += saveNamespaceWarning
	}
	return []Finding{{Text: text, Range: last}}
}

const saveNamespaceWarning = ". Do not restart the active NameNode before it has saved its namespace"

// holes returns the ranges within the edit log of which no node has an intact copy. It returns nil unless all nodes list their segments.
func (d Diagnosis) holes() []storage.Range {
	now := d.Polls.Now
	if now.First() == 0 || now.Count(func(n admin.Node) bool { return !n.Listed }) > 0 {
		return nil
	}
	return d.missingFrom(now.First())
}

// HasAllEditsAfter reports whether the nodes that list their segments have an intact copy of each finalized edit after txid.
func (d Diagnosis) HasAllEditsAfter(txid storage.TxID) bool { return len(d.missingFrom(txid+1)) == 0 }

// missingFrom returns the finalized txids from first on of which no node lists an intact copy.
func (d Diagnosis) missingFrom(first storage.TxID) []storage.Range {
	var end storage.TxID
	if segments := d.Polls.Now.Segments(); len(segments) > 0 {
		end = segments[len(segments)-1].Last
	}
	// A writer starts a segment only after a majority has finalized the previous one. So the second poll should list
	// every txid before a segment that was in progress at the first poll.
	for _, n := range d.Polls.First.Nodes {
		end = max(end, n.Segment-1)
	}
	return storage.Range{First: first, Last: end}.Without(d.intactSegments())
}

// harmlessHoles returns the holes that no NameNode will have to read.
func (d Diagnosis) harmlessHoles() []storage.Range {
	return slices.DeleteFunc(d.holes(), func(r storage.Range) bool { return !d.inAllImages(r) })
}

// intactSegments returns the finalized segments of which some node has a copy that is not known to be corrupt.
func (d Diagnosis) intactSegments() []storage.Range {
	return slices.DeleteFunc(d.Polls.Now.Segments(), func(r storage.Range) bool {
		return d.Polls.Now.Count(func(n admin.Node) bool { return n.Has(r) && !isCorruptOn(n, r) }) == 0
	})
}

// HasOnlyCorruptCopies reports whether all copies of some finalized segment are corrupt.
func (d Diagnosis) HasOnlyCorruptCopies() bool {
	return len(d.intactSegments()) < len(d.Polls.Now.Segments())
}

func isCorruptOn(n admin.Node, segment storage.Range) bool {
	return n.Health != nil && slices.ContainsFunc(n.Health.DamagedSegments, func(s health.DamagedSegment) bool {
		return s.Name == storage.FinalizedName(segment.First, segment.Last)
	})
}

// inAllImages reports whether every NameNode is known to have an fsimage that includes the txids.
func (d Diagnosis) inAllImages(r storage.Range) bool {
	return len(d.NameNodes) > 0 && !slices.ContainsFunc(d.NameNodes, func(n admin.NameNode) bool { return n.CheckpointTxID < r.Last })
}

// hasImageAfterHoles reports whether there are holes, and some NameNode has an fsimage that includes all of them.
func (d Diagnosis) hasImageAfterHoles() bool {
	holes := d.holes()
	if len(holes) == 0 {
		return false
	}
	end := holes[len(holes)-1].Last
	return slices.ContainsFunc(d.NameNodes, func(n admin.NameNode) bool { return n.CheckpointTxID >= end })
}

// findPurged finds a NameNode that needs edits from before the start of the edit log. That is either a standby or
// observer whose last applied txid is too low, or a NameNode that has requested those edits and is now down, starting
// or in an unknown state. A standby or observer is not reported if intact copies of the edits remain on some node.
func findPurged(d Diagnosis) []Finding {
	start := logStart(d.Polls.Now)
	for _, n := range d.NameNodesIn(admin.NameNodeStandby, admin.NameNodeObserver) {
		needed := storage.Range{First: n.LastTxID + 1, Last: start - 1}
		purging := logStart(d.Polls.First) != start
		if n.Error == "" && !purging && len(needed.Without(d.intactSegments())) > 0 {
			return d.describePurged(n, "NameNode "+n.Name(), needed)
		}
	}
	absent := d.NameNodesIn(admin.NameNodeDown, admin.NameNodeStarting, admin.NameNodeUnknown)
	if len(absent) == 0 && len(d.NameNodes) > 0 {
		return nil
	}
	request, found := d.requestForPurged()
	if !found {
		return nil
	}
	needed := storage.Range{First: request.From, Last: start - 1}
	for _, n := range absent {
		if n.IsAt(request.Client) {
			return d.describePurged(n, "NameNode "+n.Name(), needed)
		}
	}
	unnamed := admin.NameNode{Address: net.JoinHostPort(request.Client, "0"), State: admin.NameNodeUnknown}
	return d.describePurged(unnamed, "the NameNode at "+request.Client, needed)
}

// logStart returns the first txid of the edit log, or 0 if it is not known. If a majority lists only an in-
// progress segment, and no node has
// a finalized one, the log starts with that segment.
func logStart(q admin.Quorum) storage.TxID {
	if first := q.First(); first > 0 {
		return first
	}
	for _, n := range q.Nodes {
		if q.Count(func(other admin.Node) bool { return other.Listed && other.Segment == n.Segment }) >= q.Majority() {
			return n.Segment
		}
	}
	return 0
}

// requestForPurged returns a request for purged edits, provided that most nodes with a /health response report such a
// request from the same client.
func (d Diagnosis) requestForPurged() (health.PurgedRequest, bool) {
	for _, n := range d.Polls.Now.Nodes {
		if n.Health == nil {
			continue
		}
		for _, request := range n.Health.AskedForPurged {
			reportsClient := func(h *health.Journal) bool {
				return slices.ContainsFunc(h.AskedForPurged, func(r health.PurgedRequest) bool { return r.Client == request.Client })
			}
			if request.From < logStart(d.Polls.Now) && d.mostReport(reportsClient) {
				return request, true
			}
		}
	}
	return health.PurgedRequest{}, false
}

func (d Diagnosis) describePurged(n admin.NameNode, name string, needed storage.Range) []Finding {
	reason := "purged"
	if !slices.Equal(needed.Without(d.Polls.Now.Segments()), needed.Without(d.intactSegments())) {
		reason = "purged or corrupt"
	}
	text := fmt.Sprintf(`%s needs the edits from txid %d on, but those before %d are %s ("gap in the edit log")`,
		name, needed.First, needed.Last+1, reason)
	unsaved := func(active admin.NameNode) bool { return active.CheckpointTxID < needed.Last }
	if slices.ContainsFunc(d.NameNodesIn(admin.NameNodeActive), unsaved) {
		text += saveNamespaceWarning
	}
	return []Finding{{Text: text, NameNode: n, Range: needed}}
}
