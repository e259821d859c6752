package journal

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// The last segment that an earlier process has left is unverified until its file has been rewritten and synced (storage.Rewrite).
// That takes as long as the disk needs for the whole file, so it runs in the background, without the journal's lock. Calls for later
// segments do not wait for it. A call that needs the segment waits, and then gets the same answer as if the rewrite had been part of the
// node's start.

// rewritten is the segment that is being rewritten in the background, or the zero value if there is none.
type rewritten struct{ storage.Segment }

// covers reports whether the segment at first is being rewritten, or may be next because the later ones are empty.
func (v rewritten) covers(first storage.TxID) bool { return v.Name != "" && first <= v.First }

// The following functions are conditions for waitWhile. A call waits as long as its condition is true.

func never(*Snapshot) bool { return false }

func rewritesAny(s *Snapshot) bool { return s.rewriting.Name != "" }

// rewritesLast reports whether the last segment that has transactions is still waiting to be verified.
func rewritesLast(s *Snapshot) bool { return s.rewriting.covers(s.HighestIn) }

// endUnknown reports whether the last segment is being rewritten and is in progress, so that Highest may be too low.
func endUnknown(s *Snapshot) bool { return rewritesLast(s) && s.rewriting.InProgress }

func rewrites(first storage.TxID) func(*Snapshot) bool {
	return func(s *Snapshot) bool { return s.rewriting.covers(first) }
}

// Opening reports whether a journal does not know its last txid yet and has no open segment. Monitoring treats such a journal as not open
// yet, so that it never shows a txid that is too low.
func Opening(s *Snapshot) bool { return endUnknown(s) && !s.IsWriting }

// AwaitOpen returns when the journal of a snapshot is no longer Opening, or is closed.
func AwaitOpen(s *Snapshot) {
	if Opening(s) {
		_, _ = s.of.waitWhile(context.Background(), Opening)
	}
}

// waitWhile blocks while waits is true, and returns the first snapshot for which it is false. waits must be true only during a
// rewrite, because only then does a new snapshot wake the caller.
func (j *Journal) waitWhile(ctx context.Context, waits func(*Snapshot) bool) (*Snapshot, error) {
	for {
		s := j.Snapshot()
		if !waits(s) {
			return s, nil
		}
		if j.closed.Load() {
			return nil, ErrClosed
		}
		select {
		case <-s.outdated:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// showLast sets the highest txid to the end of the last segment, either now or when that segment is verified. An in-progress segment is
// rewritten in the background only during Open. Later it is scanned at once, because an unknown end would hide a running journal from
// monitoring (see Opening).
func (j *Journal) showLast() error {
	if err := j.dir.Settle(); err != nil {
		return err
	}
	if segs := j.dir.Segments(); len(segs) > 0 {
		if last := segs[len(segs)-1]; !j.dir.Verified(last) && (!last.InProgress || j.Snapshot() == nil) {
			j.beginRewrite(last)
			return nil
		}
	}
	first, end, _, err := j.lastSegment()
	if end >= j.highest {
		j.setHighest(first, end)
	}
	return err
}

// isLast reports whether no later segment is known to have a transaction.
func (j *Journal) isLast(seg storage.Segment) bool { return j.highestIn <= seg.First }

// beginRewrite schedules the rewrite of a segment in the background. The end of a finalized segment is known at once, from its name.
func (j *Journal) beginRewrite(seg storage.Segment) {
	if !seg.InProgress && j.isLast(seg) {
		j.trust.written[seg.First] = written{seg.Last, true}
		j.setHighest(seg.First, seg.Last)
	}
	r := j.dir.BeginRewrite(seg)
	j.rewrite = r
	j.afterUnlock = append(j.afterUnlock, func() {
		defer r.Close()
		r.Run()
		j.mu.Lock()
		defer j.unlock()
		if j.rewrite == r && !j.closed.Load() {
			j.endRewrite(r)
			j.publish()
		}
	})
}

// endRewrite applies the result of a rewrite, as lastSegment applies that of a scan. If the segment is empty, the previous segment is
// rewritten next.
func (j *Journal) endRewrite(r *storage.Rewrite) {
	seg := r.Segment
	j.rewrite = nil
	scan, err := j.dir.EndRewrite(r)
	switch {
	case !storage.Contains(j.dir.Segments(), seg): // the segment was purged, or a finalized file has replaced it
		if j.highestIn == storage.InvalidTxID {
			j.rewriteBefore(seg)
		}
	case errors.Is(err, storage.ErrRewriteStopped), err != nil && j.dir.Verified(seg): // in the second case a repair has replaced the file
		j.beginRewrite(seg)
	case err == nil && storage.IsEmpty(seg, scan):
		_ = j.dir.SetEmptyAside(seg, scan) // if this fails, the next newEpoch sets the file aside
		j.rewriteBefore(seg)
	default:
		j.assess(seg, scan, err)
		if end := scanEnd(scan); seg.InProgress && j.isLast(seg) && end >= j.highest {
			j.setHighest(seg.First, end)
		}
		j.layout = cmp.Or(j.layout, scan.LayoutVersion)
	}
}

// rewriteBefore begins the rewrite of the segment before later, if there is one.
func (j *Journal) rewriteBefore(later storage.Segment) {
	segs := j.dir.Segments()
	at, _ := slices.BinarySearchFunc(segs, later, storage.CompareSegments)
	if at == 0 {
		return
	}
	seg := segs[at-1]
	if j.isLast(seg) { // a writer has started a later segment, as in recallWriter; passed is ignored for a finalized segment
		j.passed = seg.First
	}
	j.beginRewrite(seg)
}

// finalizePause is how long finalizeLogSegment waits for a rewrite each time before it asks the other nodes whether the writer still
// needs this node. It is also the timeout for their answers.
const finalizePause = 2 * time.Second

// awaitToFinalize waits for the rewrite of a segment in progress as long as the writer may need this node's answer. Hadoop's client
// sends the next startLogSegment only after that answer, so a longer wait would keep this node out of the quorum.
func (j *Journal) awaitToFinalize(first storage.TxID) {
	for {
		pause, cancel := j.within(context.Background(), finalizePause)
		_, err := j.waitWhile(pause, func(s *Snapshot) bool { return s.rewriting.InProgress && s.rewriting.covers(first) })
		cancel()
		if err == nil || errors.Is(err, ErrClosed) || j.add.Repairs == nil {
			return
		}
		asking, cancel := j.within(context.Background(), finalizePause)
		needed := j.add.Repairs.NeededToFinalize(asking, first)
		cancel()
		if !needed {
			return
		}
	}
}

// checkVerified refuses to finalize a segment for which awaitToFinalize has stopped waiting.
func (j *Journal) checkVerified(seg storage.Segment) error {
	if j.rewrite == nil || j.rewrite.Segment != seg {
		return nil
	}
	return refuse(javaerr.JournalOutOfSync, "Log segment %s is still being verified after this node's start, and is left to the other nodes",
		j.path(seg))
}
