package fsck

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
)

// findDivergedSegments returns the local segments to discard in favor of the edit log of the node named by HistoryOf, in
// the order of their removal, and drops them from the directory's in-memory list. If HistoryOf is empty, any conflict
// cancels the plan, because a repair would mix two diverged edit logs.
func (p *plan) findDivergedSegments(ctx context.Context) (wrong []storage.Segment) {
	d, v := p.dir, p.view
	keptAt := slices.IndexFunc(v.others, func(n admin.Node) bool { return p.isHistorySource(n.Address, n.Peer.Host) })
	ownHost, _, _ := net.SplitHostPort(v.self)
	switch o := d.overlap(); {
	case keptAt >= 0:
	case p.LastTxID > 0 && p.isHistorySource(v.self, ownHost):
		return p.findSegmentsAfterKeptLog(ctx)
	case o != nil:
		p.cancelf(adviceOverlap, "%s", o)
		return nil
	case p.HistoryOf != "":
		p.cancelf("give --history-of the address of a running node, as 'journalnode status' shows it. "+
			"On that node itself, add --last-txid, and use its site files",
			"%s is not among the other reachable nodes of this journal", p.HistoryOf)
		return nil
	}
	if !p.checkPeersAgree(ctx) {
		return nil
	}
	from, other := p.firstConflict(ctx)
	if p.HistoryOf == "" {
		if from > 0 {
			p.cancelf(adviceChooseHistory, "this node's edit log has diverged: from txid %d on it has another history than %s", from, other)
		}
		return nil
	}
	kept := nodeSource{v.others[keptAt], v}
	from = p.conflictWithOpenSegment(ctx, kept, from)
	if !p.checkKeptLog(ctx, kept, from) {
		return nil
	}
	// The segments that start before the conflict do not extend into it, or firstConflict would have returned their first txid.
	isWrong := func(s storage.Segment) bool {
		return (from > 0 && s.First >= from) || (p.LastTxID > 0 && max(s.First, s.Last) > p.LastTxID)
	}
	wrong = storage.WithoutFunc(d.Segments, func(s storage.Segment) bool { return !isWrong(s) })
	slices.Reverse(wrong) // The oldest goes last, so that the conflict is still detected after an interruption.
	if from == 0 && len(wrong) == 0 {
		return nil
	}
	return p.discard(ctx, slices.Concat(p.findUncompared(ctx, kept, from), wrong))
}

// discard drops the segments from the directory's in-memory list, and returns them.
func (p *plan) discard(ctx context.Context, wrong []storage.Segment) []storage.Segment {
	p.dir.Segments = storage.WithoutFunc(p.dir.Segments, func(s storage.Segment) bool { return slices.Contains(wrong, s) })
	p.facts.Foreign = "this node's diverged edits are discarded"
	p.facts.Dropped = len(wrong) > 0
	p.tail.close()
	p.findAvailable(ctx)
	p.findTail(ctx)
	return wrong
}

// isHistorySource reports whether HistoryOf is the given address or host name of a node.
func (p *plan) isHistorySource(address, host string) bool {
	return p.HistoryOf != "" && (p.HistoryOf == address || p.HistoryOf == host)
}

// checkPeersAgree cancels the plan and returns false if two peers have diverged, because a non-voting node would
// download segments from both.
func (p *plan) checkPeersAgree(ctx context.Context) bool {
	for i, a := range p.view.others {
		for k, b := range p.view.others[i+1:] {
			at, found := findDivergence(a, b)
			if !found && p.HistoryOf != "" {
				differs, _, err := compareSources(ctx, p.nodes[i], p.nodes[i+1+k])
				at = rangeOf(differs)
				found = err != nil
			}
			if found {
				p.cancelf(adviceChooseHistory, "the edit logs of %s and %s have diverged from txid %d on", a.Address, b.Address, at.First)
				return false
			}
		}
	}
	return true
}

// conflictWithOpenSegment returns the first txid of a local segment that contradicts the kept node's copy, if either is in progress.
// That includes those which a later writer has passed. If there is none before txid from, the first known conflict, it returns from.
// A copy that is merely longer counts only if there is no other conflict, because an ordinary recovery may have left it behind.
func (p *plan) conflictWithOpenSegment(ctx context.Context, kept nodeSource, from storage.TxID) storage.TxID {
	var longer storage.TxID
	for _, s := range p.dir.Segments {
		hasNoEdits := s.InProgress && p.dir.lastReadable(s) <= s.First
		if hasNoEdits || kept.Has(rangeOf(s)) || (from > 0 && s.First >= from) {
			continue
		}
		open := inProgress(s.First)
		switch last, _ := lastTxIDOf(ctx, sourceFile{kept, open}); { // proposeLastTxID reports a copy that cannot be read.
		case last > s.First && p.compareWithKept(ctx, kept, s, open) == quorum.Different:
			return s.First
		case !s.InProgress && last > s.Last && p.shortVersions[storage.Range{First: s.First, Last: last}] == nil:
			longer = s.First
		}
	}
	return cmp.Or(from, longer)
}

// findUncompared returns the local segments that the kept node lacks, and that lie between the last operation which the
// two share and the conflict at txid from. The edit logs may have diverged in one of them.
func (p *plan) findUncompared(ctx context.Context, kept nodeSource, from storage.TxID) (uncompared []storage.Segment) {
	for _, s := range slices.Backward(p.dir.Segments) {
		switch {
		case s.First >= from:
		case !kept.Has(rangeOf(s)):
			uncompared = append(uncompared, s)
		case p.compareWithKept(ctx, kept, s, s) == quorum.Alike:
			return uncompared
		}
	}
	return uncompared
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
