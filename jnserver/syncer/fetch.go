package syncer

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/peers"
	"gojn/storage"
)

const (
	// maxPeerFailures is the number of consecutive failed downloads after which a peer is skipped for the rest of the
	// round.
	maxPeerFailures = 3
	// downloadTimeout limits the total time of one download, even if the peer keeps trickling data.
	downloadTimeout = time.Hour
	// badCopyRetryDelay is how long to wait before downloading a corrupt or conflicting copy again.
	badCopyRetryDelay = time.Hour
)

// A copyID identifies one peer's copy of a segment.
type copyID struct {
	peer    peers.Peer
	segment storage.Range
}

// A fetchRound holds the state that the concurrent downloads of a round share.
type fetchRound struct {
	*journalSyncer
	base              fetch.SyncBase
	committed         storage.TxID
	sources           []*source
	stop              context.CancelCauseFunc // cancels the remaining downloads
	installedBytes    atomic.Int64            // total size of the installed segments
	installedSegments atomic.Int64
}

// fetchAll downloads the segments in plan.Fetch, newest first, and returns how many it installed, or 0 if outer is
// canceled. It returns an error only on cancellation or on a local problem, which would make the remaining downloads
// fail too.
func (s *journalSyncer) fetchAll(
	outer context.Context, base fetch.SyncBase, plan fetch.SyncPlan, sources []*source,
) (int, error) {
	segments := make(chan fetch.MissingSegment, len(plan.Fetch))
	for _, m := range slices.Backward(plan.Fetch) {
		segments <- m
	}
	close(segments)
	if len(segments) == 0 {
		return 0, nil
	}
	first, last := plan.Fetch[0].First, plan.Fetch[len(plan.Fetch)-1].Last
	s.limitedLog.LogCause(slog.LevelInfo, "missing", storage.FinalizedName(first, last),
		"segments are missing on this node: fetching them from other nodes", "segments", len(plan.Fetch), "first", first, "last", last)
	began := time.Now()
	ctx, stop := context.WithCancelCause(outer)
	defer stop(nil)
	r := &fetchRound{journalSyncer: s, base: base, committed: plan.Committed, sources: sources, stop: stop}
	var workers sync.WaitGroup
	for range min(s.cfg.Downloads, len(segments)) {
		workers.Go(func() {
			for m := range segments {
				if ctx.Err() == nil {
					r.fetch(ctx, m)
				}
			}
		})
	}
	workers.Wait()
	if outer.Err() != nil {
		return 0, outer.Err()
	}
	err := context.Cause(ctx)
	r.logResult(err, time.Since(began))
	return int(r.installedSegments.Load()), err
}

// fetch tries the peers that have segment m in turn, until one supplies a valid copy.
func (r *fetchRound) fetch(ctx context.Context, m fetch.MissingSegment) {
	name := storage.FinalizedName(m.First, m.Last)
	for i := range m.From {
		// Vary the first peer by segment to spread the load.
		from := r.sources[m.From[(i+int(m.First))%len(m.From)]]
		id := copyID{from.peer, m.SegmentRange}
		known, _ := r.badCopies.Load(id)
		rejectedAt, _ := known.(time.Time)
		if time.Since(rejectedAt) < badCopyRetryDelay || from.failures.Load() >= maxPeerFailures {
			continue
		}
		err := r.fetchFrom(ctx, m, from)
		args := []any{"peer", from.peer, "name", name, "error", err}
		switch {
		case err == nil:
			from.failures.Store(0)
			return
		case ctx.Err() != nil:
			return
		case errors.Is(err, fetch.ErrSyncSkipped), errors.Is(err, fetch.ErrNotCommitted):
			// Either the segment has arrived by other means, or the next round will reconsider it.
			r.changeStatus(func(st *Status) { st.Missing-- })
			return
		case errors.Is(err, storage.ErrNotTheSegment):
			r.badCopies.Store(id, time.Now())
			r.limitedLog.Log(slog.LevelError, "bad "+from.peer.String()+name,
				"another node's copy of a segment is corrupt or incomplete: trying the other nodes; check that node's disk", args...)
		case errors.Is(err, storage.ErrDisputed):
			r.badCopies.Store(id, time.Now())
			r.limitedLog.Log(slog.LevelError, "disputed "+from.peer.String()+name,
				"another node's segment contradicts a file here: the local file is kept; see /health", args...)
		default:
			from.failures.Add(1)
			r.limitedLog.Log(slog.LevelWarn, "fetching "+from.peer.String(),
				"a segment cannot be fetched from one of the other nodes: trying the rest", args...)
		}
	}
	r.changeStatus(func(st *Status) { st.Failed++ })
}

// fetchFrom downloads segment m from one peer, verifies it, and installs it in the journal.
func (r *fetchRound) fetchFrom(ctx context.Context, m fetch.MissingSegment, from *source) error {
	w, err := r.journal.BeginSync(r.base, m.SegmentRange)
	if err != nil {
		return r.abortOnLocalError(err)
	}
	r.changeStatus(func(st *Status) { st.Fetching++ })
	defer func() {
		r.changeStatus(func(st *Status) { st.Fetching-- })
		if err := r.journal.EndSync(w); err != nil {
			r.log.Warn("cannot remove a downloaded file from edits.sync; the node removes it at its next startup", "name", w.Name, "error", err)
		}
	}()
	if err := r.download(ctx, from, w); err != nil {
		return err
	}
	if err := w.Verify(); err != nil {
		return r.abortOnLocalError(err)
	}
	if err := r.install(w); err != nil {
		return r.abortOnLocalError(err)
	}
	r.installedSegments.Add(1)
	r.installedBytes.Add(w.Size())
	r.changeStatus(func(st *Status) {
		st.Synced++
		st.SyncedBytes += w.Size()
		st.Missing--
	})
	return nil
}

// download waits for its turn with the peer, and then writes the peer's copy of a segment to w.
func (r *fetchRound) download(ctx context.Context, from *source, w *fetch.Download) error {
	turn, err := r.fetchQueue(from.peer).wait(ctx)
	if err != nil {
		return err
	}
	defer turn.end()
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	dst := &limitedWriter{ctx: ctx, w: io.MultiWriter(w, turn), limiter: r.limiter}
	page := peers.SegmentRequest{JournalID: r.journal.ID(), First: w.First, StorageInfo: &r.base.Info, Want: peers.Finalized}.Path()
	_, err = r.cfg.Fetcher.Fetch(ctx, from.url+page, dst)
	if dst.err != nil {
		return r.abortOnLocalError(dst.err)
	}
	return err
}

func (r *fetchRound) install(w *fetch.Download) error {
	r.installMu.Lock()
	defer r.installMu.Unlock()
	refused, err := r.journal.PromoteSynced([]*fetch.Download{w}, r.committed)
	if err != nil {
		return err
	}
	return refused[0]
}

// abortOnLocalError cancels the round, unless err only means that a peer's copy is corrupt or conflicts with a local
// file, or that the segment is to be skipped. It returns err.
func (r *fetchRound) abortOnLocalError(err error) error {
	for _, other := range []error{fetch.ErrSyncSkipped, storage.ErrNotTheSegment, storage.ErrDisputed, fetch.ErrNotCommitted} {
		if errors.Is(err, other) {
			return err
		}
	}
	r.stop(err)
	return err
}

// logResult logs the outcome of the downloads. If they were aborted, err is the cause.
func (r *fetchRound) logResult(err error, took time.Duration) {
	missing := 0
	r.changeStatus(func(st *Status) { missing = st.Missing })
	args := []any{"segments", r.installedSegments.Load(), "still_missing", missing, "bytes", r.installedBytes.Load(), "took_ms",
		took.Milliseconds()}
	switch {
	case err != nil:
		level := slog.LevelError
		if errors.Is(err, fetch.ErrNoRoomToSync) {
			level = slog.LevelWarn
		}
		r.limitedLog.LogCause(level, "fetching", err.Error(),
			"segments cannot be fetched because of an error on this node: retrying until it is fixed", append(args, "error", err)...)
	case missing > 0:
		r.limitedLog.LogCause(slog.LevelWarn, "fetching", "",
			"some segments could not be fetched from any node: trying again soon", args...)
	case r.installedSegments.Load() > 0:
		r.limitedLog.Forget("fetching")
		r.log.Info("gaps are filled: this node has all committed segments", args...)
	}
}
