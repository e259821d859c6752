package fsck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/offline"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// findAvailable sets p.available, p.rejected and p.shortVersions. It starts with the peers' finalized segments, and
// adds those in From. A segment found only in From must pass adopt.Check, the test that a running node applies to a
// file that was copied into its directory by hand.
func (p *plan) findAvailable(ctx context.Context) {
	p.available = finalizedByRange(p.nodes...)
	p.rejected = Report{}
	known := slices.Clone(p.dir.Segments)
	for r := range p.available {
		known = append(known, r.Segment())
	}
	for _, n := range p.view.others {
		if n.Segment > 0 {
			known = append(known, inProgress(n.Segment))
		}
	}
	sortSegments(known)
	known = slices.Compact(known)
	var oldest storage.TxID // needed because a NameNode retains older segments than the nodes do
	if finalized := admin.Finalized(known); len(finalized) > 0 {
		oldest = finalized[0].First
	}
	from := finalizedByRange(p.From...)
	maps.DeleteFunc(from, func(r storage.Range, _ []sourceFile) bool { return p.LastTxID > 0 && r.Last > p.LastTxID })
	for _, r := range slices.Backward(slices.SortedFunc(maps.Keys(from), storage.CompareRanges)) {
		if slices.ContainsFunc(known, func(s storage.Segment) bool { return rangeOf(s) == r }) {
			p.available[r] = append(p.available[r], from[r]...)
			continue
		}
		if r.Last < oldest && !slices.ContainsFunc(from[r], isExplicitFile) {
			continue
		}
		extended := append(slices.Clone(known), r.Segment())
		sortSegments(extended)
		remaining := storage.WithoutFunc(known, func(s storage.Segment) bool {
			_, short := longerVersion(extended, s)
			return short
		})
		if why := checkAdoptable(ctx, from[r][0], remaining, p.committed()); why != nil {
			p.rejected.addf(from[r][0].String(), Refused, r, "%s is not copied to this node: %v", from[r][0].segment.Name, why)
			continue
		}
		p.available[r] = from[r]
		known = extended
	}
	local := finalizedByRange(p.localSource())
	p.shortVersions = map[storage.Range][]sourceFile{}
	for _, s := range known {
		if long, ok := longerVersion(known, s); ok {
			p.shortVersions[long] = slices.Concat(p.shortVersions[long], local[rangeOf(s)], p.available[rangeOf(s)])
			delete(p.available, rangeOf(s))
		}
	}
}

// localShortVersion returns the local shorter version of segment r, if there is one.
func (p *plan) localShortVersion(r storage.Range) []sourceFile {
	return slices.DeleteFunc(slices.Clone(p.shortVersions[r]), func(o sourceFile) bool { return o.String() != p.dir.root })
}

func isExplicitFile(o sourceFile) bool {
	f, ok := o.Source.(*dirSource)
	return ok && f.explicitFile
}

func checkAdoptable(ctx context.Context, o sourceFile, known []storage.Segment, committed storage.TxID) error {
	var opened copies
	defer func() { opened.close() }()
	return adopt.Check(o.segment, known, committed, func() (vfs.File, editlog.Scan, error) {
		h, err := o.openCopy(ctx)
		if err != nil {
			return nil, editlog.Scan{}, err
		}
		opened = copies{h}
		return h.file, h.scan, h.scanErr
	})
}

// hasFinalizedVersion reports whether a finalized segment is available to replace the given in-progress segment.
func (p *plan) hasFinalizedVersion(open storage.Segment) bool {
	for r := range p.available {
		if r.First == open.First {
			return true
		}
	}
	return false
}

// planSegments adds the steps that fetch missing or corrupt finalized segments and remove corrupt in-progress
// duplicates. If all is set, it includes segments that are not known to be committed.
func (p *plan) planSegments(all bool) {
	d := p.dir
	local := finalizedByRange(p.localSource())
	damaged := admin.Finalized(slices.Concat(d.damaged, d.denied))
	oldest := admin.Quorum{Nodes: append(slices.Clip(p.view.others), d.asNode())}.First()
	committed := p.committed()
	if len(d.Segments) > 0 {
		committed = max(committed, d.Segments[len(d.Segments)-1].First-1)
	}
	var wanted []storage.Range
	var sources []string
	for _, r := range slices.SortedFunc(maps.Keys(p.available), storage.CompareRanges) {
		_, fromNode := p.available[r][0].Source.(nodeSource)
		purged := r.Last < oldest && (len(d.Segments) == 0 || r.Last < d.Segments[0].First)
		tooNew := r.Last > committed && !all
		switch {
		case local[r] != nil && !slices.Contains(damaged, r):
			continue
		case local[r] == nil && fromNode && (purged || tooNew):
			continue
		}
		wanted = append(wanted, r)
		for _, o := range p.available[r] {
			sources = append(sources, o.String())
		}
	}
	if len(wanted) > 0 {
		slices.Sort(sources)
		text := fmt.Sprintf("copy txids %s from %s", admin.FormatRanges(wanted), strings.Join(slices.Compact(sources), " or "))
		p.steps = append(p.steps, step{text, func(ctx context.Context, m *offline.Dir) error {
			defer p.Progress(len(wanted), len(wanted))
			for i, r := range wanted {
				p.Progress(i, len(wanted))
				if err := errors.Join(p.fetch(ctx, m, r, local[r]), context.Cause(ctx)); err != nil {
					return err
				}
			}
			return nil
		}})
	}
	for _, s := range d.Segments {
		if s.InProgress && d.FinalizedAt(s.First) && slices.Contains(d.damaged, s) {
			p.addf(func(m *offline.Dir) error { return m.RemoveSegment(s) },
				"remove the corrupt %s: this node has a finalized copy of the segment", s.Name)
		}
	}
}

// fetch assembles segment r from the available copies and installs it. It returns an error only if the installation
// fails. If no intact segment can be assembled, fetch leaves a corrupt local file for the final check to report. If
// there is no local file, it records a refusal, unless AcceptLoss lets it install a corrupt copy. Conflicting copies
// also cause a refusal.
func (p *plan) fetch(ctx context.Context, m *offline.Dir, r storage.Range, local []sourceFile) error {
	own, _ := openCopies(ctx, local)
	defer own.close()
	others, errs := openCopies(ctx, p.available[r])
	defer others.close()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	all := slices.Concat(own, others)
	c := all.compare(r.First)
	if c.conflict != nil && p.AcceptLoss {
		if theirs := others.compare(r.First); theirs.conflict == nil && theirs.mergeIntact(r.Last) != nil {
			// Disregard the corrupt local copy.
			all = others
			c = theirs
		}
	}
	write := c.mergeIntact(r.Last)
	mismatch := checkCanReplace(ctx, all, p.shortVersions[r])
	switch {
	case mismatch != nil:
		p.refusef(r, "specify the directory of the NameNode that wrote the next segment with --from; or "+adviceChooseHistory,
			"%v", mismatch)
	case c.conflict != nil:
		p.refusef(r, "compare the copies with "+quotedCommand("edits diff NODE", p.dir.root)+
			"; to replace this node's corrupt file anyway, see "+string(remedy.LostEdits),
			"%v", c.conflict)
	case write == nil && len(local) > 0:
		return nil
	case write == nil && p.AcceptLoss && len(all) > 0 && len(p.shortVersions[r]) == 0:
		return p.install(m, r.Segment(), all.longest().writeUnchanged)
	case len(all) == 0:
		p.refusef(r, "fix the cause, and run the command again", "%v", errors.Join(errs...))
	case write == nil:
		p.refusef(r, "add --from with a NameNode's directory. If none has the segment, see "+string(remedy.LostEdits),
			"no reachable node or --from path has an intact copy")
	case len(local) > 0 && slices.Contains(p.dir.denied, local[0].segment): // Such a file can be kept only by moving it.
		if err := m.RemoveSegment(local[0].segment); err != nil {
			return err
		}
		return p.install(m, local[0].segment, write)
	case len(local) > 0:
		return p.install(m, local[0].segment, write)
	default:
		return p.install(m, r.Segment(), write)
	}
	p.facts.Incomplete = p.facts.Incomplete || len(local) == 0
	return nil
}

// install writes the finalized segment s, and then removes any in-progress segment with the same first txid. If the
// repair is interrupted in between, the node does that at startup. A shorter finalized version is removed after the new
// file is written but before it is renamed into place, because a node with both files could not list its segments.
func (p *plan) install(m *offline.Dir, s storage.Segment, write func(io.Writer) error) error {
	err := m.Install(s, func(w io.Writer) error {
		if err := write(w); err != nil {
			return err
		}
		if short := p.localShortVersion(rangeOf(s)); len(short) > 0 {
			return m.RemoveSegment(short[0].segment)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, twin := range p.dir.Segments {
		if twin.InProgress && twin.First == s.First {
			return m.RemoveSegment(twin)
		}
	}
	return nil
}

// finalizedEnd returns the highest txid in any local or available finalized segment.
func (p *plan) finalizedEnd() (end storage.TxID) {
	for r := range p.available {
		end = max(end, r.Last)
	}
	for _, s := range p.dir.Segments {
		end = max(end, s.Last)
	}
	return end
}

// findTail opens and compares all copies of the last segment, which no node has finalized: the local copy, the peers'
// copies, and those in From.
func (p *plan) findTail(ctx context.Context) {
	first := p.finalizedEnd() + 1
	open, writing := p.dir.OpenSegment()
	if writing {
		first = max(first, open.First)
	}
	for _, n := range p.view.others {
		first = max(first, n.Segment)
	}
	var nodes, outside []sourceFile
	if writing && open.First == first {
		nodes = append(nodes, sourceFile{p.localSource(), open})
	}
	for _, n := range p.nodes { // try every peer, since a node does not list a corrupt segment
		nodes = append(nodes, sourceFile{n, inProgress(first)})
	}
	for _, source := range p.From {
		for _, s := range source.Segments() {
			if s.First == first && p.LastTxID == 0 { // Otherwise the kept node has the end of the log.
				outside = append(outside, sourceFile{source, s})
			}
		}
	}
	ofNodes, errs := openCopies(ctx, nodes)
	more, _ := openCopies(ctx, outside)
	p.tail = slices.Concat(ofNodes, more)
	p.tailComparison = p.tail.compare(first)
	errs = slices.DeleteFunc(errs, func(err error) bool { return errors.Is(err, fs.ErrNotExist) })
	p.facts.Tail = quorum.Tail{First: first, ReadErr: errors.Join(errs...), Dispute: p.tailComparison.conflict}
	for i, h := range p.tail {
		c := quorum.TailCopy{Last: h.lastReadable(), Outside: i >= len(ofNodes)}
		if h.scanErr != nil {
			if write, last := p.tailComparison.mergeFrom(i, storage.InvalidTxID); write != nil {
				c.Last = last
			} else {
				c.Damage = fmt.Errorf("the copy from %s has corrupt edits that no other copy can replace: %w", h, h.scanErr)
			}
		}
		p.facts.Tail.Copies = append(p.facts.Tail.Copies, c)
	}
}

// corruptOpenSegment returns the local in-progress segment, and reports whether it is corrupt and has no finalized
// replacement.
func (p *plan) corruptOpenSegment() (storage.Segment, bool) {
	open, writing := p.dir.OpenSegment()
	return open, writing && slices.Contains(p.dir.damaged, open) && !p.hasFinalizedVersion(open)
}

// mergeTail returns a function that writes the local in-progress segment with its corrupt regions filled in from other
// copies. It returns nil if that is not possible.
func (p *plan) mergeTail() func(io.Writer) error {
	if len(p.tail) == 0 || p.tail[0].String() != p.dir.root || p.facts.Tail.Dispute != nil {
		return nil
	}
	write, _ := p.tailComparison.mergeFrom(0, storage.InvalidTxID)
	return write
}

// planTailRepair adds the step that repairs a corrupt in-progress segment from other copies.
func (p *plan) planTailRepair() {
	open, damaged := p.corruptOpenSegment()
	if !damaged {
		return
	}
	if write := p.mergeTail(); write != nil {
		p.addf(func(m *offline.Dir) error { return m.Install(open, write) },
			"repair the corrupt regions of %s from other copies", open.Name)
	} else if !p.AcceptLoss {
		p.refusef(storage.Range{}, "start all nodes, and run 'journalnode status'",
			"%s has corrupt edits that no other copy can replace", open.Name)
	}
}

// planFinalizeTail adds the step that finalizes the last segment with every transaction found on any node. If there are
// no readable transactions, the step removes a corrupt local copy instead.
func (p *plan) planFinalizeTail(decision quorum.RepairPlan) {
	first := p.facts.Tail.First
	if decision.End < first {
		if open, damaged := p.corruptOpenSegment(); damaged && open.First == first {
			p.addf(func(m *offline.Dir) error { return m.RemoveSegment(open) },
				"GIVE UP %s: remove this segment, which has no readable transactions", open.Name)
		}
		return
	}
	s := storage.Range{First: first, Last: decision.End}.Segment()
	write := p.tailComparison.mergeIntact(decision.End)
	text := fmt.Sprintf("finalize %s with all transactions found in any copy", s.Name)
	if decision.Why != nil {
		text += fmt.Sprintf(", and GIVE UP any transactions that could not be recovered: %v", decision.Why)
	}
	if write == nil {
		write = p.tail.longest().writeUnchanged
	}
	p.addf(func(m *offline.Dir) error {
		if !p.canRestoreVote() {
			return nil
		}
		return p.install(m, s, write)
	}, "%s", text)
}
