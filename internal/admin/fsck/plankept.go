package fsck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// The node whose edit log is kept may also have segments of the other log: it accepts a later writer's segments, and downloads
// those that it lacks. Segments carry no epoch, so only the operator can say where the kept log ends. The kept node must be cut
// there before any other node changes. Until then the other nodes still show which segments are in doubt, and from then on they
// copy from a node that has only one log, however often their repairs are interrupted.

// checkKeptLog cancels the plan and returns false unless the kept node is known to have only the edit log that is kept.
// The local log conflicts with it from txid from on, which is 0 if there is no conflict.
func (p *plan) checkKeptLog(ctx context.Context, kept nodeSource, from storage.TxID) bool {
	if p.isWrittenByMajority(kept, from) {
		if p.LastTxID > 0 && p.LastTxID != kept.Last {
			p.cancelf("run the command without --last-txid", "a NameNode has written this edit log to a majority, up to txid %d", kept.Last)
		}
		return !p.canceled
	}
	proposal, err := p.proposeLastTxID(ctx, kept, from)
	const everyNode = "with --last-txid on every node, first on "
	switch {
	case err != nil:
		p.cancelf("fix the cause, and run the command again", "%v", err)
	case p.LastTxID == 0 && proposal.doubt != "":
		p.cancelf("run the command "+everyNode+kept.Address+". To choose the txid, see "+string(remedy.Diverged), "%s", proposal)
	case p.LastTxID == 0:
	case p.LastTxID > kept.Last:
		p.cancelf("correct --last-txid", "the edit log of %s ends at txid %d", kept, kept.Last)
	case p.isBeyondLastTxID(kept.Node):
		p.cancelf("unless a NameNode has continued the kept edit log since you chose the txid, run the command "+everyNode+kept.Address,
			"%s has txids after %d, or records them as committed. %s", kept, p.LastTxID, proposal)
	case p.checkPeersEndInTime() && proposal.last < p.LastTxID:
		p.warnf("--last-txid is %d, but %s", p.LastTxID, proposal)
	}
	return !p.canceled
}

// isWrittenByMajority reports whether a majority has the kept node's side of the conflict at txid from, and has its open segment from
// one writer. The kept log is then the one that was written last. A node that a repair has changed has no writer.
func (p *plan) isWrittenByMajority(kept nodeSource, from storage.TxID) bool {
	hasKeptLog := func(n admin.Node) bool {
		hasConflict := from == 0 || from >= n.Segment || len(storage.Range{First: from, Last: from}.Without(n.Segments)) == 0
		return hasConflict && n.Votes && n.Writer == kept.Writer && n.Segment == kept.Segment
	}
	return kept.Writer > 0 && kept.Segment > 0 && admin.Quorum{Nodes: p.view.others}.Count(hasKeptLog) >= p.view.majority()
}

func (p *plan) isBeyondLastTxID(n admin.Node) bool {
	return max(n.Last, n.Segment-1, n.Committed) > p.LastTxID
}

// checkPeersEndInTime cancels the plan and returns false if a running peer has txids after LastTxID.
func (p *plan) checkPeersEndInTime() bool {
	if i := slices.IndexFunc(p.view.others, p.isBeyondLastTxID); i >= 0 {
		p.cancelf("stop that node, and repair it too. But if a NameNode has continued the kept edit log since you chose the txid, "+
			"leave out --last-txid, and repair only the nodes that 'journalnode fsck' finds to differ from that log",
			"%s is running and has txids after %d, which this node would download", p.view.others[i].Address, p.LastTxID)
	}
	return !p.canceled
}

// A proposal is the last txid of the kept edit log, as far as one other node's directory shows it.
type proposal struct {
	last storage.TxID
	// doubt explains why the operator must confirm the txid. It is empty if the kept node has nothing of the other log.
	doubt string
}

func (p proposal) String() string {
	return fmt.Sprintf("%sThis node proposes --last-txid %d", p.doubt, p.last)
}

// proposeLastTxID follows the kept node's log from the conflict at txid from. That log ends at a gap, at an in-progress
// segment, and before a segment with an operation that the local log has too. A segment about which the local log shows
// nothing is included, but raises a doubt, because this node may only have missed it.
func (p *plan) proposeLastTxID(ctx context.Context, kept nodeSource, from storage.TxID) (result proposal, err error) {
	segments := storage.WithoutFunc(kept.Segments(), func(s storage.Segment) bool { return s.Last < from })
	result.last = max(from-1, 0)
	if len(segments) > 0 && (from == 0 || segments[0].First < from) {
		result.last = segments[0].First - 1
	}
	for open := false; !open && result.last < kept.Last; {
		s := inProgress(result.last + 1) // A node does not list the in-progress segment that a later writer has passed.
		if i := slices.IndexFunc(segments, func(other storage.Segment) bool { return other.First == s.First }); i >= 0 {
			s = segments[i]
		}
		last := s.Last
		if open = s.InProgress; open {
			if last, err = lastTxIDOf(ctx, sourceFile{kept, s}); err != nil {
				return result, err
			}
		}
		if last < s.First {
			break
		}
		switch shared, contradicted := p.judge(ctx, kept, s, last); {
		case shared && from > 0 && s.First > from:
			result.doubt = fmt.Sprintf("Both nodes have the segment from txid %d, which belongs to the edit log that was written later. "+
				"If that is the log to keep, it ends at txid %d. ", s.First, kept.Last)
			return result, nil
		case !shared && !contradicted && s.First != from && result.doubt == "":
			result.doubt = fmt.Sprintf("This node cannot tell to which edit log the segment from txid %d on %s belongs. ", s.First, kept)
		}
		result.last = last
	}
	switch {
	case result.last < kept.Last:
		result.doubt = fmt.Sprintf("The edit log of %s breaks off at txid %d, and its segments up to txid %d may belong to the other log. ",
			kept, result.last, kept.Last)
	case max(kept.Committed, kept.Segment-1) > result.last:
		result.doubt = fmt.Sprintf("%s records txids as committed that it lacks. ", kept)
	}
	if from == 0 { // A gap may then lie before the txid at which the logs have diverged.
		result.last = kept.Last
	}
	return result, nil
}

// lastTxIDOf returns the last readable txid of a file, or 0 if there is no such file.
func lastTxIDOf(ctx context.Context, file sourceFile) (storage.TxID, error) {
	h, err := file.openCopy(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer copies{h}.close()
	return h.lastReadable(), nil
}

// judge compares the kept node's segment s, which ends at txid last, with the local log. It reports whether the local log
// has one of its operations, and whether it shows that s is not a segment that the local log could have contributed. The
// latter includes an equal segment without operations.
func (p *plan) judge(ctx context.Context, kept nodeSource, s storage.Segment, last storage.TxID) (shared, contradicted bool) {
	for _, own := range slices.Backward(p.dir.Segments) { // An equal segment counts even if an older one overlaps it.
		if own.First > s.First {
			continue
		}
		ownLast := own.Last
		if own.InProgress {
			ownLast = p.dir.lastReadable(own)
		}
		if own.First < s.First {
			return false, s.First <= ownLast
		}
		like := p.compareWithKept(ctx, kept, own, s)
		bothEmpty := last <= min(ownLast, s.First+1)
		return like == quorum.Alike, like == quorum.Different || bothEmpty
	}
	return false, false
}

// compareWithKept compares a local segment with the kept node's. A copy that cannot be read counts as unrelated.
func (p *plan) compareWithKept(ctx context.Context, kept nodeSource, own, theirs storage.Segment) quorum.Likeness {
	both, _ := openCopies(ctx, []sourceFile{{p.localSource(), own}, {kept, theirs}})
	defer both.close()
	if len(both) < 2 {
		return quorum.Unrelated
	}
	return both.compare(own.First).Compare(0, 1)
}

// findSegmentsAfterKeptLog is findDivergedSegments for the kept node itself.
func (p *plan) findSegmentsAfterKeptLog(ctx context.Context) (wrong []storage.Segment) {
	d := p.dir
	end := slices.IndexFunc(d.Segments, func(s storage.Segment) bool {
		return s.Last == p.LastTxID || (s.InProgress && s.First <= p.LastTxID && d.lastReadable(s) == p.LastTxID)
	})
	if end < 0 {
		p.cancelf("correct --last-txid", "no segment of this node ends at txid %d", p.LastTxID)
		return nil
	}
	if !p.checkPeersEndInTime() {
		return nil
	}
	wrong = slices.Clone(d.Segments[end+1:])
	slices.Reverse(wrong)
	d.last = p.LastTxID
	if len(wrong) > 0 {
		p.discard(ctx, wrong)
	}
	if from, other := p.firstConflict(ctx); from > 0 {
		p.cancelf("stop all nodes whose edit log is to be discarded", "from txid %d on this node has another history than %s", from, other)
	}
	return wrong
}
