package edits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A quorumReader reads a journal from its running nodes. It returns only committed transactions, which no recovery can
// drop.
type quorumReader struct {
	cluster   *admin.Cluster
	lastPoll  admin.Quorum
	namespace admin.Namespace // namespace that most nodes had at the start

	lastTxID       storage.TxID // last txid returned so far
	lastFinalized  storage.TxID // last txid of the finalized segments seen so far
	inProgress     *admin.OpenSegment
	inProgressFile *segmentFile       // transactions most recently read from the in-progress segment
	prevInProgress *admin.OpenSegment // segment that was read while in progress and has since been finalized
}

// OnQuorum returns the log of journal j as stored on its running nodes. The log consists of the finalized segments,
// each fetched from the first node with an intact copy, and the committed part of the in-progress segment. The
// in-progress segment is not read if the finalized segments already include last, the highest txid that the caller
// needs.
func OnQuorum(ctx context.Context, c *admin.Cluster, j peers.Journal, last storage.TxID) (Log, error) {
	_, l, err := openQuorum(ctx, c, j, last)
	return l, err
}

func openQuorum(ctx context.Context, c *admin.Cluster, j peers.Journal, last storage.TxID) (*quorumReader, Log, error) {
	const tries = 3 // a roll or a failover may happen between listing the segments and reading them
	q, err := c.PollForReading(ctx, j)
	for try := 1; err == nil; try++ {
		r := &quorumReader{cluster: c, lastPoll: q, namespace: q.CommonNamespace()}
		r.excludeOtherNamespaces()
		l := Log{Journal: j.ID, Place: "quorum/" + j.ID, remote: true, open: r.open}
		if r.countAvailable() == 0 {
			return nil, l, fmt.Errorf("cannot list the segments of %s on any node: %s", j.ID, r.describeUnavailable())
		}
		if !r.majorityAvailable() {
			reason := fmt.Sprintf("only %d of %d nodes list their segments, and the others may have more: %s",
				r.countAvailable(), len(q.Nodes), r.describeUnavailable())
			l.problems = append(l.problems, Problem{File: l.Place, Reason: reason})
		}
		l.segments = r.nextFinalized(true)
		if r.lastTxID >= last {
			return r, l, nil
		}
		open, readErr := r.readInProgress(ctx, true)
		l.segments = append(l.segments, open...)
		acknowledged, _ := r.lastPoll.MayBeAcknowledged()
		if r.lastTxID < acknowledged && try < tries {
			r.closeInProgressFile()
			q, err = c.PollAgain(ctx, q)
			continue
		}
		if readErr != nil {
			l.problems = append(l.problems, Problem{File: l.Place, Reason: readErr.Error()})
		} else if r.lastTxID < acknowledged {
			l.problems = append(l.problems, Problem{File: l.Place, Harmless: true,
				Reason: fmt.Sprintf("txids %d-%d are left out: they are not known to be committed", r.lastTxID+1, acknowledged)})
		}
		return r, l, ctx.Err()
	}
	return nil, Log{}, err
}

// excludeOtherNamespaces marks the nodes that belong to another namespace as failed, and returns their number.
func (r *quorumReader) excludeOtherNamespaces() (foreign int) {
	r.lastPoll.Nodes = slices.Clone(r.lastPoll.Nodes)
	for i, n := range r.lastPoll.Nodes {
		if n.HasOtherNamespace(r.namespace) {
			r.lastPoll.Nodes[i] = admin.Node{Peer: n.Peer, Address: n.Address, Namespace: n.Namespace,
				Error: "the node belongs to " + n.Namespace.String()}
			foreign++
		}
	}
	return foreign
}

func listsSegments(n admin.Node) bool { return n.Listed && n.Formatted && n.Error == "" }

func (r *quorumReader) countAvailable() int     { return r.lastPoll.Count(listsSegments) }
func (r *quorumReader) majorityAvailable() bool { return r.countAvailable() >= r.lastPoll.Majority() }

// describeUnavailable returns a message that names each node that did not list its segments, with the reason.
func (r *quorumReader) describeUnavailable() string {
	var reasons []string
	for _, n := range r.lastPoll.Nodes {
		why := "not formatted"
		if n.Formatted {
			why = admin.ErrNotListed.Error()
		}
		if !listsSegments(n) {
			reasons = append(reasons, n.Address+": "+cmp.Or(n.Error, why))
		}
	}
	return strings.Join(reasons, "; ")
}

// gapBefore reports whether transactions are missing between those already returned and the given txid.
func (r *quorumReader) gapBefore(first storage.TxID) bool {
	return r.lastTxID > 0 && first > r.lastTxID+1
}

// nextFinalized returns the committed, finalized segments that contain new transactions, and advances past them. It
// stops at the first gap unless skipGaps is set.
func (r *quorumReader) nextFinalized(skipGaps bool) (segments []storage.Segment) {
	committed := r.lastPoll.Committed()
	for _, s := range r.lastPoll.Segments() {
		if s.Last > committed || (r.gapBefore(s.First) && !skipGaps) {
			break
		}
		if r.inProgress != nil && r.inProgress.First == s.First {
			r.prevInProgress = r.inProgress
		}
		if s.Last > r.lastTxID {
			segments = append(segments, s.Segment())
			r.lastTxID = s.Last
		}
		r.lastFinalized = max(r.lastFinalized, s.Last)
	}
	return segments
}

// inProgressStart returns the first txid of the newest in-progress segment, or the txid after the finalized segments if
// that is higher.
func (r *quorumReader) inProgressStart() storage.TxID {
	first := r.lastFinalized + 1
	for _, n := range r.lastPoll.Nodes {
		first = max(first, n.Segment)
	}
	return first
}

// readInProgress reads the newly committed transactions of the in-progress segment, if any, and returns them as a
// separate segment. That segment can be opened only until the next call.
func (r *quorumReader) readInProgress(ctx context.Context, skipGaps bool) ([]storage.Segment, error) {
	first := r.inProgressStart()
	if r.inProgress == nil || r.inProgress.First != first {
		if first <= r.lastTxID || (r.gapBefore(first) && !skipGaps) {
			return nil, nil
		}
		r.inProgress = &admin.OpenSegment{Cluster: r.cluster, First: first}
	}
	o := r.inProgress
	from := max(first, r.inProgress.Last+1)
	tail, err := spool(func(w io.Writer) error {
		if o.Size > 0 {
			if _, err := w.Write(editlog.AppendHeader(nil, o.Layout)); err != nil {
				return err
			}
		}
		return o.Read(ctx, r.lastPoll, w)
	})
	if err != nil {
		return nil, err
	}
	if o.Last < from {
		return nil, tail.Close()
	}
	r.closeInProgressFile()
	r.inProgressFile = tail
	r.lastTxID = o.Last
	return []storage.Segment{{First: from, Last: o.Last, InProgress: true, Name: storage.InProgressName(first)}}, nil
}

// closeInProgressFile closes the temporary file written by readInProgress. It ignores errors, because a cursor may have
// closed the file already.
func (r *quorumReader) closeInProgressFile() {
	if r.inProgressFile != nil {
		_ = r.inProgressFile.Close()
	}
}

// open opens segment s. It downloads a finalized segment from the first node that can supply an intact copy.
func (r *quorumReader) open(ctx context.Context, s storage.Segment) (*segmentFile, error) {
	if s.InProgress {
		return r.inProgressFile, nil
	}
	wanted := storage.Range{First: s.First, Last: s.Last}
	var failures []string
	var notes []Problem
	for i, n := range r.lastPoll.Nodes {
		if !n.Has(wanted) {
			continue
		}
		got, err := r.cluster.Download(ctx, n, r.lastPoll.Journal.ID, wanted)
		if err == nil {
			if prev := r.prevInProgress; prev != nil && prev.First == s.First && !prev.Continues(got) {
				return nil, errors.Join(fmt.Errorf("cannot read the segment starting at txid %d: %w", s.First, admin.ErrOtherHistory),
					got.Close())
			}
			if len(failures) > 0 { // try the failed nodes last for the next segment
				r.lastPoll.Nodes = slices.Concat(r.lastPoll.Nodes[i:], r.lastPoll.Nodes[:i])
			}
			return &segmentFile{ReaderAt: got, Closer: got, size: got.Size(), problems: notes}, nil
		}
		if ctx.Err() != nil {
			return nil, err
		}
		failure := fmt.Sprintf("%s: %v", n.Address, err)
		failures = append(failures, failure)
		if _, bad := errors.AsType[*storage.BadCopyError](err); bad {
			notes = append(notes, Problem{Harmless: true, Reason: "this segment was read from another node, " +
				"because it is corrupt on " + failure})
		}
	}
	return nil, fmt.Errorf("%w: %s", errUnreadable, cmp.Or(strings.Join(failures, "; "), "no node has the segment any more"))
}
