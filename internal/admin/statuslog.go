package admin

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"gojn/internal/base/shell"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/servlet"
)

// This file has the causes in which the log is not continuous, or a standby does not continue it.

// IfNoCopy is what status and fsck advise for txids that no repair can bring back.
const IfNoCopy = "if no NameNode has them either, 'hdfs dfsadmin -saveNamespace' in safe mode, or, if none starts, " +
	"'hdfs namenode -recover' after you have copied its directories"

// holes are the ranges that no node has whole.
func (v sight) holes() []storage.Range {
	all := v.now.Segments()
	if len(all) == 0 || v.now.Count(func(n Node) bool { return !n.Listed }) > 0 {
		return nil
	}
	end := all[len(all)-1].Last
	for _, n := range v.first.Nodes { // by the second look a majority has finalized what is before
		end = max(end, n.Segment-1)
	}
	return storage.Range{First: v.now.First(), Last: end}.Without(v.wholeSegments())
}

// wholeSegments are the finalized segments that some node has without known damage.
func (v sight) wholeSegments() []storage.Range {
	return slices.DeleteFunc(v.now.Segments(), func(r storage.Range) bool {
		return v.now.Count(func(n Node) bool { return n.Has(r) && !n.hasDamaged(r) }) == 0
	})
}

func (n Node) hasDamaged(r storage.Range) bool {
	return n.Health != nil && slices.ContainsFunc(n.Health.DamagedSegments, func(d servlet.DamagedSegment) bool {
		return d.Name == storage.FinalizedName(r.First, r.Last)
	})
}

// mayBeNeeded reports whether some NameNode is not known to have an fsimage with these txids.
func (v sight) mayBeNeeded(r storage.Range) bool {
	return len(v.nameNodes) == 0 || slices.ContainsFunc(v.nameNodes, func(n NameNode) bool { return n.CheckpointTxID < r.Last })
}

// hasImageAfterHoles reports whether some NameNode can do without all holes. They then stop only the other NameNodes.
func (v sight) hasImageAfterHoles() bool {
	holes := v.holes()
	return len(holes) > 0 && slices.ContainsFunc(v.nameNodes, func(n NameNode) bool { return n.CheckpointTxID >= holes[len(holes)-1].Last })
}

// hole is a range that no node has whole, and that a NameNode may have to read. An active NameNode may be all that is left of it.
func (v sight) hole(s Status) cause {
	holes := slices.DeleteFunc(v.holes(), func(r storage.Range) bool { return !v.mayBeNeeded(r) })
	if len(holes) == 0 {
		return cause{}
	}
	text := "no node has txids " + ListRanges(holes) + ": a NameNode that has not read them finds a gap in the edit log"
	end := holes[len(holes)-1].Last
	repair := v.remedyIn(repairFrom("; "+IfNoCopy), []string{v.now.Nodes[0].Address})
	active := inState(v.nameNodes, NameNodeActive)
	if len(active) != 1 || s.MayRoll() != nil {
		return cause{text + ", but one with a later fsimage can start", repair}
	}
	var next []Step
	if active[0].CheckpointTxID < end {
		text, next = text+". Do not restart the active NameNode before it has saved its namespace", saveNamespace(active[0].Address)
	}
	next = append(next, repair...)
	for _, n := range v.nameNodes {
		if n.State != NameNodeActive && n.CheckpointTxID < end {
			next = append(next, rebuild(v.hostOf(n), "only if the gap remains, and its fsimage is from before txid "+end.String(), "")...)
		}
	}
	return cause{text, next}
}

// overlap is two segments on a node that share txids. The history that goes on is that of the newer one.
func (v sight) overlap(s Status) cause {
	i := slices.IndexFunc(v.now.Nodes, func(n Node) bool { return n.Overlap != nil })
	if i < 0 {
		return cause{}
	}
	o, node := *v.now.Nodes[i].Overlap, []string{v.now.Nodes[i].Address}
	older, overwritten := o.Ranges()
	if v.now.Count(func(n Node) bool { return n.Has(older) && n.continuesAfter(older.Last) }) >= s.Majority {
		return cause{fmt.Sprintf("on %s, %s. Most nodes have continued without the second file", node[0], o), v.remedyIn(moveAside(o.Newer), node)}
	}
	text := fmt.Sprintf("%s. The steps discard txids %s of the first file", o, overwritten)
	next := v.remedyIn(func(dir string) fault.Remedy {
		return fault.Remedy{Command: fmt.Sprintf("journalnode edits dump --from %d %s", overwritten.First, inCurrent(dir, o.Older)),
			Note: "shows the edits that are discarded: clients must repeat those operations"}
	}, node)
	holders := addresses(s.those(func(n NodeStatus) bool { return n.Has(older) || n.Overlap != nil && n.Overlap.Older == o.Older }))
	switch {
	case !s.hasWriter():
		return cause{text, append(next, v.remedyIn(cutShort(o), holders)...)}
	case s.MayRoll() != nil: // saving the namespace rolls the edits
		return cause{text, append(next, v.stepsForUndependable(s)...)}
	}
	// A standby may have applied the end of the older file and have made checkpoints since. So no fsimage can be trusted, and the
	// standbys stop before they can upload another.
	writer, standbys := "ACTIVE_NAMENODE:PORT", []string{"each other NameNode"}
	if active := inState(v.nameNodes, NameNodeActive); len(active) == 1 {
		writer, standbys = active[0].Address, nil
		for _, n := range v.nameNodes {
			if n.State != NameNodeActive {
				standbys = append(standbys, v.hostOf(n))
			}
		}
	}
	var stops, bootstraps []Step
	for _, on := range standbys {
		steps := rebuild(on, "", "")
		stops, bootstraps = append(stops, steps[0]), append(bootstraps, steps[1:]...)
	}
	return cause{text, slices.Concat(next, stops, saveNamespace(writer), bootstraps, v.remedyIn(moveAside(o.Older), holders))}
}

// continuesAfter reports whether the node has a segment that begins right after the txid.
func (n Node) continuesAfter(txid storage.TxID) bool {
	return n.Segment == txid+1 || slices.ContainsFunc(n.Segments, func(r storage.Range) bool { return r.First == txid+1 })
}

func inCurrent(dir, name string) string {
	return shell.Quote(path.Join(dir, storage.CurrentName, name))
}

func moveAside(name string) func(dir string) fault.Remedy {
	return func(dir string) fault.Remedy {
		return fault.Remedy{Command: "mv " + inCurrent(dir, name) + " " + inCurrent(dir, name+".overlap"), Stopped: true}
	}
}

// cutShort replaces the older file by its part before the newer one. Without a NameNode that can save its namespace, that part is needed.
func cutShort(o storage.Overlap) func(dir string) fault.Remedy {
	older, overwritten := o.Ranges()
	return func(dir string) fault.Remedy {
		r := moveAside(o.Older)(dir)
		if last := overwritten.First - 1; last >= older.First {
			part := storage.FinalizedName(older.First, last)
			r.Command = fmt.Sprintf("journalnode edits cut --to %d --output . %s && mv %s %s && %s", last, inCurrent(dir, o.Older), part,
				inCurrent(dir, part), r.Command)
			r.Note = "as the node's user, in its home directory. Then start the NameNode that was active last, and bootstrap the others from it"
		}
		return r
	}
}

// standbyAhead returns the standby or observer that is furthest beyond what a majority has at the second look.
func (v sight) standbyAhead() (found NameNode, ok bool) {
	if v.now.Count(func(n Node) bool { return n.Last > 0 && n.Writer > 0 }) == 0 { // the journal may have been made for an image
		return found, false
	}
	for _, n := range inState(v.nameNodes, NameNodeStandby, NameNodeObserver) {
		// A standby reads a segment's first transaction even if only one node has it. It forgets that when it stops, unless it has saved it.
		uncommitted := n.CheckpointTxID < n.LastTxID && v.now.Count(func(o Node) bool { return o.Segment == n.LastTxID }) > 0
		if n.ClusterID == v.namespace().ClusterID && n.LastTxID > found.LastTxID && !uncommitted && v.loss(n).Nodes != nil {
			found, ok = n, true
		}
	}
	return found, ok
}

// discarded returns what rollbacks have discarded on the nodes, the latest first.
func (v sight) discarded() (all []storage.Discarded) {
	for _, n := range v.now.Nodes {
		if n.Health != nil {
			all = append(all, n.Health.Discarded...)
		}
	}
	slices.SortFunc(all, func(a, b storage.Discarded) int {
		return cmp.Or(cmp.Compare(b.Last, a.Last), cmp.Compare(a.First, b.First))
	})
	return all
}

// suspectsNodes reports whether the steps for a standby that is ahead repair the nodes. They never do beside a writer that is behind it.
func (v sight) suspectsNodes(s Status, standby NameNode) bool {
	_, discarded := storage.DiscardOf(v.discarded(), standby.LastTxID)
	return !s.hasWriter() && !discarded ||
		slices.ContainsFunc(inState(v.nameNodes, NameNodeActive), func(n NameNode) bool { return n.LastTxID >= standby.LastTxID })
}

// ahead is a standby that has applied more than the journal has. Only a discard and a writer together show which of the two is wrong: the
// nodes may have been restored to a snapshot from after a rollback.
func (v sight) ahead(s Status) cause {
	n, ok := v.standbyAhead()
	if !ok {
		return cause{}
	}
	loss, on := v.loss(n), v.hostOf(n)
	text := fmt.Sprintf("NameNode %s has applied txid %d, and the journal ends at txid %d", n.Name(), n.LastTxID, loss.Last)
	if d, discarded := storage.DiscardOf(v.discarded(), n.LastTxID); discarded && s.hasWriter() && !v.suspectsNodes(s, n) {
		return cause{fmt.Sprintf("%s: it has edits that a rollback has discarded (txids %s), and must not become active", text, d.Range),
			rebuild(on, "", "")}
	}
	text += ". Either it has edits that a rollback or a recovery has dropped, or "
	if v.suspectsNodes(s, n) {
		nodes := v.lost(loss)
		return cause{text + nodes.text + ". See \"A standby is ahead\" in troubleshooting.md", nodes.next}
	}
	return cause{text + "the JournalNodes were restored from a snapshot, and it may have the only copy of those edits",
		append(saveNamespace(n.Address), rebuild(on, "only after a rollback; otherwise see \"A standby is ahead\" in troubleshooting.md",
			"the other NameNode must be running")...)}
}
