package fsck

import (
	"context"
	"errors"
	"slices"

	"gojn/internal/admin"
	"gojn/storage"
	"gojn/storage/editlog"
)

// findDivergedSegments returns the local segments to discard in favor of the edit log of the node named by HistoryOf,
// and removes them from the directory's in-memory list. If HistoryOf is empty, any conflict cancels the plan, because a
// repair would mix two diverged edit logs.
func (p *plan) findDivergedSegments(ctx context.Context) (wrong []storage.Segment) {
	d, v := p.dir, p.view
	if o := d.overlap(); o != nil && !slices.ContainsFunc(v.others, p.isHistorySource) {
		p.cancelf(adviceOverlap, "%s", o)
		return nil
	}
	if p.HistoryOf != "" && !slices.ContainsFunc(v.others, p.isHistorySource) {
		p.cancelf("give --history-of the address of a running node, as 'journalnode status' shows it",
			"%s is not among the other reachable nodes of this journal", p.HistoryOf)
		return nil
	}
	for i, a := range v.others {
		for k, b := range v.others[i+1:] {
			at, found := findDivergence(a, b)
			if !found && p.HistoryOf != "" {
				differs, _, err := compareSources(ctx, p.nodes[i], p.nodes[i+1+k])
				at = rangeOf(differs)
				found = err != nil
			}
			if found { // a non-voting node would download segments from both peers
				p.cancelf(adviceChooseHistory, "the edit logs of %s and %s have diverged from txid %d on", a.Address, b.Address, at.First)
				return nil
			}
		}
	}
	from, other := p.firstConflict(ctx)
	switch {
	case from == 0:
		return nil
	case p.HistoryOf == "":
		p.cancelf(adviceChooseHistory, "this node's edit log has diverged: from txid %d on it has another history than %s", from, other)
		return nil
	}
	// Keep the segments that start before the conflict. None of them extends into it, or firstConflict would have
	// returned that segment's first txid.
	keep := slices.IndexFunc(d.Segments, func(s storage.Segment) bool { return s.First >= from })
	if keep < 0 {
		keep = len(d.Segments)
	}
	wrong = d.Segments[keep:]
	d.Segments = d.Segments[:keep]
	p.facts.Foreign = "this node's diverged edits are discarded"
	p.facts.Dropped = len(wrong) > 0
	p.tail.close()
	p.findAvailable(ctx)
	p.findTail(ctx)
	return wrong
}

// isHistorySource reports whether HistoryOf is the address or host name of node n.
func (p *plan) isHistorySource(n admin.Node) bool {
	return n.Address == p.HistoryOf || n.Peer.Host == p.HistoryOf
}

// firstConflict returns the first txid of the segment at which the local edit log diverges from a peer's, and the
// peer's name. Overlapping local segments also count as divergence. It returns 0 if there is none. Segment contents are
// compared only if the directory is already suspect or a file is about to be replaced.
func (p *plan) firstConflict(ctx context.Context) (from storage.TxID, other string) {
	note := func(first storage.TxID, name string) {
		if from == 0 || first < from {
			from, other = first, name
		}
	}
	if at, found := findDivergence(p.dir.asNode(), admin.Node{}); found {
		note(at.First, "its own other segments")
	}
	open, writing := p.dir.OpenSegment()
	inDoubt := p.HistoryOf != "" || p.dir.Forgot || p.decide().WipeReason != ""
	for i, n := range p.view.others {
		if at, found := findDivergence(p.dir.asNode(), n); found {
			note(at.First, n.Address)
		}
		if inDoubt {
			if differs, _, err := compareSources(ctx, p.localSource(), p.nodes[i]); err != nil {
				note(differs.First, n.Address)
			}
		}
		for r := range p.shortVersions {
			long, _ := openCopies(ctx, finalizedByRange(p.nodes[i])[r])
			if errors.Is(checkCanReplace(ctx, long, p.localShortVersion(r)), editlog.ErrDiffers) {
				note(r.First, n.Address)
			}
			long.close()
		}
		// A segment that contains only its first transaction may legitimately have been started again, even with
		// another layout version.
		replacesEdits := p.hasFinalizedVersion(open) && p.dir.last > open.First
		if writing && (inDoubt || replacesEdits) {
			both, _ := openCopies(ctx, []sourceFile{{p.localSource(), open}, {p.nodes[i], open}})
			if errors.Is(both.compare(open.First).conflict, editlog.ErrDiffers) {
				note(open.First, n.Address)
			}
			both.close()
		}
	}
	return from, other
}
